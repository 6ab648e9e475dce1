#include "tests/states/group_fuzzer.h"

#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>

#include "kernel/base/ensure.h"
#include "kernel/vm/look.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/groups/group_state.h"
#include "runtime/execution/turns/run_turn.h"
#include "tests/states/forgery.h"

namespace m31::test {
namespace {

using namespace runtime;

constexpr std::size_t group_turns_max = 400, turns_after_forgery = 30, group_bytes_max = std::size_t{64} << 10;

// It stands for the shell, and lends all that it has to each turn. It never frees a channel, and makes no other call
// than `print`, which does nothing.
class LendingShell final : public ChannelHome, public CodeSource {
 public:
  LendingShell(code::Code& code, const code::FnCode& cell) : ChannelHome(0), code_(code) {
    this_home = this;
    departure_.fibrils.push_back({vm::make_fibril(&cell, {}), cell.instance});
    departure_.fibrils_max = 200;
  }
  virtual ~LendingShell() = default;
  LendingShell(const LendingShell&) = delete;
  LendingShell& operator=(const LendingShell&) = delete;

  // Returns nothing if no fibril can run, or the group cannot travel.
  std::optional<TurnResult> run_turn_of_all() {
    std::erase_if(departure_.fibrils, [this](const GroupDeparture::Fibril& fibril) { return !may_go_on(fibril); });
    const auto runnable = std::ranges::stable_partition(departure_.fibrils,
                                                        [](const auto& fibril) { return vm::can_run(*fibril.state); });
    if (runnable.begin() == departure_.fibrils.begin()) return std::nullopt;
    TurnOrder order{.memory_bytes_max = std::size_t{16} << 20};
    order.group = terms();
    handles_.clear();
    if (!write_group(departure_, handles_, order) || order.state_bytes() > group_bytes_max) return std::nullopt;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(200);
    const auto poll = [&] {
      return std::chrono::steady_clock::now() > deadline ? TurnRequest::withdraw : TurnRequest::none;
    };
    TurnResult result = run_turn(order, CodeSource::find_in, static_cast<CodeSource*>(this), poll,
                                 [](const TurnCall&) { return std::string(); });
    if (result.end != TurnEnd::ran) return std::nullopt;
    if (!result.group) result.group.emplace().fibrils.push_back({.state = std::move(result.state)});
    return result;
  }

  // Returns what is wrong with the result, or applies it.
  std::string take(const TurnResult& result, const GroupResult& group, bool applies) {
    const std::size_t channels_before = channels_.size();
    std::string problem = read_and_apply(result, group, applies);
    if (!applies || !problem.empty()) channels_.resize(channels_before);
    return problem;
  }

  bool is_attached() const override { return true; }
  void end_dropped(Channel& channel, bool sender) override { channel.drop_here(sender); }
  void unwatched(Channel& channel) override { channel.unwatch_here(); }
  const code::FnCode* find(std::string_view identity) override { return code_.find(identity); }
  std::string listing(std::string_view /*name*/) override { return {}; }
  std::optional<std::string> exported_cell(std::size_t /*index*/) override { return std::nullopt; }

 private:
  GroupOrder terms() {
    GroupOrder group{.fibrils_left = departure_.fibrils_max - departure_.fibrils.size(),
                     .channels_left = 1000,
                     .messages_left = UINT64_MAX};
    group.fibrils.resize(departure_.fibrils.size(), {.may_create = true});
    for (CarriedFibril& fibril : group.fibrils) fibril.id = ++last_id_;
    departure_.channels.clear();
    for (const auto& channel : channels_) departure_.channels.push_back(channel.get());
    group.channels.resize(channels_.size());
    departure_.first_channel_id += made_channels_max;
    return group;
  }

  bool may_go_on(const GroupDeparture::Fibril& fibril) {
    vm::Fibril& state = *fibril.state;
    const vm::RunStatus status = vm::status_of(state);
    if (status == vm::RunStatus::trapped) data::show(types::basic(types::TypeKind::any), vm::error_datum(state));
    if (status == vm::RunStatus::done) vm::read(fibril.function->result, vm::result(state));
    if (status == vm::RunStatus::done || status == vm::RunStatus::trapped) return false;
    vm::look_at_frames(state, 10, 100);
    if (!vm::can_run(state) && vm::operation_of(state) == "print") vm::complete(state, vm::Slot{0});
    return true;
  }

  std::string read_and_apply(const TurnResult& result, const GroupResult& group, bool applies) {
    ReturnedGroup returned(departure_, group, *this);
    std::string problem(returned.make_channels([this](std::uint64_t id, std::uint32_t capacity, bool has_references) {
      return channels_.emplace_back(std::make_unique<Channel>(this, id, capacity, has_references)).get();
    }));
    if (problem.empty()) problem = returned.read(handles_, result.handles, "agent");
    if (!problem.empty() || !applies) return problem;
    returned.update_channels();
    std::vector<GroupDeparture::Fibril> later;
    later.reserve(group.fibrils.size());
    for (std::size_t i = 0; i < group.fibrils.size(); ++i) {
      ReturnedGroup::Fibril& fibril = returned.fibrils()[i];
      later.push_back(fibril.spawn
                          ? GroupDeparture::Fibril{nullptr, fibril.spawn->callee->instance, fibril.in, fibril.out}
                          : departure_.fibrils[group.fibrils[i].founder]);
      later.back().state = fibril.state.release();
    }
    // Each fibril is the first once in a while, so that all get on.
    if (!later.empty()) std::ranges::rotate(later, later.begin() + 1);
    departure_.fibrils = std::move(later);
    return {};
  }

