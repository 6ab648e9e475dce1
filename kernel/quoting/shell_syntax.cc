#include "kernel/quoting/shell_syntax.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <span>
#include <utility>

namespace m31::quoting {
namespace {

// The parser is recursive, and runs on the small stack of a native fibril.
constexpr int shell_nesting_max = 24;

// After a mistake it sees no more text, so that all of its loops end.
class ShellParser {
 public:
  ShellParser(std::string_view text, ShellHoles* holes) : text_(text), holes_(holes) {}

  std::optional<std::vector<ShellPipeline>> parse() {
    list();
    if (has_failed_ || !rest().empty()) return std::nullopt;
    return std::move(found_);
  }

 private:
  using Place = ShellHole::Place;

  struct HereDocument {
    std::string last_line;
    bool strips_tabs = false;
  };

  std::string_view rest() const { return has_failed_ ? "" : text_.substr(std::min(at_, text_.size())); }
  void require(bool condition) { has_failed_ = has_failed_ || !condition; }
  bool take(std::string_view text) { return rest().starts_with(text) && (at_ += text.size(), true); }
  std::string_view take_until(char end) {
    const std::string_view part = rest().substr(0, rest().find(end));
    at_ += part.size();
    return part;
  }
  void skip_blanks() {
    while (take(" ") || take("\t") || take("\\\n")) {
    }
    if (take("#")) take_until('\n');
  }
  void skip_lines() {
    for (skip_blanks(); take("\n"); skip_blanks())
      for (const HereDocument& document : std::exchange(documents_, {})) skip(document);
  }
  void skip(const HereDocument& document) {
    for (bool is_last = false; !is_last && !rest().empty(); take("\n")) {
      while (document.strips_tabs && take("\t")) {
      }
      is_last = take_until('\n') == document.last_line;
    }
  }
  std::string_view next_word() {
    skip_blanks();
    return rest().substr(0, rest().find_first_of(shell_word_ends));
  }
  bool take_word(std::string_view word) { return next_word() == word && take(word); }
  bool take_operator(std::string_view text) { return skip_blanks(), take(text); }
  void mark_since(std::size_t first, bool ShellPipeline::*flag) {
    for (ShellPipeline& each : std::span(found_).subspan(first)) each.*flag = true;
  }

  // ---- words

  bool take_hole(Place place) {
    if (!holes_ || unprotected_ > 0 || rest().empty()) return false;
    const auto found = holes_->find(at_);
    if (found == holes_->end()) return false;
    ShellHole& hole = found->second;
    const bool is_whole_fragment = place >= Place::single_quotes && hole.fragment_end > 0;
    if (!is_whole_fragment && rest()[0] != '\0') return false;
    hole.place = place;
    at_ = is_whole_fragment ? hole.fragment_end : at_ + 1;
    return true;
  }

  template <class Parse>
  void without_protection(const Parse& parse) {
    ++unprotected_;
    parse();
    --unprotected_;
  }

  std::string word(Place place = Place::name) {
    require(!next_word().empty());
    std::string plain;
    const std::size_t expansions_before = expansions_;
    characters_until(shell_word_ends, place, plain);
    return expansions_ == expansions_before ? plain : "";
  }

  void characters_until(std::string_view ends, Place place, std::string& plain) {
    require(++depth_ <= shell_nesting_max);
    const bool is_quoted = place == Place::double_quotes;
    for (;;) {
      while (take_hole(place)) plain += '\0';
      if (rest().empty() || ends.contains(rest()[0])) break;
      if (take("\\\n") || expansion(place)) continue;
      if (!is_quoted && take("'")) {
        single_quoted(plain);
      } else if (take("\"")) {
        characters_until("\"", Place::double_quotes, plain);
        require(take("\""));
      } else {
        if (take("\\") && is_quoted && rest().find_first_of("\\`$\"") != 0) plain += '\\';
        require(!rest().empty());
        plain += rest().substr(0, 1);
        ++at_;
      }
    }
    --depth_;
  }

