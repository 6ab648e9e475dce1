// The C interface between raft.cc and shim.go, which wraps etcd's Raft library.
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { RAFT_SEATS_MAX = 32 };

// The index, term and configuration of a state that has been applied.
typedef struct {
  uint64_t index, term, count;
  uint64_t ids[RAFT_SEATS_MAX];
  uint8_t votes[RAFT_SEATS_MAX];
} RaftApplied;

typedef struct {
  uint64_t base_index, last_index;
} RaftBounds;

// A change of configuration has the data: kind 1, id 8 (little-endian), context. `term` is 0 if it cannot be read.
typedef struct {
  uint64_t term, is_change;
  const void* bytes;
  size_t size;
} RaftLogged;

// The inputs, with their arguments a, b and bytes.
enum {
  RAFT_TICK,
  RAFT_STEP,      // bytes: a message
  RAFT_PROPOSE,   // bytes: the entry's data
  RAFT_CHANGE,    // bytes: likewise
  RAFT_READ,      // bytes: a context that is never used again
  RAFT_TRANSFER,  // a: to whom
  RAFT_CAMPAIGN,
  RAFT_FLOOR,          // a: term, b: index
  RAFT_UNREACHABLE,    // a: who
  RAFT_SNAPSHOT_CAME,  // a: from whom, b: in which term, bytes: a RaftApplied
  RAFT_SNAPSHOT_SENT,  // a: to whom, b: whether it arrived
  RAFT_READY,          // It reports the events from RAFT_SEND to RAFT_PLAN, if there is anything to do.
  RAFT_ADVANCE,        // What the last RAFT_READY asked for is on the disk.
  RAFT_PROGRESS,       // It reports RAFT_FOLLOWER for each replica of the configuration.
};

// The events, with their arguments a, b, c and bytes.
enum {
  RAFT_SEND,           // a: to whom, b: whether it is an append, bytes: the message
  RAFT_SEND_SNAPSHOT,  // a: to whom
  RAFT_APPEND,         // a: index, b: term, c: is_change, bytes: data
  RAFT_HARD_STATE,     // a: term, b: vote, c: commit
  RAFT_READABLE,       // a: index, bytes: the context
  RAFT_INSTALL,        // The snapshot that came replaces the state and the log.
  RAFT_PLAN,      // a: whether the log must be synced, b: whether messages may go before that, c: what is committed
  RAFT_LEADER,    // a: who, or 0, b: the term. It is reported when either changes.
  RAFT_FOLLOWER,  // a: who, b: the last index that it has, c: whether it is being streamed to
  RAFT_UNSEATED,  // This node leads, but is no voter any more.
  RAFT_PANIC,     // bytes: the text
};

enum { RAFT_TAKEN = 1, RAFT_HAS_READY = 2 };  // A call into Go takes several system calls, so none is made in vain.
enum { RAFT_ADD_VOTER = 0, RAFT_REMOVE = 1, RAFT_ADD_LEARNER = 3 };  // These are the library's numbers.

#ifdef __cplusplus
extern "C" {
#endif
// The host provides these.
RaftBounds m31_raft_bounds(uintptr_t host);
void m31_raft_applied(uintptr_t host, RaftApplied* to);
uint64_t m31_raft_term(uintptr_t host, uint64_t index);
RaftLogged m31_raft_entry(uintptr_t host, uint64_t index);  // Its bytes are valid until the next call.
void m31_raft_event(uintptr_t host, int event, uint64_t a, uint64_t b, uint64_t c, void* bytes, size_t size);
#ifdef __cplusplus
// The shim provides these. The first returns 0 if it fails, and the second returns RAFT_TAKEN and RAFT_HAS_READY as
// flags.
uintptr_t m31_raft_open(uintptr_t host, uint64_t id, uint64_t seed, uint64_t term, uint64_t vote, uint64_t commit);
int m31_raft_input(uintptr_t node, int input, uint64_t a, uint64_t b, void* bytes, size_t size);
void m31_raft_close(uintptr_t node);
}
#endif
