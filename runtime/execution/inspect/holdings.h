// Holdings: which channels and sandboxes the fibrils of a session hold, as found on one processor.
//
// What is found is kept alive (one count for each) until `let_go`, so that it can be asked about elsewhere.
#pragma once

#include <map>
#include <vector>

#include "runtime/execution/inspect/inspect.h"

namespace m31::runtime {

class Census;

ChannelState state_of(const Channel& channel);             // on its home; who waits is not told

class Holdings {
 public:
  // Returns the holdings of the fibrils on this processor that the census has not seen yet. On the session's home processor,
  // it adds those of the globals if the caller may see the whole session.
  static Holdings found_on(Processor& processor, Census& census);

  struct Held {
    std::uint32_t watched = 0;                             // times, by us
    std::vector<std::string> waiting;                      // "work#1f2e to receive"
  };
  std::map<Channel*, Held> channels;
  std::map<Sandbox*, std::uint64_t> sandboxes;             // and how many fibrils are in each, or in one inside

  void add(Holdings&& others);
  void let_go();                                           // on a processor

 private:
  void keep(Channel& channel);
  void keep(Sandbox& sandbox);
  void keep_handles(const vm::Fibril& fibril, const Scope& scope);
};

}  // namespace m31::runtime
