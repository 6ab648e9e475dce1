#include "runtime/sessions/session/history.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

#include "runtime/base/io/fd.h"
#include "runtime/base/io/own_folders.h"

namespace m31::runtime {

std::string escape_entry(const std::string& entry) {
  std::string line;
  for (char c : entry) {
    if (c == '\n')
      line += "\\n";
    else if (c == '\\')
      line += "\\\\";
    else
      line += c;
  }
  return line;
}

std::string unescape_entry(const std::string& line) {
  std::string entry;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\' && i + 1 < line.size()) {
      ++i;
      entry += line[i] == 'n' ? '\n' : line[i];
    } else {
      entry += line[i];
    }
  }
  return entry;
}

namespace {

// The file, locked against others that write to it: those of this kind. It may have been replaced while this one
// waited.
class LockedFile {
 public:
  explicit LockedFile(const std::string& path, int flags) {
    for (;;) {
      fd_ = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
      if (fd_ < 0) return;
      is_locked_ = lock();
      if (!is_locked_ || !is_replaced(path)) return;
      close();
    }
  }
  ~LockedFile() { close(); }
  LockedFile(const LockedFile&) = delete;
  int fd() const { return fd_; }  // -1: it cannot be opened
  bool is_locked() const { return is_locked_; }
  bool is_replaced(const std::string& path) const {
    struct stat mine {};
    struct stat now {};
    return ::fstat(fd_, &mine) == 0 && ::stat(path.c_str(), &now) == 0 &&
           (mine.st_ino != now.st_ino || mine.st_dev != now.st_dev);
  }

 private:
  // A shell that is stopped in the middle must not keep the others waiting.
  bool lock() const {
    for (unsigned ms = 0; ms < 100; ++ms) {
      if (::flock(fd_, LOCK_EX | LOCK_NB) == 0) return true;
      ::usleep(1000);
    }
    return false;
  }
  void close() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }
  int fd_ = -1;
  bool is_locked_ = false;
};

std::string history_line(const std::string& entry, History::Run run) {
  const std::string numbers =
      std::to_string(run.began_s) + " " + std::to_string(run.took_ms) + " " + std::to_string(run.outcome);
  return escape_entry(entry) + (run.began_s ? "\\#" + numbers : "");
}

}  // namespace

History::History(std::string path) : path_(std::move(path)) {
  if (path_.empty()) return;
  refresh();
  if (entries_.size() > entries_before_trim || read_lines_ > 2 * entries_before_trim) {
    const LockedFile file(path_, O_RDWR);
    const off_t size = ::lseek(file.fd(), 0, SEEK_END);
    refresh();  // what came while this one waited for the lock
    forget_oldest();
    std::string kept;
    for (std::size_t i = 0; i < entries_.size(); ++i) kept += history_line(entries_[i], runs_[i]) + "\n";
    std::string shorter = path_ + ".XXXXXX";
    const int fd = !file.is_locked() ? -1 : ::mkostemp(shorter.data(), O_CLOEXEC);
    if (fd >= 0) {
      const bool is_whole = write_all(fd, kept) && ::fsync(fd) == 0;  // a full disk: it stays as it is
      ::close(fd);
      // If this took long, another shell may have stopped waiting for the lock and added its entry anyway.
      if (!is_whole || ::lseek(file.fd(), 0, SEEK_END) != size || ::rename(shorter.c_str(), path_.c_str()) != 0)
        ::unlink(shorter.c_str());
    }
  }
  forget_oldest();
}

void History::refresh() {
  struct stat now {};
  if (::stat(path_.c_str(), &now) != 0) return;
  if (std::exchange(inode_, now.st_ino) != now.st_ino || std::cmp_less(now.st_size, read_bytes_)) {
    entries_.clear();
    runs_.clear();
    read_bytes_ = 0;
  }
  if (std::cmp_equal(now.st_size, read_bytes_)) return;
  std::ifstream file(path_);
  file.seekg(static_cast<std::streamoff>(read_bytes_));
  for (std::string line; std::getline(file, line) && !file.eof(); ++read_lines_) {
    read_bytes_ += line.size() + 1;
    take(line);
  }
}

void History::take(const std::string& line) {
  constexpr std::size_t running_max = 100;  // entries of other shells that may have come while one ran
  std::size_t mark = line.find('\\');
  while (mark != std::string::npos && line[mark + 1] != '#') mark = line.find('\\', mark + 2);
  std::string entry = unescape_entry(line.substr(0, mark));
  Run run;
  if (mark != std::string::npos) {
    char* rest = nullptr;
    run = {static_cast<std::uint32_t>(std::strtoll(&line[mark + 2], &rest, 10)), std::strtoll(rest, &rest, 10),
           static_cast<unsigned>(std::strtoul(rest, nullptr, 10))};
    for (std::size_t back = 1; back <= std::min(entries_.size(), running_max); ++back) {
      const std::size_t i = entries_.size() - back;
      if ((runs_[i].began_s == 0 || back == 1) && entries_[i] == entry) return void(runs_[i] = run);
    }
  }
  entries_.push_back(std::move(entry));
  runs_.push_back(run);
}

void History::forget_oldest() {
  if (entries_.size() <= entries_max) return;
  entries_.erase(entries_.begin(), entries_.end() - entries_max);
  runs_.erase(runs_.begin(), runs_.end() - entries_max);
}

void History::add(const std::string& entry) {
  if (entry.find_first_not_of(" \t\n") == std::string::npos) return;
  if (entries_.empty() || entries_.back() != entry) write(escape_entry(entry));
}

void History::add_run(const std::string& entry, Run run) { write(history_line(entry, run)); }

// A read-only home costs the file, not the session.
void History::write(const std::string& line) {
  append(line + "\n") ? refresh() : take(line);
  if (entries_.size() > entries_before_trim) forget_oldest();
}

bool History::append(const std::string& line) {
  const LockedFile file(path_, O_WRONLY | O_CREAT | O_APPEND);
  if (file.fd() < 0) return false;
  const off_t before = ::lseek(file.fd(), 0, SEEK_END);
  if (write_all(file.fd(), line)) {
    if (!file.is_locked() && file.is_replaced(path_)) return append(line);  // The holder of the lock has cut it.
    return ::lseek(file.fd(), 0, SEEK_CUR) > before;                        // not into /dev/null
  }
  // Half an entry would become part of the next one.
  if (before >= 0 && ::ftruncate(file.fd(), before) != 0) path_.clear();
  return false;
}

std::string history_path() {
  const std::string directory = state_directory();
  if (directory.empty()) return {};
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  return error ? std::string() : directory + "/history";
}

}  // namespace m31::runtime
