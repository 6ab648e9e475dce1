#include "runtime/drivers/sh/shell_syntax.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

namespace m31::runtime {
namespace {

// The parser is recursive, and runs on the small stack of a native fibril.
constexpr int shell_nesting_max = 24;
constexpr std::string_view shell_word_ends = " \t\n;&|()<>";

// After a mistake it sees no more text, so that all of its loops end.
class ShellParser {
 public:
  explicit ShellParser(std::string_view text) : text_(text) {}

  std::optional<std::vector<ShellPipeline>> parse() {
    list();
    if (has_failed_ || !rest().empty()) return std::nullopt;
    return std::move(found_);
  }

 private:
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

  std::string word() {
    require(!next_word().empty());
    std::string plain;
    const std::size_t expansions_before = expansions_;
    characters_until(shell_word_ends, false, plain);
    return expansions_ == expansions_before ? plain : "";
  }

  void characters_until(std::string_view ends, bool is_quoted, std::string& plain) {
    require(++depth_ <= shell_nesting_max);
    while (!rest().empty() && !ends.contains(rest()[0])) {
      if (take("\\\n") || expansion(is_quoted)) continue;
      if (!is_quoted && take("'")) {
        plain += take_until('\'');
        require(take("'"));
      } else if (take("\"")) {
        characters_until("\"", true, plain);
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

  bool expansion(bool is_quoted) {
    std::string unused;
    // Shells differ on these, so a guess could put text inside of a string.
    require(is_quoted || !(rest().starts_with("$'") && rest().substr(0, rest().find('\'', 2)).ends_with('\\')));
    if (take("$((")) {
      for (int open = 2; open > 0 && !rest().empty(); open += take("(") ? 1 : -static_cast<int>(take(")")))
        characters_until("()", true, unused);
    } else if (take("$(")) {
      auto outer = std::exchange(documents_, {});
      list();
      require(take(")") && documents_.empty());
      documents_ = std::move(outer);
    } else if (take("${")) {
      characters_until("}", is_quoted, unused);
      require(take("}"));
    } else if (take("`")) {
      backquoted();
    } else if (!take("$$") && !take("$")) {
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
    std::string text = word();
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
      documents_.push_back({word(), strips_tabs});
      require(!documents_.back().last_line.empty());
      return true;
    }
    take(sign);
    const bool is_copy = !take(">") && !take("|") && take("&");
    const std::string target = word();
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
      while (!next_word().empty()) word();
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
  std::size_t at_ = 0, expansions_ = 0;
  int depth_ = 0;
  bool has_failed_ = false;
  std::vector<HereDocument> documents_;  // Their lines follow the next newline.
  std::vector<ShellPipeline> found_;
};

}  // namespace

std::optional<std::vector<ShellPipeline>> pipelines_in(std::string_view command) {
  return ShellParser(command).parse();
}

}  // namespace m31::runtime
