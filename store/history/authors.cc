#include "store/history/authors.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/history/tags_and_branches.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

std::optional<AuthorRow> find_author_row(Tables& tables, const std::string& key) {
  const auto bytes = tables.get(Database::authors, key);
  // Damage here must not make the versions themselves unreadable. `verify` reports it.
  return bytes ? codec::decode<AuthorRow>(*bytes) : std::nullopt;
}

}  // namespace

std::string author_key(const VersionsOfBatch& versions, std::string_view record_key) {
  std::string key;
  append_u32(versions.branch, key);
  append_u32(versions.space, key);
  append_u64(versions.stamp, key);
  return key.append(record_key);
}

std::optional<VersionInRow> version_in_row(const KnownSpace& space, Database database, std::string_view key,
                                           std::string_view stored) {
  const bool has_versions =
      database == Database::records || database == Database::history || database == Database::branches;
  RecordView record;
  if (!has_versions || key.size() < record_key_prefix_bytes || read_record(stored, record)) return std::nullopt;
  if (database == Database::branches)
    return VersionInRow{{read_u32(key), space.space.id, record.stamp}, long_key(key.substr(4))};
  if (database == Database::history) key.remove_suffix(sizeof record.stamp);
  return VersionInRow{{0, space.space.id, record.stamp}, std::string(key)};
}

std::uint8_t place_among(std::vector<Author>& authors, Author author) {
  const auto place = static_cast<std::size_t>(std::ranges::find(authors, author) - authors.begin());
  if (place == authors.size() && place < no_author) authors.push_back(std::move(author));
  return static_cast<std::uint8_t>(place);
}

std::optional<NameAuthors> authors_change_for(std::span<const Batch> batches) {
  if (std::ranges::all_of(batches, [](const Batch& batch) { return batch.authors.empty(); })) return std::nullopt;
  NameAuthors change;
  change.of_batches.reserve(batches.size());
  for (const Batch& batch : batches) {
    Authorship& named = change.of_batches.emplace_back(batch.authors);
    if (batch.authors.empty() || std::ranges::none_of(batch.commands, &Command::author)) continue;
    named.places.resize(batch.commands.size());
    std::ranges::transform(batch.commands, named.places.begin(), &Command::author);
  }
  return change;
}

std::vector<Change> with_authors(Change change) {
  const auto* const checkpoint = std::get_if<CommitCheckpoint>(&change);
  const Writes* const writes = checkpoint ? &checkpoint->writes : std::get_if<Writes>(&change);
  std::vector<Change> changes;
  if (auto named = writes ? authors_change_for(writes->batches) : std::nullopt) changes.emplace_back(std::move(*named));
  changes.push_back(std::move(change));
  return changes;
}

void AuthorWriter::add(const VersionsOfBatch& versions, std::string_view record_key, std::uint32_t batch,
                       const Command& command) {
  if (batch >= named_.size() || named_[batch].authors.empty()) return;
  static const Author unknown;
  const auto& [authors, places] = named_[batch];
  const auto number = static_cast<std::size_t>(&command - batches_[batch].commands.data());
  const std::size_t place = number < places.size() ? static_cast<std::uint8_t>(places[number]) : 0;
  const Author* const author = place < authors.size() ? &authors[place] : &unknown;
  Usual& usual = usual_.try_emplace(versions, Usual{author}).first->second;
  if (usual.author == author)
    ++usual.count;
  else
    tables_.put(Database::authors, author_key(versions, record_key), codec::encode(AuthorRow{1, *author}));
}

void AuthorWriter::finish() {
  for (const auto& [versions, usual] : std::exchange(usual_, {}))
    tables_.put(Database::authors, author_key(versions), codec::encode(AuthorRow{usual.count, *usual.author}));
}

Author read_author(Tables& tables, const VersionsOfBatch& versions, std::string_view record_key) {
  auto row = find_author_row(tables, author_key(versions, record_key));
  if (!row) row = find_author_row(tables, author_key(versions));
  return row ? std::move(row->author) : Author();
}

Result<std::vector<Author>> read_authors(Tables& tables, const KnownSpace& space, const KeyInView& record,
                                         const std::vector<std::uint64_t>& stamps) {
  const auto branch = record.view.branch.empty() ? Branch{} : find_branch(tables, record.view.branch);
  if (!branch) return std::unexpected(branch.error());
  const std::string key = space.key_of(record.key);
  RecordView own;
  if (const auto stored = branch->number ? tables.get(Database::branches, branch->row_of(key)) : std::nullopt)
    read_record(*stored, own);
  std::vector<Author> authors(stamps.size());
  std::ranges::transform(stamps, authors.begin(), [&](std::uint64_t stamp) {
    return read_author(tables, {stamp == own.stamp ? branch->number : 0, space.space.id, stamp}, key);
  });
  return authors;
}

void forget_author(Tables& tables, const VersionsOfBatch& versions, std::string_view record_key) {
  if (tables.remove(Database::authors, author_key(versions, record_key))) return;
  const std::string key = author_key(versions);
  auto row = find_author_row(tables, key);
  if (row && --row->versions > 0)
    tables.put(Database::authors, key, codec::encode(*row));
  else
    tables.remove(Database::authors, key);
}

void forget_authors_of_space(Tables& tables, std::uint32_t space) {
  tables.remove_all(Database::authors, author_key({.space = space}).substr(0, 8));
}

void forget_authors_of_branch(Tables& tables, std::uint32_t branch) {
  tables.remove_all(Database::authors, author_key({.branch = branch}).substr(0, 4));
}

const char* fault_of_author_row(std::string_view key, std::string_view value) {
  const auto row = codec::decode<AuthorRow>(value);
  return key.size() >= batch_author_key_bytes && row && row->versions > 0 ? nullptr
                                                                          : "the author of a version is damaged";
}

}  // namespace m31::store
