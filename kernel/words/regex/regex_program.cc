#include "kernel/words/regex/regex_program.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <string>

#include "kernel/base/utf8.h"
#include "kernel/words/regex/regex_syntax.h"

namespace m31::words {
namespace {

using Kind = RegexStep::Kind;
using Steps = std::vector<RegexStep>;

// Reading recurses so deep. What is no part of the recursion is not inlined into it: with a sanitizer the frames would overflow the stack.
constexpr int depth_max = 1000;
constexpr std::size_t steps_max = 1 << 18, classes_max = 256;

// Steps that go on behind their last one. Distances are relative, so a part can be put anywhere, and more than once.
struct Part {
  Steps steps;
  bool can_be_empty = true;
};

std::int32_t size_of(const Part& part) { return static_cast<std::int32_t>(part.steps.size()); }

class PatternReader {
 public:
  PatternReader(std::string_view pattern, RegexProgram& program) : left_(pattern), program_(program) {}

  bool read() {
    Part whole = alternatives();
    if (!left_.empty()) too_hard_ = true;
    program_.steps.push_back({Kind::mark, 0});
    append(program_.steps, whole.steps);
    program_.steps.push_back({Kind::mark, 1});
    program_.steps.push_back({Kind::match});
    return !too_hard_;
  }

 private:
  struct Flags {
    bool folds_case = false, many_lines = false, dot_is_all = false, is_lazy = false;
  };

  bool takes(std::string_view text) {
    if (!left_.starts_with(text)) return false;
    left_.remove_prefix(text.size());
    return true;
  }
  std::string_view take(std::size_t bytes) {
    const std::string_view taken = left_.substr(0, bytes);
    left_.remove_prefix(taken.size());
    return taken;
  }
  void append(Steps& to, const Steps& more) {
    if (to.size() + more.size() > steps_max) too_hard_ = true;
    if (!too_hard_) to.insert(to.end(), more.begin(), more.end());
  }
  // `first` is what is tried first, when greedy.
  static RegexStep fork(std::int32_t first, std::int32_t second, bool lazy) {
    return lazy ? RegexStep{Kind::fork, second, first} : RegexStep{Kind::fork, first, second};
  }

  Part alternatives() {
    if (++depth_ > depth_max) too_hard_ = true;
    std::vector<Part> parts;
    std::int32_t steps = 0;
    do {
      parts.push_back(too_hard_ ? Part() : sequence());
      steps += size_of(parts.back()) + 2;
    } while (!too_hard_ && takes("|"));
    --depth_;
    if (parts.size() == 1) return std::move(parts[0]);
    Part all{{}, false};
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const bool is_last = i + 1 == parts.size();
      if (!is_last) all.steps.push_back({Kind::fork, 1, size_of(parts[i]) + 2});
      append(all.steps, parts[i].steps);
      if (!is_last) all.steps.push_back({Kind::go, steps - 2 - size_of(all)});
      all.can_be_empty |= parts[i].can_be_empty;
    }
    return all;
  }

  Part sequence() {
    Part all, last;
    const auto add = [&](Part next) {
      append(all.steps, last.steps);
      all.can_be_empty &= last.can_be_empty;
      last = std::move(next);
    };
    while (!too_hard_ && !left_.empty() && left_[0] != '|' && left_[0] != ')') {
      if (takes("\\Q")) {
        std::string_view quoted = take(std::min(left_.find("\\E"), left_.size()));
        takes("\\E");
        for (; !quoted.empty(); quoted.remove_prefix(character_size(quoted))) add(character(quoted));
      } else if (!takes_flags()) {
        add(item());
      }
      last = repeated(std::move(last));          // also of what is before flags
    }
    add({});
    return all;
  }
  // `*`, `+`, `?`, `{2,3}`, each with a `?` behind it or not.
  [[gnu::noinline]] Part repeated(Part part) {
    int least = 0, most = -1;
    if (takes("+"))
      least = 1;
    else if (takes("?"))
      most = 1;
    else if (!takes("*") && !takes_counts(least, most))
      return part;
    return repeat(part, least, most, takes("?") != flags_.is_lazy);
  }

  bool takes_counts(int& least, int& most) {
    const std::string_view before = left_;
    const auto number = [&](int& value) {
      const std::size_t digits = std::min(left_.find_first_not_of("0123456789"), left_.size());
      if (digits == 0 || digits > 4 || (digits > 1 && left_[0] == '0')) return false;
      value = std::stoi(std::string(take(digits)));
      return true;
    };
    if (takes("{") && number(least)) {
      if (takes("}")) {
        most = least;
        return true;
      }
      if (takes(",") && (takes("}") || (number(most) && takes("}")))) return true;
    }
    left_ = before;                  // then it is a brace
    return false;
  }

  // most < 0: any number of times.
  Part repeat(const Part& part, int least, int most, bool lazy) {
    Part all{{}, least == 0 || part.can_be_empty};
    const std::int32_t size = size_of(part);
    const int always = most < 0 && least > 0 ? least - 1 : least;
    for (int i = 0; i < always && !too_hard_; ++i) append(all.steps, part.steps);
    if (most < 0) {
      // Behind one that can be empty the way on is tried in the right order only if the loop is `(x+)?`.
      const bool at_least_one = least > 0, is_plus = at_least_one || part.can_be_empty;
      if (!at_least_one) all.steps.push_back(fork(1, size + 2, lazy));
      append(all.steps, part.steps);
      all.steps.push_back(is_plus ? fork(-size, 1, lazy) : RegexStep{Kind::go, -size - 1});
      return all;
    }
    for (int i = least; i < most && !too_hard_; ++i) {
      all.steps.push_back(fork(1, (most - i) * (size + 1), lazy));
      append(all.steps, part.steps);
    }
    return all;
  }

