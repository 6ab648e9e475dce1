#include "runtime/cluster/constellation/state_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "runtime/base/io/own_folders.h"

namespace m31::runtime {

std::string state_path(std::string_view name) {
  const std::string state = state_directory();
  return state.empty() ? state : state + "/constellation/" + std::string(name);
}

std::expected<void, std::string> make_state_folder() {
  const auto folder = std::filesystem::path(state_path("")).parent_path();
  if (folder.empty()) return std::unexpected("there is no folder for keys: set HOME or XDG_STATE_HOME");
  std::error_code ignored;
  std::filesystem::create_directories(folder.parent_path(), ignored);
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return std::unexpected(folder.string() + ": " + system_message(errno));
  return {};
}

std::string read_state_file(std::string_view name) {
  std::string text;
  std::getline(std::ifstream(state_path(name)), text, '\0');
  return text;
}

std::expected<void, std::string> write_state_file(std::string_view name, std::string_view text, bool replaces) {
  if (auto made = make_state_folder(); !made) return made;
  const std::string path = state_path(name);
  std::string temporary = path + ".XXXXXX";
  const Fd file(::mkostemp(temporary.data(), O_CLOEXEC));
  const bool is_written = file.is_open() && write_all(file.get(), text) && ::fsync(file.get()) == 0 &&
                          ((replaces ? ::rename : ::link)(temporary.c_str(), path.c_str()) == 0 || errno == EEXIST);
  const int error = errno;
  ::unlink(temporary.c_str());
  if (!is_written) return std::unexpected(path + ": " + system_message(error));
  ::fsync(Fd(::open(path.substr(0, path.rfind('/')).c_str(), O_RDONLY | O_CLOEXEC)).get());
  return {};
}

Fd lock_state_file(std::string_view name, bool waits) {
  if (!make_state_folder()) return {};
  Fd file(::open((state_path(name) + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (::flock(file.get(), waits ? LOCK_EX : LOCK_EX | LOCK_NB) != 0) file.reset();
  return file;
}

FileVersion state_file_version(std::string_view name) {
  struct stat status {};
  ::stat(state_path(name).c_str(), &status);
  return {status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec};
}

}  // namespace m31::runtime
