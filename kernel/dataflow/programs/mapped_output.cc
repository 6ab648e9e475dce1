#include "kernel/dataflow/programs/mapped_output.h"

#include <fmt/format.h>

#include "kernel/vm/fibril.h"
#include "kernel/words/text/text_decoder.h"

namespace m31::dataflow {

MappedOutput::MappedOutput(std::shared_ptr<BlockProgram> program, std::unique_ptr<BlockSource> blocks,
                           std::function<void()> wake)
    : program_(std::move(program)),
      blocks_(std::move(blocks)),
      wake_(std::move(wake)),
      runs_(std::make_shared<BlockRuns>(program_, wake_ ? 1 : program_->settings.copies)) {}

vm::SourceFailure MappedOutput::failure() const {
  return failure_ ? vm::SourceFailure{failure_->message, failure_->kind, failure_->code} : blocks_->text().failure();
}

vm::ChunkSource* MappedOutput::input_for_splits() const {
  const BlockProgram::Settings& settings = program_->settings;
  const bool fits = settings.may_leave && settings.may_run_twice && settings.shape.can_begin_anywhere();
  return fits && !has_begun_ && blocks_->can_look() ? &blocks_->text() : nullptr;
}

void MappedOutput::feed(vm::Fibril& fibril, bool may_wait) {
  if (input_ == State::end || input_ == State::failed) return;
  for (input_ = State::ready; input_ == State::ready && runs_->has_room();) {
    words::Piece block;
    input_ = blocks_->next(fibril, may_wait, block);
    if (input_ != State::ready) break;
    if (program_->settings.shape.has_header()) headers_.note_input(block);
    runs_->add(std::move(block));
  }
}

// Once the input has made the fibril wait, or has asked it to run a lazy stage, that has to be the answer.
auto MappedOutput::advance(vm::Fibril& fibril, bool may_wait) -> State {
  has_begun_ = true;
  if (std::string why = wake_ ? "" : program_->refusal(fibril); !why.empty())
    failure_ = {std::move(why), ErrorKind::denied};
  if (!failure_ && output_.view().empty())
    if (std::optional<BlockRuns::Run> run = runs_->take()) accept(fibril, std::move(*run));
  if (failure_) return stop(), State::failed;
  if (!output_.view().empty()) {
    if (can_look()) feed(fibril, false);
    return State::ready;
  }
  feed(fibril, may_wait);
  if (input_ == State::end && runs_->empty()) stop();
  if (input_ == State::again || runs_->empty()) return input_;
  if (may_wait) runs_->on_change(wake_of(fibril));
  return State::wait;
}

void MappedOutput::accept(vm::Fibril& fibril, BlockRuns::Run run) {
  auto& [output, errors, failure] = run.result;
  if (run.fault_on_agent) warn_of_fault_on_agent(fibril, with_place(run.block, *run.fault_on_agent).message);
  if (words::is_encoded(output.view()))
    failure = {"the program wrote compressed data or UTF-16, and not lines: use `sh` for binary output",
               ErrorKind::value_error};
  if (failure) return void(failure_ = with_place(run.block, std::move(*failure)));
  if (!errors.empty()) wake_ ? void(errors_ += errors) : program_->show_errors(fibril, errors);
  const bool has_whole_lines = output.view().empty() || output.view().ends_with('\n');
  output_ = has_whole_lines ? std::move(output) : data::Text(std::string(output.view()) + '\n');
  if (!program_->settings.shape.has_header()) return;
  const RepeatedHeaders::Verdict verdict = headers_.judge(run.block.place, output_.view());
  if (!verdict.warning.empty()) vm::warn(fibril, verdict.warning);
  if (!verdict.error.empty()) failure_ = with_place(run.block, {verdict.error, ErrorKind::value_error});
  if (verdict.dropped_bytes > 0) output_ = output_.slice(verdict.dropped_bytes);
}

BlockProgram::Fault MappedOutput::with_place(const words::Piece& block, BlockProgram::Fault failure) const {
  const words::BlockPlace& place = block.place;
  const std::string_view file = block.text == words::Piece::no_text ? "" : blocks_->text().text_name(block.text);
  const std::string lines = place.first_line > 0
                                ? fmt::format("lines {} to {}", place.first_line, place.first_line + place.lines - 1)
                                : fmt::format("the {} lines after byte {}", place.lines, place.offset);
  const std::string& node = failure.node;
  failure.message = fmt::format("sh.map failed{}{} for {} of {}: {}", node.empty() ? "" : " on ", node, lines,
                                file.empty() ? "its input" : file, failure.message);
  return failure;
}

void warn_of_fault_on_agent(vm::Fibril& fibril, const std::string& message) {
  vm::warn(fibril, message + "; such blocks are run elsewhere, and `reads:` can send a missing script");
}

}  // namespace m31::dataflow
