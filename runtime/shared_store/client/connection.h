// Connection: a Client on a real tunnel. Its functions block, and one thread at a time may call them.
#pragma once

#include <atomic>

#include "runtime/base/io/frame_stream.h"
#include "runtime/shared_store/client/routes.h"
#include "runtime/shared_store/protocol/levels.h"
#include "runtime/shared_store/queries/queries.h"

namespace m31::runtime::replication {

class Connection {
 public:
  // With `only`, it talks to the agent of that name and to no other, and a refusal is final, as `not_found`.
  // `argument` is that of Service::store.
  explicit Connection(Routes& routes, std::string only = {}, std::string_view argument = {})
      : routes_(routes), only_(std::move(only)), argument_(argument) {}

  // See Client::begin.
  store::Result<std::string> ask(Question question, std::uint64_t patience_ns = usual_patience_ns,
                                 bool is_bound = false);
  // Returns the encoded result of each query.
  store::Result<std::vector<std::string>> read(Read queries, bool is_bound = false);
  template <class Query>
  ResultOf<Query> read(Query query, Consistency consistency, bool is_bound = false) {
    auto results = read(Read{consistency, {encode_query(std::move(query))}}, is_bound);
    return decode_result<ResultOf<Query>>(results ? store::Result<std::string>(std::move(results->front()))
                                                  : std::unexpected(results.error()));
  }
  store::Result<store::Outcome> write(Write request, std::uint64_t patience_ns = usual_patience_ns,
                                      bool is_bound = false);

  // These two may be called on any thread. The first makes the present question give up unless it is a write, and the
  // second all later ones too.
  void interrupt();
  void close();

  const Client& client() const { return client_; }

 private:
  void send(const Client::Sending& sending);
  std::expected<void, Routes::Failure> connect(const std::string& preferred);
  void exchange();
  void note_end();

  Routes& routes_;
  const std::string only_, argument_;
  Client client_;
  std::string agent_, refusal_, unreachable_;
  bool has_alternatives_ = false;  // The asker would rather turn to another holder than wait for this one.
  TunnelEnd tunnel_;
  FrameReader reader_{response_bytes_max};
  std::string unsent_;
  std::size_t sent_ = 0;
  std::uint64_t failed_ns_ = 0;  // when a read has last found the store unavailable
  std::atomic<bool> is_interrupted_ = false, is_closed_ = false;
  Fd wake_ = make_wake();
  static Fd make_wake();
};

}  // namespace m31::runtime::replication
