// Transport: authenticated connections between processes. Frames arrive in order while a connection lasts; nothing is
// promised beyond that (link.h does). It is all that the simulator replaces.
//
// One thread at a time. No event is told from inside `dial`, `send` or `close`.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "runtime/base/addresses/address.h"

namespace m31::runtime {

using ConnectionId = std::uint64_t;  // never 0, never used twice

inline constexpr std::size_t part_bytes_max = std::size_t{64} << 10, frame_bytes_max = part_bytes_max + 64;

// One line of a category, such as "auth". Never holds a user's code or data.
using Log = std::function<void(std::string_view category, const std::string& line)>;

class Transport {
 public:
  class Events {
   public:
    // `peer`: the key of who dialled; empty where the system vouches that it is this user.
    virtual void opened(ConnectionId id, std::string_view peer) = 0;
    virtual void waits(ConnectionId, std::string_view /*why*/) {}  // It is being dialled, and that takes a while.
    virtual void came(ConnectionId id, std::string_view frame) = 0;
    virtual void closed(ConnectionId id, std::string_view why) = 0;  // the last of it

   protected:
    ~Events() = default;
  };

  virtual ConnectionId dial(const Address& to) = 0;  // one attempt, which may never end
  // Both do nothing for one that is closed.
  virtual void send(ConnectionId id, std::string_view frame) = 0;
  virtual void close(ConnectionId id) = 0;  // no event of it follows

 protected:
  ~Transport() = default;
};

}  // namespace m31::runtime
