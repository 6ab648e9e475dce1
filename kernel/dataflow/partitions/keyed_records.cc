#include "kernel/dataflow/partitions/keyed_records.h"

#include <vector>

#include "kernel/data/codec.h"
#include "kernel/vm/fibril.h"

namespace m31::dataflow {
namespace {

// A table finds its slots by the upper bits of a hash, so the keys of a partition must still differ in those.
std::uint32_t partition_hash(std::uint64_t hash) { return (hash ^ hash >> 31) * 0xd6e8feb86659fd93U >> 32; }

}  // namespace

std::size_t flat_bytes_max_of(const vm::Fibril& fibril) { return usual_flat_bytes_max + 8 * vm::used_bytes(fibril); }

bool RecordWriter::add(std::uint64_t hash, vm::Held key, const RecordColumns& columns, std::size_t at,
                       std::size_t bytes_max) {
  record_.clear();
  if (size() > bytes_max || !write_flat(key, types_, record_) ||
      !columns.write(at, types_, record_, bytes_max - size()))
    return false;
  KeyedRecord{partition_hash(hash), 0, record_.view()}.append_to(block_);
  return true;
}

std::string RecordWriter::take_part() {
  std::string part;
  if (size() == 0) return part;
  data::write_sized(codec::encode(types_.all()), part);
  part += block_.view();
  clear();
  if (part.size() > usual_flat_bytes_max) block_ = RecordBytes();
  return part;
}

std::optional<std::string_view> records_of_part(std::string_view part, FlatTypes& types) {
  std::string_view summary;
  if (!data::read_sized(part, summary)) return std::nullopt;
  const auto named = codec::decode<std::vector<const types::Type*>>(summary);
  if (!named) return std::nullopt;
  for (const types::Type* const type : *named)
    if (type) types.add(type);
  return part;
}

}  // namespace m31::dataflow
