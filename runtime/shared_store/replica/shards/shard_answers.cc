#include "runtime/shared_store/replica/shards/shard_answers.h"

#include <new>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/queries/queries.h"
#include "store/files/files.h"

namespace m31::runtime::replication {
namespace {

using Answer = store::Result<std::string>;

template <class T>
Answer value_or_failure(const store::Result<T>& result) {
  return result.transform([](const T& value) { return codec::encode(value); });
}

Answer result_unless_damaged(std::string result) {
  const auto failure = result.starts_with('\0') ? codec::decode<store::Result<bool>>(result) : std::nullopt;
  if (failure && failure->error().code == store::ErrorCode::damaged) return std::unexpected(failure->error());
  return result;
}

struct Answering {
  Answer operator()(const asks::LookUp& ask) const { return value_or_failure(shard.look_up(ask.wanted)); }
  Answer operator()(const asks::RunQuery& ask) const {
    store::Files files(shard.environment().shared_from_this());
    return result_unless_damaged(run_query(ask.query, {shard.store(), files, shard.environment(), {}, {}}));
  }
  Answer operator()(const asks::ShortPage& ask) const {
    return result_unless_damaged(
        codec::encode(shard.store().short_page(space, ask.conditions, ask.position, ask.view, ask.size)));
  }
  Answer operator()(const asks::Figures& ask) const {
    return result_unless_damaged(codec::encode(shard.store().figures(space, ask.conditions, ask.reading, ask.view)));
  }
  Answer operator()(const asks::ChangesFrom& ask) const {
    return result_unless_damaged(codec::encode(shard.changes(ask)));
  }
  Answer operator()(const asks::Try& ask) const { return value_or_failure(shard.try_change(ask.change)); }
  Answer operator()(const asks::Describe&) const { return value_or_failure(shard.report()); }
  Answer operator()(const asks::Measure&) const { return value_or_failure(shard.measure()); }
  Answer operator()(const asks::OpenView&) const { return value_or_failure(shard.report()); }

  ShardStore& shard;
  std::uint32_t space;
};

}  // namespace

store::Result<std::string> answer_ask(ShardStore& shard, std::uint32_t space, const ShardAsk& ask) try {
  Answer answer = std::visit(Answering{shard, space}, ask);
  if (!answer || answer->size() < response_bytes_max - piece_bytes) return answer;
  return std::unexpected(store::Error{store::ErrorCode::too_large, "the answer of a shard is too large to be sent"});
} catch (const std::bad_alloc&) {
  return std::unexpected(store::Error{store::ErrorCode::no_memory, "a holder has too little memory for the result"});
}

}  // namespace m31::runtime::replication
