// The editor on a terminal: waits for keys, output of fibrils, answers of the session and a new size, and draws.
#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>

#include "kernel/assist/rest_of_word.h"
#include "runtime/sessions/session/typed_lines.h"
#include "shell/face.h"
#include "shell/prompt/assist_thread.h"
#include "shell/prompt/cell_reader.h"
#include "shell/prompt/external_editor.h"
#include "shell/prompt/language.h"
#include "shell/raw_mode.h"

namespace m31::shell {

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto escape_wait = 30ms, paste_wait = 5000ms, rest_before_check = 400ms, answer_deadline = 1500ms;
constexpr auto output_interval = 16ms;  // between two drawings for what fibrils print
constexpr auto position_wait = 200ms;   // for the terminal to report its cursor after a resize
constexpr int quick_answer_ms = 40;     // keys behind Tab wait so long for its completion
constexpr Clock::time_point never = Clock::time_point::max();

bool is_readable(int fd, int wait_ms = 0) {
  pollfd one{fd, POLLIN, 0};
  return ::poll(&one, 1, wait_ms) > 0;
}

class TerminalReader : public CellReader {
 public:
  TerminalReader(runtime::Session& session, const runtime::History& history, const Keymap& keymap, Aside aside)
      : session_(session), aside_(std::move(aside)), editor_(m31_syntax(), keymap, history.entries()) {}

  Got read(const std::string& prompt, const std::string& proposed, std::string& cell) override {
    editor_.begin(prompt, proposed);
    if (!cell.empty()) editor_.set_text(cell);
    raw_ = std::make_unique<RawMode>(out_);
    std::optional<Got> got = take_keys(false);
    while (!got) got = step();
    leave_screen(*got == Got::cancelled ? "^C" : "");
    cell = editor_.buffer().text();
    if (*got == Got::cell) cell += '\n';
    return *got;
  }

 private:
  std::optional<Got> step() {
    if (!keys_.is_in_paste() && !is_readable(STDIN_FILENO)) draw();
    const auto now = Clock::now(),
               rested_at = keys_.has_begun() ? typed_at_ + (keys_.is_in_paste() ? paste_wait : escape_wait) : never;
    const auto until =
        std::min({rested_at, check_at_, answer_by_, position_by_, now < output_at_ ? output_at_ : never});
    const auto wait = std::max<Clock::duration>(until - now, 0ns);
    const timespec timeout{wait / 1s, wait % 1s / 1ns};
    pollfd all[] = {{STDIN_FILENO, POLLIN, 0},
                    {assist_.fd(), POLLIN, 0},
                    {now < output_at_ || position_by_ != never ? -1 : aside_.fd, POLLIN, 0}};
    ::ppoll(all, std::size(all), until == never ? nullptr : &timeout, &raw_->unblocked);
    if (out_.error() != 0) return Got::end;
    if (all[2].revents) show_output();
    if (all[1].revents) take_answer();
    if (all[0].revents) return read_keys();
    if (Clock::now() >= rested_at) return take_keys(true);
    if (Clock::now() >= position_by_) {
      erase();
      is_position_late_ = true;
    }
    if (Clock::now() >= check_at_) check();
    if (Clock::now() >= answer_by_) {
      forget_question();
      editor_.remark("the session did not respond in time");
    }
    return std::nullopt;
  }

  // Byte by byte: what follows the end of the cell may be for the program.
  std::optional<Got> read_keys() {
    char bytes[4096];
    const ssize_t size = ::read(STDIN_FILENO, bytes, keys_.is_in_paste() ? sizeof bytes : 1);
    if (size <= 0) return size < 0 && (errno == EINTR || errno == EAGAIN) ? std::nullopt : std::optional(Got::end);
    keys_.feed(std::string_view(bytes, size));
    typed_at_ = Clock::now();
    return take_keys(false);
  }

  std::optional<Got> take_keys(bool has_rested) {
    using Wants = Editor::Wants;
    while (const auto key = keys_.next(has_rested)) {
      if (key->kind == Key::Kind::position) {
        take_position(key->text);
        continue;
      }
      forget_question();
      check_at_ = Clock::now() + rest_before_check;
      switch (editor_.on(*key, is_readable(STDIN_FILENO))) {
        case Wants::nothing:
          break;
        case Wants::submit:
          return Got::cell;
        case Wants::cancel:
          return Got::cancelled;
        case Wants::exit:
          return Got::end;
        case Wants::choices:
          complete();
          break;
        case Wants::description:
          describe();
          break;
        case Wants::edit:
          edit();
          break;
        case Wants::clear:
          erase();
          out_.write("\x1b[H\x1b[2J");
          break;
        case Wants::suspend:
          leave_screen("");
          ::kill(0, SIGTSTP);
          raw_ = std::make_unique<RawMode>(out_);
      }
    }
    return std::nullopt;
  }

  void forget_question() {
    assist_.cancel();
    check_at_ = answer_by_ = never;
  }

  void take_answer() {
    const AssistThread::Answer answer = assist_.take();
    if (!answer) return;
    answer_by_ = never;
    answer();
  }

  void ask(AssistThread::Question question) {
    assist_.ask(std::move(question));
    check_at_ = never;
    answer_by_ = Clock::now() + answer_deadline;
    if (is_readable(assist_.fd(), quick_answer_ms)) take_answer();
  }

