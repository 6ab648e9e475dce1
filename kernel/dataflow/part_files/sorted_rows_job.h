// The DepotJob that encodes sorted items for a save. Its findings are a SavedPart without rows, which describes all
// rows so far. It fails at any row that needs an error or a warning, and the owner then saves the items itself.
#pragma once

#include <memory>

#include "kernel/dataflow/exchange/depot_job.h"

namespace m31::dataflow {

struct SortedRowsJob {
  std::string records, encoder;  // These are encoded ItemRecords, and an encoded RowEncoder.
  auto fields() { return std::tie(records, encoder); }
};

std::unique_ptr<DepotJob> make_sorted_rows_job(std::string_view job);  // Returns null if it is malformed.

}  // namespace m31::dataflow
