// Reading records. One range drives a search: of keys, or of the index of one attribute, whichever is shortest; every condition is
// checked on the records that it leads to. Index keys hold the partition after the value, so one seek serves all partitions; records that the
// index is behind on are looked at beside it. Where the index would lead to much of a space, reading all of it is quicker.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "store/records/catalogue.h"
#include "store/lmdb/key.h"
#include "store/lmdb/lmdb.h"
#include "store/records/predicate.h"
#include "store/history/view_reader.h"

namespace m31::store {

// Returns why a value cannot be a key of the space, or nothing.
std::optional<Error> fault_of_key(const KnownSpace& space, const data::Datum& key);
// Without a `view`, these read the present trunk.
Result<std::optional<Record>> get_record(const lmdb::Transaction& txn, const KnownSpace& space, const data::Datum& key,
                                         const ViewReader* view = nullptr);

inline constexpr char position_by_index = 'x', position_by_keys = 'k';   // the first byte of Page::next

struct PageSize {
  std::size_t records_max = page_records_max, bytes_max = page_bytes_max;
  auto fields() { return std::tie(records_max, bytes_max); }
};

// What a search has done. Those of the shards of a space add up.
struct SearchFigures {
  std::size_t driver = 0;   // the field whose index has led to the records, or 0
  std::uint64_t total = 0, index_entries = 0, behind = 0, reads = 0, matches = 0;
  auto fields() { return std::tie(driver, total, index_entries, behind, reads, matches); }
};
std::string explain_search(const KnownSpace& space, const Predicate& predicate, bool has_view, const SearchFigures& figures);

// For one question. What it is given must outlive it. `runs` is the space's run_count, if the predicate can use the index.
class Search {
 public:
  Search(lmdb::Transaction& txn, const KnownSpace& space, const Predicate& predicate, std::uint32_t runs = 0, const ViewReader* view = nullptr)
      : txn_(txn), space_(space), predicate_(predicate), directory_(txn.directory()), runs_(runs), view_(view), found_{.records = {.type = space.record_type}} {}

  Result<Records> records(std::size_t records_max);               // the first ones in key order
  Result<Page> page(std::string_view from, PageSize size = {});
  Result<std::uint64_t> count();
  Result<SearchFigures> figures(Reading reading);
  Result<std::string> explain(Reading reading);                   // makes the search, and says what it did

 private:
  struct Place {                                  // of a record; views into the store
    Place(std::uint32_t its_partition, std::string_view its_key) : head(head_of(its_key)), key(its_key), partition(its_partition) {}
    bool operator<(const Place& other) const { return head != other.head ? head < other.head : key < other.key; }
    std::uint64_t head;
    std::string_view key;
    std::uint32_t partition;
  };

  void run(Reading reading);
  void choose(Reading reading);
  std::size_t places_max(Reading reading);
  bool collect(const FieldRange& range, std::size_t places_max, std::vector<Place>& places);   // false: there are more
  bool collect_run(const FieldRange& range, std::uint32_t run, std::size_t places_max, std::vector<Place>& places);
  bool has_fewer_keys_than(std::size_t count);
  template <class Visit>
  void scan(Visit visit);
  void read_places();
  bool consider(std::string_view key, std::string_view bytes);   // false: the search ends here
  void fail(int code);
  bool stands(int code) {                                        // false at the end, and after an error
    if (code != 0 && code != lmdb::not_found) fail(code);
    return code == 0;
  }

  lmdb::Transaction& txn_;
  const KnownSpace& space_;
  const Predicate& predicate_;
  const std::string& directory_;
  const std::uint32_t runs_;
  const ViewReader* const view_;
  std::size_t matches_max_ = SIZE_MAX, reads_max_ = SIZE_MAX, bytes_max_ = SIZE_MAX;
  bool keeps_records_ = false, may_use_index_ = true;
  std::string_view first_key_;

  const FieldRange* driver_ = nullptr;            // null: the keys
  std::vector<Place> places_;
  std::vector<std::string_view> fields_;
  std::size_t index_entries_ = 0, behind_ = 0, reads_ = 0, matches_ = 0;
  Page found_;
  std::optional<Error> error_;
};

}  // namespace m31::store
