#include "kernel/dataflow/exchange/early_parts.h"

#include <algorithm>

namespace m31::dataflow {

bool EarlyParts::expect(FlowRun& flow, vm::Fibril& owner, vm::Scratch& scratch) {
  constexpr std::size_t bytes_max = std::size_t{64} << 20;
  if (!room_bytes_) room_bytes_ = flow.may_get_depots(owner) ? std::min(scratch.free_bytes() / 4, bytes_max) : 0;
  return are_kept();
}

void EarlyParts::add(const data::Text& part) {
  const std::size_t size = part.view().size();
  if (size == 0) return;
  if (!room_bytes_ || size >= *room_bytes_) return drop();
  *room_bytes_ -= size;
  parts_.push_back(part);
}

void EarlyParts::drop() {
  room_bytes_ = 0;
  parts_ = {};
}

std::shared_ptr<Shuffle> EarlyParts::shuffle(FlowRun& flow, Shuffle::Purpose purpose) {
  std::shared_ptr<Shuffle> made = are_kept() ? shuffle_of_flow(flow, std::move(purpose)) : nullptr;
  if (!made) return nullptr;
  for (const data::Text& part : parts_) made->add(part.view());
  drop();
  return made;
}

}  // namespace m31::dataflow
