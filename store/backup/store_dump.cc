#include "store/backup/store_dump.h"

#include <algorithm>
#include <map>
#include <set>

#include "kernel/base/strings.h"
#include "kernel/data/datum.h"
#include "kernel/data/varint.h"
#include "store/history/authors.h"
#include "store/records/catalogue.h"
#include "store/backup/file_check.h"
#include "store/records/index.h"
#include "store/records/index_runs.h"
#include "store/lmdb/key.h"
#include "store/records/labels.h"
#include "store/history/tags_and_branches.h"
#include "store/records/record.h"
#include "store/records/search.h"
#include "store/backup/snapshot.h"

namespace m31::store {
namespace {

constexpr std::size_t faults_max = 100;

// As far as it can be told without the record.
std::string key_text(const KnownSpace& space, std::string_view record_key) {
  const types::Type* const type = space.space.key.type;
  const std::string_view key = record_key.substr(record_key_prefix_bytes);
  if (type->kind == types::TypeKind::int_ && key.size() >= 8) return std::to_string(static_cast<std::int64_t>(read_u64(key) ^ (1ull << 63)));
  if (type->kind == types::TypeKind::string) return data::show(type, data::Datum::of_text(key.substr(0, std::min(key.find('\0'), component_prefix_bytes))));
  return data::show(types::basic(types::TypeKind::bytes), data::Datum::of_text(key));
}

std::string space_text(const KnownSpace& known, std::uint64_t records) {
  const Space& space = known.space;
  std::string text = "space " + std::to_string(space.id) + " " + space.name + ": key " + space.key.name + ": " + types::show(space.key.type);
  for (const Attribute& attribute : space.attributes)
    text += ", " + attribute.name + ": " + types::show(attribute.type) + (attribute.queryable ? "" : " (not queryable)");
  text += "; partitions " + std::to_string(space.options.partitions) + " from " + std::to_string(known.first_partition) + ", failures " +
          std::to_string(space.options.failures) + (space.options.versioning ? ", versioning" : "") + (space.options.strict ? ", strict" : "");
  return text + "; " + std::to_string(records) + " records\n";
}

std::string token_text(std::string_view key, std::string_view value) {
  const std::string_view id = key.substr(1, 16);
  const std::string text = "token " + hexadecimal({reinterpret_cast<const unsigned char*>(id.data()), id.size()});
  return text + " fibril " + std::to_string(read_u64(key.substr(17))) + " flush " + std::to_string(read_u32(key.substr(25))) +
         " epoch " + std::to_string(read_u32(value)) + "\n";
}

// Checks a record or a tombstone that is not in `d`.
bool is_sound_version(const KnownSpace& space, std::string_view key, std::string_view bytes) {
  RecordView view;
  data::Datum record;
  return !read_record(bytes, view) && (view.is_tombstone || (!space.decode(view, record) && space.key_of(record.items[0]) == key));
}

class Verifier {
 public:
  Verifier(lmdb::Transaction& txn, const Catalogue& catalogue, const std::string& directory, std::size_t files_listed_max)
      : txn_(txn), catalogue_(catalogue), directory_(directory), files_listed_max_(files_listed_max) {}

  Result<Verification> run();

 private:
  void fault(std::string what) {
    if (result_.faults.size() < faults_max) result_.faults.push_back(std::move(what));
  }
  void fault(const KnownSpace& space, std::string_view key, const std::string& what) {
    fault("space " + space.space.name + ": " + what + " at key " + key_text(space, key));
  }
  const KnownSpace* owner(std::uint32_t partition) const { return catalogue_.owner_of(partition); }
  void check_record(std::string_view key, std::string_view bytes);
  void check_index(const KnownSpace& space, std::string_view key, const std::vector<std::string_view>& fields);
  void check_version(std::string_view key, std::string_view bytes);
  void check_branch_row(std::string_view row, std::string_view bytes);
  void check_change(std::string_view row, std::string_view bytes);
  void check_tree(lmdb::Database database);
  void check_counts();

