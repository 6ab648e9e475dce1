// Tickets: the requests that a replica has not answered yet, and where their answers go. It tells those who wait long
// that their request is being worked on.
#pragma once

#include <map>

#include "runtime/shared_store/replica/host/host.h"
#include "store/store.h"

namespace m31::runtime::replication {

using Ticket = std::uint64_t;
// The connections from this one on are those of the Loopback.
inline constexpr ConnectionNumber first_own_connection = ConnectionNumber{1} << 63;

class Tickets {
 public:
  struct Asker {
    MemberId via;              // the replica that has passed the request on, or empty
    std::uint64_t number = 0;  // its ticket, or else the connection
    std::uint64_t attempt = 0;
  };
  enum class Stage : std::uint8_t {
    here,       // Any replica could serve it.
    led,        // It needs the leadership, but has had no effect yet.
    proposed,   // It may take effect, whatever becomes of this replica.
    passed_on,  // So may this one.
  };

  // Tickets begin at a random number, so that a response to an earlier process fits none of them.
  explicit Tickets(Host& host) : host_(host), last_(host.random() >> 1) {}

  Ticket admit(Asker asker);
  void set_stage(Ticket ticket, Stage stage);
  std::size_t count_of(ConnectionNumber connection) const;
  void forget(ConnectionNumber connection);
  void tick();

  // Each response says this about the store.
  void set_context(GenerationId generation, std::uint64_t catalogue_version) {
    context_ = {.generation = generation, .catalogue_version = catalogue_version};
  }
  // These do nothing for a ticket that was answered or forgotten.
  void answer(Ticket ticket, Response::Status status, std::string body = {});
  void answer_at_length(Ticket ticket, std::string body);  // It tells the asker first if the body is large.
  void fail(Ticket ticket, const store::Error& error);
  void pass_back(Ticket ticket, Response response);
  void abandon(Stage stage, const std::string& why);
  auto take_own_responses() { return std::exchange(own_responses_, {}); }

 private:
  struct Open {
    Asker asker;
    Stage stage = Stage::here;
    std::uint64_t told_ns = 0;
  };

  Host& host_;
  Ticket last_;
  Response context_;
  std::map<Ticket, Open> open_;
  std::vector<std::pair<ConnectionNumber, std::string>> own_responses_;
};

}  // namespace m31::runtime::replication
