#include <cerrno>
#include <unistd.h>
#include <utility>

#include "shell/prompt/line_reader.h"

namespace m31::shell {

namespace {

class PlainReader : public LineReader {
 public:
  PlainReader(int in_fd, int out_fd, bool show_prompt, Aside aside)
      : in_fd_(in_fd), out_fd_(out_fd), show_prompt_(show_prompt), aside_(std::move(aside)) {}

  Got read(std::string_view prompt, std::string& line) override {
    if (show_prompt_ && ::write(out_fd_, prompt.data(), prompt.size()) < 0) return Got::end;
    for (;;) {
      const std::size_t newline = pending_.find('\n');
      if (newline != std::string::npos) {
        line = pending_.substr(0, newline);
        pending_.erase(0, newline + 1);
        return Got::line;
      }
      if (aside_.comes_before(in_fd_)) {
        if (show_prompt_ && ::write(out_fd_, "\n", 1) < 0) return Got::end;
        aside_.show();
        if (show_prompt_ && ::write(out_fd_, prompt.data(), prompt.size()) < 0) return Got::end;
        continue;
      }
      char bytes[4096];
      const ssize_t n = ::read(in_fd_, bytes, sizeof bytes);
      if (n > 0) {
        pending_.append(bytes, static_cast<std::size_t>(n));
      } else if (n < 0 && errno == EINTR) {
        pending_.clear();
        return Got::cancelled;
      } else {
        if (pending_.empty()) return Got::end;
        line = std::exchange(pending_, {});
        return Got::line;
      }
    }
  }

 private:
  int in_fd_, out_fd_;
  bool show_prompt_;
  const Aside aside_;
  std::string pending_;
};

}  // namespace

std::unique_ptr<LineReader> make_plain_reader(int in_fd, int out_fd, bool show_prompt, Aside aside) {
  return std::make_unique<PlainReader>(in_fd, out_fd, show_prompt, std::move(aside));
}

}  // namespace m31::shell
