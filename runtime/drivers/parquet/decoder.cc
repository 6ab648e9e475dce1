#include "runtime/drivers/parquet/decoder.h"

#include <utility>

#include "kernel/data/column_batch.h"

namespace m31::runtime {

// A frame is only copied if it does not lie in one chunk.
bool DuckFrameCutter::next(Frame& frame) {
  const auto fill = [&](std::string& part, std::size_t size) {
    const std::string_view more = unread_.view().substr(0, size - part.size());
    part += more;
    unread_ = more.size() < unread_.view().size() ? unread_.slice(more.size()) : data::Text();
    return part.size() == size;
  };
  if (!fill(head_, duck_frame_head_bytes)) return false;
  const std::size_t size = duck_frame_size(head_.data());
  frame.tag = size > data::batch_bytes_max ? DuckFrame::too_large : static_cast<DuckFrame>(head_[0]);
  if (size > data::batch_bytes_max) return true;
  if (contents_.empty() && size <= unread_.view().size()) {
    frame.contents = std::exchange(unread_, unread_.slice(size)).slice(0, size);
  } else {
    if (!fill(contents_, size)) return false;
    frame.contents = data::Text(std::exchange(contents_, {}));
  }
  head_.clear();
  return true;
}

}  // namespace m31::runtime
