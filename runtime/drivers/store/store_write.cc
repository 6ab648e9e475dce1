#include "runtime/drivers/store/store_write.h"

#include <algorithm>

#include "runtime/drivers/store/authors.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"
#include "runtime/drivers/store/fs_transaction.h"
#include "runtime/drivers/store/increments.h"
#include "store/entry.h"
#include "store/records/catalogue.h"

namespace m31::runtime {
namespace {

Flush unpacked(const Increments& increments) {
  WriteBuffer buffer;
  for (std::size_t part = 0; part < Increments::part_count; ++part) buffer.add_part(increments, part);
  return buffer.take();
}

}  // namespace

store::Result<std::vector<store::Space>> spaces_for(store::Store& store, std::span<const StoreWrite* const> writes) {
  auto cached = store.cached_spaces();
  const auto is_covered = [&](const StoreWrite* write) {
    if (write->kind == StoreWrite::Kind::flush) return are_all_named(*cached, write->flush);
    return write->kind == StoreWrite::Kind::commit || command_of(*cached, write->call).has_value();
  };
  if (!cached || !store.is_remote() || std::ranges::all_of(writes, is_covered)) return cached;
  return store.spaces();
}

std::expected<store::Batch, Failure> take_batch(const std::vector<store::Space>& spaces, StoreWrite& write) {
  store::Batch batch{.token = write.token};
  const std::string_view own_node = write.flush.own_node;
  batch.branch = write.kind == StoreWrite::Kind::flush ? write.flush.branch : write.call.view.branch;
  if (write.kind == StoreWrite::Kind::commit) {
    batch.commands = write.call.transaction->take_commands();
    batch.authors = write.call.transaction->authors();
  } else if (write.kind == StoreWrite::Kind::flush) {
    if (write.flush.increments) write.flush = unpacked(*write.flush.increments);
    batch.authors = std::move(write.flush.authors);
    auto translated = commands_of(spaces, std::move(write.flush));
    if (!translated) return std::unexpected(translated.error());
    batch.commands = std::move(*translated);
    batch.wants_last = write.wants_last && !batch.commands.empty();
  } else {
    auto command = command_of(spaces, write.call);
    if (!command) return std::unexpected(command.error());
    if (write.call.author) command->author = store::place_among(batch.authors, *write.call.author);
    batch.commands.push_back(std::move(*command));
    batch.wants_last = write.call.result_type && write.call.result_type->kind != types::TypeKind::none;
  }
  complete_authors(batch, spaces, own_node);
  return batch;
}

WriteReceipt receipt_of(const StoreWrite& write, const store::Batch& batch) {
  if (!batch.wants_last) return {.is_commit = write.kind == StoreWrite::Kind::commit};
  return {false, true, batch.commands.back().deletes, batch.commands.back().space};
}

Reply reply_to_write(store::Store& store, const std::vector<store::Space>& spaces, const WriteReceipt& receipt,
                     const Call& call, store::Result<store::BatchResult> verdict) {
  if (receipt.is_commit && (verdict || verdict.error().code == store::ErrorCode::outdated))
    return data::Datum::of_bool(verdict.has_value());
  for (std::uint32_t id = 0; !verdict && id < spaces.size(); ++id)  // The store has forgotten the name.
    if (verdict.error().message == store::no_such_space(id).message && !store::is_dropped(spaces[id]))
      verdict.error().message = "the space " + spaces[id].name + " has been dropped";
  if (!verdict) return std::unexpected(failure_of(verdict.error()));
  if (!receipt.wants_last) return data::Datum();
  if (receipt.deletes) return data::Datum::of_bool(verdict->last.has_value());
  if (Reply reply = RecordReplies(store, spaces[receipt.space], call).record(verdict->last)) return reply;
  // Another process has altered or dropped the space since the commands were made.
  return with_spaces(store, [&](const std::vector<store::Space>& now) {
    const auto& latest = store::is_dropped(now[receipt.space]) ? spaces : now;
    return RecordReplies(store, latest[receipt.space], call).written(verdict->last);
  });
}

}  // namespace m31::runtime
