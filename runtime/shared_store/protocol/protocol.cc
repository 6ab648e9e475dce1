#include "runtime/shared_store/protocol/protocol.h"

#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::replication {
namespace {

// Visits the parts of a FullDescription in the order of their bytes, until `visit` returns false.
template <class Visit>
bool each_part_of(Description& description, Visit visit) {
  const auto visit_rest = [&](Report& report) { return std::apply(visit, report.block_fields()); };
  return visit(description, description.blocks, description.silent_holders) && visit_rest(description.own) &&
         std::ranges::all_of(description.heard, visit_rest);
}

}  // namespace

bool is_beyond_quorum(const Report& own, const std::vector<Report>& heard) {
  const auto may_vote = [&](const Seat& seat) {
    const auto is_broken = [&](const Report& each) {
      return each.member == seat.member && (!each.failure.empty() || each.generation.id != own.generation.id);
    };
    return seat.votes && !is_broken(own) && std::ranges::none_of(heard, is_broken);
  };
  return 2 * std::ranges::count_if(own.seats, may_vote) <= std::ranges::count_if(own.seats, &Seat::votes);
}

void FullDescription::write_to(std::string& to) const {
  each_part_of(const_cast<Description&>(description), [&](const auto&... part) {
    (codec::write(part, to), ...);
    return true;
  });
}

bool FullDescription::read_from(std::string_view& bytes) {
  return each_part_of(description, [&](auto&... part) { return (codec::read(bytes, part) && ...); });
}

}  // namespace m31::runtime::replication
