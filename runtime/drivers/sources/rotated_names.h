// RotatedNames: keeps track of the files that have had a followed name and have not been opened yet. A log may be
// rotated again before its reader gets a turn, and the events of its folder then show where each file has gone.
//
// It makes no system calls, and one thread uses it at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace m31::runtime {

class RotatedNames {
 public:
  explicit RotatedNames(std::string followed) : followed_(std::move(followed)) {}

  // Takes an event of inotify.
  void on_event(std::uint32_t mask, std::uint32_t cookie, std::string_view name);
  // This increases with each event that concerns these files. A name was only valid if it has not increased since.
  std::uint64_t version() const { return version_; }
  bool empty() const { return files_.empty(); }
  // Returns the present name of the oldest file, or the followed name if there is none. It is empty during a move.
  const std::string& oldest() const { return files_.empty() ? followed_ : files_.front().name; }
  void drop_oldest();

 private:
  struct File {
    std::string name;
    std::uint32_t cookie = 0;  // This identifies the move that has taken its name.
  };

  std::string followed_;
  std::deque<File> files_;
  std::uint64_t version_ = 0;
};

}  // namespace m31::runtime
