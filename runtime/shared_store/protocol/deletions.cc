#include "runtime/shared_store/protocol/deletions.h"

#include <algorithm>
#include <type_traits>

#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::replication {
namespace {

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

bool is_deletion(const store::Change& change) {
  using namespace store;
  const auto frees = []<class T>(const T& held) {
    if constexpr (std::is_same_v<T, Writes>)
      return std::ranges::all_of(held.batches, [](const Batch& batch) {
        return std::ranges::all_of(batch.commands,
                                   [](const Command& command) { return command.deletes || command.only_checks; });
      });
    // A session that waits for room still has to show that it lives, or it would move from member to member.
    if constexpr (std::is_same_v<T, CommitCheckpoint>) return held.checkpoint.number == 0;
    return is_one_of<T, NameAuthors, AdoptSession, EndSession, RetireSessions, RemoveTag, DropBranch, Watch, Sweep,
                     RemoveLabel, RemoveFiles, Unplace, ChangeCopies, DropChunks, AbandonUploads, KeepDeadUploads,
                     DropSpace>;
  };
  return std::visit(frees, static_cast<const Change::variant&>(change));
}

}  // namespace

bool only_deletes(const Write& write) {
  const auto changes = codec::decode<std::vector<store::Change>>(write.changes);
  return changes && std::ranges::all_of(*changes, is_deletion);
}

}  // namespace m31::runtime::replication
