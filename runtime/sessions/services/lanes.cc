#include "runtime/sessions/services/lanes.h"

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"

namespace m31::runtime::services {
namespace {

std::size_t response_bytes(const Lane& lane) { return lane.response ? lane.response->body.size() : 0; }

}  // namespace

const Lane* Lanes::find(std::uint64_t id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : &found->second->lane;
}

void Lanes::set(std::uint64_t id, Lane lane, std::uint64_t now_ns) {
  if (!by_id_.contains(id)) by_id_[id] = by_age_.emplace(by_age_.end());
  const auto entry = by_id_[id];
  ENSURE(by_id_.size() == by_age_.size() && responses_bytes_ >= response_bytes(entry->lane));
  responses_bytes_ = responses_bytes_ - response_bytes(entry->lane) + response_bytes(lane);
  *entry = {id, now_ns, std::move(lane)};
  by_age_.splice(by_age_.end(), by_age_, entry);
  changed_.insert(id);
}

void Lanes::forget_idle(std::uint64_t now_ns) {
  for (auto next = by_age_.begin(); next != by_age_.end();) {
    const auto entry = next++;
    if (std::chrono::nanoseconds(now_ns - entry->set_ns) < remembered_for) return;
    if (entry->lane.taker != 0) continue;
    responses_bytes_ -= response_bytes(entry->lane);
    changed_.insert(entry->id);
    by_id_.erase(entry->id);
    by_age_.erase(entry);
  }
}

void Lanes::forget_large_responses() {
  for (auto& [id, set_ns, lane] : by_age_) {
    if (responses_bytes_ <= responses_bytes_max) return;
    if (response_bytes(lane) <= responses_bytes_max / count_max) continue;
    responses_bytes_ -= response_bytes(lane);
    lane.response.emplace(Response{id, lane.number, Response::Kind::error,
                                   "the call has taken effect, but its large answer was lost", "Unknown"});
    responses_bytes_ += response_bytes(lane);
    changed_.insert(id);
  }
}

void Lanes::write_changes(Rows& rows, std::uint64_t now_ns) {
  forget_idle(now_ns);
  forget_large_responses();
  for (const std::uint64_t id : std::exchange(changed_, {})) {
    const Lane* const lane = find(id);
    rows[{RowKind::lane, id}] = lane ? codec::encode(*lane) : "";
  }
}

std::vector<std::uint64_t> Lanes::restore(const Rows& rows, std::uint64_t now_ns) {
  std::vector<std::uint64_t> taken;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::lane)) {
    Lane lane = codec::decode<Lane>(bytes).value_or(Lane());
    if (lane.taker != 0) taken.push_back(key.id);
    set(key.id, std::move(lane), now_ns);
  }
  changed_.clear();
  return taken;
}

}  // namespace m31::runtime::services
