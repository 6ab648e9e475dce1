#include "kernel/words/regex/regex_search.h"

#include <re2/re2.h>

#include <algorithm>

#include "kernel/words/regex/regex_cache.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

using re2::RE2;
using re2::StringPiece;

// Bytes times the size of the pattern's program: RE2 takes 10 ms at most for that, in whichever way.
constexpr std::size_t easy_work_max = 1 << 20;
// How often the automata may begin anew. Each time takes 10 ms or more; those of a large pattern have few states then, and are of no use.
constexpr int resets_max = 2, large_resets_max = 1;
constexpr std::size_t large_program = 2000;
constexpr std::size_t hard_bytes_min = 1 << 20;

// The hooks throw this through RE2, whose header does not promise to survive that. Test it again with each new version of RE2.
struct TooHard {};
thread_local int resets_left = 0;                    // 0: RE2 may take as long as it likes

void on_reset(const re2::hooks::DFAStateCacheReset&) {
  if (resets_left > 0 && --resets_left == 0) throw TooHard();
}
void on_failure(const re2::hooks::DFASearchFailure&) {
  if (std::exchange(resets_left, 0) > 0) throw TooHard();
}
[[maybe_unused]] const bool has_hooks = [] {
  re2::hooks::SetDFAStateCacheResetHook(on_reset);
  re2::hooks::SetDFASearchFailureHook(on_failure);
  return true;
}();

RegexSearch::Found match(const RE2& regex, std::string_view text, std::size_t from, std::size_t to, RE2::Anchor anchor,
                         std::span<StringPiece> groups) {
  const bool found = regex.Match({text.data(), text.size()}, from, to, anchor, groups.data(), static_cast<int>(groups.size()));
  return found ? RegexSearch::Found::yes : RegexSearch::Found::no;
}

}  // namespace

RegexSearch::Found RegexSearch::next(const Regex& regex, std::string_view text, std::size_t at, std::span<StringPiece> groups) {
  looked_bytes_ = 0;
  if (is_running_ || at < hard_until_) return run_machine(regex, text, at, groups);
  const std::size_t size = static_cast<std::size_t>(regex.ProgramSize());
  const bool is_easy = (text.size() - at) * size <= easy_work_max;
  if (is_easy && regex.simple) {
    const std::string_view found = regex.simple->find_in(text.substr(at));
    if (!groups.empty()) groups[0] = {found.data(), found.size()};
    return found.empty() ? Found::no : Found::yes;
  }
  if (is_easy) return match(regex, text, at, text.size(), RE2::UNANCHORED, groups);
  unclear_bytes_ += text.size() - at;
  if (unclear_bytes_ > unclear_bytes_max) read_clock();
  // The automata tell where the match is; for its groups it is looked through once more.
  resets_left = size < large_program ? resets_max : large_resets_max;
  try {
    const Found found = match(regex, text, at, text.size(), RE2::UNANCHORED, groups.first(std::min<std::size_t>(groups.size(), 1)));
    resets_left = 0;
    if (found == Found::no || groups.size() <= 1) return found;
  } catch (const TooHard&) {
    hard_until_ = at + hard_bytes_min;
    return run_machine(regex, text, at, groups);
  }
  const auto begin = static_cast<std::size_t>(groups[0].data() - text.data()), end = begin + groups[0].size();
  if ((end - begin) * size > easy_work_max) return run_machine(regex, text, begin, groups);
  // With what `^`, `$` and `\b` see around it, and no more: RE2 is quicker on a short text.
  const std::size_t before = begin > 0, behind = end < text.size();
  return match(regex, text.substr(begin - before, before + end - begin + behind), before, before + end - begin, RE2::ANCHOR_BOTH, groups);
}

// What lies behind a match may have been looked at, too, so the clock has to tell: a byte for each nanosecond.
void RegexSearch::read_clock() {
  unclear_bytes_ = 0;
  const Clock::time_point now = Clock::now();
  if (clock_read_ != Clock::time_point()) looked_bytes_ = static_cast<std::size_t>((now - clock_read_).count());
  clock_read_ = now;
}

RegexSearch::Found RegexSearch::run_machine(const RE2& regex, std::string_view text, std::size_t at, std::span<StringPiece> groups) {
  if (!machine_) {
    auto program = make_regex_program(regex.pattern());
    if (!program) return Found::too_hard;
    machine_ = std::make_unique<RegexMachine>(std::move(program));
  }
  if (!is_running_ && !machine_->begin(at, groups.size())) return Found::too_hard;
  looked_bytes_ = quantum_bytes;
  is_running_ = !machine_->run(text);
  if (is_running_) return Found::again;
  if (!machine_->has_match()) return Found::no;
  const std::vector<std::size_t>& marks = machine_->marks();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const std::size_t begin = marks[2 * i], end = marks[2 * i + 1];
    groups[i] = end == RegexMachine::nowhere ? StringPiece() : StringPiece(text.data() + begin, end - begin);
  }
  return Found::yes;
}

}  // namespace m31::words
