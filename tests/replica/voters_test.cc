#include "runtime/shared_store/replica/voters.h"

#include <catch2/catch.hpp>
#include <sstream>

namespace m31::tests {
namespace {

using namespace runtime::replication;

// Each word is a replica, and the first one leads. It begins with V (voter), L (learner) or S (spare). Marks follow:
// x must go, ? is silent, ! has long been silent, < is behind, and n has no port.
std::string step_for(const std::string& words, std::uint32_t failures = 0) {
  std::vector<Candidate> all;
  std::istringstream stream(words);
  for (std::string word; stream >> word;)
    all.push_back({.seat = {.id = all.size() + 1, .votes = word[0] == 'V'},
                   .is_seated = word[0] != 'S',
                   .must_go = word.contains('x'),
                   .answers = !word.contains('?') && !word.contains('!'),
                   .is_long_silent = word.contains('!'),
                   .is_current = word[0] != 'S' && !word.contains('<'),
                   .has_port = !word.contains('n')});
  const auto [change, successor] = plan_voters(all, 1, failures);
  if (!change) return successor == 0 ? "" : "hand over to " + std::to_string(successor);
  return std::to_string(change->seat.id) + (change->removes ? " goes" : change->seat.votes ? " votes" : " learns");
}

}  // namespace

TEST_CASE("Voters grow from one odd number to the next, as far as the spaces ask") {
  CHECK(step_for("V S") == "2 learns");
  CHECK(step_for("V L") == "");
  CHECK(step_for("V L L<") == "");
  CHECK(step_for("V L L") == "2 votes");
  CHECK(step_for("V V L") == "3 votes");
  CHECK(step_for("V V V L S") == "");
  CHECK(step_for("V V V L S", 2) == "5 learns");
  CHECK(step_for("V V V L", 2) == "");
  CHECK(step_for("V V V L L", 2) == "4 votes");
  CHECK(step_for("V V V V V V V L S S", 9) == "");
}

TEST_CASE("A silent voter is only replaced after a long time, and only by a current learner") {
  CHECK(step_for("V V V? L") == "");
  CHECK(step_for("V V V!") == "");
  CHECK(step_for("V V V! L<") == "");
  CHECK(step_for("V V V! L") == "4 votes");
  CHECK(step_for("V V V! V") == "3 goes");
  CHECK(step_for("V V V L!") == "4 goes");
}

TEST_CASE("A member that leaves is replaced first, and never takes the quorum with it") {
  CHECK(step_for("V V Vx S") == "4 learns");
  CHECK(step_for("V V Vx L<") == "");
  CHECK(step_for("V V Vx L") == "4 votes");
  CHECK(step_for("V V Vx") == "3 goes");
  CHECK(step_for("V V") == "2 learns");
  CHECK(step_for("V V? Vx") == "");
  CHECK(step_for("Vx") == "");
  CHECK(step_for("Vx L") == "2 votes");
  CHECK(step_for("Vx V") == "hand over to 2");
}

TEST_CASE("Members with an open port are preferred") {
  CHECK(step_for("V Sn S") == "3 learns");
  CHECK(step_for("V V Vn L") == "4 votes");
  CHECK(step_for("V V Vn V") == "3 learns");
  CHECK(step_for("V V V Ln S") == "5 learns");
  CHECK(step_for("V V V Ln L<") == "4 goes");
  CHECK(step_for("V Vn Vn Ln Sn") == "");
}

}  // namespace m31::tests
