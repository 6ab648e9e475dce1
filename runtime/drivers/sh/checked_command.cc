#include "runtime/drivers/sh/checked_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <span>

#include "kernel/base/strings.h"

namespace m31::runtime {
namespace {

constexpr std::size_t step_report_bytes_max = 16;
// Linux limits an argument to 128 KiB.
constexpr std::size_t nested_script_bytes_max = std::size_t{120} << 10, all_nested_bytes_max = std::size_t{512} << 10;
constexpr std::size_t script_folders_max = 16;
constexpr int script_depth_max = 3;
constexpr int status_of_closed_pipe = 128 + SIGPIPE, status_of_xargs = 123, status_of_timeout = 124;

constexpr std::string_view starting_programs = " command env exec find git nice nohup stdbuf time timeout xargs ";
// For these, the status 1 means "no".
constexpr std::string_view answering_programs =
    " [ ack ag bzgrep cmp command diff egrep expr fgrep grep look pgrep read rg sdiff test which xzgrep zcmp zdiff "
    "zegrep"
    " zfgrep zgrep zstdgrep ";
// These usually fail because there is nothing to do.
constexpr std::string_view tidying_programs = " kill mkdir pkill rm rmdir unlink ";
// With `2>/dev/null`, these list what they can find or read.
constexpr std::string_view listing_programs = " du find ls ";

bool is_program_among(std::string_view program, std::string_view names) {
  return !program.contains(' ') && names.contains(fmt::format(" {} ", program.substr(program.rfind('/') + 1)));
}

bool runs_one_of(const ShellStage& stage, std::string_view names) {
  return std::ranges::any_of(programs_of(stage),
                             [&](const std::string& each) { return is_program_among(each, names); });
}

bool uses_descriptor(std::string_view command, int fd) {
  for (std::size_t at = 0; (at = command.find(static_cast<char>('0' + fd), at)) != command.npos; ++at) {
    const std::string_view before = at == 0 ? " " : command.substr(at - 1, 1), after = command.substr(at + 1, 1);
    if (before == "&" || ((after == "<" || after == ">") && before.find_first_of(" \t\n;|()") == 0)) return true;
  }
  return false;
}

std::string as_shell_word(std::string_view text, bool is_one_line) {
  std::string word = "'";
  for (const char c : text)
    if (c == '\'')
      word += R"('\'')";
    else if (c == '\n' && is_one_line)
      word += R"('"$m31_nl"')";
    else
      word += c;
  return word + "'";
}

}  // namespace

std::vector<std::string> programs_of(const ShellStage& stage) {
  constexpr std::size_t searched_words_max = 16;
  const bool starts_others = !stage.words.empty() && is_program_among(stage.words[0], starting_programs);
  const auto words = std::span(stage.words).first(std::min(stage.words.size(), starts_others ? searched_words_max : 1));
  return {words.begin(), words.end()};
}

CheckedCommand::CheckedCommand(std::string command, Strictness strictness, const ScriptSearch& search)
    : command_(std::move(command)), strictness_(strictness) {
  // A report would overwrite that variable of bash, with which the command checks its own pipes.
  const bool is_left_alone = strictness == Strictness::never || command_.contains("PIPESTATUS");
  is_understood_ = is_left_alone || strictness == Strictness::pipes;
  if (is_left_alone || (strictness == Strictness::pipes && !command_.contains('|'))) return;
  while (report_fd_ > jail_report_fd && uses_descriptor(command_, report_fd_)) --report_fd_;
  if (report_fd_ > jail_report_fd) prepare(search);
}

CheckedCommand::CheckedCommand(const NestedScript& script, CheckedCommand& parent, const ShellStage& caller,
                               const ScriptSearch& search)
    : command_(script.text.value_or("")),
      strictness_(parent.strictness_),
      parent_(&parent),
      caller_(&caller),
      root_(parent.root_),
      depth_(parent.depth_ + 1),
      can_be_rewritten_(script.can_be_rewritten && parent.can_be_rewritten_ &&
                        !uses_descriptor(command_, parent.report_fd_)),
      report_fd_(parent.report_fd_) {
  root_.nested_bytes_ += command_.size();
  if (depth_ <= script_depth_max && root_.nested_bytes_ <= all_nested_bytes_max) prepare(search);
}

void CheckedCommand::prepare(ScriptSearch search) {
  auto pipelines = pipelines_in(command_);
  if (!pipelines) return;
  is_understood_ = true;
  pipelines_ = std::move(*pipelines);
  for (const ShellPipeline& pipeline : pipelines_)
    for (const ShellStage& stage : pipeline.stages) {
      if (stage.words.size() == 2 && stage.words[0] == "cd" && search.folders.size() < script_folders_max)
        search.folders.insert(search.folders.begin(), std::filesystem::path(search.folders[0]) / stage.words[1]);
      if (strictness_ != Strictness::pipes) add_nested(pipeline, stage, search);
    }
  if (can_be_rewritten_) write_script();
}

void CheckedCommand::add_nested(const ShellPipeline& pipeline, const ShellStage& stage, const ScriptSearch& search) {
  auto script = script_run_by(stage, command_, search);
  if (!script) return;
  const bool is_backquoted = command_.find('`') < stage.begin && command_.find('`', stage.end) != command_.npos;
  if (is_backquoted || observes_itself(command_)) script->can_be_rewritten = false;
  Nested nested{&pipeline, &stage, std::unique_ptr<CheckedCommand>(new CheckedCommand(*script, *this, stage, search)),
                script->word};
  if (!nested.checked->script_.empty()) nested.new_word = call_of(*script, nested);
  if (nested.new_word.size() > nested_script_bytes_max) nested.new_word.clear();
  root_.nested_bytes_ += nested.new_word.size();
  nested.is_unchecked = nested.new_word.empty() && script->may_hide_failure();
  nested_.push_back(std::move(nested));
}

// Returns the replacement for the word that has the script or its path. The command may have edited the file or changed
// its folder by then, and in that case the file runs as it is.
std::string CheckedCommand::call_of(const NestedScript& script, const Nested& nested) const {
  const CheckedCommand& inner = *nested.checked;
  if (script.form == NestedScript::Form::argument) return as_shell_word(inner.script_, false);
  const bool is_program = script.form == NestedScript::Form::program;
  const std::string guard = fmt::format(
      R"sh([ "$(exec 2>&-; cat <"$0"; echo .)" = "$1." ] || {{ echo {} 0 >&{}; shift; exec {} "$0" "$@"; }}; shift; )sh",
      inner.first_number_ + inner.steps_.size(), report_fd_, is_program ? "" : script.shell);
  const auto [begin, end] = nested.stage->word_spans[script.word];
  return fmt::format("{} -c {} {} {}", is_program ? script.shell : "", as_shell_word(guard + inner.script_, true),
                     command_.substr(begin, end - begin), as_shell_word(inner.command_, true));
}

bool CheckedCommand::needs_reports(const ShellPipeline& pipeline) const {
  if (strictness_ == Strictness::pipes) return pipeline.stages.size() > 1 && !pipeline.is_in_background;
  // `$!` has to stay the number of the program itself.
  if (pipeline.is_in_background && signals_jobs_) return false;
  if (pipeline.stages.size() > 1) return true;
  const bool is_last = &pipeline == &pipelines_.back() && !pipeline.is_in_background;
  return !is_last && !pipeline.is_tested && !pipeline.stages[0].is_compound;
}

// It adds no line, so that the shell's messages keep their line numbers. A stage keeps its pipes open until it has
// reported. So its report only follows that of its reader if that has not read to the end.
void CheckedCommand::write_script() {
  std::map<std::size_t, std::string> insertions;
  first_number_ = root_.used_numbers_;
  for (std::size_t i = 0; i < pipelines_.size(); ++i) {
    const std::vector<ShellStage>& stages = pipelines_[i].stages;
    for (std::size_t k = 0; k < stages.size() && needs_reports(pipelines_[i]); ++k) {
      const bool is_piped = stages.size() > 1;
      const std::string report = fmt::format("{{ m31_step {} \"$?\"; }} 2>&-", first_number_ + steps_.size());
      // In the background, bash would skip the trap of a group in braces.
      insertions[stages[k].begin] +=
          is_piped ? " ( { m31_last=$?; trap '" + report + "' EXIT; m31_restore && :; } 2>&-; ( " : " { ";
      insertions[stages[k].end] += is_piped ? " ); ) " : "; " + report + "; } ";
      steps_.push_back({i, k});
    }
  }
  root_.used_numbers_ += steps_.size() + 1;
  std::map<std::size_t, std::size_t> replaced_ends;
  for (const Nested& nested : nested_) {
    if (nested.new_word.empty()) continue;
    const auto span = nested.stage->word_spans[nested.word];
    insertions[span.first] += nested.new_word;
    replaced_ends.insert(span);
  }
  if (insertions.empty()) return;
  script_ = fmt::format(
      R"(m31_restore() {{ return "$m31_last"; }}; m31_step() {{ command echo "$1 $2" >&{}; return "$2"; }}; )",
      report_fd_);
  if (!replaced_ends.empty()) script_ += R"(m31_nl=$(echo; echo .); m31_nl=${m31_nl%.}; )";
  std::size_t copied = 0;
  for (const auto& [offset, text] : insertions) {
    script_.append(command_, copied, offset - copied).append(text);
    copied = std::max(offset, replaced_ends[offset]);
  }
  script_.append(command_, copied);
}

// The programs can write to that pipe too.
void CheckedCommand::take_reports(std::string_view bytes) {
  for (const char c : bytes) {
    if (c != '\n') {
      if (open_report_.size() < step_report_bytes_max) open_report_ += c;
      continue;
    }
    const std::string_view report = open_report_;
    const auto step = whole_number(report.substr(0, report.find(' ')));
    const auto status = whole_number(report.substr(report.find(' ') + 1));
    open_report_.clear();
    if (step && status && *status <= 255) take_report(*step, static_cast<int>(*status));
  }
}

void CheckedCommand::take_report(std::size_t number, int status) {
  if (script_.empty() || number > first_number_ + steps_.size()) return;
  if (number < first_number_) {
    for (const Nested& nested : nested_) nested.checked->take_report(number, status);
  } else if (number == first_number_ + steps_.size()) {
    has_changed_ = true;
  } else {
    note_end(steps_[number - first_number_], status);
    ++steps_[number - first_number_].ends;
  }
}

const ShellStage& CheckedCommand::stage_of(const Step& step) const {
  return pipelines_[step.pipeline].stages[step.stage];
}

// Returns whether a reader of this stage, or of a group around it, has already ended.
bool CheckedCommand::has_lost_reader(const ShellStage& stage) const {
  for (auto writer = steps_.begin(); writer != steps_.end(); ++writer) {
    if (stage_of(*writer).begin > stage.begin || stage_of(*writer).end < stage.end) continue;
    for (auto reader = writer + 1; reader != steps_.end() && reader->pipeline == writer->pipeline; ++reader)
      if (reader->ends > writer->ends) return true;
  }
  return parent_ && parent_->has_lost_reader(*caller_);
}

void CheckedCommand::note_end(const Step& step, int status) {
  if (status == 0 || status == status_of_closed_pipe) return;
  // Many programs report a closed pipe as an ordinary error.
  if (status != 126 && status != 127 && has_lost_reader(stage_of(step))) return;
  const Blame blame = blame_for(step, status);
  const auto is_alike = [&](const Fault& each) { return each.status == status && each.blame == blame; };
  if (blame == Blame::none || std::ranges::any_of(faults_, is_alike)) return;
  faults_.push_back({std::string(text_of(stage_of(step))), status, blame});
}

std::string_view CheckedCommand::text_of(const ShellStage& stage) const {
  return std::string_view(command_).substr(stage.begin, stage.end - stage.begin);
}

// The status of a loop, a group or a function is that of some command inside it.
bool CheckedCommand::is_answer(const ShellStage& stage, int status) const {
  const auto answers = [&](const ShellStage& simple) {
    if (status == status_of_timeout) return runs_one_of(simple, " timeout ");
    return (status == 1 || status == status_of_xargs) && runs_one_of(simple, answering_programs);
  };
  if (answers(stage)) return true;
  const auto defines_it = [&](const ShellPipeline& each) {
    return !stage.words.empty() && !stage.words[0].empty() && each.stages[0].defined_function == stage.words[0];
  };
  const auto definition = std::ranges::find_if(pipelines_, defines_it);
  const ShellStage& body = definition == pipelines_.end() ? stage : definition->stages[0];
  return body.words.empty() && std::ranges::any_of(pipelines_, [&](const ShellPipeline& inner) {
           const ShellStage& last = inner.stages.back();
           return last.begin > body.begin && last.end < body.end && !inner.is_tested && answers(last);
         });
}

// `a | b || exit 1` is meant to catch a failure, but the shell only shows it that of `b`.
bool CheckedCommand::is_excused(const ShellPipeline& pipeline) const {
  std::string_view after = std::string_view(command_).substr(pipeline.stages.back().end);
  after.remove_prefix(std::min(after.find_first_not_of(" \t"), after.size()));
  after = after.substr(0, after.find_first_of(after.starts_with("|| {") ? "}" : ";\n"));
  return pipeline.is_tested && !(after.starts_with("||") && after.contains("exit") && !after.contains("exit 0"));
}

auto CheckedCommand::blame_for(const Step& step, int status) const -> Blame {
  const ShellPipeline& pipeline = pipelines_[step.pipeline];
  const ShellStage& stage = pipeline.stages[step.stage];
  const bool is_listing = stage.errors_go_to == "/dev/null" && status < 126 && runs_one_of(stage, listing_programs);
  if (is_listing || is_answer(stage, status)) return Blame::none;
  // The program may be `grep`, as in `$SEARCH x` or `sh -c 'grep x'`.
  const bool may_be_grep = !stage.words.empty() && (stage.words[0].empty() || text_of(stage).contains("grep "));
  const bool may_answer = may_be_grep && stage.errors_go_to.empty() && (status == 1 || status == status_of_xargs);
  if (&stage != &pipeline.stages.back())
    return is_excused(pipeline) ? Blame::none : may_answer ? Blame::if_noisy : Blame::pipe;
  // The next command may look at the status.
  const std::string_view after = std::string_view(command_).substr(stage.end);
  const bool is_read = after.substr(0, after.find_first_of(";\n", after.find_first_not_of(" \t;\n"))).contains("$?");
  const bool is_harmless = strictness_ != Strictness::always && status == 1 && runs_one_of(stage, tidying_programs);
  if (pipeline.is_tested || is_read || is_harmless) return Blame::none;
  if (step.stage > 0 && status >= 126 && !pipeline.is_in_background) return Blame::pipe;
  return strictness_ == Strictness::pipes ? Blame::none : may_answer ? Blame::if_noisy : Blame::line;
}

auto CheckedCommand::fault(int status, bool has_errors) const -> std::optional<Fault> {
  std::vector<Fault> all = faults_;
  if (!has_errors && strictness_ != Strictness::always)
    std::erase_if(all, [](const Fault& each) { return each.blame == Blame::if_noisy; });
  for (const Nested& nested : nested_) {
    const bool may_have_errors = has_errors || !nested.stage->errors_go_to.empty();
    const bool counts_lines = may_have_errors || strictness_ == Strictness::always;
    auto inner = is_excused(*nested.pipeline) ? std::nullopt : nested.checked->fault(status, may_have_errors);
    if (inner && (inner->blame == Blame::pipe || (counts_lines && !nested.pipeline->is_tested)))
      all.push_back(std::move(*inner));
  }
  auto found = std::ranges::find(all, Blame::pipe, &Fault::blame);
  // The status of the whole command has been judged already.
  if (found == all.end()) found = std::ranges::find_if(all, [&](const Fault& each) { return each.status != status; });
  return found == all.end() ? std::nullopt : std::optional(*found);
}

// A program that fails nearly always writes a message, but a redirection may hide that.
std::string_view CheckedCommand::unchecked_step(bool has_errors) const {
  for (const Nested& nested : nested_) {
    if (is_excused(*nested.pipeline)) continue;
    const bool may_have_errors = has_errors || !nested.stage->errors_go_to.empty();
    const bool redirects = nested.checked->command_.contains("2>") || nested.checked->command_.contains("&>");
    const bool counts_doubts = may_have_errors || redirects || strictness_ == Strictness::always;
    if (counts_doubts && (nested.is_unchecked || nested.checked->has_changed_)) return text_of(*nested.stage);
    if (const std::string_view inner = nested.checked->unchecked_step(may_have_errors); !inner.empty()) return inner;
  }
  return {};
}

}  // namespace m31::runtime
