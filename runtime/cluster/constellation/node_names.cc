#include "runtime/cluster/constellation/node_names.h"

#include <utility>

namespace m31::runtime {

const std::string& NodeNames::claim(std::size_t node, const std::string& wanted) {
  if (const auto known = claims_.find(node); known != claims_.end() && known->second.wanted == wanted)
    return known->second.given;
  release(node);
  Claim& claim = claims_[node] = {wanted, {}};
  give(claim);
  return claim.given;
}

const std::string& NodeNames::claim_again(std::size_t node) {
  Claim& claim = claims_.at(node);
  given_.erase(claim.given);
  give(claim);
  return claim.given;
}

void NodeNames::give(Claim& claim) {
  claim.given = claim.wanted;
  for (unsigned number = 2; !given_.insert(claim.given).second; ++number)
    claim.given = claim.wanted + "-" + std::to_string(number);
}

void NodeNames::release(std::size_t node) {
  if (const auto claim = claims_.extract(node)) given_.erase(claim.mapped().given);
}

void NodeNames::reorder(const std::set<std::size_t>& members) {
  for (auto& [node, claim] : claims_) given_.erase(std::exchange(claim.given, {}));
  // Suffixes come last, so that they take no name that another node has claimed.
  for (const bool is_member : {true, false})
    for (auto& [node, claim] : claims_)
      if (members.contains(node) == is_member && !given_.contains(claim.wanted)) give(claim);
  for (auto& [node, claim] : claims_)
    if (claim.given.empty()) give(claim);
}

const std::string* NodeNames::name_of(std::size_t node) const {
  const auto found = claims_.find(node);
  return found == claims_.end() ? nullptr : &found->second.given;
}

}  // namespace m31::runtime
