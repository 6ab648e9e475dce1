#include "runtime/shared_store/client/connection_pool.h"

#include <algorithm>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t idle_connections_max = 32;
constexpr std::uint64_t avoided_for_ns = 10 * second_ns;

}  // namespace

void ConnectionPool::Returner::operator()(Connection* connection) const {
  std::unique_ptr<Connection> owned(connection);
  const std::lock_guard lock(pool->mutex_);
  if (!holder || pool->idle_.size() < idle_connections_max) pool->idle_.emplace(holder, std::move(owned));
}

// The one that was returned last is taken, so a thread that is alone keeps its connection and reads its own writes.
ConnectionPool::Lent ConnectionPool::take(std::optional<std::string> holder) {
  const std::lock_guard lock(mutex_);
  const auto [first, end] = idle_.equal_range(holder);
  auto connection = first == end ? std::make_unique<Connection>(routes_, holder.value_or(""))
                                 : std::move(idle_.extract(std::prev(end)).mapped());
  return {connection.release(), {this, std::move(holder)}};
}

store::Result<std::string> ConnectionPool::ask_holder(Question question) {
  const Holder holder = *holder_of(question);
  const bool is_direct = std::ranges::count(routes_.names().value_or(std::vector<std::string>()), holder.name) > 0;
  auto answer = take(is_direct ? holder.name : "")->ask(std::move(question));
  if (!answer && answer.error().code != store::ErrorCode::full) {
    const std::lock_guard lock(mutex_);
    failed_ns_[holder.disk] = monotonic_ns();
  }
  return answer;
}

void ConnectionPool::rank(std::vector<Holder>& holders, bool prefers_near) {
  if (const auto names = routes_.names(); prefers_near && names)
    std::ranges::stable_partition(holders, [&](const Holder& holder) { return holder.name == names->front(); });
  const std::lock_guard lock(mutex_);
  std::erase_if(failed_ns_, [](const auto& each) { return monotonic_ns() >= each.second + avoided_for_ns; });
  std::ranges::stable_partition(holders, [&](const Holder& holder) { return !failed_ns_.contains(holder.disk); });
}

}  // namespace m31::runtime::replication
