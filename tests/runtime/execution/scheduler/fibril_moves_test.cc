#include "runtime/execution/scheduler/fibril_moves.h"

#include <catch2/catch.hpp>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

TEST_CASE("a search is inconclusive if the fibril was on its way at any time during it") {
  FibrilMoves moves;
  FibrilRecord fibril;
  fibril.id = 7;
  const std::uint32_t before = moves.mark(7), of_other = moves.mark(8);
  CHECK_FALSE(moves.has_moved(7, before));

  moves.note_departure(fibril);
  const std::uint32_t during = moves.mark(7);
  CHECK(moves.has_moved(7, during));

  moves.note_arrival(fibril);
  CHECK(moves.has_moved(7, before));
  CHECK(moves.has_moved(7, during));
  CHECK_FALSE(moves.has_moved(7, moves.mark(7)));
  CHECK_FALSE(moves.has_moved(8, of_other));
}

}  // namespace m31::runtime
