// Questions: `ask` and `askSecret` of a fibril become input requests to the front end that runs the cell. One is open at a time.
//
// Thread: any. The driver is the node's; this outlives the node.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "jupyter/wire.h"
#include "runtime/drivers/driver.h"

namespace m31::jupyter {

class Questions {
 public:
  explicit Questions(Wire& wire) : wire_(wire) {}
  std::unique_ptr<runtime::Driver> make_driver();

  // Who may be asked from now on: whoever sent the cell that runs, if they allow it.
  void begin(const Request& cell);
  void end();
  void on_reply(const Request& reply);

 private:
  class StdinDriver;
  struct Question {
    std::uint64_t fibril = 0;
    std::string text;
    bool is_secret = false;
    runtime::Answer answer;
    std::string id;                               // of the request, once it was sent
  };
  void ask(Question question);
  void cancel(std::uint64_t fibril);
  void send_first();                              // mutex_ held

  Wire& wire_;
  std::mutex mutex_;                              // guards all below
  Request cell_;
  bool may_ask_ = false;
  std::deque<Question> open_;
};

}  // namespace m31::jupyter
