// Words on regular expressions. args: the text, the pattern. share/m31/regex.m31 makes the user's words of these.
#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/regex/regex_cache.h"
#include "kernel/words/regex/regex_search.h"
#include "kernel/words/streams/line_stage.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/text_job.h"
#include "kernel/words/streams/text_stage.h"

namespace m31::words {
namespace {

using re2::RE2;
using re2::StringPiece;
using Found = RegexFound;

constexpr std::size_t groups_max = 100;

StringPiece piece_of(std::string_view text) { return {text.data(), text.size()}; }

// The pattern of args[at], or null with the error raised.
std::shared_ptr<const Regex> pattern_of(NativeCall& call, std::uint32_t at) {
  auto regex = compiled(vm::text_of(call.args[at]));
  if (regex) return std::move(*regex);
  std::string_view pattern = vm::text_of(call.args[at]);
  std::string shown(pattern.substr(0, std::min<std::size_t>(pattern.size(), 60)));
  call.raise(ErrorKind::value_error, "bad regular expression \"" + shown + (pattern.size() > 60 ? "...\": " : "\": ") + regex.error());
  return nullptr;
}

bool text_fits(NativeCall& call, std::string_view text) {
  if (text.size() <= regex_text_bytes_max) return true;
  call.raise(ErrorKind::limit_exceeded, "regular expressions can search strings of at most " + std::to_string(regex_text_bytes_max >> 20) +
                                  " MiB: split the string into lines");
  return false;
}

NativeStatus check(NativeCall& call) {
  if (!pattern_of(call, 0)) return NativeStatus::raised;
  spent(call, vm::text_of(call.args[0]).size());
  return done(call, call.args[0]);
}

NativeStatus refuse_hard(NativeCall& call) {
  return call.raise(ErrorKind::limit_exceeded, "this regular expression is too expensive for a string of this size: split the string into "
                                               "lines, or shorten repetitions such as {100}");
}

// The first match of the pattern args[1] and its groups. What comes of it is made by `use(regex, text, found)`.
template <class Use>
NativeStatus look(NativeCall& call, std::size_t groups_wanted, Use use) {
  auto regex = pattern_of(call, 1);
  const std::string_view text = vm::text_of(first_argument(call));
  if (!regex || !text_fits(call, text)) return NativeStatus::raised;
  std::vector<StringPiece> found(std::min(groups_wanted, static_cast<std::size_t>(regex->NumberOfCapturingGroups()) + 1));
  std::size_t worked = 0;
  const Found result = search_regex(*regex, text, 0, found, worked);
  spent(call, worked);
  if (result == Found::too_hard) return refuse_hard(call);
  if (result == Found::no) found.clear();
  return use(text, result == Found::yes, found);
}

NativeStatus matches(NativeCall& call) {
  return look(call, 0, [&](std::string_view text, bool is_found, const auto&) {
    spent(call, text.size());
    return done(call, is_found);
  });
}

// The code point where the first match begins; -1 when there is none.
NativeStatus find(NativeCall& call) {
  return look(call, 1, [&](std::string_view text, bool is_found, const std::vector<StringPiece>& found) {
    spent(call, text.size());
    if (!is_found) return done(call, static_cast<Slot>(-1));
    return done(call, count_code_points(text.substr(0, static_cast<std::size_t>(found[0].data() - text.data()))));
  });
}

// The next match at or behind `at`, but no empty one at `ended`, where the match before ended. A search looks at the text from `at` on; `^`
// and `\b` see what is before.
Found next_match(const Regex& regex, std::string_view text, std::size_t& at, std::size_t ended, std::span<StringPiece> groups, std::size_t& worked) {
  for (;;) {
    const Found found = search_regex(regex, text, at, groups, worked);
    if (found != Found::yes || !groups[0].empty() || static_cast<std::size_t>(groups[0].data() - text.data()) != ended) return found;
    if (at == text.size()) return Found::no;
    at += decode(text.data() + at, text.data() + text.size()).size;
  }
}

enum class Parts : std::uint8_t { matches, between, both };

// All matches; or what lies between them; or both in turn, beginning and ending with what lies between.
template <Parts parts>
NativeStatus split_at(NativeCall& call) {
  enum : std::uint32_t { argument, out, position, cut, slot_count };
  auto regex = pattern_of(call, 1);
  if (!regex || !text_fits(call, vm::text_of(first_argument(call)))) return NativeStatus::raised;
  std::size_t at = 0, end_before = 0;     // where to search from; where the match before ended, plus 1
  vm::Root list(call.heap, 0);
  if (resumed(call)) {
    list.set(state_slot(call, out));
    at = state_slot(call, position);
    end_before = state_slot(call, cut);
  } else {
    list.set(vm::make_list(call.heap, true, 0));
  }
  vm::Root string(call.heap, first_argument(call));
  std::vector<StringPiece> groups(1);
  const auto add = [&](std::size_t from, std::size_t to) {
    vm::list_append(call.heap, list, vm::slice_string(call.heap, string.get(), from, to - from));
  };
  for (std::size_t worked = 0;;) {
    const std::string_view text = vm::text_of(string.get());
    const std::size_t from = at;
    const Found found = next_match(*regex, text, at, end_before - 1, groups, worked);
    const std::size_t kept_from = end_before ? end_before - 1 : 0;
    if (found == Found::too_hard) return refuse_hard(call);
    if (found == Found::no) {
      if (parts != Parts::matches) add(kept_from, text.size());
      spent(call, worked + text.size() - std::min(from, text.size()));
      return done(call, list.get());
    }
    const auto begin = static_cast<std::size_t>(groups[0].data() - text.data());
    at = begin + groups[0].size();
    end_before = at + 1;
    if (parts != Parts::matches) add(kept_from, begin);
    if (parts != Parts::between) add(begin, at);
    worked += at - from + 64;
    if (worked < quantum_bytes) continue;
    if (spent(call, worked)) {
      if (!resumed(call)) suspend_with(call, slot_count, 2);
      state_slot(call, out) = list.get();
      state_slot(call, position) = at;
      state_slot(call, cut) = end_before;
      return NativeStatus::again;
    }
    worked = 0;
  }
}

// The first match and its groups ("" where one took no part); an empty list where nothing matches.
NativeStatus groups(NativeCall& call) {
  return look(call, groups_max + 1, [&](std::string_view text, bool, const std::vector<StringPiece>& found) {
    spent(call, text.size());
    std::vector<std::pair<std::size_t, std::size_t>> spans;
    for (const StringPiece& each : found)
      spans.emplace_back(each.data() ? static_cast<std::size_t>(each.data() - text.data()) : 0, each.size());
    vm::Root string(call.heap, first_argument(call));
    vm::Root list(call.heap, vm::make_list(call.heap, true, 0));
    for (const auto& [from, size] : spans) vm::list_append(call.heap, list, vm::slice_string(call.heap, string.get(), from, size));
    return done(call, list.get());
  });
}

// args: the pattern. The names of its groups, in order; "" for one without.
NativeStatus group_names(NativeCall& call) {
  auto regex = pattern_of(call, 0);
  if (!regex) return NativeStatus::raised;
  const auto& names = regex->CapturingGroupNames();
  vm::Root list(call.heap, vm::make_list(call.heap, true, 0));
  for (int i = 1; i <= std::min<int>(regex->NumberOfCapturingGroups(), groups_max); ++i) {
    const auto name = names.find(i);
    vm::list_append(call.heap, list, vm::make_string(call.heap, name == names.end() ? std::string_view() : std::string_view(name->second)));
  }
  return done(call, list.get());
}

bool rewrite_fits(NativeCall& call, const RE2& regex) {
  std::string wrong;
  const StringPiece with = piece_of(vm::text_of(call.args[2]));
  if (const int highest = RE2::MaxSubmatch(with); highest > regex.NumberOfCapturingGroups()) {
    call.raise(ErrorKind::value_error, "replace: there is no group \\" + std::to_string(highest) + " in this regular expression");
    return false;
  }
  if (regex.CheckRewriteString(with, &wrong)) return true;
  call.raise(ErrorKind::value_error, "replace: a \\ must be followed by a digit or by another \\");
  return false;
}

// args: the text, the pattern, what comes in place of a match: \0 is the match, \1 to \9 its groups, \\ a backslash.
NativeStatus replace(NativeCall& call) {
  auto regex = pattern_of(call, 1);
  if (!regex || !text_fits(call, vm::text_of(first_argument(call)))) return NativeStatus::raised;
  if (!rewrite_fits(call, *regex)) return NativeStatus::raised;
  std::vector<StringPiece> found(10);
  const int wanted = std::min(regex->NumberOfCapturingGroups() + 1, 10);
  found.resize(static_cast<std::size_t>(wanted));
  std::string made;
  const bool is_plain = vm::text_of(call.args[2]).find('\\') == std::string_view::npos;
  bool is_too_hard = false;
  // `at` is where the search goes on, `part` where the match before ended, plus 1.
  const NativeStatus status = run_text_job(call, [&](TextJob& job) {
    const std::string_view text = vm::text_of(first_argument(call));
    for (std::size_t worked = 0; worked < quantum_bytes;) {
      const std::size_t kept_from = job.part ? job.part - 1 : 0, from = job.at;
      std::size_t looked = 0;
      const Found result = next_match(*regex, text, job.at, job.part - 1, found, looked);
      spent(call, looked);
      worked += job.at - from + looked + 64;
      if (result != Found::yes) {
        is_too_hard = result == Found::too_hard;
        job.out.append(text.substr(kept_from));
        return false;
      }
      const auto begin = static_cast<std::size_t>(found[0].data() - text.data());
      job.out.append(text.substr(kept_from, begin - kept_from));
      const std::string_view with = vm::text_of(call.args[2]);
      made.clear();
      if (!is_plain) regex->Rewrite(&made, piece_of(with), found.data(), wanted);
      job.out.append(is_plain ? with : made);
      job.at = begin + found[0].size();
      job.part = job.at + 1;
      worked += job.at - begin + with.size() + made.size();
    }
    return true;
  });
  return is_too_hard ? refuse_hard(call) : status;
}

// ---- on a stream: a source of the lines that come of it, a few at a time ----
enum class Change : std::uint8_t { keep, find_all, replace };

class ChangedLines final : public LineStage {
 public:
  ChangedLines(TextStream& stream, Change change, std::shared_ptr<const Regex> regex, std::string with)
      : LineStage(stream), change_(change), regex_(std::move(regex)), with_(std::move(with)),
        groups_(change == Change::replace ? static_cast<std::size_t>(std::min(regex_->NumberOfCapturingGroups() + 1, 10)) : 1) {}

