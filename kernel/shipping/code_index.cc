#include "kernel/shipping/code_index.h"

#include <unordered_set>

#include "kernel/code/call_site.h"
#include "kernel/code/code.h"

namespace m31::shipping {

PackedCell PackedCell::of(Piece::Ptr piece, const code::FnCode& code) {
  PackedCell cell{std::move(piece)};
  std::unordered_set<const code::FnCode*> seen{nullptr};
  for (std::vector<const code::FnCode*> pending{&code}; !pending.empty();) {
    const code::FnCode* const next = pending.back();
    pending.pop_back();
    if (!seen.insert(next).second) continue;
    cell.identities.push_back(next->identity);
    pending.insert(pending.end(), next->callees.begin(), next->callees.end());
    pending.insert(pending.end(), next->ways.begin(), next->ways.end());
    pending.push_back(next->dynamic);
    for (const code::FnCode::CallSite& site : next->call_sites) pending.push_back(site.callee);
  }
  return cell;
}

// The latest cell is most likely the one whose work is sent, so the functions of the library add no other cell to it.
void CodeIndex::add(PackedCell cell) {
  for (std::string& identity : cell.identities) cells_[std::move(identity)] = cell.piece;
}

std::string CodeIndex::bundle_for(std::span<const std::string> identities, SentPieces& sent) const {
  std::vector<Piece::Ptr> wanted;
  for (const std::string& identity : identities)
    if (const auto found = cells_.find(identity); found != cells_.end()) wanted.push_back(found->second);
  return bundle_of(wanted, sent);
}

}  // namespace m31::shipping
