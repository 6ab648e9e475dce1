#include "kernel/formats/parquet/file/page_codecs.h"

#include <brotli/decode.h>
#include <lz4.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include <memory>

namespace m31::parquet {
namespace {

enum class Codec : std::uint8_t { none, snappy, gzip, lzo, brotli, hadoop_lz4, zstd, lz4 };

// Each of these returns whether the bytes were well formed, and have filled `to`.

bool decode_snappy(std::string_view from, std::span<char> to) {
  std::size_t size = to.size();
  return snappy_uncompress(from.data(), from.size(), to.data(), &size) == SNAPPY_OK && size == to.size();
}

// A page may have several members.
bool decode_gzip(std::string_view from, std::span<char> to) {
  constexpr int detects_header = 32;
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(from.data()));
  stream.avail_in = from.size();
  stream.next_out = reinterpret_cast<Bytef*>(to.data());
  stream.avail_out = to.size();
  if (inflateInit2(&stream, MAX_WBITS + detects_header) != Z_OK) throw std::bad_alloc();
  int status = Z_OK;
  while ((status = inflate(&stream, Z_FINISH)) == Z_STREAM_END && stream.avail_out > 0) inflateReset(&stream);
  inflateEnd(&stream);
  return status == Z_STREAM_END;
}

bool decode_brotli(std::string_view from, std::span<char> to) {
  std::size_t size = to.size();
  return BrotliDecoderDecompress(from.size(), reinterpret_cast<const std::uint8_t*>(from.data()), &size,
                                 reinterpret_cast<std::uint8_t*>(to.data())) == BROTLI_DECODER_RESULT_SUCCESS &&
         size == to.size();
}

bool decode_zstd(std::string_view from, std::span<char> to) {
  thread_local std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(nullptr, ZSTD_freeDCtx);
  if (!context) context.reset(ZSTD_createDCtx());
  if (!context) throw std::bad_alloc();
  return ZSTD_decompressDCtx(context.get(), to.data(), to.size(), from.data(), from.size()) == to.size();
}

// Returns the number of bytes, which is negative if the block is malformed.
int decode_lz4_block(std::string_view from, std::span<char> to) {
  return LZ4_decompress_safe(from.data(), to.data(), static_cast<int>(from.size()), static_cast<int>(to.size()));
}

bool decode_lz4(std::string_view from, std::span<char> to) { return decode_lz4_block(from, to) == std::ssize(to); }

// Each frame has its decompressed size, and then some blocks with their own sizes. All sizes are big-endian.
bool decode_hadoop_frames(Cursor from, std::span<char> to) {
  const auto take_size = [&] { return from.size() < 4 ? UINT32_MAX : std::byteswap(from.fixed<std::uint32_t>()); };
  for (std::size_t frame_left = 0; !to.empty();) {
    if (frame_left == 0) frame_left = take_size();
    const std::size_t block_bytes = take_size();
    if (frame_left > to.size() || block_bytes > from.size()) return false;
    const int size = decode_lz4_block(from.take(block_bytes), to.first(frame_left));
    if (size < 0) return false;
    frame_left -= size;
    to = to.subspan(size);
  }
  return true;
}

bool decode(std::int64_t codec, std::string_view from, std::span<char> to) {
  switch (codec >= 0 && codec <= std::to_underlying(Codec::lz4) ? static_cast<Codec>(codec) : Codec::lzo) {
    case Codec::none:
      return from.copy(to.data(), to.size()) == to.size();
    case Codec::snappy:
      return decode_snappy(from, to);
    case Codec::gzip:
      return decode_gzip(from, to);
    case Codec::brotli:
      return decode_brotli(from, to);
    case Codec::hadoop_lz4:  // Old versions of Arrow wrote a single block under this number.
      return decode_hadoop_frames(Cursor(from), to) || decode_lz4(from, to);
    case Codec::zstd:
      return decode_zstd(from, to);
    case Codec::lz4:
      return decode_lz4(from, to);
    case Codec::lzo:
      break;
  }
  throw Unreadable{"it is compressed with LZO or an unknown codec; write it with Snappy, zstd, gzip, LZ4 or Brotli"};
}

}  // namespace

void decompress_page(std::int64_t codec, std::string_view compressed, std::size_t size, Array<char>& to) {
  if (codec == no_codec) size = compressed.size();
  const std::span<char> room = to.extend(size);
  if (size > 0 && !decode(codec, compressed, room)) fail_damaged("a page cannot be decompressed");
}

std::uint32_t checksum_of_page(std::string_view stored) {
  return crc32_z(0, reinterpret_cast<const Bytef*>(stored.data()), stored.size());
}

}  // namespace m31::parquet
