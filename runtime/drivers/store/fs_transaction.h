// One attempt of fs.atomic. It is optimistic: it takes no lock, remembers the stamp of each record that it reads, and
// keeps its writes. At the end they become one batch, which is refused if one of those records has changed.
//
//   fs.get, fs.version, fs.put, fs.invoke, fs.delete   as in fs_call.h; they see the writes so far
//   fs.begin                                           begins an inner fs.atomic, which is a part of the outer one
//   fs.commit, fs.abort                                end the innermost; give whether what was read still holds
//
// Thread: the store's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

// Returns whether an operation can be used in a transaction.
bool joins_transaction(std::string_view operation);

class StoreTransaction {
 public:
  static constexpr std::size_t operations_max = 65'536, bytes_max = std::size_t{64} << 20;

  // Returns whether this call has to be applied as a batch. Otherwise `answer` serves it.
  bool is_written_by(const Call& call) const {
    return call.operation == "fs.commit" && inner_.empty() && !writes_.empty();
  }
  // Returns the checks and the writes.
  std::vector<store::Command> take_commands();
  const std::vector<store::Author>& authors() const { return authors_; }
  Reply answer(store::Store& store, const Call& call);

 private:
  struct Touched {
    store::Command check;
    std::vector<std::size_t> writes;  // places in writes_
  };
  Touched& touched(const store::Space& space, const data::Datum& key);
  // Returns the record as it is after the writes so far, and after `next` if that is not null.
  std::expected<std::optional<store::Record>, Failure> look(store::Store& store, Touched& record,
                                                            const store::Command* next, const store::View& view);
  Reply read(store::Store& store, const std::vector<store::Space>& spaces, const Call& call);
  Reply write(store::Store& store, const std::vector<store::Space>& spaces, const Call& call);
  Reply end(store::Store& store, const Call& call);
  Reply still_holds(store::Store& store, const store::View& view) const;

  std::map<std::string, Touched> touched_;  // by space and key
  std::vector<store::Command> writes_;
  std::vector<store::Author> authors_;
  std::vector<std::size_t> inner_;  // the number of writes at the beginning of each inner fs.atomic
  std::size_t bytes_ = 0;
};

}  // namespace m31::runtime
