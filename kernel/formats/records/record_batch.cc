#include "kernel/formats/records/record_batch.h"

#include <algorithm>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "kernel/data/datum.h"

namespace m31::formats {

// The limit of depth applies to each field.
bool skip_record(const types::Type* type, std::string_view& bodies) {
  return std::ranges::all_of(type->args, [&](const types::Type* field) { return data::skip(field, bodies, SIZE_MAX); });
}

std::vector<std::string> cut_into_batches(const types::Type* type, bool is_boxed, std::uint64_t count,
                                          std::string_view bodies, std::uint64_t batch_records) {
  ENSURE(type->kind == types::TypeKind::record && batch_records > 0, type->id, batch_records);
  const std::string encoded_type = types::encode_type(type);
  std::vector<std::string> batches;
  for (; count > batch_records; count -= batch_records) {
    const std::string_view before = bodies;
    for (std::uint64_t i = 0; i < batch_records; ++i) {
      const bool is_valid = skip_record(type, bodies);
      ENSURE(is_valid, type->id);
    }
    batches.push_back(codec::encode(
        RecordBatch{encoded_type, is_boxed, batch_records, before.substr(0, before.size() - bodies.size())}));
  }
  if (count > 0) batches.push_back(codec::encode(RecordBatch{encoded_type, is_boxed, count, bodies}));
  return batches;
}

}  // namespace m31::formats
