// Kubectl: a running kubectl, with what it has printed so far.
#pragma once

#include <poll.h>

#include <array>
#include <chrono>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::agent {

class Kubectl {
 public:
  // The first word is the program's name. If it cannot be started, it ends at once with a complaint.
  explicit Kubectl(const std::vector<std::string>& words, std::string_view input = {});
  ~Kubectl() { end(); }
  Kubectl(const Kubectl&) = delete;

  std::array<pollfd, 2> watched() const;
  bool read_some();  // Returns false once it has closed its output. It does not block.
  bool end();        // Kills it unless it has closed its output, and returns whether it has succeeded.
  // Returns its output, or else its complaint. It gives up when one of `stoppers` becomes readable.
  // With `show_request`, they only count once it has printed a message and goes on running, as when somebody has to
  // sign in. It then has five minutes.
  std::expected<std::string, std::string> finish(std::chrono::seconds limit, const std::vector<int>& stoppers = {},
                                                 const std::function<void(const std::string&)>& show_request = {});

  std::string output;
  std::string complaint() const;

 private:
  std::string message() const;

  pid_t pid_ = 0;
  runtime::Fd out_, errors_;
  std::string said_;
};

// Returns a message of the cluster as one printable line.
std::string one_line(std::string_view message);
bool is_refusal(std::string_view complaint);  // Trying again would not help.

}  // namespace m31::agent
