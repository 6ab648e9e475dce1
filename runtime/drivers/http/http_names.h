// HostNames: what the names of hosts mean, asked on threads of its own: getaddrinfo waits for as long as the machine's
// resolver likes, and nothing can stop it. Who asks may stop waiting at any time; the thread ends by itself.
//
// Names that are asked for at once share one look-up, and what was found is good for found_for. There are threads_max
// threads at most: behind so many names that nobody answers for, others wait.
//
// Thread: find on the I/O thread, within a native fibril; made and destroyed anywhere (after the I/O thread has
// stopped).
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <unordered_map>

#include "runtime/base/io/io_thread.h"

namespace m31::runtime {

class HostNames {
 public:
  static constexpr unsigned threads_max = 32;
  static constexpr std::chrono::seconds found_for{60};

  struct Found {
    enum class Outcome : std::uint8_t { found, unknown, timed_out, cancelled } outcome = Outcome::unknown;
    std::string addresses;  // as getaddrinfo orders them, separated by commas, IPv6 in brackets
    std::string why;        // it is unknown, in the system's words
  };

  explicit HostNames(IoThread& io);
  ~HostNames();  // waits for no thread
  HostNames(const HostNames&) = delete;

  Found find(NativeFibril& self, const std::string& host, SteadyTime deadline);

 private:
  struct Work;   // shared with the threads
  struct Asked;  // a name, and who waits for what it means

  void finish(const std::string& host, Found found);

  IoThread& io_;
  std::shared_ptr<Work> work_;
  std::unordered_map<std::string, std::shared_ptr<Asked>> steal_pending_;
};

}  // namespace m31::runtime
