#include "runtime/execution/fibrils/migration.h"

#include <algorithm>
#include <utility>

#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/inspect/fibril_target.h"

namespace m31::runtime {
namespace {

std::unique_ptr<Migration> take_migration(FibrilRecord& fibril) {
  OffloadRecord* const record = offload_if_any(fibril);
  return record ? std::move(record->migration) : nullptr;
}

}  // namespace

Migration::~Migration() {
  if (answer_) answer(std::unexpected(Failure{ErrorKind::stale, "the fibril has ended before it could move"}));
}

void Migration::answer(Reply reply) { std::exchange(answer_, nullptr)(std::move(reply)); }

bool Migration::is_destination(WorkerId worker) const { return std::ranges::count(workers_, worker) > 0; }

void Migration::finish(FibrilRecord& fibril, const std::string& node) {
  if (const auto migration = take_migration(fibril))
    migration->answer(data::Datum::of_text(std::string_view(node.empty() ? migration->node_ : node)));
}

void Migration::refuse(FibrilRecord& fibril, std::string_view reason) {
  const auto migration = take_migration(fibril);
  if (!migration) return;
  offload_of(fibril).wishes = migration->before_;
  migration->answer(std::unexpected(Failure{
      ErrorKind::value_error, name_of(fibril) + " cannot move to " + migration->node_ + ": " + std::string(reason)}));
}

}  // namespace m31::runtime
