#include "runtime/drivers/parquet/idle_decoders.h"

#include <chrono>
#include <utility>

#include "runtime/base/io/io_thread.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::seconds decoder_idle_max{10};

}  // namespace

void IdleDecoders::keep(std::shared_ptr<JailedDecoder> decoder, IoThread& io) {
  const std::lock_guard lock(mutex_);
  decoders_[++kept_count_] = std::move(decoder);
  io.after(decoder_idle_max, [weak = weak_from_this(), count = kept_count_] {
    const std::shared_ptr<IdleDecoders> self = weak.lock();
    if (!self) return;
    const std::lock_guard later_lock(self->mutex_);
    self->decoders_.erase(count);
  });
}

std::shared_ptr<JailedDecoder> IdleDecoders::take() {
  const std::lock_guard lock(mutex_);
  return decoders_.empty() ? nullptr : std::move(decoders_.extract(std::prev(decoders_.end())).mapped());
}

}  // namespace m31::runtime
