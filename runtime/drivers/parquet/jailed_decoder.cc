#include "runtime/drivers/parquet/jailed_decoder.h"

#include <filesystem>
#include <mutex>
#include <utility>

#include "kernel/words/streams/counted_source.h"
#include "runtime/base/processes/beside.h"

namespace m31::runtime {
namespace {

// The jail limits the processor time of a program, and does not see file systems that are mounted later.
constexpr std::chrono::minutes reused_age_max{1};

std::string folder_for_decoder() {
  std::error_code ignored;
  return std::filesystem::current_path(ignored);
}

}  // namespace

ShCommand duck_command(std::string_view option) {
  const std::string program = beside_executable("m31-duck"), word(option);
  ShCommand command{
      .text = "m31-duck " + word, .words = {program, word}, .confined_words = {program, word + "-confined"}};
  // If its jail were killed, the time of the program would be missing from what `time` reports for the shell.
  command.options.may_clean_up = true;
  // DuckDB makes and frees many small objects while it starts. A larger cache for those saves a seventh of that time.
  command.options.variables["GLIBC_TUNABLES"] = "glibc.malloc.tcache_count=2000";
  return command;
}

struct JailedDecoder::Start {
  std::mutex mutex;
  std::shared_ptr<OpenProgram> program;
  words::Counted<ProgramHold> hold;  // The program ends with its last hold.
  std::optional<Failure> failure;
  std::function<void()> wake;
};

// This is the program's standard input, which stays open between two requests. The reader is then woken by the output.
class JailedDecoder::Requests final : public words::CountedSource<> {
 public:
  State poll(vm::Fibril& fibril) override {
    const State state = current->poll(fibril);
    return state == State::end ? State::wait : state;
  }
  data::Text take() override { return current->take(); }
  vm::SourceFailure failure() const override { return current->failure(); }

  words::Counted<vm::ChunkSource> current;
};

JailedDecoder::JailedDecoder(ShDriver& programs, std::shared_ptr<Sandbox> sandbox)
    : folder_(folder_for_decoder()), start_(std::make_shared<Start>()), requests_(new Requests) {
  programs.open(duck_command("--read"), std::move(sandbox), [start = start_](auto opened) {
    std::unique_lock lock(start->mutex);
    if (opened) {
      start->program = *opened;
      start->program->collect_errors();
      start->hold.reset(new ProgramHold(*opened));
    } else {
      start->failure = opened.error();
    }
    const std::function<void()> wake = std::move(start->wake);
    lock.unlock();
    if (wake) wake();
  });
}

JailedDecoder::~JailedDecoder() = default;

void JailedDecoder::begin(words::Counted<vm::ChunkSource> request, MakeWake make_wake) {
  requests_->current = std::move(request);
  make_wake_ = std::move(make_wake);
}

std::string JailedDecoder::finish() {
  requests_->current.reset();
  return start_->program->take_errors(true);
}

bool JailedDecoder::can_serve_again(vm::Fibril& fibril) {
  return frames_.empty() && output_->is_silent(fibril) && folder_ == folder_for_decoder() &&
         std::chrono::steady_clock::now() < started_at_ + reused_age_max;
}

auto JailedDecoder::await_start(vm::Fibril& fibril) -> State {
  const std::lock_guard lock(start_->mutex);
  if (const std::optional<Failure>& failure = start_->failure) return fail(*failure);
  if (!start_->program) {
    start_->wake = make_wake_(fibril);
    return State::wait;
  }
  ProgramFlow::Input input{{}, true, words::ChunkReader(words::retained(*requests_).release())};
  const auto make_wake = [this](vm::Fibril& reader) { return make_wake_(reader); };
  output_.reset(new ProgramFlow(start_->program, std::move(input), make_wake, nullptr, [](vm::Fibril&, auto) {}));
  return State::ready;
}

auto JailedDecoder::next(vm::Fibril& fibril, bool may_wait, Frame& frame) -> State {
  if (!output_)
    if (const State state = may_wait ? await_start(fibril) : State::wait; state != State::ready) return state;
  while (!frames_.next(frame)) {
    const State state = may_wait ? output_->poll(fibril) : output_->look(fibril);
    if (state == State::end) return fail({ErrorKind::shell_error, "DuckDB has ended early"});
    if (state == State::failed) return fail_like(*output_);
    if (state != State::ready) return state;
    frames_.add(output_->take());
  }
  if (frame.tag == DuckFrame::ready) version_ = frame.contents.view();
  return State::ready;
}

}  // namespace m31::runtime
