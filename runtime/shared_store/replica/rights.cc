#include "runtime/shared_store/replica/rights.h"

#include "runtime/shared_store/protocol/store_formats.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::size_t watch_bytes_max = 16;

// A watcher has writers record their changes, but it changes no record itself.
bool only_watches(const Write& write) {
  if (write.changes.size() > watch_bytes_max) return false;
  const auto changes = codec::decode<std::vector<store::Change>>(write.changes);
  return changes && changes->size() == 1 && std::holds_alternative<store::Watch>(changes->front());
}

Rights rights_needed(const Question& question) {
  if (const auto* const write = std::get_if<Write>(&question))
    return only_watches(*write) ? Rights::read : Rights::write;
  if (std::holds_alternative<PutBlock>(question) || std::holds_alternative<PullBlock>(question) ||
      std::holds_alternative<Reclaim>(question))
    return Rights::write;
  const bool reads = std::holds_alternative<ReadBlock>(question) || std::holds_alternative<OpenClient>(question) ||
                     std::holds_alternative<Read>(question) || std::holds_alternative<AwaitCommit>(question);
  return reads ? Rights::read : Rights::administer;
}

}  // namespace

std::optional<store::Error> denial_of(const Caller& caller, const Question& question, std::span<const Grant> grants) {
  for (const std::string& key : caller.guests) {
    const auto grant = std::ranges::find(grants, key, &Grant::key);
    const Rights has = grant == grants.end() ? Rights::none : std::min(grant->rights, Rights::write);
    const Rights needed = rights_needed(question);
    if (has >= needed) continue;
    if (needed == Rights::administer)
      return store::Error{store::ErrorCode::denied,
                          "only a member with the roles run and work can administer the shared store"};
    return store::Error{store::ErrorCode::denied,
                        "the key " + key.substr(0, 12) + (has == Rights::read ? " may only read" : " may not use") +
                            " the shared store: on a member, run `m31d store grant " + key + "`"};
  }
  return std::nullopt;
}

}  // namespace m31::runtime::replication
