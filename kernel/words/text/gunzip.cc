#include "kernel/words/text/gunzip.h"
#include "kernel/base/memory.h"

#include <algorithm>
#include <new>

#include <zlib.h>

namespace m31::words {
namespace {

constexpr std::size_t step_bytes = std::size_t{64} << 10;

z_stream* make_stream() {
  auto* const stream = new z_stream{};
  constexpr int gzip_alone = 16;
  if (inflateInit2(stream, gzip_alone + MAX_WBITS) == Z_OK) return stream;
  delete stream;
  fail_to_allocate();
}

void drop_stream(z_stream* stream) {
  inflateEnd(stream);
  delete stream;
}

}  // namespace

Gunzip::Gunzip() : stream_(make_stream(), drop_stream) {}

std::optional<data::Text> Gunzip::read(std::string_view& data) {
  if (at_ == At::between && !data.empty()) {
    at_ = data[0] == gzip_mark[0] && inflateReset(stream_.get()) == Z_OK ? At::inside : At::behind;
  }
  if (at_ != At::inside) {
    data = {};
    return data::Text();
  }
  const std::size_t offered = std::min(data.size(), step_bytes);
  data::Buffer* const buffer = data::Buffer::make(step_bytes);
  z_stream& stream = *stream_;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(data.data()));
  stream.avail_in = static_cast<uInt>(offered);
  stream.next_out = reinterpret_cast<Bytef*>(buffer->bytes);
  stream.avail_out = static_cast<uInt>(step_bytes);
  const int status = inflate(&stream, Z_NO_FLUSH);
  data.remove_prefix(offered - stream.avail_in);
  const std::size_t made = step_bytes - stream.avail_out;
  data::Text text(buffer, std::string_view(buffer->bytes, made));
  if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR) return std::nullopt;
  if (status == Z_STREAM_END) at_ = At::between;
  has_more_ = at_ == At::inside && stream.avail_out == 0;
  return text;
}

}  // namespace m31::words