  State poll(vm::Fibril& fibril) override {
    std::int64_t fuel = fuel_per_poll;
    while (is_in_line_ || may_pull(input())) {
      if (!is_in_line_) {
        if (change_ == Change::keep && !skips_to_match(fuel) && !output().empty()) break;
        if (const Pull pulled = input().pull(fibril, fuel); pulled != Pull::item) return state_after(pulled);
        at_ = end_before_ = 0;
        changed_.clear();
      }
      const std::string_view line = input().item();
      worked_ = 0;
      const std::optional<Found> found = line.size() > regex_text_bytes_max ? Found::too_hard : change(line);
      is_in_line_ = !found;
      if (is_in_line_) return State::again;
      if (found == Found::too_hard) {
        failure_ = "a line is, or would become, too long for this regular expression";
        return State::failed;
      }
      fuel -= static_cast<std::int64_t>((line.size() + worked_) / 16 + 8);
      if (fuel < 0 && output().empty()) return State::again;
    }
    return State::ready;
  }
  vm::SourceFailure failure() const override { return failure_.empty() ? LineStage::failure() : vm::SourceFailure{failure_}; }

 private:
  // One search through all lines at hand is quicker than one for each. Returns whether a line is left.
  bool skips_to_match(std::int64_t& fuel) {
    const std::string_view lines = input().bytes_at_hand().substr(0, quantum_bytes);
    const std::string_view found = regex_->simple ? regex_->simple->begin_in(lines) : first_candidate_in(lines, fuel);
    input().skip_items_within(found.empty() ? lines.size() : static_cast<std::size_t>(found.data() - lines.data()));
    return input().has_more_at_hand();
  }
  // Returns the rest of the lines from a place before which none can match. While most match, it does not search.
  std::string_view first_candidate_in(std::string_view lines, std::int64_t& fuel) {
    constexpr unsigned pause_lines = 16;
    if (paused_lines_ > 0) return --paused_lines_, lines;
    if (required_) return from_required_text(lines);
    std::size_t at = 0, worked = 0;
    if (in_lines_ && input().has_whole_lines_at_hand() && !(regex_->pattern().contains('$') && lines.contains('\r'))) {
      StringPiece match;
      const Found found = search_regex(*in_lines_, lines, 0, {&match, 1}, worked);
      if (found == Found::too_hard) return in_lines_ = nullptr, lines;
      at = found == Found::yes ? static_cast<std::size_t>(match.data() - lines.data()) : lines.size();
    }
    fuel -= static_cast<std::int64_t>((worked + at) / 16);
    if (lines.find('\n') >= at) paused_lines_ = pause_lines;
    return lines.substr(at);
  }
  // If that text is frequent, RE2 is quicker on many lines than on each that has it.
  std::string_view from_required_text(std::string_view lines) {
    constexpr std::ptrdiff_t call_bytes = 600;
    const std::string_view found = required_->begin_in(lines);
    const char* const begin = found.empty() ? lines.end() : found.begin();
    saved_bytes_ += begin - lines.begin() - call_bytes;
    if (saved_bytes_ < -32 * call_bytes && in_lines_) required_.reset();
    return {begin, lines.end()};
  }
  // Returns nothing if there is more to do in this line.
  std::optional<Found> change(std::string_view line) {
    if (change_ == Change::keep) {
      const Found found = search_regex(*regex_, line, 0, {}, worked_);
      if (found == Found::yes) put(line);
      return found;
    }
    while (worked_ < quantum_bytes) {
      const std::size_t kept_from = end_before_ ? end_before_ - 1 : 0, from = at_;
      const Found found = next_match(*regex_, line, at_, end_before_ - 1, groups_, worked_);
      if (found == Found::too_hard) return found;
      if (found == Found::no) {
        if (change_ == Change::replace) put(changed_.append(line.substr(kept_from)));
        return found;
      }
      const auto begin = static_cast<std::size_t>(groups_[0].data() - line.data());
      at_ = begin + groups_[0].size();
      end_before_ = at_ + 1;
      worked_ += at_ - from + 64;
      if (change_ == Change::find_all) {
        put(line.substr(begin, at_ - begin));
        continue;
      }
      changed_.append(line.substr(kept_from, begin - kept_from));
      regex_->Rewrite(&changed_, piece_of(with_), groups_.data(), static_cast<int>(groups_.size()));
      if (changed_.size() > regex_text_bytes_max) return Found::too_hard;
    }
    return std::nullopt;
  }

