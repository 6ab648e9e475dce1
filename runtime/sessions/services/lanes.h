// Lanes: what has become of the last question of each caller's lane. Each lane is a row of the checkpoint, so a
// question that is repeated after a restart gets its first response, and is not handled again.
#pragma once

#include <list>
#include <optional>
#include <set>
#include <unordered_map>

#include "runtime/execution/services/protocol.h"
#include "runtime/sessions/durable/rows.h"

namespace m31::runtime::services {

// This is a stored format.
struct Lane {
  std::uint64_t number = 0;
  std::uint64_t taker = 0;  // This fibril is working on the question, or it is 0.
  // If there is neither a taker nor a response, the question has yet to be handled.
  std::optional<Response> response;
  auto fields() { return std::tie(number, taker, response); }
};

class Lanes {
 public:
  static constexpr std::size_t count_max = 100'000, responses_bytes_max = std::size_t{64} << 20;

  const Lane* find(std::uint64_t id) const;
  bool has_room_for(std::uint64_t id) const { return by_id_.size() < count_max || by_id_.contains(id); }
  void set(std::uint64_t id, Lane lane, std::uint64_t now_ns);
  // It first forgets the lanes that have been idle for long, and the oldest large responses that exceed the limit.
  void write_changes(Rows& rows, std::uint64_t now_ns);
  std::vector<std::uint64_t> restore(const Rows& rows, std::uint64_t now_ns);  // Returns those that have a taker.

 private:
  struct Entry {
    std::uint64_t id = 0, set_ns = 0;
    Lane lane;
  };
  void forget_idle(std::uint64_t now_ns);
  void forget_large_responses();

  std::list<Entry> by_age_;
  std::unordered_map<std::uint64_t, std::list<Entry>::iterator> by_id_;
  std::set<std::uint64_t> changed_;
  std::size_t responses_bytes_ = 0;
};

}  // namespace m31::runtime::services
