#include "runtime/shared_store/client/administration.h"

#include <algorithm>
#include <map>
#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/scratch_file.h"
#include "runtime/shared_store/client/spread_backup.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t describing_patience_ns = 3 * second_ns, founding_patience_ns = 600 * second_ns;
constexpr std::uint64_t election_patience_ns = 3 * second_ns;
constexpr std::uint64_t newcomer_patience_ns = 5 * second_ns;
constexpr std::size_t replaced_kept_max = 100;

store::Result<Survey::Answer> ask_replica(Routes& routes, const std::string& agent) {
  Connection connection(routes, agent, if_running);
  const auto ask = [&](const Question& question) { return connection.ask(question, describing_patience_ns); };
  auto brief = decode_answer<Description>(ask(Describe{}));
  if (!brief) return std::unexpected(brief.error());
  if (brief->own.level < required_level)
    return std::unexpected(store::Error{store::ErrorCode::older_format, agent + " " + std::string(outdated_member)});
  auto full = decode_answer<FullDescription>(ask(DescribeFully{}));
  if (!full) return std::unexpected(full.error());
  auto folder = decode_answer<FolderReport>(ask(DescribeFolder{}));
  if (!folder) return std::unexpected(folder.error());
  auto shards = decode_answer<ShardsReport>(ask(DescribeShards{}));
  if (!shards) return std::unexpected(shards.error());
  return Survey::Answer{agent, std::move(full->description), std::move(*folder), std::move(*shards)};
}

}  // namespace

bool Survey::has_leader() const {
  const Answer* const main = principal();
  if (!main || !main->description.own.leads) return false;
  const std::vector<Seat>& seats = main->description.own.seats;
  const auto has_answered = [&](const Seat& seat) {
    return seat.votes && std::ranges::count(answers, seat.id, [](const auto& each) { return each.description.own.id; });
  };
  return 2 * std::ranges::count_if(seats, has_answered) > std::ranges::count_if(seats, &Seat::votes);
}

std::vector<GenerationId> Survey::live_generations() const {
  std::vector<GenerationId> live;
  for (const Answer& answer : answers) {
    const GenerationId id = answer.description.own.generation.id;
    const bool is_replaced = std::ranges::any_of(answers, [&](const Answer& other) {
      return std::ranges::count(other.description.own.generation.replaces, id) > 0;
    });
    if (id != 0 && !is_replaced && std::ranges::count(live, id) == 0) live.push_back(id);
  }
  return live;
}

const Survey::Answer* Survey::principal() const {
  const std::vector<GenerationId> live = live_generations();
  if (live.empty()) return nullptr;
  return &*std::ranges::max_element(answers, {}, [&](const Answer& answer) {
    const Report& own = answer.description.own;
    return std::tuple(own.generation.id == live.front(), own.leads ? own.term : 0, own.last_term, own.last_index);
  });
}

std::vector<Report> Survey::reports() const {
  std::map<MemberId, Report> by_member;
  for (const Answer& answer : answers) {
    by_member[answer.description.own.member] = answer.description.own;
    for (const Report& heard : answer.description.heard) by_member.try_emplace(heard.member, heard);
  }
  std::vector<Report> reports;
  reports.reserve(by_member.size());
  for (auto& [member, report] : by_member) reports.push_back(std::move(report));
  return reports;
}

Generation Survey::successor() const {
  Generation next{random_word() | 1};
  const auto add = [&](GenerationId id) {
    if (id != 0 && next.replaces.size() < replaced_kept_max && std::ranges::count(next.replaces, id) == 0)
      next.replaces.push_back(id);
  };
  for (const Answer& answer : answers) add(answer.description.own.generation.id);
  for (const Answer& answer : answers) std::ranges::for_each(answer.description.own.generation.replaces, add);
  return next;
}

store::Result<Survey> survey(Routes& routes) {
  routes.await_agents();
  const auto names = routes.names();
  if (!names) return std::unexpected(store::Error{store::ErrorCode::unavailable, names.error().why});
  Survey seen;
  for (const std::string& name : *names) {
    auto said = ask_replica(routes, name);
    if (!said && said.error().code == store::ErrorCode::denied) return std::unexpected(said.error());
    if (said) seen.answers.push_back(std::move(*said));
  }
  return seen;
}

store::Result<Survey> settled_survey(Routes& routes) {
  for (const std::uint64_t deadline_ns = monotonic_ns() + election_patience_ns;;) {
    auto seen = survey(routes);
    if (!seen || !seen->principal() || seen->has_leader() || monotonic_ns() >= deadline_ns) return seen;
    std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns));
  }
}

std::vector<std::string> await_keepers(Routes& routes) {
  routes.await_agents();
  for (const std::uint64_t deadline_ns = monotonic_ns() + newcomer_patience_ns;;) {
    const auto names = routes.names();
    const MemberFile members;
    std::vector<std::string> silent;
    for (const auto& [key, member] : members.list().all())
      if (names && members.self() && member.keeps_store() && std::ranges::count(*names, member.name) == 0)
        silent.push_back(member.name);
    if (silent.empty() || monotonic_ns() >= deadline_ns) return silent;
    std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns));
  }
}

store::Result<void> begin_generation(Routes& routes, const std::string& agent, const BeginGeneration& order) {
  return store::without_value(Connection(routes, agent).ask(order, founding_patience_ns));
}

store::Result<Fd> fetch_copy(Routes& routes) {
  Connection connection(routes);
  const auto info = decode_answer<CopyInfo>(connection.ask(BeginCopy{}));
  if (!info && info.error().code == store::ErrorCode::newer_format) return fetch_root_and_shards(routes);
  if (!info) return std::unexpected(info.error());
  store::make_directory(data_directory());
  auto file = open_scratch_file(data_directory(), info->size_bytes);
  for (std::uint64_t at = 0; file && at < info->size_bytes;) {
    const auto bytes = connection.ask(FetchCopy{info->id, at});
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty()) return std::unexpected(store::Error{store::ErrorCode::io, "the copy of the store is cut off"});
    if (!write_all(file->get(), *bytes)) return scratch_file_error();
    at += bytes->size();
  }
  return file;
}

}  // namespace m31::runtime::replication