  code::Code& code_;
  std::vector<std::unique_ptr<Channel>> channels_;
  GroupDeparture departure_;
  std::vector<vm::HostObject*> handles_;
  std::uint64_t last_id_ = 0;
};

template <class Items>
auto* any_of(Items& items, std::mt19937_64& random) {
  return items.empty() ? nullptr : &items[random() % items.size()];
}

void forge_row(ReturnedFibril& row, const ReturnedFibril& other, std::mt19937_64& random) {
  const auto small = [&] { return static_cast<std::uint32_t>(random() % 8); };
  const std::uint64_t kind = random() % 8;
  if (kind == 0) row.state = other.state;
  if (kind == 1) row.founder = small();
  if (kind == 2) row.is_new = !row.is_new;
  if (kind == 3) std::tie(row.input, row.output) = std::pair(small(), small());
  if (kind > 3) row.state = forge(row.state, other.state, random);
}

void forge_row(ReturnedChannel& row, ReturnedChannel& other, std::mt19937_64& random) {
  const std::uint64_t kind = random() % 6;
  if (kind == 0) std::swap(row.queued, other.queued);
  if (kind == 1) row.call = other.call;
  if (kind == 2) row.is_output = !row.is_output;
  if (kind == 3) row.kept = random() % 3;
  if (kind == 4) row.queued.scalars += static_cast<char>(random() % 128);
  if (kind == 5) ++row.queued.references;
}

void forge_group(GroupResult& group, std::vector<std::uint32_t>& handles, std::mt19937_64& random) {
  ReturnedFibril *const fibril = any_of(group.fibrils, random), *const other = any_of(group.fibrils, random);
  const std::uint64_t kind = random() % 10;
  if (kind < 4 && fibril) forge_row(*fibril, *other, random);
  if (auto* const channel = any_of(group.channels, random); channel && (kind == 4 || kind == 5))
    forge_row(*channel, *any_of(group.channels, random), random);
  if (auto* const call = any_of(group.calls, random); call && kind == 6) call->site = random() % 16;
  if (auto* const handle = any_of(handles, random); handle && kind == 7)
    *handle = *any_of(handles, random) ^ (random() % 4);
  if (kind == 8 && fibril && !group.messages.empty()) group.messages = forge(group.messages, fibril->state, random);
  if (kind == 9 && fibril) group.fibrils.erase(group.fibrils.begin() + (fibril - group.fibrils.data()));
}

// The accepted result is run in a copy of this process, so that the real program can go on.
void run_forged_group(LendingShell& shell, const TurnResult& result, const GroupResult& group) {
  const pid_t child = ::fork();
  if (child == 0) {
    ENSURE(shell.take(result, group, true).empty());
    for (std::size_t turn = 0; turn < turns_after_forgery; ++turn) {
      const std::optional<TurnResult> next = shell.run_turn_of_all();
      if (!next || !next->group || !shell.take(*next, *next->group, true).empty()) break;
    }
    ::_exit(0);
  }
  int status = 0;
  const bool has_survived = ::waitpid(child, &status, 0) == child && status == 0;
  ENSURE(has_survived, static_cast<std::uint64_t>(status));
}

}  // namespace

bool fuzz_group(code::Code& code, const code::FnCode& cell, std::uint64_t forgeries, std::mt19937_64& random,
                GroupCounts& counts) {
  // Its channels still have messages when the process ends.
  LendingShell& shell = *new LendingShell(code, cell);  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks)
  for (std::size_t turn = 0; turn < group_turns_max; ++turn) {
    const std::optional<TurnResult> result = shell.run_turn_of_all();
    if (!result || !result->group) break;
    // Most programs have few turns, so the early ones get the larger share.
    for (std::uint64_t left = result->group->channels.empty() ? 0 : (forgeries + 7) / 8; left > 0;
         --left, --forgeries) {
      TurnResult forged = *result;
      GroupResult group = *result->group;
      for (std::uint64_t changes = 1 + random() % 2; changes > 0; --changes) forge_group(group, forged.handles, random);
      const bool is_accepted = shell.take(forged, group, false).empty();
      ++(is_accepted ? counts.ran : counts.refused);
      if (is_accepted) run_forged_group(shell, forged, group);
    }
    if (const std::string problem = shell.take(*result, *result->group, true); !problem.empty())
      return std::fprintf(stderr, "a real group was refused: %s\n", problem.c_str()), false;
    counts.verified += !result->group->channels.empty();
  }
  return true;
}

}  // namespace m31::test