  void single_quoted(std::string& plain) {
    const bool has_escapes = text_.substr(0, at_).ends_with("$'");
    for (;;) {
      while (!has_escapes && take_hole(Place::single_quotes)) plain += '\0';
      if (rest().empty() || rest()[0] == '\'') break;
      plain += text_[at_++];
    }
    require(take("'"));
  }

  bool expansion(Place place) {
    std::string unused;
    // Shells differ on these, so a guess could put text inside of a string.
    require(place == Place::double_quotes ||
            !(rest().starts_with("$'") && rest().substr(0, rest().find('\'', 2)).ends_with('\\')));
    if (take("$((")) {
      for (int open = 2; open > 0 && !rest().empty(); open += take("(") ? 1 : -static_cast<int>(take(")")))
        without_protection([&] { characters_until("()", Place::double_quotes, unused); });
    } else if (take("$(")) {
      auto outer = std::exchange(documents_, {});
      list();
      require(take(")") && documents_.empty());
      documents_ = std::move(outer);
    } else if (take("${")) {
      without_protection([&] { characters_until("}", place, unused); });
      require(take("}"));
    } else if (take("`")) {
      without_protection([&] { backquoted(); });
    } else if (take("$")) {
      // A value here would name a variable. For bash, `$[` begins arithmetic, whose end is not looked for.
      if (rest().starts_with('[')) ++unprotected_;
      if (rest().starts_with('$') || rest().starts_with('\0')) ++at_;
    } else {
      return false;
    }
    ++expansions_;
    return true;
  }

  // The shell removes some backslashes before it parses the inside, and such a command is skipped.
  void backquoted() {
    const std::size_t begin = at_;
    bool has_escapes = false;
    for (; !rest().empty() && rest()[0] != '`'; ++at_)
      if (take("\\")) has_escapes = has_escapes || rest().find_first_of("\\`$\"") == 0;
    if (!has_escapes) {
      const std::string_view whole = std::exchange(text_, text_.substr(0, std::exchange(at_, begin)));
      list();
      require(rest().empty());
      text_ = whole;
    }
    require(take("`"));
  }

  // ---- commands

  bool is_at_end_of_list() {
    static constexpr std::string_view enders[] = {"then", "elif", "else", "fi", "do", "done", "esac", "}"};
    skip_lines();
    return rest().empty() || rest()[0] == ')' || rest().starts_with(";;") || std::ranges::count(enders, next_word());
  }

  void list() {
    while (!is_at_end_of_list()) {
      const std::size_t first = found_.size();
      for (std::size_t untested = first;; skip_lines()) {
        pipeline();
        if (take_operator("||"))
          mark_since(std::exchange(untested, found_.size()), &ShellPipeline::is_tested);
        else if (!take("&&"))
          break;
      }
      if (take("&"))
        mark_since(first, &ShellPipeline::is_in_background);
      else
        require(rest().starts_with('\n') || is_at_end_of_list() || take(";"));
    }
  }

  void list_before(std::string_view keyword) {
    list();
    require(take_word(keyword));
  }

  void condition_before(std::string_view keyword) {
    const std::size_t first = found_.size();
    list_before(keyword);
    mark_since(first, &ShellPipeline::is_tested);
  }

  void pipeline() {
    const std::size_t first = found_.size();
    const bool is_negated = take_word("!");
    ShellPipeline pipeline;
    do {
      skip_lines();
      pipeline.stages.push_back(stage());
    } while (!rest().starts_with("||") && take("|"));
    found_.push_back(std::move(pipeline));
    if (is_negated) mark_since(first, &ShellPipeline::is_tested);
  }

  ShellStage stage() {
    require(++depth_ <= shell_nesting_max);
    ShellStage stage{.begin = at_, .is_compound = compound()};
    for (stage.end = at_; redirection(stage) || (!stage.is_compound && argument(stage));) stage.end = at_;
    if (stage.words.size() == 1 && take("(")) {
      require(take_operator(")"));
      skip_lines();
      stage = {.begin = stage.begin, .end = this->stage().end, .is_compound = true, .defined_function = stage.words[0]};
    }
    require(stage.end > stage.begin);
    --depth_;
    return stage;
  }

