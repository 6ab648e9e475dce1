#include "runtime/drivers/store/fs_marks.h"

#include <algorithm>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"
#include "store/entry.h"
#include "store/history/tags_and_branches.h"

namespace m31::runtime {
namespace {

constexpr std::string_view mark_operations[] = {"fs.branch",  "fs.branches", "fs.dropBranch", "fs.merge",
                                                "fs.stampOf", "fs.tag",      "fs.tags",       "fs.untag"};
static_assert(std::ranges::is_sorted(mark_operations));

Reply marks_reply(store::Result<std::vector<store::Mark>> marks) {
  if (!marks) return std::unexpected(failure_of(marks.error()));
  std::ranges::sort(*marks, {}, &store::Mark::stamp);
  std::vector<data::Datum> rows(marks->size());
  std::ranges::transform(*marks, rows.begin(), [](const store::Mark& mark) {
    return data::Datum::of_items({data::Datum::of_text(std::string_view(mark.name)), time_of_stamp(mark.stamp)});
  });
  return data::Datum::of_items(std::move(rows));
}

// Stamps never go back. After a write under a clock that was ahead, all later ones have stamps in the future, so only
// the present can be found among them. The result is then negative, which makes `fs.at` warn.
store::Result<std::int64_t> stamp_of_time(store::Store& store, std::int64_t time_ns) {
  constexpr std::int64_t tolerance_ns = 1'000'000'000;
  const auto asked_ns = static_cast<std::int64_t>(time_of(CLOCK_REALTIME));
  return store.stamp_at(INT64_MAX).transform([&](std::uint64_t stamp) {
    const auto last = static_cast<std::int64_t>(stamp), found = std::clamp<std::int64_t>(time_ns, 1, last);
    if (last <= static_cast<std::int64_t>(time_of(CLOCK_REALTIME)) + tolerance_ns || found == last) return found;
    return time_ns >= asked_ns - tolerance_ns && time_ns <= asked_ns ? -last : -found;
  });
}

store::Result<std::int64_t> stamp_of_mark(store::Store& store, const data::Datum& tag_or_time) {
  if (tag_or_time.kind != data::DatumKind::text) return stamp_of_time(store, tag_or_time.integer);
  const std::string name(tag_or_time.text.view());
  const auto tags = store.tags();
  if (!tags) return std::unexpected(tags.error());
  const auto found = std::ranges::find(*tags, name, &store::Mark::name);
  if (found == tags->end()) return std::unexpected(store::no_such_tag(name, *tags));
  return static_cast<std::int64_t>(found->stamp);
}

Reply merge_reply(store::Store& store, const std::string& name, std::string_view preferred) {
  if (!preferred.empty() && preferred != "trunk" && preferred != "branch")
    return std::unexpected(
        Failure{ErrorKind::value_error,
                "fs.merge: `prefer` must be \"trunk\" or \"branch\", not \"" + std::string(preferred) + "\""});
  const store::Side side = preferred.empty()      ? store::Side::neither
                           : preferred == "trunk" ? store::Side::trunk
                                                  : store::Side::branch;
  const auto merged = store.change(store::MergeBranch{name, side});
  if (!merged) return std::unexpected(failure_of(merged.error()));
  std::vector<data::Datum> rows(merged->conflicts.size());
  std::ranges::transform(merged->conflicts, rows.begin(), [](const store::MergeConflict& each) {
    return data::Datum::of_items({data::Datum::of_text(std::string_view(each.space)), each.key,
                                  data::Datum::of_text(std::string_view(each.attribute)), each.base, each.trunk,
                                  each.branch});
  });
  return data::Datum::of_items(std::move(rows));
}

store::Change change_of_mark(std::string_view operation, const std::string& name) {
  if (operation == "fs.tag") return store::AddTag{name};
  if (operation == "fs.untag") return store::RemoveTag{name};
  if (operation == "fs.branch") return store::AddBranch{name};
  return store::DropBranch{name};
}

}  // namespace

bool is_mark_operation(std::string_view operation) { return std::ranges::binary_search(mark_operations, operation); }

Reply mark_operation(store::Store& store, const Call& call) {
  if (call.operation == "fs.tags") return marks_reply(store.tags());
  if (call.operation == "fs.branches") return marks_reply(store.branches());
  if (call.args.size() != (call.operation == "fs.merge" ? 2 : 1)) return wrong_arguments(call);
  if (call.operation == "fs.stampOf") {
    const auto stamp = stamp_of_mark(store, call.args[0]);
    return stamp ? Reply(data::Datum::of_int(*stamp)) : std::unexpected(failure_of(stamp.error()));
  }
  const std::string name(call.args[0].text.view());
  if (call.operation == "fs.merge") return merge_reply(store, name, call.args[1].text.view());
  const auto done = store.change(change_of_mark(call.operation, name));
  return done ? Reply() : std::unexpected(failure_of(done.error()));
}

}  // namespace m31::runtime
