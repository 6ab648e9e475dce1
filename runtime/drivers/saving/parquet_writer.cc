#include "runtime/drivers/saving/parquet_writer.h"

#include <sys/epoll.h>

#include "kernel/data/codec.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/beside.h"
#include "runtime/drivers/sh/program_flow.h"
#include "runtime/sidecars/plugins/duck/file_writer.h"

namespace m31::runtime {
namespace {

constexpr std::size_t answer_bytes_max = std::size_t{2} << 20;

ShCommand writer_command() {
  const std::string program = beside_executable("m31-duck");
  ShCommand command{
      .text = "m31-duck --write", .words = {program, "--write"}, .confined_words = {program, "--write-confined"}};
  // If its jail were killed, the time of the program would be missing from what `time` reports for the shell.
  command.options.may_clean_up = true;
  // DuckDB makes and frees many small objects while it starts. A larger cache for those saves a seventh of that time.
  command.options.variables["GLIBC_TUNABLES"] = "glibc.malloc.tcache_count=2000";
  return command;
}

}  // namespace

// Callbacks on the I/O thread fill this in. The program ends with it.
struct ParquetWriter::Program {
  words::Counted<ProgramHold> hold;
  Failure failure;  // Its message is empty until the program has failed.
  FrameReader answers{answer_bytes_max};
  bool has_answered_all = false, is_sending = false;

  // The program stops reading unless its output is read too, so that has a fibril of its own.
  static void listen(NativeFibril& self, const std::weak_ptr<Program>& weak, const Fd& output,
                     const std::function<void()>& wake) {
    std::string step(pipe_step_bytes, '\0');
    for (Wake reason = Wake::ready; reason != Wake::cancelled;) {
      std::shared_ptr<Program> program = weak.lock();
      if (!program) return;
      program->has_answered_all = !program->answers.read_some(output.get(), step);
      wake();
      if (program->has_answered_all) return;
      const bool is_full = program->answers.held_bytes() > 2 * answer_bytes_max;
      program.reset();
      reason = is_full ? self.sleep_until(deadline_after(std::chrono::milliseconds(10)))
                       : self.await_fd(output.get(), EPOLLIN);
    }
  }
};

ParquetWriter::ParquetWriter(const SaveContext& context, ShDriver& programs, std::string path)
    : context_(context), path_(std::move(path)), program_(std::make_shared<Program>()) {
  programs.open(writer_command(), context.sandbox, [program = program_, wake = context.waker()](auto opened) {
    if (opened) {
      (*opened)->collect_errors();
      program->hold.reset(new ProgramHold(*opened));
    } else {
      program->failure = opened.error();
    }
    wake();
  });
  context.wait_until([&] { return program_->hold || !program_->failure.message.empty(); });
  if (!program_->hold) throw Failure(program_->failure);
  context.io.fibrils().start(
      [weak = std::weak_ptr(program_), output = program_->hold->program().take_pipe(false),
       wake = context.waker()](NativeFibril& self) { Program::listen(self, weak, output, wake); });
}

void ParquetWriter::check_start() {
  if (!is_ready_) receive_until([] { return true; });
}

void ParquetWriter::fail_with_verdict() {
  program_->hold->program().await_verdict([program = program_, wake = context_.waker()](const Reply& verdict) {
    program->failure = verdict ? Failure{ErrorKind::io_error, "DuckDB has ended early"} : verdict.error();
    wake();
  });
  context_.wait_until([&] { return !program_->failure.message.empty(); });
  program_->failure.message.insert(0, "cannot write " + path_ + ": ");
  throw Failure(program_->failure);
}

// Returns false if no whole frame has arrived.
bool ParquetWriter::take_frame() {
  const std::optional<std::string_view> frame = program_->answers.next();
  if (frame ? frame->empty() : program_->answers.is_oversized())
    throw Failure{ErrorKind::io_error, "cannot write " + path_ + ": DuckDB's answer is malformed"};
  if (!frame) return false;
  const auto answer = static_cast<duck::Answer>(frame->front());
  const std::string contents(frame->substr(1));  // More may arrive while the draft is being written.
  if (answer == duck::Answer::failure)
    throw Failure{is_ready_ ? ErrorKind::io_error : ErrorKind::not_found, "cannot write " + path_ + ": " + contents};
  if (answer == duck::Answer::data && draft_) draft_->write(contents);
  if (answer == duck::Answer::end_of_file) draft_ = nullptr;
  is_ready_ = true;
  return true;
}

void ParquetWriter::receive_until(const std::function<bool()>& is_done) {
  context_.wait_until([&] {
    while (take_frame()) continue;
    if (program_->has_answered_all) fail_with_verdict();
    return is_done();
  });
}

// If the program has stopped reading, its answer says why.
void ParquetWriter::send(std::string bytes) {
  receive_until([&] { return !program_->is_sending; });
  program_->is_sending = true;
  program_->hold->program().write(words::adopted_text(std::move(bytes)),
                                  [weak = std::weak_ptr(program_), wake = context_.waker()](const Reply& sent) {
                                    if (const auto program = weak.lock()) program->is_sending = !sent;
                                    wake();
                                  });
}

void ParquetWriter::begin(const data::BatchTable& table, DraftFile& to) {
  receive_until([&] { return is_ready_; });
  draft_ = &to;
  std::string head;
  data::append_with_size(codec::encode(table), head);
  send(std::move(head));
}

void ParquetWriter::add(std::string_view batches) { send(std::string(batches)); }

void ParquetWriter::end() {
  send(std::string(reinterpret_cast<const char*>(&duck::end_of_table), sizeof duck::end_of_table));
  receive_until([&] { return draft_ == nullptr; });
}

}  // namespace m31::runtime
