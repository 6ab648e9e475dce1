#include "runtime/drivers/sources/rotated_names.h"

#include <sys/inotify.h>

#include <algorithm>

namespace m31::runtime {

void RotatedNames::on_event(std::uint32_t mask, std::uint32_t cookie, std::string_view name) {
  constexpr std::size_t files_max = 10'000;
  if ((mask & (IN_CREATE | IN_DELETE | IN_MOVE)) == 0) return;
  const auto named = std::ranges::find(files_, name, &File::name);
  if (named != files_.end() || name == followed_) ++version_;
  if (mask & IN_MOVED_FROM) {
    if (named != files_.end()) *named = {.cookie = cookie};
    return;
  }
  if (named != files_.end()) files_.erase(named);
  if (mask & IN_DELETE) return;
  if (const auto moved = std::ranges::find(files_, cookie, &File::cookie);
      (mask & IN_MOVED_TO) && moved != files_.end()) {
    *moved = {std::string(name)};
    ++version_;
  } else if (name == followed_ && files_.size() < files_max) {
    files_.push_back({followed_});
  }
}

void RotatedNames::drop_oldest() {
  if (!files_.empty()) files_.pop_front();
}

}  // namespace m31::runtime
