#include "store/records/record.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstring>

#include "kernel/base/utf8.h"
#include "kernel/data/datum.h"
#include "kernel/data/varint.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

using types::Type;
using types::TypeKind;

constexpr std::size_t sum_at = 2;
constexpr std::size_t summed_at = 10;

std::uint64_t sum_of(std::string_view record) {
  std::uint64_t seed = static_cast<unsigned char>(record[0]) | static_cast<std::uint64_t>(static_cast<unsigned char>(record[1])) << 8;
  return XXH64(record.data() + summed_at, record.size() - summed_at, seed);
}

bool skip_field(const Type* type, std::string_view& bytes) {
  if (std::uint64_t number = 0; type->kind == TypeKind::int_) return data::read_varint(bytes, number);
  if (std::string_view text; type->kind == TypeKind::string) return data::read_sized(bytes, text);
  std::string_view rest = bytes;   // so that `bytes` can stay in registers
  const bool is_sound = data::skip(type, rest, decoded_bytes_max);
  bytes = rest;
  return is_sound;
}

}  // namespace

std::uint64_t fingerprint_of(std::string_view structure) { return XXH3_64bits(structure.data(), structure.size()); }
std::uint64_t fingerprint_of(const Type* type) { return fingerprint_of(types::encode_type(type)); }

void write_record(const RecordView& record, std::string& to) {
  constexpr std::size_t header_bytes_max = summed_at + 8 + data::varint_bytes_max + 8;
  to.resize_and_overwrite(header_bytes_max + record.body.size(), [&](char* bytes, std::size_t) {
    bytes[0] = static_cast<char>(record_format);
    bytes[1] = static_cast<char>(record.is_tombstone);
    std::memcpy(bytes + summed_at, &record.type_fingerprint, 8);
    char* const stamp = data::write_varint(record.version, bytes + summed_at + 8);
    std::memcpy(stamp, &record.stamp, 8);
    return static_cast<std::size_t>(stamp + 8 - bytes) + record.body.copy(stamp + 8, record.body.size());
  });
  std::uint64_t sum = sum_of(to);
  std::memcpy(to.data() + sum_at, &sum, sizeof sum);
}

[[gnu::flatten]] const char* read_record(std::string_view bytes, RecordView& record) {
  if (bytes.size() < summed_at + 8) return "a record is cut off";
  if (sum_of(bytes) != words::load64(bytes.data() + sum_at)) return "a record's checksum does not match";
  if (static_cast<unsigned char>(bytes[0]) != record_format || (bytes[1] & ~1) != 0) return "a record has a newer format";
  record.is_tombstone = bytes[1] == 1;
  record.type_fingerprint = words::load64(bytes.data() + summed_at);
  bytes.remove_prefix(summed_at + 8);
  if (!data::read_varint(bytes, record.version) || bytes.size() < 8) return "a record is cut off";
  record.stamp = words::load64(bytes.data());
  record.body = bytes.substr(8);
  return nullptr;
}

[[gnu::flatten]] bool split_fields(std::span<const Type* const> types, std::string_view body, std::vector<std::string_view>& fields) {
  if (fields.size() != types.size()) [[unlikely]] fields.assign(types.size(), {});
  std::string_view* field = fields.data();
  for (const Type* type : types) {
    const char* const begin = body.data();
    if (!skip_field(type, body)) return false;
    *field++ = {begin, body.data()};
  }
  return body.empty();
}

bool append_field_key(const Type* type, std::string_view field, std::string& to) {
  std::size_t begin = to.size();
  switch (type->kind) {
    case TypeKind::int_:
    case TypeKind::duration: {
      std::uint64_t number = 0;
      if (!data::read_varint(field, number)) return false;
      append_int_key(data::unzigzag(number), to);
      return true;
    }
    case TypeKind::string:
    case TypeKind::bytes: {
      std::string_view text;
      if (!data::read_sized(field, text)) return false;
      append_text_key(text, to);
      break;
    }
    default: {
      auto value = data::decode(type, field, decoded_bytes_max);
      if (!value) return false;
      append_key(type, *value, to);
      break;
    }
  }
  apply_budget(to, begin);
  return true;
}

}  // namespace m31::store
