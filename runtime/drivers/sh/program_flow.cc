#include "runtime/drivers/sh/program_flow.h"

#include <mutex>
#include <optional>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::size_t batch_bytes = std::size_t{64} << 10;
constexpr std::size_t on_their_way_bytes_max = std::size_t{256} << 10;

std::string plan_through(const OpenProgram& program, const vm::ChunkSource* input) {
  return "what `" + shown_command(program.command()) + "` makes of " + (input ? input->plan() : "nothing");
}

}  // namespace

struct ProgramFlow::Shared {
  std::mutex mutex;
  std::size_t on_their_way_bytes = 0;                    // given to be written, and not taken by the program yet
  bool reads_no_more = false;
  std::optional<Reply> verdict;
  std::function<void()> wake;

  void wake_after(std::unique_lock<std::mutex>& lock) {
    std::function<void()> now = std::exchange(wake, nullptr);
    lock.unlock();
    if (now) now();
  }
};

ProgramFlow::ProgramFlow(std::shared_ptr<OpenProgram> program, Input input, MakeWake make_wake, Refusal refusal, ShowErrors show_errors)
    : hold_(new ProgramHold(program)), output_(program->read_output(false, make_wake, refusal)), input_(std::move(input.reader), std::move(input.stages)),
      make_wake_(std::move(make_wake)), show_errors_(show_errors), plan_(plan_through(*program, input_.source())), shared_(std::make_shared<Shared>()) {
  input_.set_plain_text(input.is_plain_text);
  input_has_ended_ = !input_.source();
}

ProgramFlow::~ProgramFlow() {
  output_->drop();
  hold_->drop();
}

vm::SourceFailure ProgramFlow::failure() const {
  if (input_has_failed_) return input_.failure();
  if (failure_) return {failure_->message, failure_->kind, failure_->code};
  return output_->failure();
}

vm::ChunkSource::State ProgramFlow::poll(vm::Fibril& fibril) {
  const bool is_live = hold_->program().options().has_live_errors;
  if (is_live) show_errors(fibril, false);
  const State state = poll_output(fibril);
  if (state == State::end || (is_live && state == State::failed)) show_errors(fibril, true);
  if (is_live && state == State::wait) hold_->program().on_next_errors(make_wake_(fibril));
  return state;
}

void ProgramFlow::show_errors(vm::Fibril& fibril, bool is_last) {
  if (has_shown_all_errors_) return;
  has_shown_all_errors_ = is_last;
  if (const std::string errors = hold_->program().take_errors(is_last); !errors.empty()) show_errors_(fibril, errors);
}

vm::ChunkSource::State ProgramFlow::poll_output(vm::Fibril& fibril) {
  if (input_has_failed_) return State::failed;
  if (hold_->program().was_stopped()) {
    failure_ = stopped_failure(hold_->program().command());
    return State::failed;
  }
  const State state = output_->poll(fibril);
  if (state == State::end) return look_at_end(fibril);
  // From here on the fibril is to be woken when there is output: whatever else comes of feeding, it waits.
  if (state == State::wait) feed(fibril);
  return state;
}

vm::ChunkSource::State ProgramFlow::look(vm::Fibril& fibril) {
  const State state = output_->look(fibril);
  return state == State::end ? State::wait : state;
}

void ProgramFlow::feed(vm::Fibril& fibril) {
  if (input_has_ended_) return;
  {
    std::lock_guard lock(shared_->mutex);
    if (shared_->on_their_way_bytes >= on_their_way_bytes_max && !shared_->reads_no_more) {
      shared_->wake = make_wake_(fibril);
      return;
    }
    input_has_ended_ = shared_->reads_no_more;
  }
  using Pull = words::TextStream::Pull;
  data::Text some;
  const Pull pull = input_has_ended_ ? Pull::end : pull_some(fibril, some);
  if (!some.view().empty()) hand_on(std::move(some));
  input_has_failed_ = pull == Pull::failed;
  if (input_has_failed_) hold_->stop(SIGTERM);
  input_has_ended_ = pull == Pull::end;
  if (input_has_ended_) hold_->program().close_input();
  if (pull != Pull::end && pull != Pull::wait) make_wake_(fibril)();
}

// `some` may be filled whatever it gives; item: there may be more at once.
words::TextStream::Pull ProgramFlow::pull_some(vm::Fibril& fibril, data::Text& some) {
  using Pull = words::TextStream::Pull;
  if (input_.is_plain_text()) return input_.pull_text(fibril, some);
  std::string batch;
  std::int64_t fuel = batch_bytes / 16;
  Pull pull = Pull::item;
  while (pull == Pull::item && batch.size() < batch_bytes && --fuel >= 0) {
    pull = input_.pull(fibril, fuel);
    if (pull != Pull::item) break;
    batch += input_.item();
    batch += '\n';
  }
  some = data::Text(std::string_view(batch));
  return pull;
}

void ProgramFlow::hand_on(data::Text text) {
  const std::size_t size_bytes = text.view().size();
  {
    std::lock_guard lock(shared_->mutex);
    shared_->on_their_way_bytes += size_bytes;
  }
  hold_->program().write(std::move(text), [shared = shared_, size_bytes](Reply taken) {
    std::unique_lock lock(shared->mutex);
    shared->on_their_way_bytes -= size_bytes;
    shared->reads_no_more = shared->reads_no_more || !taken;
    shared->wake_after(lock);
  });
}

// All that it wrote has been read: did it do well?
vm::ChunkSource::State ProgramFlow::look_at_end(vm::Fibril& fibril) {
  if (!std::exchange(asked_for_end_, true)) {
    hold_->program().await_verdict([shared = shared_](Reply verdict) {
      std::unique_lock lock(shared->mutex);
      shared->verdict = std::move(verdict);
      shared->wake_after(lock);
    });
  }
  std::unique_lock lock(shared_->mutex);
  if (!shared_->verdict) {
    shared_->wake = make_wake_(fibril);
    lock.unlock();
    // A program may close its output and continue to read, as `exec gzip > file` does.
    feed(fibril);
    return State::wait;
  }
  if (*shared_->verdict) return State::end;
  failure_ = shared_->verdict->error();
  return State::failed;
}

}  // namespace m31::runtime
