// Answers what the leader asks of one copy of a shard. It blocks.
#pragma once

#include <string>

#include "runtime/shared_store/shards/shard_store.h"

namespace m31::runtime::replication {

// A query that fails is an answer like any other, unless it has met damage, in which case another copy may do better.
// For asks::OpenView, the caller opens the view.
store::Result<std::string> answer_ask(ShardStore& shard, std::uint32_t space, const ShardAsk& ask);

}  // namespace m31::runtime::replication
