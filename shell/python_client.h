// PythonClient: the front end behind the Python package `m31` (python/m31/_shell.py), which starts m31sh with
// --python FD. Output and warnings go to the standard streams as usual. The socket carries frames
// (runtime/base/io/frame_stream.h), each of which begins with a letter:
//
//   from Python   r  a cell: its name, a NUL and its source      i  the value that `python.input()` returns next
//                 x  an interrupt
//   to Python     h  the version of this protocol                v  the value of the cell
//                 e  the report of an error                      p  a line of progress
//                 s, S  a picture that is shown, or is the value: its MIME type, plain text and data, with NULs between
//                 d  the end of a cell, with the number of its Outcome
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include "runtime/drivers/driver.h"
#include "shell/face.h"

namespace m31::shell {

class PythonClient {
 public:
  // It has to outlive the session whose options it sets.
  PythonClient(const Options& options, runtime::NodeOptions& node, runtime::SessionOptions& session);
  // Runs cells until the socket is closed or a cell exits, and returns the exit status.
  int serve(runtime::Session& session);

 private:
  class InputDriver;
  void read_requests(runtime::Session& session);
  std::optional<std::string> await_cell();
  void on(const runtime::Event& event);
  bool send_picture(char letter, const runtime::Event& event) const;
  void send(char letter, std::string_view body) const;

  const int socket_;
  Face face_;
  std::mutex mutex_;  // It guards everything below.
  std::condition_variable changed_;
  std::deque<std::string> cells_;
  std::optional<data::Text> input_;
  bool is_closed_ = false, has_finished_ = false;
};

}  // namespace m31::shell