  lmdb::Transaction& txn_;
  Tables tables_{txn_};
  const Catalogue& catalogue_;
  const std::string& directory_;
  const std::size_t files_listed_max_;
  Verification result_;
  std::uint64_t expected_entries_ = 0;
  std::uint64_t missing_entries_ = 0;
  std::map<std::uint32_t, std::uint64_t> records_by_space_;
  std::set<std::string> branch_prefixes_;
};

// The index has the fields as they are now, or, of a record that it is behind on, as database `y` noted them.
void Verifier::check_index(const KnownSpace& space, std::string_view key, const std::vector<std::string_view>& fields) {
  std::vector<std::string_view> expected;
  for (std::uint32_t attribute : space.indexed) expected.push_back(fields[attribute + 1]);
  std::string_view noted;
  int code = txn_.get(lmdb::Database::behind, key, noted);
  if (code == 0) {
    ++result_.behind;
    if (!read_noted(space, noted, expected)) return fault(space, key, "the pending index update of a record is malformed");
  }
  for (std::size_t i = 0; i < expected.size(); ++i) {
    if (!has_entry(space, space.indexed[i], expected[i])) continue;
    std::string entry, in_run;
    const std::uint32_t run = run_of_record(tables_, space, key);
    if (!append_index_key(space, 0, space.indexed[i], expected[i], key, entry)) return fault(space, key, "a field is malformed");
    if (run > 0) append_index_key(space, run, space.indexed[i], expected[i], key, in_run);
    std::string_view nothing;
    ++expected_entries_;
    if (txn_.get(lmdb::Database::index, entry, nothing) != 0 && (run == 0 || txn_.get(lmdb::Database::index, in_run, nothing) != 0)) {
      ++missing_entries_;
      fault(space, key, "the index of " + space.space.attributes[space.indexed[i]].name + " lacks a record");
    }
  }
}

void Verifier::check_record(std::string_view key, std::string_view bytes) {
  ++result_.records;
  const KnownSpace* space = key.size() >= record_key_prefix_bytes ? owner(read_u32(key)) : nullptr;
  if (!space) return fault("a record belongs to no space");
  ++records_by_space_[space->space.id];
  RecordView view;
  std::vector<std::string_view> fields;
  const char* wrong = read_record(bytes, view);
  if (!wrong) wrong = space->split(view, fields);
  if (wrong) return fault(*space, key, wrong);
  std::string_view key_field = fields[0];
  auto key_value = data::decode(space->space.key.type, key_field, decoded_bytes_max);
  if (!key_value || record_key(space->first_partition, space->space.options.partitions, space->space.key.type, *key_value) != key)
    return fault(*space, key, "a record is stored under the wrong key");
  for (std::size_t i = 1; i < fields.size(); ++i) {
    std::string_view field = fields[i];
    if (!data::decode(space->field_types[i], field, decoded_bytes_max)) return fault(*space, key, "a field is malformed");
  }
  check_index(*space, key, fields);
}

void Verifier::check_counts() {
  result_.index_entries = txn_.entry_count(lmdb::Database::index);
  std::uint64_t present = expected_entries_ - missing_entries_;
  for (const auto& known : catalogue_.spaces()) present += count_dropped_entries(tables_, *known, SIZE_MAX);
  if (txn_.entry_count(Database::labeled) > txn_.entry_count(Database::labels)) fault("the label index has entries for labels that do not exist");
  const bool are_all_known = result_.faults.empty();   // a damaged record does not tell its entries
  if (are_all_known && result_.index_entries != present)
    fault("the index has " + std::to_string(result_.index_entries - present) + " entries too many");
  if (are_all_known && result_.behind != txn_.entry_count(lmdb::Database::behind)) fault("there are pending index updates for records that do not exist");
  for (const auto& known : catalogue_.spaces()) {
    auto count = read_number(txn_, count_key(known->space.id), directory_);
    std::uint64_t found = records_by_space_[known->space.id];
    if (!count || *count != found)
      fault("space " + known->space.name + ": its count is " + (count ? std::to_string(*count) : "unreadable") + ", there are " +
            std::to_string(found) + " records");
  }
}

void Verifier::check_version(std::string_view key, std::string_view bytes) {
  const KnownSpace* space = key.size() >= record_key_prefix_bytes + 8 ? owner(read_u32(key)) : nullptr;
  if (!space) return fault("an earlier version belongs to no space");
  RecordView view;
  if (read_record(bytes, view) || ~view.stamp != read_u64(key.substr(key.size() - 8)) || !is_sound_version(*space, key.substr(0, key.size() - 8), bytes))
    fault(*space, key, "an earlier version is damaged");
}

void Verifier::check_branch_row(std::string_view row, std::string_view bytes) {
  const KnownSpace* space = row.size() >= 8 ? owner(read_u32(row.substr(4))) : nullptr;
  if (!space || !branch_prefixes_.contains(std::string(row.substr(0, 4)))) return fault("a record of a branch belongs to no branch or space");
  if (const std::string key = long_key(row.substr(4)); !is_sound_version(*space, key, bytes)) fault(*space, key, "a record of a branch is damaged");
}

void Verifier::check_change(std::string_view row, std::string_view bytes) {
  const KnownSpace* space = row.size() >= 12 ? owner(read_u32(row.substr(8))) : nullptr;
  if (!space) return fault("a change in the feed belongs to no space");
  const std::string key = long_key(row.substr(8));
  std::string_view before;
  if (!data::read_sized(bytes, before) || !(before.empty() || is_sound_version(*space, key, before)) || !is_sound_version(*space, key, bytes))
    fault(*space, key, "a change in the feed is damaged");
}

// LMDB's pages have no checksums: every entry must be in order, be found from the root, and be counted.
void Verifier::check_tree(lmdb::Database database) {
  std::uint64_t entries = 0;
  std::string_view before;
  const std::string title(lmdb::database_titles[static_cast<unsigned>(database)]);
  bool is_ordered = true;
  const int code = lmdb::for_each(txn_, database, {}, [&](std::string_view key, std::string_view value) {
    if (database == lmdb::Database::records) check_record(key, value);
    if (database == lmdb::Database::history) check_version(key, value);
    if (database == lmdb::Database::branches) check_branch_row(key, value);
    if (database == lmdb::Database::changes) check_change(key, value);
    if (const char* wrong = database == lmdb::Database::labels ? fault_of_label_row(tables_, key, value) : nullptr) fault(wrong);
    if (const char* wrong = database == lmdb::Database::authors ? fault_of_author_row(key, value) : nullptr) fault(wrong);
    if (is_ordered && (key <= before || txn_.get(database, key, value) != 0)) {
      fault(title + ": entry " + std::to_string(entries) + " is out of order");
      is_ordered = false;
    }
    before = key;
    return ++entries > txn_.entry_count(database) ? lmdb::unreadable : 0;
  });
  if (code || entries != txn_.entry_count(database))
    fault(title + ": a page is damaged; " + std::to_string(entries) + " entries are found, " + std::to_string(txn_.entry_count(database)) + " were written");
}

Result<Verification> Verifier::run() {
  for (const Mark& branch : all_branches(tables_)) branch_prefixes_.insert(find_branch(tables_, branch.name).value_or(Branch{}).prefix());
  all_tags(tables_);
  read_defaults(tables_);
  for (unsigned i = 0; i < lmdb::database_count; ++i) check_tree(static_cast<lmdb::Database>(i));
  check_counts();
  if (tables_.failure()) fault(tables_.failure()->message);
  auto meta = txn_.cursor(lmdb::Database::meta);
  if (!meta) return std::unexpected(meta.error());
  int code = meta->seek_at_least("t");
  for (; code == 0 && meta->key().starts_with("t"); code = meta->next()) {
    ++result_.tokens;
    if (meta->key().size() != 29 || meta->value().size() != 12) fault("a token is malformed");
  }
  if (code != 0 && code != lmdb::not_found) return std::unexpected(lmdb::error_of(code, "cannot read", directory_));
  auto files = check_files(txn_, files_listed_max_, directory_);
  if (!files) return std::unexpected(files.error());
  result_.files = files->files;
  result_.chunks = files->chunks;
  result_.waiting = files->waiting;
  result_.in_blocks = std::move(files->in_blocks);
  std::ranges::sort(result_.in_blocks);
  result_.listing = std::move(files->listing);
  for (std::string& each : files->faults) fault(std::move(each));
  return std::move(result_);
}

}  // namespace

Result<Verification> verify(const std::string& directory) {
  auto opened = Snapshot::open(directory);
  if (!opened) return std::unexpected(opened.error());
  return Verifier(opened->txn, opened->catalogue, directory, 0).run();
}

Result<std::string> dump(const std::string& directory, const DumpOptions& options) {
  auto opened = Snapshot::open(directory);
  if (!opened) return std::unexpected(opened.error());
  std::string text = "store format " + std::to_string(opened->catalogue.format()) + ", " + std::to_string(opened->environment->used_bytes()) + " bytes used\n";
  for (const auto& known : opened->catalogue.spaces()) {
    auto count = read_number(opened->txn, count_key(known->space.id), directory);
    text += space_text(*known, count ? *count : 0);
    auto records = Search(opened->txn, *known, {}).records(options.records_max);
    if (!records) {
      text += "  " + records.error().message + "\n";
      continue;
    }
    for (const data::Datum& value : records->decoded()) {
      const auto record = get_record(opened->txn, *known, value.items[0]).value_or(std::nullopt);
      text += "  " + data::show(known->record_type, value) + "  version " + (record ? std::to_string(record->version) : "unknown") + "\n";
    }
    if (count && *count > records->count) text += "  and " + std::to_string(*count - records->count) + " more\n";
  }
  {
    auto meta = opened->txn.cursor(lmdb::Database::meta);
    if (!meta) return std::unexpected(meta.error());
    int code = meta->seek_at_least("t");
    for (; code == 0 && meta->key().starts_with("t"); code = meta->next())
      if (meta->key().size() == 29 && meta->value().size() == 12) text += token_text(meta->key(), meta->value());
  }
  auto verified = Verifier(opened->txn, opened->catalogue, directory, options.records_max).run();
  if (!verified) return std::unexpected(verified.error());
  if (verified->files > 0)
    text += "files: " + std::to_string(verified->files) + " of " + std::to_string(verified->chunks) + " chunks\n" + verified->listing;
  text += std::to_string(verified->records) + " records, " + std::to_string(verified->index_entries) + " index entries, " +
          (verified->behind ? std::to_string(verified->behind) + " newer than the index, " : "") + std::to_string(verified->tokens) + " tokens: " + (verified->faults.empty() ? "sound" : "DAMAGED") + "\n";
  for (const std::string& fault : verified->faults) text += "  " + fault + "\n";
  return text;
}

}  // namespace m31::store
