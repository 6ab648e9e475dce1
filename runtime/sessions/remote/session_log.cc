#include "runtime/sessions/remote/session_log.h"

#include <fcntl.h>
#include <fmt/chrono.h>

#include <ctime>
#include <ranges>

#include "runtime/sessions/remote/session_folder.h"

namespace m31::runtime {

void SessionLog::add(const Event& event) {
  if (event.kind == Event::Kind::output || event.kind == Event::Kind::note) return add(event.text);
  if (event.kind == Event::Kind::error || event.kind == Event::Kind::lost_error)
    return add(event.text.ends_with('\n') ? event.text : event.text + '\n');
  if (event.kind == Event::Kind::diagnostics)
    for (const syntax::Diagnostic& each : event.diagnostics) add(syntax::render(each, {}));
}

void SessionLog::open() {
  file_.reset(::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  size_bytes_ = static_cast<std::size_t>(std::max<off_t>(::lseek(file_.get(), 0, SEEK_END), 0));
}

void SessionLog::add(std::string_view text) {
  constexpr std::size_t file_bytes_max = std::size_t{8} << 20, text_bytes_max = std::size_t{1} << 20;
  if (path_.empty() || text.empty()) return;
  const std::string time = fmt::format("{:%FT%TZ} ", fmt::gmtime(std::time(nullptr)));
  const std::lock_guard lock(mutex_);
  std::string lines;
  while (!text.empty() && lines.size() < text_bytes_max) {
    const std::size_t length = std::min(text.find('\n'), std::min(text.size(), text_bytes_max) - 1) + 1;
    if (!is_within_line_) lines += time;
    lines += text.substr(0, length);
    text.remove_prefix(length);
    is_within_line_ = !lines.ends_with('\n');
  }
  if (!text.empty())
    lines +=
        fmt::format("{}[{} bytes are left out]\n", std::exchange(is_within_line_, false) ? " " : time, text.size());
  if (!file_.is_open()) open();
  if (size_bytes_ + lines.size() > file_bytes_max) {
    ::rename(path_.c_str(), (path_ + std::string(older_log_ending)).c_str());
    open();
  }
  if (write_all(file_.get(), lines)) size_bytes_ += lines.size();
}

}  // namespace m31::runtime
