// Quotes the values in a command for POSIX shells.
#include <algorithm>
#include <cctype>
#include <set>

#include "kernel/quoting/outline.h"
#include "kernel/quoting/shell_syntax.h"

namespace m31::quoting {
namespace {

bool is_name_character(unsigned char c) { return std::isalnum(c) || c == '_'; }

// Returns whether a further letter would become part of the name of a variable.
bool ends_in_variable(std::string_view command) {
  while (!command.empty() && is_name_character(command.back())) command.remove_suffix(1);
  return command.ends_with('$');
}

std::string for_single_quotes(std::string_view text) { return with_escapes(text, "'", "'\\", "'"); }

// Returns the indices of the words that a shell will parse again.
std::vector<std::size_t> script_words(const ShellStage& stage) {
  std::vector<std::size_t> found;
  bool evaluates = false;
  for (std::size_t i = 0; i < stage.words.size(); ++i) {
    if (evaluates) found.push_back(i);
    const bool is_command = i == 0 || stage.words[i - 1] == "command" || stage.words[i - 1] == "builtin";
    evaluates = evaluates || (is_command && (stage.words[i] == "eval" || stage.words[i] == "trap"));
    if (!is_shell_name(stage.words[i])) continue;
    const std::size_t operand = operand_of_shell(stage, i);
    const auto names_script = [](const std::string& word) { return !word.starts_with("--") && word.contains('c'); };
    if (operand < stage.words.size() && std::any_of(&stage.words[i + 1], &stage.words[operand], names_script))
      found.push_back(operand);
  }
  return found;
}

class CommandWriter {
 public:
  CommandWriter(Parts parts, int depth) : outline_(parts), depth_(depth) {}

  std::string write() {
    if (outline_.holes.empty()) return std::move(outline_.text);
    find_places();
    const std::string_view text = outline_.text;
    std::size_t done = 0;
    for (const auto& [at, hole] : outline_.holes) {
      const Place place = places_[at].place;
      const bool is_quoted_fragment = hole.fragment && place >= Place::single_quotes;
      if (at < done || (!is_quoted_fragment && !hole.value)) continue;
      append(out_, text.substr(done, at - done));
      done = is_quoted_fragment ? hole.fragment_end : at + 1;
      if (is_quoted_fragment)
        write_in_quotes(shell_command(inside(*hole.fragment), deeper(*hole.fragment, depth_)), place);
      else
        write_value(*hole.value, at, place);
    }
    append(out_, text.substr(done));
    return std::move(out_);
  }

 private:
  using Place = ShellHole::Place;

  void find_places() {
    for (const auto& [at, hole] : outline_.holes) places_[at].fragment_end = hole.fragment_end;
    const auto pipelines = pipelines_in(outline_.text, &places_);
    is_understood_ = pipelines.has_value();
    if (!pipelines) return;
    for (const ShellPipeline& pipeline : *pipelines)
      for (const ShellStage& stage : pipeline.stages)
        for (const std::size_t word : script_words(stage)) {
          const auto [begin, end] = stage.word_spans[word];
          for (auto at = places_.lower_bound(begin); at != places_.end() && at->first < end; ++at)
            in_scripts_.insert(at->first);
        }
  }

  void check_place(const Part& value, std::size_t at, Place place) const {
    if (!is_understood_)
      throw Refusal{&value, "this value cannot be quoted, because the command is not valid for a POSIX shell",
                    "correct the command, or pass the value with `env:` and write `\"$NAME\"`"};
    if (place == Place::elsewhere)
      throw Refusal{&value,
                    "a string cannot be quoted after `$` or a backslash, or in `${..}`, `$((..))`, backquotes, a "
                    "here-document or a comment",
                    "pass the value with `env:` and write `\"$NAME\"`, or pipe it into the command"};
    if (in_scripts_.contains(at))
      throw Refusal{&value, "the script of `sh -c` or `eval` would run this value as code",
                    "pass it as an argument, as in `sh -c 'cat \"$1\"' sh \\(name)`, or declare the script as `Code`"};
  }

  void write_value(const Part& value, std::size_t at, Place place) {
    if (!is_harmless(value)) check_place(value, at, place);
    const std::string_view after = std::string_view(outline_.text).substr(at + 1);
    const bool is_whole_word = (at == 0 || shell_word_ends.contains(outline_.text[at - 1])) &&
                               (after.empty() || shell_word_ends.contains(after[0]));
    if (value.kind == Part::Kind::list && is_whole_word && (place == Place::name || place == Place::argument)) {
      for (const Part& item : inside(value)) {
        if (&item != &value + 1) append(out_, " ");
        write_word(text_of_single(item, "command"), place, after);
      }
    } else if (place == Place::elsewhere) {
      append(out_, value.text);
    } else if (place >= Place::single_quotes) {
      write_in_quotes(text_of_single(value, "command"), place);
    } else {
      write_word(text_of_single(value, "command"), place, after);
    }
  }

  void write_in_quotes(std::string_view text, Place place) {
    if (place == Place::single_quotes) return append(out_, for_single_quotes(text));
    if (ends_in_variable(out_)) append(out_, "\"\"");
    append(out_, with_escapes(text, "\\$`\"", "\\"));
  }

  // A plain value stays bare, so that the commands in messages and in the records of tasks stay readable.
  void write_word(std::string_view text, Place place, std::string_view after) {
    constexpr std::string_view keywords =
        "if then elif else fi do done case esac while until for in function select "
        "time coproc";
    const auto is_plain = [](char c) { return is_name_character(c) || c == '.' || c == '/' || c == '-'; };
    const std::string_view rest_of_word = after.substr(0, after.find_first_of(shell_word_ends));
    const std::string_view after_word = after.substr(rest_of_word.size());
    const bool may_be_syntax = after_word.starts_with('<') || after_word.starts_with('>') || ends_in_variable(out_) ||
                               (place == Place::name && (keywords.contains(text) || rest_of_word.contains('=')));
    if (!text.empty() && !may_be_syntax && std::ranges::all_of(text, is_plain)) return append(out_, text);
    append(out_, "'" + for_single_quotes(text) + "'");
  }

  Outline outline_;
  const int depth_;
  ShellHoles places_;
  std::set<std::size_t> in_scripts_;
  bool is_understood_ = false;
  std::string out_;
};

}  // namespace

std::string shell_command(Parts parts, int depth) { return CommandWriter(parts, depth).write(); }

}  // namespace m31::quoting
