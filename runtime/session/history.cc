#include "runtime/session/history.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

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
      struct stat mine {
      }, now{};
      if (!is_locked_ || ::fstat(fd_, &mine) != 0 || ::stat(path.c_str(), &now) != 0 ||
          (mine.st_ino == now.st_ino && mine.st_dev == now.st_dev))
        return;
      close();
    }
  }
  ~LockedFile() { close(); }
  LockedFile(const LockedFile&) = delete;
  int fd() const { return fd_; }  // -1: it cannot be opened
  bool is_locked() const { return is_locked_; }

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

bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size = ::write(fd, bytes.data(), bytes.size());
    if (size <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return true;
}

}  // namespace

History::History(std::string path) : path_(std::move(path)) {
  if (path_.empty()) return;
  read();
  if (entries_.size() > entries_before_trim) {
    const LockedFile file(path_, O_RDWR);
    entries_.clear();
    read();  // what came while this one waited for the lock
    forget_oldest();
    std::string kept;
    for (const std::string& entry : entries_) kept += escape_entry(entry) + "\n";
    std::string shorter = path_ + ".XXXXXX";
    const int fd = !file.is_locked() ? -1 : ::mkostemp(shorter.data(), O_CLOEXEC);
    if (fd >= 0) {
      const bool is_whole = write_all(fd, kept) && ::fsync(fd) == 0;  // a full disk: it stays as it is
      ::close(fd);
      if (!is_whole || ::rename(shorter.c_str(), path_.c_str()) != 0) ::unlink(shorter.c_str());
    }
  }
  forget_oldest();
}

void History::read() {
  std::ifstream file(path_);
  for (std::string line; std::getline(file, line);) entries_.push_back(unescape_entry(line));
}

void History::forget_oldest() {
  if (entries_.size() > entries_max) entries_.erase(entries_.begin(), entries_.end() - entries_max);
}

void History::add(const std::string& entry) {
  if (entry.find_first_not_of(" \t\n") == std::string::npos) return;
  if (!entries_.empty() && entries_.back() == entry) return;
  entries_.push_back(entry);
  if (entries_.size() > entries_before_trim) forget_oldest();
  if (!path_.empty()) write(escape_entry(entry) + "\n");
}

void History::write(const std::string& line) {
  const LockedFile file(path_, O_WRONLY | O_CREAT | O_APPEND);
  if (file.fd() < 0) return;  // a read-only home costs the history, not the session
  const off_t before = ::lseek(file.fd(), 0, SEEK_END);
  // Half an entry would become part of the next one.
  if (!write_all(file.fd(), line) && before >= 0 && ::ftruncate(file.fd(), before) != 0) path_.clear();
}

std::string history_path() {
  std::string directory;
  if (const char* state = std::getenv("XDG_STATE_HOME"); state && *state == '/')
    directory = state;
  else if (const char* home = std::getenv("HOME"); home && *home)
    directory = std::string(home) + "/.local/state";
  else
    return {};
  directory += "/m31";
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  return error ? std::string() : directory + "/history";
}

}  // namespace m31::runtime