  bool argument(ShellStage& stage) {
    const std::string_view next = next_word();
    if (next.empty()) return false;
    // The first is a mistake here, and the others are keywords if /bin/sh is bash.
    require(!stage.words.empty() || (next != "!" && next != "[[" && next != "function"));
    const auto name_end = std::ranges::find_if(next, [](unsigned char c) { return !std::isalnum(c) && c != '_'; });
    const bool is_assignment = stage.words.empty() && name_end != next.end() && *name_end == '=';
    const std::size_t begin = at_;
    std::string text = word(stage.words.empty() && !is_assignment ? Place::name : Place::argument);
    if (is_assignment) return true;
    stage.words.push_back(std::move(text));
    stage.word_spans.emplace_back(begin, at_);
    return true;
  }

  bool redirection(ShellStage& stage) {
    const std::string_view number = next_word(), sign = rest().substr(number.size(), 1);
    require(!rest().starts_with("&>"));
    if (number.find_first_not_of("0123456789") != number.npos || (sign != "<" && sign != ">")) return false;
    take(number);
    if (const bool strips_tabs = take("<<-"); strips_tabs || take("<<")) {
      without_protection([&] { documents_.push_back({word(), strips_tabs}); });
      require(!documents_.back().last_line.empty());
      return true;
    }
    take(sign);
    const bool is_copy = !take(">") && !take("|") && take("&");
    std::string target;
    // bash expands the word after `>&` twice.
    if (is_copy)
      without_protection([&] { target = word(); });
    else
      target = word(Place::file);
    if (number == "2") stage.errors_go_to = (is_copy ? "&" : "") + target;
    if (sign == "<" && !is_copy) stage.input_files.push_back(target);
    return true;
  }

  bool compound() {
    if (take("(")) {
      require(!rest().starts_with('('));
      list();
      require(take(")"));
    } else if (take_word("{")) {
      list_before("}");
    } else if (take_word("if")) {
      branches();
    } else if (take_word("while") || take_word("until")) {
      condition_before("do");
      list_before("done");
    } else if (take_word("for")) {
      for_loop();
    } else if (take_word("case")) {
      cases();
    } else {
      return false;
    }
    return true;
  }

  void branches() {
    do {
      condition_before("then");
      list();
    } while (take_word("elif"));
    if (take_word("else")) list();
    require(take_word("fi"));
  }

  void for_loop() {
    word();
    skip_lines();
    if (take_word("in"))
      while (!next_word().empty()) word(Place::argument);
    take_operator(";");
    skip_lines();
    require(take_word("do"));
    list_before("done");
  }

  void cases() {
    word();
    skip_lines();
    require(take_word("in"));
    for (skip_lines(); !has_failed_ && !take_word("esac"); skip_lines()) {
      take("(");
      do word();
      while (take_operator("|"));
      require(take(")"));
      list();
      take(";;");
    }
  }

  std::string_view text_;
  ShellHoles* holes_;
  std::size_t at_ = 0, expansions_ = 0;
  int depth_ = 0;
  int unprotected_ = 0;  // So many of the enclosing constructs would evaluate even a quoted value.
  bool has_failed_ = false;
  std::vector<HereDocument> documents_;  // Their lines follow the next newline.
  std::vector<ShellPipeline> found_;
};

}  // namespace

std::optional<std::vector<ShellPipeline>> pipelines_in(std::string_view command, ShellHoles* holes) {
  return ShellParser(command, holes).parse();
}

bool is_shell_name(std::string_view path) {
  constexpr std::array names = {"sh", "bash", "dash", "ksh", "zsh"};
  return std::ranges::count(names, path.substr(path.rfind('/') + 1)) > 0;
}

std::size_t operand_of_shell(const ShellStage& stage, std::size_t shell) {
  std::size_t at = shell + 1;
  for (bool is_value = false; at < stage.words.size(); ++at) {
    const std::string& word = stage.words[at];
    if (!is_value && !word.starts_with('-') && !word.starts_with('+')) break;
    is_value = !is_value && (word.ends_with('o') || word.ends_with('O'));
  }
  return at;
}

}  // namespace m31::quoting
