#include "runtime/drivers/parquet/decoder.h"

#include <filesystem>
#include <mutex>
#include <utility>

#include "kernel/data/column_batch.h"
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
  return {.text = "m31-duck " + std::string(option), .words = {beside_executable("m31-duck"), std::string(option)}};
}

struct Decoder::Start {
  std::mutex mutex;
  std::shared_ptr<OpenProgram> program;
  words::Counted<ProgramHold> hold;  // The program ends with its last hold.
  std::optional<Failure> failure;
  std::function<void()> wake;
};

// This is the program's standard input, which stays open between two requests. The reader is then woken by the output.
class Decoder::Requests final : public words::CountedSource<> {
 public:
  State poll(vm::Fibril& fibril) override {
    const State state = current->poll(fibril);
    return state == State::end ? State::wait : state;
  }
  data::Text take() override { return current->take(); }
  vm::SourceFailure failure() const override { return current->failure(); }

  words::Counted<vm::ChunkSource> current;
};

Decoder::Decoder(Setting setting)
    : setting_(std::move(setting)),
      folder_(folder_for_decoder()),
      start_(std::make_shared<Start>()),
      requests_(new Requests) {
  ShCommand command = duck_command("--read");
  // If its jail were killed, the time of the program would be missing from what `time` reports for the shell.
  command.options.may_clean_up = true;
  setting_.programs.open(std::move(command), setting_.sandbox, [start = start_](auto opened) {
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

Decoder::~Decoder() = default;

void Decoder::begin(words::Counted<vm::ChunkSource> request) { requests_->current = std::move(request); }

void Decoder::finish(vm::Fibril& fibril) {
  requests_->current.reset();
  if (const std::string errors = start_->program->take_errors(true); !errors.empty())
    setting_.show_errors(fibril, errors);
}

bool Decoder::can_serve_again(vm::Fibril& fibril) {
  return unread_.view().empty() && output_->is_silent(fibril) && folder_ == folder_for_decoder() &&
         std::chrono::steady_clock::now() < started_at_ + reused_age_max;
}

auto Decoder::fail(Failure failure) -> State {
  failure_ = std::move(failure);
  return State::failed;
}

auto Decoder::await_start(vm::Fibril& fibril) -> State {
  const std::lock_guard lock(start_->mutex);
  if (const std::optional<Failure>& failure = start_->failure) return fail(*failure);
  if (!start_->program) {
    start_->wake = setting_.make_wake(fibril);
    return State::wait;
  }
  ProgramFlow::Input input{{}, true, words::ChunkReader(words::retained(*requests_).release())};
  output_.reset(new ProgramFlow(start_->program, std::move(input), setting_.make_wake, nullptr, setting_.show_errors));
  return State::ready;
}

// Returns false if more has to be read. A frame is only copied if it does not lie in one chunk.
bool Decoder::cut_frame(Frame& frame) {
  const auto fill = [&](std::string& part, std::size_t size) {
    const std::string_view more = unread_.view().substr(0, size - part.size());
    part += more;
    unread_ = unread_.slice(more.size());
    return part.size() == size;
  };
  if (!fill(head_, duck_frame_head_bytes)) return false;
  const std::size_t size = duck_frame_size(head_.data());
  frame.tag = size > data::batch_bytes_max ? DuckFrame::too_large : static_cast<DuckFrame>(head_[0]);
  if (size > data::batch_bytes_max) return true;
  if (contents_.empty() && size <= unread_.view().size()) {
    frame.contents = std::exchange(unread_, unread_.slice(size)).slice(0, size);
  } else {
    if (!fill(contents_, size)) return false;
    frame.contents = data::Text(std::exchange(contents_, {}));
  }
  head_.clear();
  return true;
}

auto Decoder::next(vm::Fibril& fibril, bool may_wait, Frame& frame) -> State {
  if (!output_)
    if (const State state = may_wait ? await_start(fibril) : State::wait; state != State::ready) return state;
  while (!cut_frame(frame)) {
    unread_ = {};
    const State state = may_wait ? output_->poll(fibril) : output_->look(fibril);
    if (state == State::end) return fail({ErrorKind::shell_error, "DuckDB has ended early"});
    if (state == State::failed)
      return fail({output_->failure().kind, std::string(output_->failure().message), output_->failure().code});
    if (state != State::ready) return state;
    unread_ = output_->take();
  }
  return State::ready;
}

}  // namespace m31::runtime