  void complete() {
    ask([this, text = editor_.buffer().text(), at = editor_.buffer().cursor] {
      assist::Suggestions found = session_.complete(text, at);
      assist::cover_rest_of_word(found, text);
      std::vector<Choice> choices;
      choices.reserve(found.items.size());
      for (const auto& [name, kind, signature, doc] : found.items)
        choices.push_back({name,
                           signature.empty() && kind != "path"
                               ? kind
                               : signature.substr(signature.starts_with(name) && kind != "type" ? name.size() : 0),
                           doc});
      return [this, from = found.begin, rest_bytes = std::max<std::size_t>(found.end, at) - at, choices] {
        editor_.offer(from, choices, rest_bytes);
      };
    });
  }

  void describe() {
    ask([this, text = editor_.buffer().text(), at = editor_.buffer().cursor] {
      return [this, found = session_.inspect(text, at, 0)] {
        editor_.remark(found.value_or("no help is available for this"));
      };
    });
  }

  void check() {
    check_at_ = never;
    if (editor_.has_list() || !editor_.suggestion().empty() ||
        std::exchange(checked_revision_, editor_.buffer().revision()) == editor_.buffer().revision())
      return;
    assist_.ask([this, text = editor_.buffer().text()]() -> AssistThread::Answer {
      if (text.starts_with(':') || runtime::expand_line(session_, text, true) != text) return nullptr;
      const auto found = session_.first_problem(text);
      if (!found) return nullptr;
      return [this, problem = *found] {
        editor_.remark(problem.message + "\n" + problem.advice, problem.span.begin,
                       std::max(problem.span.end, problem.span.begin + 1));
      };
    });
  }

  void edit() {
    forget_question();
    show_mode(false);
    erase();
    raw_.reset();
    const auto edited = edit_externally(editor_.buffer().text());
    raw_ = std::make_unique<RawMode>(out_);
    if (edited) return editor_.set_text(*edited);
    editor_.remark(edited.error() + "; the cell is unchanged");
    checked_revision_ = editor_.buffer().revision();  // An error in the cell would replace this remark.
  }

  void erase(std::optional<Position> cursor = {}) {
    columns_ = terminal_columns(STDOUT_FILENO);
    rows_ = terminal_rows(STDOUT_FILENO);
    out_.write(screen_.erase(columns_, cursor));
    position_by_ = never;
    is_position_late_ = false;
  }

  // Only the terminal knows how it has wrapped and scrolled the frame, so nothing is drawn until it has reported where
  // its cursor is.
  void begin_resize(std::size_t columns, std::size_t rows) {
    columns_ = columns;
    rows_ = rows;
    position_by_ = Clock::now() + position_wait;
    keys_.expect_position();
    out_.write("\x1b[6n");
    out_.flush();
  }

  void take_position(const std::string& report) {
    Position at;
    // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): an overflow is like any other wrong position
    if (std::sscanf(report.c_str(), "%zu;%zu", &at.row, &at.column) != 2) return;
    at = {at.row - 1, at.column - 1};
    if (std::exchange(is_position_late_, false)) return screen_.note_erased_at(at);
    if (std::exchange(position_by_, never) == never) return;
    // If the size has changed again, the report may be out of date, and the next drawing asks once more.
    if (terminal_columns(STDOUT_FILENO) == columns_ && terminal_rows(STDOUT_FILENO) == rows_)
      erase(at);
    else
      columns_ = 0;
  }

  void show_output() {
    erase();
    out_.flush();
    aside_.show();
    output_at_ = Clock::now() + output_interval;
  }

  void draw() {
    const std::size_t columns = terminal_columns(STDOUT_FILENO), rows = terminal_rows(STDOUT_FILENO);
    if (position_by_ != never) return;
    if ((columns != columns_ || rows != rows_) && !screen_.is_empty()) return begin_resize(columns, rows);
    columns_ = columns;
    rows_ = rows;
    show_mode(editor_.is_normal_mode());
    out_.write(screen_.draw(editor_.frame(std::max<std::size_t>(columns, 4), rows), columns));
    out_.flush();
  }

  void show_mode(bool is_normal) {
    if (std::exchange(shows_normal_mode_, is_normal) != is_normal) out_.write(is_normal ? "\x1b[4 q" : "\x1b[0 q");
  }

  // The terminal wraps these lines itself, so that they can be copied.
  void leave_screen(std::string_view mark) {
    forget_question();
    show_mode(false);
    erase();
    std::vector<Row> lines = editor_.all_lines();
    lines.back().add(mark, {.dim = true});
    for (const Row& line : lines) out_.write(screen_.bytes_of(line) + "\n");
    raw_.reset();
  }

  runtime::Session& session_;
  const Aside aside_;
  Editor editor_;
  KeyDecoder keys_;
  Screen screen_{may_color(true)};
  Output out_{STDOUT_FILENO};
  std::unique_ptr<RawMode> raw_;
  std::size_t columns_ = 80, rows_ = 0;
  bool shows_normal_mode_ = false, is_position_late_ = false;
  std::uint64_t checked_revision_ = 0;
  Clock::time_point typed_at_, output_at_, check_at_ = never, answer_by_ = never, position_by_ = never;
  AssistThread assist_;  // last: it ends first
};

}  // namespace

std::unique_ptr<CellReader> make_terminal_reader(runtime::Session& session, const runtime::History& history,
                                                 const Keymap& keymap, Aside aside) {
  return std::make_unique<TerminalReader>(session, history, keymap, std::move(aside));
}

}  // namespace m31::shell