  const Change change_;
  const std::shared_ptr<const Regex> regex_;
  const bool skips_lines_ = change_ == Change::keep && !regex_->simple;
  std::ptrdiff_t saved_bytes_ = 0;
  std::optional<SimplePattern> required_ = skips_lines_ ? SimplePattern::required_by(*regex_) : std::nullopt;
  std::unique_ptr<const Regex> in_lines_ = skips_lines_ ? for_many_lines(*regex_) : nullptr;
  unsigned paused_lines_ = 0;
  const std::string with_;
  std::vector<StringPiece> groups_;
  std::size_t worked_ = 0;                                // in this call of `change`
  bool is_in_line_ = false;                               // a line that takes long
  std::size_t at_ = 0, end_before_ = 0;                   // in it: where the search goes on; where the match before ended, plus 1
  std::string changed_, failure_;
};

// args: the stream, the pattern, and for replace what comes in place of a match.
template <Change change>
NativeStatus changed_lines(NativeCall& call) {
  auto regex = pattern_of(call, 1);
  if (!regex) return NativeStatus::raised;
  std::string with;
  if (change == Change::replace) {
    if (!rewrite_fits(call, *regex)) return NativeStatus::raised;
    with = vm::text_of(call.args[2]);
  }
  TextStream* const stream = unused_stream(call);
  if (!stream) return NativeStatus::raised;
  return done(call, vm::make_stream_over(call.heap, call.args[0], new ChangedLines(*stream, change, std::move(regex), std::move(with))));
}

// The text as a pattern that matches it and nothing else.
NativeStatus quote(NativeCall& call) {
  const std::string_view text = vm::text_of(call.args[0]);
  if (text.size() > pattern_bytes_max) return call.raise(ErrorKind::value_error, "this string is too long for a regular expression");
  return done(call, vm::make_string(call.heap, RE2::QuoteMeta(piece_of(text))));
}

constexpr vm::NativeEntry regex_entries[] = {
    {"regex.check", check, 1},
    {"regex.matches", matches},
    {"regex.find", find},
    {"regex.all", split_at<Parts::matches>},
    {"regex.split", split_at<Parts::between>},
    {"regex.parts", split_at<Parts::both>},
    {"regex.groups", groups},
    {"regex.names", group_names},
    {"regex.replace", replace},
    {"regex.quote", quote},
    {"regex.matchesLines", recorded<changed_lines<Change::keep>>},
    {"regex.allLines", recorded<changed_lines<Change::find_all>>},
    {"regex.replaceLines", recorded<changed_lines<Change::replace>>},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable regex_natives;
const NativeTable regex_natives = words::regex_entries;
}  // namespace m31::vm
