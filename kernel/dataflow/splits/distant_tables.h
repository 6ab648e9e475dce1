// A distant table is the second table of a join that lies in the depots of an exchange (kernel/dataflow/shards), or
// a persisted table (kernel/dataflow/kept). This is what a flow that uses it has to know.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/vm/mapper_proxies.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::dataflow {

struct SentTable {
  // The answer to a lookup of several keys has at most so many bytes.
  static constexpr std::uint64_t answer_bytes_max = std::uint64_t{8} << 20;

  std::uint64_t id = 0;
  std::uint64_t bytes = 0;  // An index of all rows would take so many.
  std::string shards;       // It is empty for a persisted table, which the flow reads, and of which it has no handle.

  // A mapper needs so much memory to copy the whole table. It is 0 if no mapper should.
  std::uint64_t bytes_for_copy() const { return bytes <= std::uint64_t{512} << 20 ? 3 * bytes : 0; }
  auto fields() { return std::tie(id, bytes, shards); }
};

// This is vm::DepotProxies::look_up for one of FlowJob::tables, but it may also wait and answer at once.
using LookUp = std::function<void(std::size_t table, std::string lookup, std::function<void(std::string)> answered)>;

// In a mapper, each handle of one refers to the Mapper instead. Only the owner uses it.
class DistantTable : public words::NativeObject {
 public:
  virtual std::uint64_t loss_count() = 0;
  virtual vm::NativeStatus complete(vm::NativeCall& call) = 0;  // It is done when all lost rows are in depots again.
  virtual SentTable sent() const = 0;
  virtual vm::DepotProxies& depots() const = 0;
  virtual bool is_copied() const = 0;  // The owner has the whole table in its heap.
};

class DistantTables {
 public:
  bool add(DistantTable& table);  // Returns false if it was added before.
  void remove_copied();
  // If so, all mappers have to be dismissed. They do not know the new places, and a repair needs their slots.
  bool have_changed() const;
  vm::NativeStatus complete(vm::NativeCall& call, std::vector<SentTable>& sent);
  void introduce_to(vm::MapperProxies& agents) const;
  LookUp look_up_here() const;  // It is valid while these tables are.

 private:
  struct Entry {
    std::shared_ptr<DistantTable> table;
    std::uint64_t loss_count = 0;
  };
  std::vector<Entry> entries_;
  bool has_other_entries_ = false;
};

}  // namespace m31::dataflow
