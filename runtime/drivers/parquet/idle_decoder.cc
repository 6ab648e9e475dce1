#include "runtime/drivers/parquet/idle_decoder.h"

#include <chrono>
#include <utility>

#include "runtime/base/io/io_thread.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::seconds decoder_idle_max{10};

}  // namespace

void IdleDecoder::keep(std::shared_ptr<Decoder> decoder, IoThread& io) {
  const std::lock_guard lock(mutex_);
  decoder_ = std::move(decoder);
  io.after(decoder_idle_max, [weak = weak_from_this(), count = ++kept_count_] {
    const std::shared_ptr<IdleDecoder> self = weak.lock();
    if (!self) return;
    const std::lock_guard later_lock(self->mutex_);
    if (self->kept_count_ == count) self->decoder_.reset();
  });
}

std::shared_ptr<Decoder> IdleDecoder::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(decoder_, nullptr);
}

}  // namespace m31::runtime
