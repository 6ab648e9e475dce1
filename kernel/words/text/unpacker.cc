#include "kernel/words/text/unpacker.h"

#include <algorithm>
#include <array>

namespace m31::words {
namespace {

struct Signature {
  std::string_view bytes;  // `?` matches any byte.
  const Compression* format;
};
constexpr Signature signatures[] = {
    {"\x1f\x8b\x08", &gzip_compression},      {"\x28\xb5\x2f\xfd", &zstd_compression},
    {"P\x2a\x4d\x18", &zstd_compression},  // pzstd starts with a skippable frame.
    {"\xfd\x37zXZ", &xz_compression},         {"BZh?1AY&SY", &bzip2_compression},
    {"BZh?\x17rE8P\x90", &bzip2_compression},  // This one is empty.
};

constexpr auto is_second_byte = [] {
  std::array<bool, 256> table{};
  for (const Signature& each : signatures) table[static_cast<unsigned char>(each.bytes[1])] = true;
  return table;
}();

bool agrees(std::string_view start, const Signature& signature) {
  const auto stop = std::ranges::mismatch(start, signature.bytes, [](char a, char b) { return a == b || b == '?'; });
  return stop.in1 == start.end() || stop.in2 == signature.bytes.end();
}

}  // namespace

const Compression* compression_of(std::string_view start) {
  // Every string that is split into words or lines comes here, and its second byte nearly always settles it.
  if (start.size() < 2 || !is_second_byte[static_cast<unsigned char>(start[1])]) return nullptr;
  for (const Signature& each : signatures)
    if (start.size() >= each.bytes.size() && agrees(start, each)) return each.format;
  return nullptr;
}

bool may_become_compression(std::string_view start) {
  // A line that somebody has typed must not wait for the next one.
  return !start.ends_with('\n') && std::ranges::any_of(signatures, [&](const Signature& each) {
    return start.size() < each.bytes.size() && agrees(start, each);
  });
}

void Unpacker::fail(std::string_view what) { fault_ = std::string(format_.name) + " data " + std::string(what); }

// Tape drives and xz pad with zeros, and a line end separates files that are read together.
bool Unpacker::begin_member(std::string_view& data) {
  data.remove_prefix(std::min(data.size(), data.find_first_not_of(std::string_view("\0\n\r\t ", 5))));
  if (data.empty()) return false;
  if (format_.first_bytes.contains(data[0])) {
    codec_ = format_.make();
    return true;
  }
  fail("is followed by unexpected bytes");
  data = {};
  return false;
}

std::size_t Unpacker::read(std::string_view& data, std::span<char> out) {
  if (!codec_ && !begin_member(data)) return 0;
  // This bounds the time of one step even if the input produces no output.
  std::string_view offered = data.substr(0, out.size());
  const std::size_t offered_bytes = offered.size();
  std::span<char> room = out;
  const Codec::Status status = codec_->run(offered, room);
  data.remove_prefix(offered_bytes - offered.size());
  has_more_ = status == Codec::Status::going && room.empty();
  if (status == Codec::Status::damaged) fail("is damaged");
  if (status == Codec::Status::too_large)
    fail("needs more than 128 MiB of memory to be unpacked; pipe it through the program `" + std::string(format_.name) +
         "` instead");
  if (status == Codec::Status::ended) codec_.reset();
  return fault_.empty() ? out.size() - room.size() : 0;
}

void Unpacker::end() {
  if (codec_ && fault_.empty()) fail("is cut off");
}

}  // namespace m31::words
