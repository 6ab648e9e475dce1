// A cursor for keys that come in ascending order: a search costs little when it ends near the one before, and a run of
// new rows that fall between the same two old ones is bulk-loaded.
//
// LMDB splits a full page in the middle, unless the new row is its last: so a run in front of other rows, such as
// ascending keys in all partitions but the last, would leave every page half empty. The rows that follow the run on its
// page are therefore taken out and put back after it. And LMDB searches from the root for a key past the end of its
// page: so the last row that will fit a page is put first. Only speed and size rest on this knowledge of LMDB.
//
// Functions give codes of LMDB. Views are valid as those of a Cursor are; find() may write.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/lmdb/lmdb.h"

namespace m31::store {

class SortedCursor {
 public:
  explicit SortedCursor(lmdb::Cursor cursor) : cursor_(std::move(cursor)), page_bytes_(cursor_.page_bytes()) {}

  // REQUIRES: no key that was sought or inserted is after it, nor was it inserted itself.
  int find(std::string_view key) { return key < gap_end_ ? lmdb::not_found : seek(key); }
  std::string_view value() const { return cursor_.value(); }
  // These three REQUIRE that find(key) came last, and that the arguments are no views into the store.
  int insert(std::string_view key, std::string_view value);
  int replace(std::string_view key, std::string_view value) { return cursor_.replace(key, value); }
  int remove();
  // Until then the database may lack rows, old ones too.
  [[nodiscard]] int flush();

 private:
  class Rows {
   public:
    void add(std::string_view key, std::string_view value);
    void clear();
    std::size_t count() const { return rows_.size(); }
    std::size_t bytes() const { return bytes_.size(); }
    std::string_view key(std::size_t i) const { return {&bytes_[rows_[i].at], rows_[i].key_size}; }
    std::string_view value(std::size_t i) const { return {key(i).end(), rows_[i].value_size}; }
    std::size_t node_bytes(std::size_t i) const { return lmdb::node_bytes(rows_[i].key_size + rows_[i].value_size); }

   private:
    struct Row {
      std::size_t at, key_size, value_size;
    };
    std::string bytes_;
    std::vector<Row> rows_;
  };

  int seek(std::string_view key);
  int write_run();
  int take_out_followers();
  int load_pages();
  int put(const Rows& rows, std::size_t from, std::size_t to);

  lmdb::Cursor cursor_;
  std::size_t page_bytes_;
  std::string gap_end_;      // there is no old row from the last key sought up to this one
  bool is_near_ = false;     // the cursor's next row is the one after the last key sought
  bool is_loading_ = false;  // this gap's run is long, and its followers are out
  std::size_t room_ = 0;     // bytes known to be free on the page of the run's last row
  std::size_t last_node_bytes_ = 0;
  Rows run_, followers_;
};

}  // namespace m31::store
