#include "runtime/drivers/saving/draft_file.h"

#include <algorithm>
#include <cerrno>
#include <new>

#include "kernel/words/text/unpacker.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

constexpr std::size_t draft_step_bytes = std::size_t{256} << 10;
constexpr unsigned compressing_threads_max = 16;

}  // namespace

void DraftFile::write_bytes(std::string_view bytes) {
  context_.block([&] {
    if (!write_all(file_.get(), bytes)) throw file_failure("write", path_, errno);
  });
  file_bytes_ += bytes.size();
}

void DraftFile::write_blocks(std::size_t left_max) {
  for (; blocks_.size() > left_max; blocks_.pop_front()) {
    const Block& block = *blocks_.front();
    context_.wait_until([&] { return block.is_done; });
    if (block.bytes.empty()) throw std::bad_alloc();
    write_bytes(block.bytes);
  }
}

void DraftFile::compress_pending() {
  // A sandbox gets one thread, as its flows do.
  write_blocks(context_.sandbox || !context_.threads ? 0
                                                     : std::min(context_.threads->count(), compressing_threads_max));
  const std::shared_ptr<Block> block =
      blocks_.emplace_back(std::make_shared<Block>(Block{std::exchange(pending_, {})}));
  const auto compress = [block, compression = compression_] {
    try {
      block->bytes = data::compress_block(compression, block->bytes);
    } catch (const std::bad_alloc&) {
      block->bytes.clear();
    }
  };
  context_.compute(compress, [block] { block->is_done = true; });
}

void DraftFile::write(std::string_view text) {
  text_bytes_ += text.size();
  if (compression_ == data::FileCompression::none) {
    const bool is_long = text.size() >= draft_step_bytes;
    if (!is_long) pending_ += text;
    if ((is_long && !pending_.empty()) || pending_.size() >= draft_step_bytes) write_bytes(std::exchange(pending_, {}));
    if (is_long) write_bytes(text);
    return;
  }
  while (!text.empty()) {
    const std::string_view part = text.substr(0, data::compressed_block_bytes - pending_.size());
    pending_ += part;
    text.remove_prefix(part.size());
    if (pending_.size() == data::compressed_block_bytes) compress_pending();
  }
}

void DraftFile::finish() {
  if (compression_ == data::FileCompression::none) return write_bytes(std::exchange(pending_, {}));
  if (!pending_.empty() || text_bytes_ == 0) compress_pending();  // An empty file would not be a compressed one.
  write_blocks(0);
}

void DraftFile::read(std::uint64_t offset, std::uint64_t size, const Use& use) const {
  std::string part;
  for (const std::uint64_t end = offset + size; offset < end; offset += part.size()) {
    part.resize(std::min<std::uint64_t>(end - offset, draft_step_bytes));
    context_.block([&] {
      const ssize_t got = ::pread(file_.get(), part.data(), part.size(), static_cast<off_t>(offset));
      if (got <= 0) throw file_failure("write", path_, got == 0 ? EIO : errno);
      part.resize(static_cast<std::size_t>(got));
    });
    use(part);
  }
}

void DraftFile::read_all(const Use& use) const {
  if (compression_ == data::FileCompression::none) return read(0, file_bytes_, use);
  const words::Compression* const formats[] = {nullptr, &words::gzip_compression, &words::zstd_compression,
                                               &words::xz_compression, &words::bzip2_compression};
  words::Unpacker unpacker(*formats[static_cast<std::size_t>(compression_)]);
  std::string text(draft_step_bytes, '\0');
  read(0, file_bytes_, [&](std::string_view packed) {
    while (!packed.empty() || unpacker.has_more()) {
      std::size_t size = 0;
      context_.block([&] { size = unpacker.read(packed, text); });
      if (!unpacker.fault().empty())
        throw Failure{ErrorKind::io_error, "cannot write " + path_ + ": " + unpacker.fault()};
      use({text.data(), size});
    }
  });
}

std::string DraftFile::bytes(std::uint64_t offset, std::uint64_t size) const {
  std::string all;
  all.reserve(size);
  read(offset, size, [&](std::string_view more) { all += more; });
  return all;
}

}  // namespace m31::runtime
