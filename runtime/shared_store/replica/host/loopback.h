// Loopback: lets the parts of a replica be clients of the store, and of other holders. So their reads are linearizable,
// and their requests are passed on and repeated, exactly as those of a shell are.
#pragma once

#include <functional>

#include "runtime/shared_store/client/client.h"
#include "runtime/shared_store/queries/queries.h"
#include "runtime/shared_store/replica/host/tickets.h"

namespace m31::runtime::replication {

class Loopback {
 public:
  using Serve = std::function<void(Ticket, Request)>;
  Loopback(Host& host, Tickets& tickets, Serve serve) : host_(host), tickets_(tickets), serve_(std::move(serve)) {}

  // It has one question under way. The answer comes from `settle`, and never after the line was destroyed.
  class Line {
   public:
    explicit Line(Loopback& loopback);
    ~Line();
    Line(const Line&) = delete;

    using Answered = std::function<void(store::Result<std::string>)>;
    void ask(Question question, Answered answered);
    template <class Query, class Done>
    void read(Query query, Done done) {
      ask(Read{.queries = {encode_query(std::move(query))}},
          [done = std::move(done)](const store::Result<std::string>& answer) { done(result_in<Query>(answer)); });
    }
    void write(const std::vector<store::Change>& changes, const std::function<void(bool was_applied)>& done);
    bool is_busy() const { return answered_ != nullptr; }
    GenerationId generation() const { return client_.generation(); }  // of the last answer

   private:
    friend Loopback;
    Loopback& loopback_;
    const ConnectionNumber number_;
    Client client_;
    Answered answered_;
  };

  bool settle();  // It returns whether it has done anything.

 private:
  bool advance(Line& line);

  Host& host_;
  Tickets& tickets_;
  const Serve serve_;
  ConnectionNumber last_number_ = first_own_connection;
  std::map<ConnectionNumber, Line*> lines_;
};

}  // namespace m31::runtime::replication
