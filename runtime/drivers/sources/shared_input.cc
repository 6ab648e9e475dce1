#include "runtime/drivers/sources/shared_input.h"

namespace m31::runtime {

bool SharedInput::take_turn(std::uint64_t reader, const vm::Fibril& fibril) {
  const std::lock_guard lock(mutex_);
  Flow& flow = *source_->flow();
  const std::uint64_t owner = owner_of_(fibril);
  if (reader != reader_) {
    if (auto rest = stream_ && owner == owner_ ? stream_->take_unread() : std::nullopt) {
      flow.done -= rest->view().size();
      source_->producer()->intake.put_back(std::move(*rest));
    } else if (flow.done != began_at_bytes_ && !flow.may_read_again && !flow.has_ended) {
      return false;
    }
    stream_.reset();
    reader_ = reader;
    began_at_bytes_ = flow.done;
  }
  owner_ = owner;
  return true;
}

void SharedInput::note_stream(std::uint64_t reader, words::TextStream& stream) {
  const std::lock_guard lock(mutex_);
  if (reader == reader_) stream_ = words::retained(stream);
}

}  // namespace m31::runtime
