// The source behind `files(pattern, follow: True)`. It never ends by itself. Any thread may call this.
#pragma once

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

struct FollowRequest {
  // A durable session keeps the position for its checkpoints, which ChunkProducer::position returns. A call from
  // another node has it written into the text: each piece of lines is preceded by one that has their number, a space,
  // and the position after them. The first piece is empty.
  enum class Positions : std::uint8_t { none, kept, written } positions = Positions::none;
  std::vector<std::string> patterns;
  std::optional<std::uint64_t> last_lines;
  std::string written_position;           // Unless it is empty, it takes the place of the two fields above.
  std::function<void(std::string)> warn;  // It is only called before `opened`.
  std::shared_ptr<Sandbox> sandbox;       // It may be null.
};

void open_followed_files(IoThread& io, FollowRequest request, const FlowOpened& opened);
// Continues at a position that was kept. It blocks, and returns nothing if the position is malformed.
std::optional<OpenedFlow> resume_followed_files(IoThread& io, std::string_view position,
                                                std::shared_ptr<Sandbox> sandbox,
                                                const std::function<void(std::string)>& warn);

}  // namespace m31::runtime
