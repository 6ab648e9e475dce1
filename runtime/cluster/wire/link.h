// Link: messages between two processes, in order and each once, over as many connections as it takes. Pure: frames and
// the time in, frames and messages out.
//
//   hello  0 | "m31" | build | incarnation | name | yours | seen     first on a connection, from both sides
//   bye    1 | reason                                                the link is over; a sentence for a person
//   data   2 | number | is last | seen | bytes                       one part of a message
//   seen   3 | seen                                                  also the heartbeat
//
// Fields are those of codec.h. `seen` counts the parts that were received. A part is kept until the other side has seen
// it, and sent again on a new connection. Each Link has a random incarnation; `yours` is the one that the sender spoke
// with before. Every build must be able to read the `hello` and `bye` of every other.
//
// `build` is the build id and the wire version, as in "0.4.0-3f9a1c07d2b4+1". A hello with another wire version, or
// without one, is always refused. A hello of another build is refused unless the Link `accepts_other_builds`.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "runtime/cluster/wire/transport.h"

namespace m31::runtime {

inline constexpr std::uint64_t heartbeat_ns = 500'000'000;
// All links of a process beat at the same moments, so that it can sleep between them.
constexpr std::uint64_t next_heartbeat_ns(std::uint64_t now_ns) {
  return now_ns - now_ns % heartbeat_ns + heartbeat_ns;
}
// Raise this with every incompatible change to what different builds exchange: the frames above, OfferSlots, the
// messages of Tunnels, announcements, and the services that do not need the same build (agent/services.cc).
inline constexpr unsigned wire_version = 1;

struct LinkLimits {
  std::size_t part_bytes = part_bytes_max;
  std::size_t window_bytes = std::size_t{8} << 20;  // sent on this connection and not seen yet
  std::size_t message_bytes = std::size_t{320} << 20;
};

struct LinkEnd {
  enum class Kind : std::uint8_t { refused, bye, replaced } kind;  // replaced: another incarnation answers
  std::string why;
};

// Returns the message for two nodes whose builds do not fit together.
std::string build_mismatch(std::string_view name, std::string_view build, std::string_view peer_name,
                           std::string_view peer_build);
// This is the end of that message.
inline constexpr std::string_view install_same_build = ": install the same build on both, and restart `m31d`";

class Link {
 public:
  // REQUIRES: incarnation != 0
  Link(std::uint64_t incarnation, std::string name, const LinkLimits& limits, bool accepts_other_builds = false)
      : incarnation_(incarnation),
        name_(std::move(name)),
        limits_(limits),
        accepts_other_builds_(accepts_other_builds) {}

  static std::optional<std::uint64_t> incarnation_in(std::string_view hello);  // nothing: it is no hello
  static std::string bye(std::string_view reason);

  void opened(std::uint64_t now_ns);  // a connection, in place of the last
  void closed() { is_greeted_ = must_greet_ = false; }
  std::expected<void, LinkEnd> came(std::string_view frame, std::uint64_t now_ns);  // after an error it is of no use
  std::optional<std::string> next_frame(std::uint64_t now_ns);                      // to be sent now

  void send(std::string_view message);
  std::optional<std::string> next_message();

  bool is_open() const { return is_greeted_; }
  const std::string& peer_name() const { return peer_name_; }
  // Returns the printable build id of the other side if it differs from this one, and otherwise an empty string.
  const std::string& other_build() const { return other_build_; }
  std::size_t held_bytes() const { return unseen_bytes_ + partial_.size(); }
  // Returns the bytes per second at which the last message of over 1 MiB arrived, or 0 if none has since the last call.
  std::uint64_t take_receive_rate() { return std::exchange(receive_rate_, 0); }
  // Since the other side said anything, or, if it has parts to see, since anything moved.
  std::uint64_t silence_ns(std::uint64_t now_ns) const;
  void reset_silence(std::uint64_t now_ns) { heard_ns_ = progress_ns_ = now_ns; }  // this process did not listen

 private:
  struct Part {
    std::string bytes;
    bool is_last = false;
    std::size_t cost_bytes() const { return sizeof(Part) + bytes.size(); }
  };
  struct Hello;
  struct Bye;
  struct Data;
  struct Seen;
  struct Frame;

  std::expected<void, LinkEnd> on(const Hello& hello);
  std::expected<void, LinkEnd> on(const Bye& bye);
  std::expected<void, LinkEnd> on(const Data& data);
  std::expected<void, LinkEnd> on(const Seen& seen);

  std::uint64_t incarnation_, peer_incarnation_ = 0;
  std::string name_, peer_name_, other_build_;
  LinkLimits limits_;
  bool accepts_other_builds_;
  bool must_greet_ = false, is_greeted_ = false;
  std::uint64_t heard_ns_ = 0, progress_ns_ = 0, said_ns_ = 0;

  std::deque<Part> unseen_;         // by the other side
  std::uint64_t first_unseen_ = 0;  // the number of its first
  std::size_t in_flight_ = 0;       // how many of them were sent on this connection
  std::size_t unseen_bytes_ = 0, in_flight_bytes_ = 0;

  std::uint64_t received_ = 0;  // parts
  std::size_t unacknowledged_bytes_ = 0;
  std::string partial_;
  std::uint64_t partial_began_ns_ = 0, receive_rate_ = 0;
  std::deque<std::string> messages_;
};

}  // namespace m31::runtime
