#include "tests/sim/nodes.h"

#include <set>

#include "kernel/data/codec.h"

namespace m31::sim {

using namespace runtime;

namespace {

constexpr SessionId session = 1;

struct CountingState {
  std::uint64_t count = 0, cells_needed = 0;
  std::string padding;
  auto fields() { return std::tie(count, cells_needed, padding); }

  static CountingState read(std::string_view bytes) {
    if (auto state = codec::decode<CountingState>(bytes)) return std::move(*state);
    throw Violation("a state was damaged on its way");
  }
};

class CountingExecutor final : public Executor {
 public:
  CountingExecutor(World& world, Machine& machine, std::uint64_t turn_ns_max, Done done)
      : world_(world), machine_(machine), turn_ns_max_(turn_ns_max), done_(std::move(done)) {}
  ~CountingExecutor() override { running_->clear(); }

  void handle(ToWorker message) override {
    if (const auto* added = std::get_if<AddCode>(&message))
      for (const std::string& cell : shipping::pieces_in(added->bundle).value_or(std::vector<std::string>()))
        require(cell == std::to_string(cells_++), "a cell came twice, or out of order");
    if (const auto* withdrawal = std::get_if<WithdrawTurn>(&message)) running_->erase(withdrawal->id);
    if (const auto* order = std::get_if<TurnOrder>(&message)) run(order->id, CountingState::read(order->state));
  }
  std::size_t turns() const override { return running_->size(); }
  std::size_t held_bytes() const override { return turns(); }

 private:
  void run(TurnId id, CountingState state) {
    require(std::exchange(last_turn_, id) < id, "an order came twice, or out of order");
    require(state.cells_needed <= cells_, "an order came before its code");
    running_->insert(id);
    TurnResult result{.id = id,
                      .end = TurnEnd::ran,
                      .writes = std::to_string(state.count++),
                      .elapsed_ns = world_.below(turn_ns_max_)};
    result.state = codec::encode(state);
    machine_.after(result.elapsed_ns, [this, running = running_, result] {
      if (running->erase(result.id)) done_(result);
    });
  }

  World& world_;
  Machine& machine_;
  const std::uint64_t turn_ns_max_;
  const Done done_;
  const std::shared_ptr<std::set<TurnId>> running_ = std::make_shared<std::set<TurnId>>();
  std::uint64_t cells_ = 0;
  TurnId last_turn_ = 0;
};

}  // namespace

Agent::Agent(World& world, Machine& machine, const EndpointOptions& options, const Workload& workload)
    : worker_(machine,
              {options, workload.cores, SIZE_MAX, [&world, &machine, workload](std::string_view, Executor::Done done) {
                 return std::make_unique<CountingExecutor>(world, machine, workload.turn_ns_max, std::move(done));
               }}) {
  machine.start(worker_, [this] { worker_.tick(); });
}

Shell::Shell(World& world, Machine& machine, const EndpointOptions& options, const Workload& workload,
             std::size_t agents)
    : world_(world),
      machine_(machine),
      workload_(workload),
      coordinator_(machine, options),
      fibrils_(workload.fibrils) {
  machine.start(coordinator_, [this] {
    coordinator_.tick();
    hand_out();
  });
  for (std::size_t i = 0; i < agents; ++i)
    coordinator_.add_worker({Address::Kind::curve, "agent", static_cast<std::uint16_t>(i)});
  for (Fibril& fibril : fibrils_) runnable_.push_back(&fibril);
  add_cell();
}

// Each cell needs the one before it.
void Shell::add_cell() {
  std::vector<shipping::Piece::Ptr> needs;
  if (last_cell_) needs.push_back(last_cell_);
  last_cell_ = shipping::Piece::make(std::to_string(cells_++), std::move(needs));
  coordinator_.dispatcher().add_cell(session, {last_cell_, {last_cell_->bytes}});
}

void Shell::hand_out() {
  for (; !runnable_.empty(); runnable_.pop_front()) {
    const auto slot = coordinator_.dispatcher().reserve(session, {.is_forced = true});
    if (!slot) return;
    Fibril& fibril = *runnable_.front();
    fibril.turn = slot->turn;
    ++away_;
    const CountingState state{fibril.state, cells_, std::string(world_.below(workload_.state_bytes_max), 'x')};
    coordinator_.dispatcher().start(
        {slot->turn, session, codec::encode(state)}, {&last_cell_->bytes, 1},
        [this, &fibril](const TurnResult& result) { take(fibril, result); }, world_.now_ns());
  }
}

void Shell::take(Fibril& fibril, const TurnResult& result) {
  require(result.id == fibril.turn, "a result was taken for a turn that is not open");
  if (result.end == TurnEnd::ran) {
    require(result.writes == std::to_string(fibril.state), "an effect was repeated or left out");
    fibril.state = CountingState::read(result.state).count;
    ++turns_taken_;
  }
  requeue(fibril);
}

void Shell::requeue(Fibril& fibril) {
  fibril.turn = 0;
  --away_;
  if (fibril.state < fibril.last_state) runnable_.push_back(&fibril);
  machine_.after(0, [this] { hand_out(); });
}

void Shell::interrupt_some_fibril() {
  Fibril& fibril = fibrils_[world_.below(fibrils_.size())];
  if (!fibril.turn) return;
  coordinator_.dispatcher().withdraw(fibril.turn);
  requeue(fibril);
}

void Shell::let_fibrils_end() {
  for (Fibril& fibril : fibrils_) fibril.last_state = fibril.state + 2;
}

bool Shell::is_done() {
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
    if (coordinator_.status(worker).state != WorkerStatus::State::ready) return false;
  return runnable_.empty() && away_ == 0;
}

void Shell::check() {
  require(coordinator_.dispatcher().open_turns() == away_, "a fibril waits for a turn that nobody has");
}

}  // namespace m31::sim
