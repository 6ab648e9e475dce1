#include "runtime/drivers/store/fs_watches.h"

#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"

namespace m31::runtime {
namespace {

std::expected<Query, Failure> watched_query(const std::vector<store::Space>& spaces, const Call& call) {
  const data::Datum& conditions = call.args[1];
  if (call.args[0].text.view().empty()) return query_of(spaces, {"fs.watchAny", {conditions}, {call.types[1]}});
  Call search{"fs.watch", {call.args[0]}, {call.types[0]}};
  if (conditions.kind == data::DatumKind::boxed) {
    search.args.insert(search.args.end(), conditions.items[0].items.begin(), conditions.items[0].items.end());
    search.types.insert(search.types.end(), conditions.type->args.begin(), conditions.type->args.end());
  }
  return query_of(spaces, search);
}

Reply position_reply(store::Store& store, const Query& query, const data::Datum& since) {
  std::optional<std::uint64_t> stamp;
  if (!since.items.empty()) stamp = std::max<std::int64_t>(since.items[0].integer, 0);
  const auto position = store.watch(query.space->id, stamp);
  if (!position) return std::unexpected(failure_of(position.error()));
  return data::Datum::of_text(std::string_view(*position));
}

Reply changes_reply(store::Store& store, const Query& query, const Call& call) {
  auto page = store.changes(query.space->id, query.conditions, std::string(call.args[2].text.view()));
  if (!page) return std::unexpected(failure_of(page.error()));
  const types::Type* const side = call.result_type->args[0]->args[0]->args[0];
  const RecordReplies replies(store, *query.space, call);
  std::vector<data::Datum> rows;
  for (store::Version& each : page->versions) {
    auto before = replies.changed(side, page->type, std::move(each.before));
    auto after = replies.changed(side, page->type, std::move(each.record));
    if (!before || !after) return before ? after : before;
    rows.push_back(data::Datum::of_items({std::move(*before), std::move(*after),
                                          data::Datum::of_int(static_cast<std::int64_t>(each.version)),
                                          data::Datum::of_int(static_cast<std::int64_t>(each.stamp))}));
  }
  return data::Datum::of_items(
      {data::Datum::of_items(std::move(rows)), data::Datum::of_text(std::string_view(page->next))});
}

Reply watch_reply(store::Store& store, const Call& call) {
  if (call.args.size() < 3) return wrong_arguments(call);
  return with_spaces(store, [&](const std::vector<store::Space>& spaces) -> Reply {
    const auto query = watched_query(spaces, call);
    if (!query) return std::unexpected(query.error());
    return call.operation == "fs.watch" ? position_reply(store, *query, call.args[2])
                                        : changes_reply(store, *query, call);
  });
}

}  // namespace

bool Watches::try_to_answer(store::Store& store, Waiting& waiting) {
  Reply reply = watch_reply(store, waiting.call);
  const bool is_idle = reply && waiting.call.operation == "fs.changes" && reply->items[0].items.empty() &&
                       reply->items[1].text.view() == waiting.call.args[2].text.view();
  if (is_idle && Clock::now() < waiting.until) return false;
  waiting.answer(std::move(reply));
  return true;
}

void Watches::call(store::Store& store, Call call, Answer answer) {
  Waiting waiting{std::move(call), std::move(answer), Clock::now() + std::chrono::minutes(1)};
  if (try_to_answer(store, waiting)) return;
  waiting_.push_back(std::move(waiting));
  pause_ = first_pause;
  next_look_ = Clock::now() + pause_;
}

void Watches::cancel(std::uint64_t fibril) {
  std::erase_if(waiting_, [&](const Waiting& each) {
    if (each.call.fibril == fibril) each.answer(std::unexpected(Failure{ErrorKind::killed, "the call was cancelled"}));
    return each.call.fibril == fibril;
  });
}

void Watches::look(store::Store& store) {
  if (waiting_.empty() || Clock::now() < next_look_) return;
  std::erase_if(waiting_, [&](Waiting& each) { return try_to_answer(store, each); });
  next_look_ = Clock::now() + pause_;
  pause_ = std::min(pause_ * 4, last_pause);
}

}  // namespace m31::runtime