  Part item() {
    if (takes("(")) return group();
    if (takes("^")) return edge(flags_.many_lines ? Kind::line_begin : Kind::text_begin);
    if (takes("$")) return edge(flags_.many_lines ? Kind::line_end : Kind::text_end);
    if (takes("\\A")) return edge(Kind::text_begin);
    if (takes("\\z")) return edge(Kind::text_end);
    if (takes("\\b")) return edge(Kind::word_edge);
    if (takes("\\B")) return edge(Kind::no_word_edge);
    if (left_.starts_with("\\C")) too_hard_ = true;      // half a character
    if (left_[0] == '[') return one(std::string(take(regex_class_size(left_))));
    if (left_[0] == '\\') return one(std::string(take(regex_escape_size(left_))));
    if (left_[0] == '.') return one(std::string(take(1)));
    return character(take(character_size(left_)));
  }
  [[gnu::noinline]] static Part edge(Kind kind) { return {{{kind}}, true}; }

  // `(?i)`: they hold until the group around ends.
  [[gnu::noinline]] bool takes_flags() {
    const std::size_t end = left_.find_first_not_of("imsU-", 2);
    if (!left_.starts_with("(?") || end == left_.npos || left_[end] != ')') return false;
    set_flags(take(end + 1));
    return true;
  }
  [[gnu::noinline]] void set_flags(std::string_view text) {
    bool on = true;
    for (const char c : text) {
      if (c == '-') on = false;
      if (c == 'i') flags_.folds_case = on;
      if (c == 'm') flags_.many_lines = on;
      if (c == 's') flags_.dot_is_all = on;
      if (c == 'U') flags_.is_lazy = on;
    }
  }

  // Behind its parenthesis.
  Part group() {
    const Flags before = flags_;
    const bool has_name = left_.starts_with("?P<"), is_kept = has_name || !left_.starts_with("?");
    const std::int32_t number = is_kept ? ++groups_ : 0;
    if (has_name) take(left_.find('>') + 1);
    if (!is_kept) set_flags(take(left_.find(':') + 1));
    Part inside = alternatives();
    takes(")");
    flags_ = before;
    if (!is_kept) return inside;
    Part all{{{Kind::mark, 2 * number}}, inside.can_be_empty};
    append(all.steps, inside.steps);
    all.steps.push_back({Kind::mark, 2 * number + 1});
    return all;
  }

  static std::size_t character_size(std::string_view text) { return decode(text.data(), text.data() + text.size()).size; }

  // The first of `text`, as it is.
  [[gnu::noinline]] Part character(std::string_view text) {
    const Decoded first = decode(text.data(), text.data() + text.size());
    if (flags_.folds_case) return one(re2::RE2::QuoteMeta({text.data(), first.size}));
    return {{{Kind::character, static_cast<std::int32_t>(first.cp)}}, false};
  }

  [[gnu::noinline]] Part one(const std::string& text) {
    const std::string pattern =
        std::string("(?") + (flags_.folds_case ? "i" : "") + (flags_.dot_is_all ? "s" : "") + ":" + text + ")";
    auto [at, is_new] = classes_.try_emplace(pattern, static_cast<std::int32_t>(program_.classes.size()));
    if (is_new && classes_.size() > classes_max) too_hard_ = true;
    if (is_new && !too_hard_) {
      re2::RE2::Options options;
      options.set_log_errors(false);
      auto regex = std::make_shared<const re2::RE2>(pattern, options);
      too_hard_ |= !regex->ok();
      program_.classes.push_back(std::make_unique<RegexClass>(std::move(regex)));
    }
    return {{{Kind::one, at->second}}, false};
  }

  std::string_view left_;
  RegexProgram& program_;
  std::map<std::string, std::int32_t> classes_;
  Flags flags_;
  std::int32_t groups_ = 0;
  int depth_ = 0;
  bool too_hard_ = false;
};

}  // namespace

RegexClass::RegexClass(std::shared_ptr<const re2::RE2> one) : one_(std::move(one)) {
  for (char32_t cp = 0; cp < 0x80; ++cp) ascii_[cp] = ask(cp);
}

bool RegexClass::ask(char32_t cp) const {
  char bytes[4];
  const std::size_t size = encode(cp, bytes);
  return one_->Match({bytes, size}, 0, size, re2::RE2::ANCHOR_BOTH, nullptr, 0);
}

bool RegexClass::has_beyond(char32_t cp) {
  Known& known = known_[cp % known_.size()];
  if (known.cp != cp) known = {cp, ask(cp)};
  return known.is_in;
}

std::unique_ptr<RegexProgram> make_regex_program(std::string_view pattern) {
  auto program = std::make_unique<RegexProgram>();
  if (!PatternReader(pattern, *program).read()) return nullptr;
  return program;
}

}  // namespace m31::words
