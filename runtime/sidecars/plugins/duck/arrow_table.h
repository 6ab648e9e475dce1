// ArrowTable: serves a table that m31-duck is sent (kernel/data/batch_table.h) to DuckDB, as a stream of Arrow's C data
// interface. Unlike a table function of DuckDB's C interface, that is read by all threads and still keeps its order.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "kernel/data/batch_table.h"
#include "runtime/sidecars/plugins/duck/arrow_interface.h"
#include "runtime/sidecars/plugins/duck/sent_cells.h"

namespace m31::duck {

class ArrowTable {
 public:
  static constexpr const char* view_name = "m31_sent_rows";

  ArrowTable();  // It reads from the standard input, up to `end_of_table` or its end. Throws Error.
  ~ArrowTable();
  ArrowTable(const ArrowTable&) = delete;

  // Creates `view_name` with the columns as they are sent. It can be read once, while this object lives. Throws Error.
  void create_view(void* connection);
  // Returns a query that makes the table from that view, or from a copy of it.
  std::string query_of(const std::string& source) const { return "select " + table_.selected + " from " + source; }

 private:
  struct Chunk;
  std::optional<std::string_view> next_item();
  bool next_batch();
  void describe(ArrowSchema& schema);
  void fill(ArrowArray& array);
  std::unique_ptr<Chunk> idle_chunk();

  std::string item_;
  bool has_ended_ = false;

  data::BatchTable table_;
  std::map<std::string, std::size_t, std::less<>> numbers_;
  std::vector<std::vector<SentCells>> batch_;  // It has the cells of each column.
  std::uint64_t batch_rows_ = 0, next_row_ = 0;

  std::vector<std::string> names_, formats_;
  std::vector<ArrowSchema> fields_;
  std::vector<ArrowSchema*> field_pointers_;
  ArrowArrayStream stream_{};
  std::string failure_;
  std::mutex mutex_;  // It guards the next member, because any thread may release an array.
  std::vector<std::unique_ptr<Chunk>> idle_chunks_;
};

}  // namespace m31::duck
