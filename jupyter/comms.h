// Comms: the language's module `comm` over the protocol's comms, messages of JSON between a front end and fibrils. A comm that a front
// end opens waits until a fibril accepts it, at a target where somebody listens or has accepted; at others it is closed. Messages wait
// in order until one receives them.
//
//   comm.listen(target)                 comm.accept(target) -> (id, json): waits      comm.open(target, json) -> id
//   comm.send(id, json)                 comm.receive(id) -> json: waits; Ended when the other side has closed      comm.close(id)
//
// The first message that a fibril sends on a comm after it has received one there is the reply, and has that message as its parent.
//
// Bounds: comms_max open ones, waiting_bytes_max of messages that nobody has received, and waiting_headers_max of their headers.
// Thread: any.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "jupyter/publisher.h"
#include "jupyter/widget_state.h"
#include "runtime/drivers/driver.h"

namespace m31::jupyter {

class Comms {
 public:
  static constexpr std::size_t comms_max = 1000, waiting_headers_max = 1000, waiting_bytes_max = std::size_t{16} << 20;
  explicit Comms(Publisher& publisher) : publisher_(publisher) {}
  std::unique_ptr<runtime::Driver> make_driver();

  void on_message(const Request& request);        // comm_open, comm_msg, comm_close
  Json info(const Json& content) const;           // of comm_info_request

 private:
  class CommDriver;
  struct Waiting {
    std::uint64_t fibril = 0;
    runtime::Answer answer;
  };
  struct Message {
    std::string data;
    Json header;
  };
  struct Comm {
    std::string target;
    bool is_closed = false;                       // by the front end
    bool ends_with_receiver = false;              // It is a control of `live`, which would look as if it still worked.
    std::size_t bytes = 0;
    std::deque<Message> messages;
    std::deque<Waiting> receivers;
    std::optional<WidgetState> widget;
    std::uint64_t last_receiver = 0;              // a fibril
    Json unanswered;                              // the header of what it received; null after its reply

    std::string deliver(Message message, std::uint64_t fibril);   // returns its data
    std::string deliver_next(std::uint64_t fibril);               // REQUIRES: there are messages
  };
  struct Target {
    std::deque<std::string> opened;               // ids; the opening data is the first of their messages
    std::deque<Waiting> acceptors;
  };
  void perform(runtime::Call call, runtime::Answer answer);
  void cancel(std::uint64_t fibril);
  void publish(const char* type, Json content, const Json& parent = {});

  Publisher& publisher_;
  mutable std::mutex mutex_;                      // guards all below
  std::map<std::string, Comm> comms_;
  std::map<std::string, Target> targets_;
  std::uint64_t opened_ = 0;
};

}  // namespace m31::jupyter
