// What the store keeps of a durable session, and the changes that write it. The store cannot read a session's rows,
// which are sealed. It only ensures that one process at a time can commit, and that a commit is applied once and whole.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace m31::store {

inline constexpr std::size_t session_name_bytes_max = 64, session_key_bytes_max = 64;

// The process that may commit.
struct SessionOwner {
  std::uint64_t lease = 0;    // It is random, and new for each epoch.
  std::uint64_t machine = 0;  // It identifies the folder of sessions in which the process was started.
  std::string agent;
};

struct SessionHead {
  std::string public_key;  // An adoption has to be signed with its secret key.
  SessionOwner owner;
  std::string build;         // that wrote the last checkpoint
  std::uint64_t epoch = 0;   // It counts the adoptions.
  std::uint64_t number = 0;  // of the last checkpoint
  std::uint64_t beats = 0;   // It counts everything that the owner has sent, so it shows whether that lives.
};

// A row may have several pieces. Piece 0 replaces all that the row had, and removes the row if it is empty.
// No key may be the beginning of another.
struct SessionPiece {
  std::string key;
  std::uint32_t number = 0;
  std::string bytes;
};

// Makes a process the owner, if the head still has this epoch and these beats. Epoch 0 creates the session.
struct AdoptSession {
  std::string name, public_key;
  std::uint64_t epoch = 0, beats = 0;
  SessionOwner owner;
  std::string signature;  // of signed_bytes
};
std::string signed_bytes(const AdoptSession& change);

// Names a checkpoint, and the owner that writes it.
struct CheckpointId {
  std::string session;
  std::uint64_t lease = 0, number = 0;
};

struct EndSession {
  std::string name, public_key;
};

inline constexpr std::size_t service_names_max = 1000, service_type_bytes_max = 16384;

// The store does not interpret the descriptions of the two types.
struct ServiceOffer {
  std::string name, question, answer;
  auto fields() { return std::tie(name, question, answer); }
};

// Lists all services of a session. Those that it has named before, and does not name now, have ended. Nothing changes
// if another session has one of the names.
struct NameServices {
  std::string session;
  std::uint64_t lease = 0;
  std::vector<ServiceOffer> offers;
  std::string signature;  // of signed_bytes
  auto fields() { return std::tie(session, lease, offers, signature); }
};
std::string signed_bytes(const NameServices& change);

struct NamedService {
  ServiceOffer offer;
  std::string session, public_key;
  std::string agent;
  std::uint64_t lease = 0;  // This is that of the session's owner, or 0 if the service has ended.
  auto fields() { return std::tie(offer, session, public_key, agent, lease); }
};

}  // namespace m31::store
