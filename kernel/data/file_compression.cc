#include "kernel/data/file_compression.h"

#include <bzlib.h>
#include <lzma.h>
#include <zlib.h>
#include <zstd.h>

#include <memory>
#include <optional>
#include <span>

#include "kernel/base/memory.h"

namespace m31::data {
namespace {

// Each of these returns the size of the member. With enough room in `to`, they only fail for lack of memory.
using MemberSize = std::optional<std::size_t>;

MemberSize gzip_member(std::string_view bytes, std::span<char> to) {
  constexpr int with_gzip_header = 16, memory_level = 8;
  z_stream stream{};
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, with_gzip_header + MAX_WBITS, memory_level,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    return std::nullopt;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = bytes.size();
  stream.next_out = reinterpret_cast<Bytef*>(to.data());
  stream.avail_out = to.size();
  const bool has_ended = deflate(&stream, Z_FINISH) == Z_STREAM_END;
  deflateEnd(&stream);
  return has_ended ? MemberSize(to.size() - stream.avail_out) : std::nullopt;
}

MemberSize zstd_member(std::string_view bytes, std::span<char> to) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!context) return std::nullopt;
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  const std::size_t size = ZSTD_compress2(context.get(), to.data(), to.size(), bytes.data(), bytes.size());
  return ZSTD_isError(size) != 0 ? std::nullopt : MemberSize(size);
}

MemberSize xz_member(std::string_view bytes, std::span<char> to) {
  lzma_options_lzma options{};  // NOLINT(bugprone-invalid-enum-default-initialization): the preset sets them
  lzma_lzma_preset(&options, LZMA_PRESET_DEFAULT);
  options.dict_size = compressed_block_bytes;  // The preset's larger dictionary would only cost memory.
  lzma_filter filters[] = {{LZMA_FILTER_LZMA2, &options}, {LZMA_VLI_UNKNOWN, nullptr}};
  std::size_t size = 0;
  const lzma_ret status =
      lzma_stream_buffer_encode(filters, LZMA_CHECK_CRC64, nullptr, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                bytes.size(), reinterpret_cast<std::uint8_t*>(to.data()), &size, to.size());
  return status == LZMA_OK ? MemberSize(size) : std::nullopt;
}

MemberSize bzip2_member(std::string_view bytes, std::span<char> to) {
  constexpr int level = 9;
  auto size = static_cast<unsigned>(to.size());
  char nothing = 0;  // It refuses a null pointer even for no bytes.
  char* const from = bytes.empty() ? &nothing : const_cast<char*>(bytes.data());
  return BZ2_bzBuffToBuffCompress(to.data(), &size, from, bytes.size(), level, 0, 0) == BZ_OK ? MemberSize(size)
                                                                                              : std::nullopt;
}

}  // namespace

std::string compress_block(FileCompression format, std::string_view bytes) {
  // bzip2 has the worst case of the four, which is 1 % and 600 bytes more.
  std::string member(bytes.size() + bytes.size() / 64 + 1024, '\0');
  const MemberSize size = format == FileCompression::gzip   ? gzip_member(bytes, member)
                          : format == FileCompression::zstd ? zstd_member(bytes, member)
                          : format == FileCompression::xz   ? xz_member(bytes, member)
                                                            : bzip2_member(bytes, member);
  if (!size) fail_to_allocate();
  member.resize(*size);
  return member;
}

}  // namespace m31::data
