// A space of counters on the simulated store, and the questions that use it.
#pragma once

#include "runtime/shared_store/protocol/levels.h"
#include "runtime/shared_store/queries/queries.h"
#include "tests/replica/world.h"

namespace m31::tests {

inline store::AddSpace counters_space(std::uint32_t failures = 0) {
  const types::Type* const number = types::basic(types::TypeKind::int_);
  return {{.name = "counter", .key = {"counter", number}, .attributes = {{"n", number}}},
          {.failures = failures, .versioning = true}};
}

// It has no token, so only the store's memory of its clients keeps it from being applied twice.
inline Write increment_of(const std::vector<std::int64_t>& counters) {
  store::Batch batch{.wants_last = true};
  for (const std::int64_t counter : counters)
    batch.commands.push_back(
        {.key = data::Datum::of_int(counter), .changes = {{0, store::Operation::add, data::Datum::of_int(1)}}});
  return write_of({store::Writes{{&batch, 1}}});
}

inline Read get_of(std::int64_t counter, Consistency consistency = Consistency::linearizable) {
  return {consistency, {encode_query(queries::Get{0, data::Datum::of_int(counter)})}};
}

// These return the counter's value (of an increment, the last one's), or -1 if the question has failed.
inline std::int64_t incremented(const store::Result<std::string>& answer) {
  const auto outcome = decode_result<store::Result<store::Outcome>>(answer);
  if (!outcome || outcome->batches.size() != 1 || !outcome->batches[0]) return -1;
  const std::optional<store::Record>& last = outcome->batches[0]->last;
  return last ? last->value.items[1].integer : -1;
}

inline std::int64_t got(const store::Result<std::string>& answer) {
  const auto results = codec::decode<std::vector<std::string>>(answer.value_or(""));
  if (!results || results->size() != 1) return -1;
  const auto found = decode_result<ResultOf<queries::Get>>(results->front());
  if (!found) return -1;
  const std::optional<store::Record>& record = *found;
  return record ? record->value.items[1].integer : 0;
}

}  // namespace m31::tests
