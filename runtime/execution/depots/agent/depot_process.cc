#include "runtime/execution/depots/agent/depot_process.h"

#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <sys/prctl.h>

#include <csignal>
#include <thread>

#include "kernel/data/codec.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/io/packets.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/execution/depots/agent/lookup_service.h"
#include "runtime/execution/depots/agent/member_store.h"

namespace m31::runtime::depot {
namespace {

constexpr std::size_t descriptors_for_peers = 16'384, buffer_bytes_per_task = std::size_t{256} << 20;
constexpr int reused_bytes_max = 16 << 20;

class DepotServer {
 public:
  DepotServer(Means means, Setup setup, ShellLink& shell) : depot_{std::move(means), std::move(setup), shell} {}

  // The other threads use this object, so it must not be destroyed, not even by an exception.
  [[noreturn]] void serve(FrameReader& reader, bool has_agent) {
    depot_.shell.guard([&] {
      depot_.shell.start_thread([this] { keep_beating(); });
      if (has_agent) depot_.shell.start_thread([this] { admit_visitors(); });
      while (const auto letter = codec::decode<Letter>(await_frame(shell_fd, reader).value_or(""))) read(*letter);
    });
    ::_exit(0);
  }

 private:
  [[noreturn]] void keep_beating() {
    for (;; std::this_thread::sleep_for(heartbeat)) depot_.shell.send({});
  }

  // Its records and buffers stay far below this. Only the orders of a hostile shell could pile up without a limit.
  void check_memory() {
    const struct mallinfo2 heap = ::mallinfo2();
    if (heap.uordblks + heap.hblkhd > depot_.means.memory_bytes + depot_.means.cores * buffer_bytes_per_task)
      depot_.shell.fail("it has used more memory than `m31d --memory` allows");
  }

  [[noreturn]] void admit_visitors() {
    for (;;) {
      check_memory();
      await_descriptor(agent_fd, POLLIN, heartbeat);
      std::optional<Packet> packet = receive_packet(agent_fd);
      if (!packet) continue;
      if (packet->bytes.empty()) ::_exit(0);
      if (packet->bytes == from_peer)
        depot_.peers.serve(std::move(packet->passed));
      else
        depot_.shell.start_thread([this, inlet = std::move(packet->passed)] { serve_mapper(inlet); });
    }
  }

  void serve_mapper(const Fd& inlet) {
    FrameReader reader(message_bytes_max);
    while (const auto request = codec::decode<InletRequest>(await_frame(inlet.get(), reader).value_or("")))
      if (!write_frame(inlet.get(), answer(*request))) return;
  }

  std::string answer(const InletRequest& request) {
    if (request.kind == InletRequest::Kind::parcel) return codec::encode(depot_.holdings.deposit(request.bytes));
    if (request.kind == InletRequest::Kind::lookup) return answer_lookup(depot_, request.bytes);
    return depot_.means.rights & may_use_store ? read_stored_range(request.bytes) : "";
  }

  void read(const Letter& letter) {
    if (letter.kind == Letter::Kind::answer) return depot_.shell.take_answer(letter);
    if (letter.kind == Letter::Kind::question)
      return depot_.shell.send(
          {Letter::Kind::answer, depot_.holdings.answer(letter.bytes), letter.peer, letter.number});
    // This thread has to stay free for the answers that the shell relays.
    if (letter.kind == Letter::Kind::lookup && depot_.setup.id == vm::depot_here)
      return depot_.shell.start_thread([this, lookup = std::string(letter.bytes), number = letter.number] {
        depot_.shell.send({Letter::Kind::lookup, answer_lookup(depot_, lookup), 0, number});
      });
    std::optional<Order> order = codec::decode<Order>(letter.bytes);
    if (!order) depot_.shell.fail("the shell has sent a malformed order");
    std::visit([&](auto& what) { carry_out(order->stage, std::move(what)); }, order->what);
  }

  void carry_out(StageId stage, const Commit& order) {
    depot_.holdings.commit(stage, order);
    if (order.ticket == 0) depot_.shell.report({stage, Kept{order.parcel.size()}});
  }

  void carry_out(StageId stage, const Seal& order) {
    depot_.shell.report({stage, depot_.holdings.seal(stage, order, depot_.peers.route())});
  }

  void carry_out(StageId stage, Start order) {
    if (depot_.tasks.start(stage, std::move(order)) && runners_++ < depot_.means.cores)
      depot_.shell.start_thread([this] { TaskRunner(depot_).run(); });
  }

  void carry_out(StageId stage, Proceed order) { depot_.tasks.proceed(stage, order.task); }
  void carry_out(StageId stage, Cancel order) { depot_.tasks.cancel(stage, order.task); }

  Depot depot_;
  std::size_t runners_ = 0;
};

}  // namespace

void process_main(char** means) {
  const bool has_agent = ::fcntl(agent_fd, F_GETFD) >= 0;
  ::prctl(PR_SET_NAME, "m31d-depot");
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  be_first_victim_of_oom_killer();
  // Otherwise each large message gets fresh pages, whose faults cost more than its copies.
  ::mallopt(M_MMAP_THRESHOLD, reused_bytes_max);
  ::mallopt(M_TRIM_THRESHOLD, 2 * reused_bytes_max);
  raise_descriptor_limit(descriptors_for_peers);
  FrameReader reader(message_bytes_max);
  std::optional<Setup> setup = codec::decode<Setup>(await_frame(shell_fd, reader).value_or(""));
  if (!setup) ::_exit(2);
  const auto number = [&](int at) { return std::strtoull(means[at], nullptr, 10); };
  ShellLink shell;
  DepotServer({std::max(static_cast<unsigned>(number(0)), 1U), number(1), number(2), means[3], number(4)},
              std::move(*setup), shell)
      .serve(reader, has_agent);
}

}  // namespace m31::runtime::depot
