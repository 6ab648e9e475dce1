// One record while commands change it. It is the only code that knows what a command does, for the trunk, for branches
// and for previews. It is pure, and keeps its memory from one record to the next.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/records/known_space.h"

namespace m31::store {

class RecordEdit {
 public:
  // Begins with a record that does not exist. Its versions count on from `version`.
  void begin(const KnownSpace& space, std::uint64_t version) {
    space_ = &space;
    version_ = version;
    stamp_ = 0;
    exists_ = has_key_ = false;
    body_ = {};
  }
  // Begins with a stored record or tombstone, whose bytes must stay where they are. `key` is the one that was sought.
  std::optional<Error> begin(const KnownSpace& space, std::string_view stored, const data::Datum& key);

  // `body` is the whole record if that was known beforehand (store/records/prepare.h), and otherwise empty.
  std::optional<Error> apply(const Command& command, std::string_view body, std::uint64_t stamp);

  void raise_version_to(std::uint64_t version) { version_ = std::max(version_, version); }

  bool exists() const { return exists_; }
  std::uint64_t version() const { return version_; }
  std::uint64_t stamp() const { return stamp_; }
  const std::vector<std::string_view>& stored_fields() const { return stored_fields_; }
  // These require that the record exists.
  const std::vector<std::string_view>& fields();
  Record decoded();
  std::optional<Error> check_size() const;
  // Writes the record, or a tombstone if it does not exist.
  void encode(std::string& to);

 private:
  std::optional<Error> check(const Command& command) const;
  std::optional<Error> change_fields(const Command& command);
  std::string_view body();
  Error refusal(ErrorCode code, const data::Datum& key, const std::string& what) const;

  const KnownSpace* space_ = nullptr;
  std::uint64_t version_ = 0, stamp_ = 0;
  bool exists_ = false, has_key_ = false;
  std::string_view body_;  // If it is empty, the record is in fields_.
  std::vector<std::string_view> stored_fields_, fields_;
  std::vector<std::string> made_;  // the bytes of new fields, one string for each
  std::string key_field_, field_, joined_;
};

}  // namespace m31::store
