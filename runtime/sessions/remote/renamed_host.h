// The folder of sessions is named after the host, because several machines may share a home directory. Cloud machines,
// containers and laptops get new host names, so an agent carries the folder over.
#pragma once

#include "runtime/cluster/wire/transport.h"

namespace m31::runtime {

class RenamedHost {
 public:
  void follow(const Log& log);  // An agent calls this before it looks at the sessions.

 private:
  std::string name_;
};

}  // namespace m31::runtime
