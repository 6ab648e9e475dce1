// The authors of the versions of records, in the database `authors` (store/format.md). Most batches have one author, so
// a batch has one row for each space, which counts its versions. Only a version by another author has a row of its own.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "store/entry.h"
#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::store {

// Returns the change that has to precede these batches in their entry, or nothing if none of them has authors.
std::optional<NameAuthors> authors_change_for(std::span<const Batch> batches);
// Returns the change, preceded by that for its batches if it needs one.
std::vector<Change> with_authors(Change change);

// The versions of one batch in one space. `branch` is 0 for the trunk.
struct VersionsOfBatch {
  std::uint32_t branch = 0, space = 0;
  std::uint64_t stamp = 0;
  auto operator<=>(const VersionsOfBatch&) const = default;
};

struct AuthorRow {
  std::uint64_t versions = 0;
  Author author;
  auto fields() { return std::tie(versions, author); }
};
// Without a record's key, it is the key of the batch's row.
std::string author_key(const VersionsOfBatch& versions, std::string_view record_key = {});
inline constexpr std::size_t batch_author_key_bytes = 4 + 4 + 8;

struct VersionInRow {
  VersionsOfBatch batch;
  std::string record_key;
};
// Returns nothing unless it is a sound row of the records, the history or the branches.
std::optional<VersionInRow> version_in_row(const KnownSpace& space, Database database, std::string_view key,
                                           std::string_view stored);

class AuthorWriter {
 public:
  // `named` has one item for each batch, or is empty.
  AuthorWriter(Tables& tables, std::span<const Batch> batches, std::span<const Authorship> named)
      : tables_(tables), batches_(batches), named_(named) {}

  // `command` is the last one of the batch with this number that has changed the record.
  void add(const VersionsOfBatch& versions, std::string_view record_key, std::uint32_t batch, const Command& command);
  void finish();

 private:
  struct Usual {
    const Author* author = nullptr;
    std::uint64_t count = 0;
  };

  Tables& tables_;
  std::span<const Batch> batches_;
  std::span<const Authorship> named_;
  std::map<VersionsOfBatch, Usual> usual_;
};

Author read_author(Tables& tables, const VersionsOfBatch& versions, std::string_view record_key);
// See Store::authors.
Result<std::vector<Author>> read_authors(Tables& tables, const KnownSpace& space, const KeyInView& record,
                                         const std::vector<std::uint64_t>& stamps);

// These are called when one version of the trunk, all versions of a space, or a branch's records are removed.
void forget_author(Tables& tables, const VersionsOfBatch& versions, std::string_view record_key);
void forget_authors_of_space(Tables& tables, std::uint32_t space);
void forget_authors_of_branch(Tables& tables, std::uint32_t branch);

// Returns what is wrong with a row of the database, or null.
const char* fault_of_author_row(std::string_view key, std::string_view value);

}  // namespace m31::store
