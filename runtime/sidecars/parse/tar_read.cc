// Reads tar archives with libarchive. M31's own Unpacker decompresses them, so that its limits apply and no other part
// of libarchive is linked.
#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <utility>

#include "kernel/words/text/unpacker.h"
#include "runtime/sidecars/parse/archive.h"
#include "runtime/sidecars/parse/members.h"
#include "runtime/sidecars/parse/tables.h"

namespace m31::runtime {
namespace {

constexpr std::size_t tar_block_bytes = std::size_t{64} << 10;

class TarReader {
 public:
  explicit TarReader(std::string_view bytes) : packed_bytes_(bytes.size()), rest_(bytes) {
    if (!tar_) throw std::bad_alloc();
    if (const words::Compression* const format = words::compression_of(bytes))
      unpacker_ = std::make_unique<words::Unpacker>(*format);
    archive_read_support_format_tar(tar_.get());
  }

  ParseResult visit_all(std::uint64_t entries_max, const VisitMember& visit) {
    if (archive_read_open(tar_.get(), this, nullptr, supply, nullptr) != ARCHIVE_OK) return failure();
    for (std::uint64_t count = 0;; ++count) {
      archive_entry* entry = nullptr;
      const int status = archive_read_next_header(tar_.get(), &entry);
      if (status == ARCHIVE_EOF) break;
      // A name that is not ASCII causes a warning in the C locale, and is returned unchanged.
      if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return failure();
      if (count == entries_max) return refused(fmt::format("the archive has more than {} entries", entries_max));
      const char* const path = archive_entry_pathname(entry);
      const char* const link = archive_entry_hardlink(entry);
      if (!path) return failure();
      if (!link && archive_entry_filetype(entry) != AE_IFREG) continue;
      const auto size_bytes = static_cast<std::uint64_t>(archive_entry_size(entry));
      const auto read = [&](Payload& to) { return read_contents(size_bytes, to); };
      if (auto result = visit({path, size_bytes, archive_entry_mtime(entry), link ? link : "", read}); !result)
        return result;
    }
    // The checksum of compressed data follows the end of the archive.
    while (!next_block().empty()) {
    }
    return fault_.empty() ? ParseResult() : failure();
  }

 private:
  static la_ssize_t supply(archive*, void* reader, const void** bytes) {
    TarReader& self = *static_cast<TarReader*>(reader);
    const std::string_view block = self.next_block();
    *bytes = block.data();
    return self.fault_.empty() ? static_cast<la_ssize_t>(block.size()) : -1;
  }

  std::string_view next_block() {
    if (!unpacker_) return std::exchange(rest_, {});
    std::size_t size = 0;
    while (size == 0 && unpacker_->fault().empty() && (!rest_.empty() || unpacker_->has_more()))
      size = unpacker_->read(rest_, block_);
    if (size == 0 && unpacker_->fault().empty()) unpacker_->end();
    fault_ = unpacker_->fault();
    unpacked_bytes_ += size;
    if (is_bomb(packed_bytes_, unpacked_bytes_)) fault_ = bomb(packed_bytes_, unpacked_bytes_).message;
    return {block_.data(), fault_.empty() ? size : 0};
  }

  // The holes of a sparse file stay zero.
  ParseResult read_contents(std::uint64_t size_bytes, Payload& to) {
    if (size_bytes > to.room_bytes()) return std::unexpected(to.too_large());
    if (is_bomb(packed_bytes_, size_bytes)) return std::unexpected(bomb(packed_bytes_, size_bytes));
    to.bytes().assign(size_bytes, '\0');
    return archive_read_data(tar_.get(), to.bytes().data(), size_bytes) < 0 ? failure() : ParseResult();
  }

  ParseResult failure() const {
    const char* const reason = fault_.empty() ? archive_error_string(tar_.get()) : fault_.c_str();
    return refused(fmt::format("this is not a readable zip or tar archive: {}", reason ? reason : "it is damaged"));
  }

  const std::uint64_t packed_bytes_;
  std::uint64_t unpacked_bytes_ = 0;
  std::string_view rest_;
  std::unique_ptr<words::Unpacker> unpacker_;
  std::string block_ = std::string(tar_block_bytes, '\0'), fault_;
  const std::unique_ptr<archive, decltype(&archive_read_free)> tar_{archive_read_new(), archive_read_free};
};

}  // namespace

ParseResult visit_tar(std::string_view bytes, std::uint64_t entries_max, const VisitMember& visit) {
  return TarReader(bytes).visit_all(entries_max, visit);
}

}  // namespace m31::runtime
