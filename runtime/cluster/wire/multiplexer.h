// What a Link carries beside turns, as the pure Coordinator and Worker see it. Implemented by Tunnels.
#pragma once

#include <functional>
#include <string_view>

namespace m31::runtime {

class Multiplexer {
 public:
  using Send = std::function<void(std::string_view message)>;
  static constexpr char tag = 0x7f;  // the first byte of each of its messages

  virtual ~Multiplexer() = default;
  virtual bool handle(std::string_view message) = 0;  // false: it breaks the protocol
  virtual void abort(std::string_view why) = 0;       // the link has ended
  virtual bool empty() const = 0;
  virtual std::size_t held_bytes() const = 0;
};

}  // namespace m31::runtime
