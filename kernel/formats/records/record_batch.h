// RecordBatch: some records of a space, in the compact form in which the store keeps them. It names their type, so a
// mapper in any process can read it, and the type may change from one batch to the next when a space is altered.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/types/type.h"

namespace m31::formats {

struct RecordBatch {
  std::string_view type;  // This is a result of types::encode_type.
  bool is_boxed = false;  // The program gets each record as an Any.
  std::uint64_t count = 0;
  std::string_view bodies;
  auto fields() { return std::tie(type, is_boxed, count, bodies); }
};

// Returns encoded batches of up to `batch_records` each. REQUIRES: `bodies` has `count` valid records of this type.
std::vector<std::string> cut_into_batches(const types::Type* type, bool is_boxed, std::uint64_t count,
                                          std::string_view bodies, std::uint64_t batch_records);

// Advances `bodies` over one record. Returns false if vm::build_compact could not read it.
bool skip_record(const types::Type* type, std::string_view& bodies);

}  // namespace m31::formats
