// ChannelRows: the rows of the channels to which any other row refers. The numbers of their ends are not saved, because
// the restored handles give them, and neither are the waiting fibrils, which make their calls again.
#pragma once

#include <unordered_set>

#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/durable/saved_state.h"

namespace m31::runtime {

class ChannelRows {
 public:
  void refer_to(Channel& channel);
  void changed(Channel& channel);
  void ended(Channel& channel, Rows& rows);
  bool write_changes(StateWriter& writer, Rows& rows);  // Returns whether there were any.

  // A message may hold an end of any channel, so all channels are made before the first is filled.
  void make_all(const Rows& rows, StateReader& reader);
  static void fill_all(const Rows& rows, StateReader& reader);
  // A fibril that starts again from an older row may hold a sender that it has dropped since.
  static void end_those_that_had_ended(const Rows& rows, StateReader& reader);

 private:
  std::unordered_set<Channel*> known_, changed_;
};

}  // namespace m31::runtime
