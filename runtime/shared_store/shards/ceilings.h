// Ceilings: bounds on the values that the attributes of a spread space have ever had. While they are within the limits,
// no command can overflow an Int or make a record too large, so the root accepts it without seeing the record.
#pragma once

#include <cstdint>
#include <tuple>
#include <vector>

#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::runtime::replication {

// What some commands may add to the ceilings.
struct Growth {
  struct OfAttribute {
    std::uint64_t assigned = 0, added = 0;  // the greatest magnitude, and the sum of the magnitudes
    std::uint64_t bytes = 0;
    auto fields() { return std::tie(assigned, added, bytes); }
  };
  // REQUIRES: the command fits the space.
  void add(const store::KnownSpace& space, const store::Command& command);

  std::vector<OfAttribute> attributes;  // by their numbers
  std::uint64_t key_bytes = 0;          // It is 0 if none of the commands can create a record.
  auto fields() { return std::tie(attributes, key_bytes); }
};

// Returns the growth that would have led to all versions of the space's records in this store.
Growth measure_records(store::Tables& tables, const store::KnownSpace& space);

// This is a stored format.
class Ceilings {
 public:
  void raise(const store::KnownSpace& space, const Growth& growth);

  // These speak of the commands whose growth it has been raised by.
  bool may_overflow(std::uint32_t attribute) const;
  bool may_be_too_large(const store::KnownSpace& space, const Growth& growth) const;
  bool has_had_records() const { return has_had_records_; }

  auto fields() { return std::tie(attributes_, has_had_records_); }

 private:
  struct Ceiling {
    std::uint64_t magnitude = 0, bytes = 0;
    auto fields() { return std::tie(magnitude, bytes); }
  };
  std::vector<Ceiling> attributes_;
  bool has_had_records_ = false;
};

}  // namespace m31::runtime::replication
