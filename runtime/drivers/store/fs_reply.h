// Makes records into what their caller's static type asks for. A program that was checked before its space was altered
// goes on: it gets its attributes under the names that it knows, and a dropped one as the zero of its type.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "runtime/drivers/driver.h"
#include "store/store.h"

namespace m31::runtime {

// `result_type` is a record type, an optional of one, None or Any. These fail if the space has been altered since
// `space` was read.
Reply record_reply(const store::Space& space, const types::Type* result_type, std::optional<store::Record> record);
Reply version_reply(const store::Space& space, const types::Type* result_type, const types::Type* own,
                    std::optional<data::Datum> record);
Reply records_reply(const types::Type* result_type, const store::Space& space, store::Records records);
// Is for a record that has been written, so that the call cannot be repeated. `space` may be newer than the record.
Reply written_reply(const store::Space& space, const types::Type* result_type, std::optional<store::Record> record);

// Calls `read` with the spaces of the store. If it fails, and another process has altered a space meanwhile, it is
// called again.
Reply with_spaces(store::Store& store, const std::function<Reply(const std::vector<store::Space>&)>& read);

// Returns a time.Time in UTC.
data::Datum time_of_stamp(std::uint64_t stamp);

}  // namespace m31::runtime
