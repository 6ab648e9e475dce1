// The compression formats of unpacker.h, each through its library.
#include <bzlib.h>
#include <lzma.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "kernel/words/text/unpacker.h"

namespace m31::words {
namespace {

// A file chooses the size of its decoder's window. This limit admits `zstd --long` and `xz -9`.
constexpr int window_bits_max = 27;

// Runs `step` on a stream structure of zlib, liblzma or libbz2, which name their fields alike.
template <class Stream, class Step>
auto run_stream(Stream& stream, std::string_view& in, std::span<char>& out, Step step) {
  stream.next_in = reinterpret_cast<decltype(stream.next_in)>(const_cast<char*>(in.data()));
  stream.avail_in = in.size();
  stream.next_out = reinterpret_cast<decltype(stream.next_out)>(out.data());
  stream.avail_out = out.size();
  const auto status = step(&stream);
  in.remove_prefix(in.size() - stream.avail_in);
  out = out.last(stream.avail_out);
  return status;
}

template <bool is_gzip>
class ZlibCodec final : public Codec {
 public:
  ~ZlibCodec() override { inflateEnd(&stream_); }
  Status run(std::string_view& in, std::span<char>& out) override {
    if (!stream_.state) {
      if (in.empty()) return Status::going;
      const bool has_zlib_header = (in[0] & 0x8f) == Z_DEFLATED;
      const int bits = is_gzip ? 16 + MAX_WBITS : has_zlib_header ? MAX_WBITS : -MAX_WBITS;
      if (inflateInit2(&stream_, bits) != Z_OK) return Status::too_large;
    }
    const int status = run_stream(stream_, in, out, [](z_stream* stream) { return inflate(stream, Z_NO_FLUSH); });
    if (status == Z_OK || status == Z_BUF_ERROR) return Status::going;
    return status == Z_STREAM_END ? Status::ended : status == Z_MEM_ERROR ? Status::too_large : Status::damaged;
  }

 private:
  z_stream stream_{};
};

class ZstdCodec final : public Codec {
 public:
  ZstdCodec() {
    if (context_) ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, window_bits_max);
  }
  ~ZstdCodec() override { ZSTD_freeDCtx(context_); }
  Status run(std::string_view& in, std::span<char>& out) override {
    if (!context_) return Status::too_large;
    ZSTD_inBuffer from{in.data(), in.size(), 0};
    ZSTD_outBuffer to{out.data(), out.size(), 0};
    const std::size_t status = ZSTD_decompressStream(context_, &to, &from);
    in.remove_prefix(from.pos);
    out = out.subspan(to.pos);
    switch (ZSTD_getErrorCode(status)) {
      case ZSTD_error_no_error:
        return status == 0 ? Status::ended : Status::going;
      case ZSTD_error_frameParameter_windowTooLarge:
      case ZSTD_error_memory_allocation:
        return Status::too_large;
      default:
        return Status::damaged;
    }
  }

 private:
  ZSTD_DCtx* const context_ = ZSTD_createDCtx();
};

class XzCodec final : public Codec {
 public:
  ~XzCodec() override { lzma_end(&stream_); }
  Status run(std::string_view& in, std::span<char>& out) override {
    if (!is_ready_) return Status::too_large;
    const lzma_ret status = run_stream(stream_, in, out, [](lzma_stream* each) { return lzma_code(each, LZMA_RUN); });
    if (status == LZMA_OK || status == LZMA_BUF_ERROR) return Status::going;
    if (status == LZMA_MEMLIMIT_ERROR || status == LZMA_MEM_ERROR) return Status::too_large;
    return status == LZMA_STREAM_END ? Status::ended : Status::damaged;
  }

 private:
  lzma_stream stream_{};
  const bool is_ready_ = lzma_stream_decoder(&stream_, (1U << window_bits_max) + (1U << 20), 0) == LZMA_OK;
};

class Bzip2Codec final : public Codec {
 public:
  ~Bzip2Codec() override { BZ2_bzDecompressEnd(&stream_); }
  Status run(std::string_view& in, std::span<char>& out) override {
    if (!is_ready_) return Status::too_large;
    const int status = run_stream(stream_, in, out, BZ2_bzDecompress);
    if (status == BZ_OK) return Status::going;
    return status == BZ_STREAM_END ? Status::ended : status == BZ_MEM_ERROR ? Status::too_large : Status::damaged;
  }

 private:
  bz_stream stream_{};
  const bool is_ready_ = BZ2_bzDecompressInit(&stream_, 0, 0) == BZ_OK;
};

template <class Kind>
std::unique_ptr<Codec> make_codec() {
  return std::make_unique<Kind>();
}

}  // namespace

// gzip itself ignores what follows the last member, with a warning.
constinit const Compression gzip_compression{"gzip", make_codec<ZlibCodec<true>>, "\x1f"};
constinit const Compression deflate_compression{"deflate", make_codec<ZlibCodec<false>>, ""};
// The first byte of a skippable frame is one of sixteen.
constinit const Compression zstd_compression{"zstd", make_codec<ZstdCodec>, "(PQRSTUVWXYZ[\\]^_"};
constinit const Compression xz_compression{"xz", make_codec<XzCodec>, "\xfd"};
constinit const Compression bzip2_compression{"bzip2", make_codec<Bzip2Codec>, "B"};

}  // namespace m31::words
