#include <sys/resource.h>
#include <algorithm>
#include <catch2/catch.hpp>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "runtime/sessions/session/history.h"

using namespace m31::runtime;

namespace {

struct TemporaryDirectory {
  std::string path = std::filesystem::temp_directory_path() / "m31_history_XXXXXX";
  TemporaryDirectory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~TemporaryDirectory() { std::filesystem::remove_all(path); }
};

void write_entries(const std::string& path, std::size_t count) {
  std::ofstream file(path);
  for (std::size_t i = 0; i < count; ++i) file << "entry " << i << "\n";
}

// As on a full disk: no file grows beyond `bytes`.
class FilesLimited {
 public:
  explicit FilesLimited(rlim_t bytes) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit limit{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &limit);
  }
  ~FilesLimited() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, handler_);
  }

 private:
  rlimit before_{};
  void (*handler_)(int) = std::signal(SIGXFSZ, SIG_IGN);
};

}  // namespace

TEST_CASE("entries survive, several lines and backslashes too") {
  const TemporaryDirectory directory;
  const std::string path = directory.path + "/history";
  const std::vector<std::string> entries = {"1 + 2", "fn f(x):\n  x\\n", "print(\"\\n\")"};
  {
    History history(path);
    for (const auto& entry : entries) history.add(entry);
  }
  REQUIRE(History(path).entries() == entries);
}

TEST_CASE("blank and repeated entries are not kept") {
  History history("");
  history.add("  \n");
  history.add("a");
  history.add("a");
  history.add("b");
  REQUIRE(history.entries() == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a history that cannot be written costs nothing else") {
  History history("/nonexistent/history");
  history.add("a");
  REQUIRE(history.entries().size() == 1);
}

TEST_CASE("a long history is cut to its newest entries") {
  const TemporaryDirectory directory;
  const std::string path = directory.path + "/history";
  write_entries(path, History::entries_before_trim + 1);
  const History history(path);
  REQUIRE(history.entries().size() == History::entries_max);
  REQUIRE(history.entries().back() == "entry " + std::to_string(History::entries_before_trim));
  std::ifstream file(path);
  const std::string first = "entry " + std::to_string(History::entries_before_trim + 1 - History::entries_max);
  std::string line;
  REQUIRE(std::getline(file, line));
  REQUIRE(line == first);
  REQUIRE(std::distance(std::filesystem::directory_iterator(directory.path), {}) == 1);
}

TEST_CASE("what others add while a history is cut is kept") {
  const TemporaryDirectory directory;
  const std::string path = directory.path + "/history";
  constexpr int writers = 3, added = 200;
  write_entries(path, 2 * History::entries_before_trim);
  std::vector<std::thread> others;
  others.reserve(writers);
  for (int writer = 0; writer < writers; ++writer)
    others.emplace_back([&path, writer] {
      History history(path);
      for (int i = 0; i < added; ++i) history.add(std::to_string(writer) + " adds " + std::to_string(i));
    });
  for (std::thread& other : others) other.join();
  const History history(path);
  CHECK(std::ranges::count_if(history.entries(), [](const std::string& each) { return each.contains(" adds "); }) ==
        std::ptrdiff_t{writers} * added);
}

TEST_CASE("on a full disk a history loses nothing") {
  const TemporaryDirectory directory;
  const std::string path = directory.path + "/history";
  write_entries(path, History::entries_before_trim + 1);
  const auto bytes = std::filesystem::file_size(path);
  {
    const FilesLimited limited(bytes / 2);
    History history(path);
    history.add("added");
  }
  CHECK(std::filesystem::file_size(path) == bytes);
  CHECK(std::distance(std::filesystem::directory_iterator(directory.path), {}) == 1);
}

TEST_CASE("half an entry is taken back") {
  const TemporaryDirectory directory;
  const std::string path = directory.path + "/history";
  write_entries(path, 10);
  const auto bytes = std::filesystem::file_size(path);
  {
    const FilesLimited limited(bytes + 3);
    History(path).add("added");
  }
  CHECK(std::filesystem::file_size(path) == bytes);
}
