// What a caller and the session of a service say to each other, in frames of codec.h. The two may be of different
// builds, so the bytes of these messages never change. README.md explains how a call takes effect exactly once.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace m31::runtime::services {

inline constexpr std::string_view uri_prefix = "/service/";
inline constexpr std::size_t body_bytes_max = std::size_t{16} << 20, frame_bytes_max = body_bytes_max + 4096;
// The session stops reading from a caller whose questions and responses take more than this.
inline constexpr std::size_t held_by_caller_bytes_max = std::size_t{32} << 20;
// A caller only repeats a question for half of the time for which the session remembers it.
inline constexpr std::chrono::minutes remembered_for{20}, repeated_for{10};

// The process that owns a session. This is the argument of the tunnel.
struct Destination {
  std::string session, agent;
  std::uint64_t lease = 0;
  auto fields() { return std::tie(session, agent, lease); }
};

// The first frame is written by the agent that has checked the caller's key, or by a process of the session's own user.
struct Visitor {
  struct Party {
    std::string key, name;
    bool runs_and_works = false;
    auto fields() { return std::tie(key, name, runs_and_works); }
  };
  std::vector<Party> without_login;  // These are the caller and its relay, unless they may log in.
  auto fields() { return std::tie(without_login); }
};

// A lane is a secret random number under which a caller asks one question at a time.
struct Question {
  std::uint64_t lane = 0, number = 0;
  std::string service;
  std::uint64_t types = 0;  // See hash_of_types.
  std::string body;         // This is the value in compact form.
  auto fields() { return std::tie(lane, number, service, types, body); }

  // A question without a service withdraws the one with its lane and number. Release 0.5.0 refuses it, which is
  // harmless.
  bool is_withdrawal() const { return service.empty(); }
  // Each question counts for so much that a caller has about a thousand under way at most.
  std::size_t counted_bytes() const { return body.size() + (std::size_t{32} << 10); }
};

struct Response {
  // After `outdated`, nothing has happened, because the session has no service with that name and those types.
  enum class Kind : std::uint8_t { value, error, outdated, last = outdated };
  std::uint64_t lane = 0, number = 0;
  Kind kind = Kind::value;
  std::string body;        // This is the value in compact form, or the message of the error.
  std::string error_type;  // It is one of the module `errors`.
  std::int64_t code = 0;   // This is the status or the code of the error, if its type has one.
  auto fields() { return std::tie(lane, number, kind, body, error_type, code); }
};

}  // namespace m31::runtime::services
