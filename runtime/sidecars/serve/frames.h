// The messages between a session and its m31-serve. A frame has any number of them, so that a busy server makes one
// system call for many requests. The session does not trust what it receives.
//
// An id names either a request, or the events of one route; the latter are below `first_request_id`.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "kernel/data/codec.h"
#include "runtime/base/io/frame_stream.h"

namespace m31::runtime::publish {

inline constexpr int control_descriptor = 0, listener_descriptor = 3;
inline constexpr std::uint64_t first_request_id = std::uint64_t{1} << 40;
inline constexpr std::size_t body_bytes_max = std::size_t{1} << 20;

struct Certificate {
  std::string chain, key;  // in PEM
  auto fields() { return std::tie(chain, key); }
};
struct Tokens {
  std::vector<std::string> hashes;
  auto fields() { return std::tie(hashes); }
};
struct Setup {
  std::uint64_t first_id = 0;  // of its requests; a server that is started again does not repeat an id
  bool is_loopback = false, is_public = false;
  std::vector<std::string> origins;
  Tokens tokens;
  std::optional<Certificate> certificate;
  auto fields() { return std::tie(first_id, is_loopback, is_public, origins, tokens, certificate); }
};
struct Header {
  std::string name, value;
  auto fields() { return std::tie(name, value); }
};
struct Response {
  // `pieces` and `events` are followed by Pieces. `events` also gets a comment while nothing else is sent.
  enum class Body : std::uint8_t { whole, pieces, events, last = events };
  std::uint64_t id = 0;
  std::uint32_t status = 200;
  std::vector<Header> headers;
  std::string text;
  Body body = Body::whole;
  std::optional<std::uint64_t> size_bytes;  // of all pieces
  std::uint64_t source = 0;                 // the events that it gets; 0: it has Pieces of its own
  auto fields() { return std::tie(id, status, headers, text, body, size_bytes, source); }
};
struct Piece {
  // After `broken`, the connection is closed so that the client can tell that something is missing.
  enum class End : std::uint8_t { no, complete, broken, last = broken };
  std::uint64_t id = 0;
  std::string bytes;
  End end = End::no;
  auto fields() { return std::tie(id, bytes, end); }
};
// The session asks, and m31-serve repeats it when the Pieces so far have been written.
struct Drained {
  std::uint64_t id = 0;
  auto fields() { return std::tie(id); }
};
struct Stop {
  auto fields() { return std::tie(); }
};
using ToServer = std::variant<Setup, Tokens, Certificate, Response, Piece, Drained, Stop>;

struct Ready {
  std::string failure;
  auto fields() { return std::tie(failure); }
};
struct Request {
  std::uint64_t id = 0;
  bool is_post = false;
  std::string path, query;  // as they were sent, but without the token
  std::string accept, body;
  std::string traceparent;  // It is empty unless the request has a valid header of that name.
  std::string token;        // if it was in the query, so that the links of a page can repeat it
  auto fields() { return std::tie(id, is_post, path, query, accept, body, traceparent, token); }
};
struct Left {
  std::uint64_t id = 0;
  auto fields() { return std::tie(id); }
};
using ToSession = std::variant<Ready, Request, Left, Drained>;

template <class Message>
class Outbox {
 public:
  bool empty() const { return frame_.empty(); }
  void add(const Message& message, FrameStream& to) {
    codec::write(message, frame_);
    if (frame_.size() > body_bytes_max) flush(to);
  }
  void flush(FrameStream& to) {
    if (!frame_.empty()) to.send(std::exchange(frame_, {}));
  }

 private:
  std::string frame_;
};

// Returns nothing if the frame is malformed.
template <class Message>
std::optional<std::vector<Message>> messages_in(std::string_view frame) {
  std::vector<Message> all;
  while (!frame.empty())
    if (!codec::read(frame, all.emplace_back())) return std::nullopt;
  return all;
}

// Returns an error in the form of RFC 9457.
Response problem(std::uint64_t id, std::uint32_t status, std::string_view title, std::string_view detail);
std::string token_hash(std::string_view token);

}  // namespace m31::runtime::publish
