// The spaces of a store as one process knows them (store/format.md). The catalogue's version, read in each transaction, tells when
// another process has added or altered one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "store/records/known_space.h"
#include "store/lmdb/lmdb.h"
#include "store/store.h"
#include "store/lmdb/tables.h"

namespace m31::store {

class Catalogue {
 public:
  // Reads the spaces again if they have changed. Pointers to them are then invalid.
  Result<void> refresh(lmdb::Transaction& txn);
  // Makes the next refresh read them again. A transaction that changed them may have been given up.
  void forget() { version_ = UINT64_MAX; }
  std::uint64_t reloads() const { return reloads_; }
  std::uint64_t format() const { return format_; }

  const KnownSpace* find(std::uint32_t id) const;
  const KnownSpace* find(std::string_view name) const;
  const KnownSpace* owner_of(std::uint32_t partition) const;
  const std::vector<std::shared_ptr<const KnownSpace>>& spaces() const { return spaces_; }
  // Is indexed by id. Unlike the functions above, it includes the tombstones of dropped spaces.
  const std::vector<std::shared_ptr<const KnownSpace>>& slots() const { return slots_; }
  // Fails if a space is spread, because whatever reads the whole store would then miss its records.
  Result<void> refuse_if_spread() const;

 private:
  std::uint64_t version_ = 0, reloads_ = 0, format_ = 0;
  std::vector<std::shared_ptr<const KnownSpace>> spaces_, slots_;
};

Error no_such_space(std::uint32_t id);
// Empty when `space` can be kept; else why not.
std::string fault_of(const Space& space);
// Empty when they are equal; else what differs, for a person. Only the defaults and merge rules that `wanted` has are compared.
std::string difference(const Space& existing, const Space& wanted);
// Explains why the stored attribute cannot get the wanted type.
std::string unrelated_types(const Attribute& stored, const Attribute& wanted);
// Returns whether format 1 can hold this definition.
bool is_plain(const Space& space);
// Gives `wanted` its id and partitions and writes it. REQUIRES: a write transaction; fault_of is empty; no space of that name.
void write_space(Tables& tables, const Space& wanted);
// Replaces the definitions of a space by a tombstone, which earlier releases read as an empty space without a name.
void write_tombstone(Tables& tables, const KnownSpace& dropped);
std::string tombstone_row(std::uint32_t first_partition);
// Writes all definitions that a space has had, and KnownSpace::versioned_since.
void write_definitions(Tables& tables, std::uint32_t id, const std::vector<Space>& definitions, std::uint64_t versioned_since);

SpaceOptions read_defaults(Tables& tables);
void write_defaults(Tables& tables, const SpaceOptions& options);

// Numbers of `m` under a key; absent ones are 0.
Result<std::uint64_t> read_number(const lmdb::Transaction& txn, std::string_view key, const std::string& directory);
std::string number_bytes(std::uint64_t value);
std::string count_key(std::uint32_t space);        // of a space's records

}  // namespace m31::store
