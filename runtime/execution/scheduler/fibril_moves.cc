#include "runtime/execution/scheduler/fibril_moves.h"

#include "runtime/execution/channels/channel.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

void FibrilMoves::note_departure(const FibrilRecord& fibril) { count(departures_, fibril); }
void FibrilMoves::note_arrival(const FibrilRecord& fibril) { count(arrivals_, fibril); }

void FibrilMoves::count(Counters& moves, const FibrilRecord& fibril) {
  ++moves[fibril.id % counters];
  if (fibril.out) ++moves[fibril.out->receiver_end.identity() % counters];
}

}  // namespace m31::runtime
