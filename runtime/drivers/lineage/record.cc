#include "runtime/drivers/lineage/record.h"

#include "kernel/data/codec.h"
#include "kernel/data/compression.h"

namespace m31::runtime::lineage {
namespace {

constexpr char plain_record = 1, compressed_record = 2;
constexpr std::size_t compressed_bytes_min = 512, record_bytes_max = std::size_t{1} << 20;

}  // namespace

std::string encode(const Record& record) {
  const std::string bytes = codec::encode(record);
  return bytes.size() < compressed_bytes_min ? plain_record + bytes : compressed_record + data::compress(bytes);
}

std::optional<Record> decode(std::string_view bytes) {
  if (bytes.size() > record_bytes_max) return std::nullopt;
  if (bytes.starts_with(plain_record)) return codec::decode<Record>(bytes.substr(1));
  if (!bytes.starts_with(compressed_record)) return std::nullopt;
  const std::optional<std::string> plain = data::decompress(bytes.substr(1), record_bytes_max);
  return plain ? codec::decode<Record>(*plain) : std::nullopt;
}

}  // namespace m31::runtime::lineage
