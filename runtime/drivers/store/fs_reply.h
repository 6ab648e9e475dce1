// Makes records into what their caller's static type asks for. A program that was checked before its space was altered
// goes on: it gets its attributes under the names that it knows. A dropped one has its old value in the past, and is
// otherwise an error.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "runtime/drivers/driver.h"
#include "store/store.h"

namespace m31::runtime {

// What it is given must outlive it. Its functions fail if the space has been altered since `space` was read.
class RecordReplies {
 public:
  RecordReplies(store::Store& store, const store::Space& space, const Call& call)
      : store_(store), space_(space), call_(call) {}

  // The call's result is a record type, an optional of one, None or Any; or for `records` a list of them.
  Reply record(std::optional<store::Record> found) const;
  Reply records(store::Records found) const;
  // Is for a record that has been written, so that the call cannot be repeated. The space may be newer than the record.
  Reply written(std::optional<store::Record> record) const;
  // Returns a list with the record of each version, or None. It takes the records out of the page.
  Reply history(const types::Type* wanted, store::Versions& page) const;
  // Is for one side of a change. `own` is the type that the record has.
  Reply changed(const types::Type* wanted, const types::Type* own, std::optional<data::Datum> record) const;

 private:
  struct Found {
    std::optional<data::Datum> record;
    std::uint64_t at = 0;  // the stamp at which it was read; 0: the present
  };
  Reply all_shaped(const types::Type* wanted, const types::Type* own, std::vector<Found> all) const;
  Reply one_shaped(const types::Type* wanted, const types::Type* own, Found found) const;
  Reply shaped(const types::Type* wanted, const types::Type* own, data::Datum record,
               std::span<const store::Label> dropped) const;
  Reply projected(const types::Type* wanted, const types::Type* own, data::Datum record,
                  std::span<const store::Label> dropped) const;
  bool has_dropped(const types::Type* wanted) const;
  bool is_outdated(const types::Type* wanted, const types::Type* own) const;

  store::Store& store_;
  const store::Space& space_;
  const Call& call_;
};

data::Datum compact_list_of(store::Records found);  // The `type` of the result is that of the records.

// Calls `read` with the spaces of the store. If it fails, and another process has altered a space meanwhile, it is
// called again.
Reply with_spaces(store::Store& store, const std::function<Reply(const std::vector<store::Space>&)>& read);

// Returns a time.Time in UTC.
data::Datum time_of_stamp(std::uint64_t stamp);

}  // namespace m31::runtime
