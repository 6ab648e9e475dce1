#include "runtime/drivers/sources/cached_range.h"

#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::size_t cached_read_bytes = std::size_t{128} << 10;  // So much stays in the cache of a core.

ssize_t read_at_offset(const Fd& file, std::span<char> to, std::uint64_t offset, int flags) {
  const iovec part{to.data(), to.size()};
  ssize_t got = 0;
  do got = ::preadv2(file.get(), &part, 1, static_cast<off_t>(offset), flags);
  while (got < 0 && errno == EINTR);
  return got;
}

class CachedRange final : public ChunkProducer, public std::enable_shared_from_this<CachedRange> {
 public:
  CachedRange(IoThread& io, std::shared_ptr<const Fd> file, std::string name, const vm::TextRange& range)
      : io_(io), file_(std::move(file)), name_(std::move(name)), range_(range), at_(range.offset) {}

  void read_at_once() override {
    if (is_cold_ || !intake.claim()) return;
    is_cold_ = !read(cached_read_bytes, RWF_NOWAIT);
    if (is_cold_) read_on_pool();
  }
  void start() override {
    if (is_cold_ && intake.claim()) read_on_pool();
  }
  std::shared_ptr<ChunkProducer> reopen(const vm::TextRange& range) const override {
    return make_cached_range(io_, file_, name_, range);
  }
  bool can_seek(std::size_t) const override { return true; }

 private:
  void read_on_pool() {
    io_.pool().submit([self = shared_from_this()] { self->read(chunk_bytes, 0); });
  }

  // Returns false, and keeps the claim, if it has to be tried again without the flag. Some kernels return no bytes
  // instead of an error, so that also holds for the end of the file.
  bool read(std::size_t size_max, int flags) {
    const std::uint64_t left = range_.expected_end > range_.offset ? range_.expected_end - at_ : UINT64_MAX;
    const std::span<char> room = intake.room();
    const ssize_t got = read_at_offset(*file_, room.first(std::min({room.size(), size_max, left})), at_, flags);
    if (got <= 0 && left > 0 && flags != 0) return false;
    if (got <= 0)
      return got == 0 ? intake.end() : intake.fail("cannot read " + name_ + ": " + system_message(errno)), true;
    if (std::exchange(at_, at_ + static_cast<std::uint64_t>(got)) == range_.offset) intake.begin_text(0, range_.first);
    intake.commit(static_cast<std::size_t>(got));
    if (flags != 0 ? intake.go_on_if_awaited() : intake.go_on()) read_on_pool();
    return true;
  }

  IoThread& io_;
  const std::shared_ptr<const Fd> file_;
  const std::string name_;
  const vm::TextRange range_;
  std::uint64_t at_;      // Whoever has the intake's claim owns it.
  bool is_cold_ = false;  // The consumer owns it.
};

}  // namespace

std::size_t read_if_cached(const Fd& file, std::span<char> to, std::uint64_t offset) {
  return std::max<ssize_t>(read_at_offset(file, to, offset, RWF_NOWAIT), 0);
}

bool seems_cached(const Fd& file, std::uint64_t size_bytes) {
  constexpr std::uint64_t samples = 8;
  char byte = 0;
  for (std::uint64_t i = samples; i > 0; --i)
    if (read_at_offset(file, {&byte, 1}, (size_bytes - 1) / samples * i, RWF_NOWAIT) != 1) return false;
  return true;
}

std::shared_ptr<ChunkProducer> make_cached_range(IoThread& io, std::shared_ptr<const Fd> file, std::string name,
                                                 const vm::TextRange& range) {
  return std::make_shared<CachedRange>(io, std::move(file), std::move(name), range);
}

}  // namespace m31::runtime
