#include "kernel/words/regex/regex_machine.h"

#include <algorithm>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

constexpr std::size_t steps_each_run = 20'000, marks_max = 1 << 20;

bool is_word(std::string_view text, std::size_t at) {
  if (at >= text.size()) return false;             // before the first, too
  const char c = text[at];
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

bool holds(RegexStep::Kind kind, std::string_view text, std::size_t at) {
  switch (kind) {
    case RegexStep::Kind::text_begin: return at == 0;
    case RegexStep::Kind::text_end: return at == text.size();
    case RegexStep::Kind::line_begin: return at == 0 || text[at - 1] == '\n';
    case RegexStep::Kind::line_end: return at == text.size() || text[at] == '\n';
    case RegexStep::Kind::word_edge: return is_word(text, at - 1) != is_word(text, at);
    case RegexStep::Kind::no_word_edge: return is_word(text, at - 1) == is_word(text, at);
    default: return false;
  }
}

}  // namespace

void RegexMachine::begin_round() {
  if (++round_ != 0) return;
  std::fill(seen_.begin(), seen_.end(), 0);          // after four billion characters
  round_ = 1;
}

bool RegexMachine::begin(std::size_t at, std::size_t groups) {
  at_ = at;
  slots_ = 2 * groups;
  has_match_ = is_over_ = false;
  now_.steps.clear();
  now_.marks.clear();
  marks_.resize(slots_);
  begin_round();
  return slots_ * program_->steps.size() <= marks_max;
}

void RegexMachine::add(Ways& ways, std::uint32_t first, std::string_view text, std::size_t at) {
  todo_.push_back({first});
  while (!todo_.empty()) {
    const Todo todo = todo_.back();
    todo_.pop_back();
    if (todo.slot >= 0) {
      marks_[static_cast<std::size_t>(todo.slot)] = todo.mark;
      continue;
    }
    if (seen_[todo.step] == round_) continue;
    seen_[todo.step] = round_;
    ++work_;
    const RegexStep& step = program_->steps[todo.step];
    const auto to = [&](std::int32_t distance) { todo_.push_back({todo.step + static_cast<std::uint32_t>(distance)}); };
    switch (step.kind) {
      case RegexStep::Kind::character:
      case RegexStep::Kind::one:
      case RegexStep::Kind::match:
        ways.steps.push_back(todo.step);
        ways.marks.insert(ways.marks.end(), marks_.begin(), marks_.end());
        break;
      case RegexStep::Kind::fork:
        to(step.y);
        to(step.x);
        break;
      case RegexStep::Kind::go: to(step.x); break;
      case RegexStep::Kind::mark:
        if (const auto slot = static_cast<std::size_t>(step.x); slot < slots_) {
          todo_.push_back({0, step.x, marks_[slot]});
          marks_[slot] = at;
        }
        to(1);
        break;
      default:
        if (holds(step.kind, text, at)) to(1);
    }
  }
}

// Over one character, or the end of the text.
void RegexMachine::advance(std::string_view text) {
  if (!has_match_) {
    std::fill(marks_.begin(), marks_.end(), nowhere);
    add(now_, 0, text, at_);
  }
  const bool is_end = at_ == text.size();
  const Decoded next = is_end ? Decoded{0, 0, false} : decode(text.data() + at_, text.data() + text.size());
  begin_round();
  next_.steps.clear();
  next_.marks.clear();
  for (std::size_t i = 0; i < now_.steps.size(); ++i) {
    const RegexStep& step = program_->steps[now_.steps[i]];
    const auto marks = now_.marks.begin() + static_cast<std::ptrdiff_t>(i * slots_);
    if (step.kind == RegexStep::Kind::match) {       // the ways behind it are wanted less
      has_match_ = true;
      found_.assign(marks, marks + static_cast<std::ptrdiff_t>(slots_));
      break;
    }
    if (!next.well_formed) continue;
    const bool goes_on = step.kind == RegexStep::Kind::character ? next.cp == static_cast<char32_t>(step.x)
                                                                 : program_->classes[static_cast<std::size_t>(step.x)]->has(next.cp);
    if (!goes_on) continue;
    std::copy_n(marks, slots_, marks_.begin());
    add(next_, now_.steps[i] + 1, text, at_ + next.size);
  }
  work_ += now_.steps.size() + 1;
  std::swap(now_, next_);
  at_ += next.size;
  is_over_ = is_end || (has_match_ && (now_.steps.empty() || slots_ == 0));
}

bool RegexMachine::run(std::string_view text) {
  for (work_ = 0; !is_over_ && work_ < steps_each_run;) advance(text);
  return is_over_;
}

}  // namespace m31::words
