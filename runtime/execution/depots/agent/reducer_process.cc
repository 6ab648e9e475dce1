#include "runtime/execution/depots/agent/reducer_process.h"

#include <sys/prctl.h>

#include "kernel/base/memory.h"
#include "kernel/data/codec.h"
#include "kernel/dataflow/part_files/sorted_rows_job.h"
#include "kernel/dataflow/partitions/agent_side_reducer.h"
#include "kernel/shipping/received_code.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/drivers/json_loader.h"

namespace m31::runtime::depot {
namespace {

struct ReducerOrder {
  enum class Kind : std::uint8_t {
    job,        // It is answered.
    rows_job,   // It is answered.
    partition,  // Frames with blocks of so many bytes follow.
    findings,   // It is answered.
    last = findings
  } kind = Kind::job;
  std::string_view text;
  std::uint64_t bytes = 0;
  auto fields() { return std::tie(kind, text, bytes); }
};

class ReducerServer {
 public:
  explicit ReducerServer(int socket) : socket_(socket) {}

  void serve() {
    while (const auto order = codec::decode<ReducerOrder>(next_frame()))
      if (!carry_out(*order)) return;
  }

 private:
  std::string_view next_frame() {
    const auto frame = await_frame(socket_, reader_);
    if (!frame) ::_exit(0);
    return *frame;
  }

  bool carry_out(const ReducerOrder& order) {
    switch (order.kind) {
      case ReducerOrder::Kind::job:
        reducer_.reset();
        if (std::string_view job = order.text, bundle; codec::read(job, bundle)) code_.add(bundle);
        reducer_ =
            dataflow::AgentSideReducer::make(order.text, shipping::ReceivedCode::find_in, &code_, make_json_parser);
        return reducer_ && write_frame(socket_, "ready");
      case ReducerOrder::Kind::rows_job:
        reducer_ = dataflow::make_sorted_rows_job(order.text);
        return reducer_ && write_frame(socket_, "ready");
      case ReducerOrder::Kind::partition:
        return reduce(order.bytes);
      case ReducerOrder::Kind::findings:
        break;
    }
    return write_frame(socket_, codec::encode(reducer_->take_output()));
  }

  bool reduce(std::uint64_t bytes) {
    unread_bytes_ = bytes;
    const bool is_usable = reducer_->add(bytes, [this] { return next_block(); });
    while (is_usable && unread_bytes_ > 0) next_block();
    return is_usable;
  }

  std::string_view next_block() {
    const std::string_view block = unread_bytes_ > 0 ? next_frame() : "";
    unread_bytes_ -= block.size();
    return block;
  }

  const int socket_;
  FrameReader reader_{message_bytes_max};
  shipping::ReceivedCode code_;
  std::unique_ptr<dataflow::DepotJob> reducer_;
  std::uint64_t unread_bytes_ = 0;
};

void order_of_reducer(const Fd& socket, const ReducerOrder& order) { write_frame(socket.get(), codec::encode(order)); }

}  // namespace

void reducer_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-reducer");
  load_json_plugin();
  ReducerServer server(confine_as_turn_process(parent_pid, memory_bytes_max));
  keep_memory_reserve();
  try {
    server.serve();
  } catch (const std::bad_alloc&) {
    ::_exit(1);
  }
  ::_exit(0);
}

bool ReducerProcess::prepare(const std::shared_ptr<const std::string>& job, Arrangement::Kind kind) {
  const bool reduces = kind == Arrangement::Kind::groups;
  if (!job || (reduces && job == job_)) return job != nullptr;
  if (!socket_.is_open())
    socket_ = process_.start(turn_command("/proc/self/exe", memory_bytes_max_, true, reducer_flag)).value_or(Fd());
  job_ = job;
  order_of_reducer(socket_, {reduces ? ReducerOrder::Kind::job : ReducerOrder::Kind::rows_job, *job});
  return !await_answer().empty();
}

void ReducerProcess::begin_partition(std::uint64_t bytes) {
  order_of_reducer(socket_, {ReducerOrder::Kind::partition, {}, bytes});
}

void ReducerProcess::add(std::string_view block) { write_frame(socket_.get(), block); }

dataflow::DepotJob::Output ReducerProcess::take_output() {
  order_of_reducer(socket_, {ReducerOrder::Kind::findings});
  return codec::decode<dataflow::DepotJob::Output>(await_answer()).value_or(dataflow::DepotJob::Output());
}

// A write to a process that has died is ignored, because this notices the death.
std::string ReducerProcess::await_answer() {
  FrameReader reader(std::min(message_bytes_max / 2, memory_bytes_max_));
  if (const auto frame = await_frame(socket_.get(), reader)) return std::string(*frame);
  process_.end();
  socket_.reset();
  job_.reset();
  return "";
}

}  // namespace m31::runtime::depot
