#include "runtime/drivers/store/fs_transaction.h"

#include <algorithm>

#include "kernel/data/shape.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"
#include "store/lmdb/key.h"

namespace m31::runtime {
namespace {

bool is_read_by_key(std::string_view operation) {
  if (operation.ends_with("Any")) operation.remove_suffix(3);
  return operation == "fs.get" || operation == "fs.version";
}

}  // namespace

bool joins_transaction(std::string_view operation) {
  return is_write(operation) || is_read_by_key(operation) || operation == "fs.begin" || operation == "fs.commit" ||
         operation == "fs.abort";
}

StoreTransaction::Touched& StoreTransaction::touched(const store::Space& space, const data::Datum& key) {
  std::string name;
  store::append_u32(space.id, name);
  store::append_key(space.key.type, key, name);
  return touched_.try_emplace(std::move(name), Touched{{.space = space.id, .key = key, .only_checks = true}})
      .first->second;
}

std::expected<std::optional<store::Record>, Failure> StoreTransaction::look(store::Store& store, Touched& record,
                                                                            const store::Command* next,
                                                                            const store::View& view) {
  std::vector<const store::Command*> commands(record.writes.size());
  std::ranges::transform(record.writes, commands.begin(), [&](std::size_t place) { return &writes_[place]; });
  if (next) commands.push_back(next);
  auto preview = store.preview(record.check.space, record.check.key, commands, view);
  if (!preview) return std::unexpected(failure_of(preview.error()));
  // The first stamp counts. If this one differs, the check at the end fails.
  if (!record.check.if_stamp) record.check.if_stamp = preview->stamp_read;
  if (const auto& refusal = preview->refusal) return std::unexpected(failure_of(*refusal));
  return std::move(preview->record);
}

Reply StoreTransaction::read(store::Store& store, const std::vector<store::Space>& spaces, const Call& call) {
  const bool is_get = call.operation.starts_with("fs.get");
  const auto query = query_of(spaces, call);
  auto key = query ? key_of(*query, is_get ? "get" : "version") : std::unexpected(query.error());
  if (!key) return key;
  auto found = look(store, touched(*query->space, *key), nullptr, call.view);
  if (!found) return std::unexpected(found.error());
  std::optional<store::Record>& record = *found;
  if (is_get) return RecordReplies(store, *query->space, call).record(std::move(record));
  return data::Datum::of_int(record ? static_cast<std::int64_t>(record->version) : 0);
}

Reply StoreTransaction::write(store::Store& store, const std::vector<store::Space>& spaces, const Call& call) {
  auto command = command_of(spaces, call);
  if (!command) return std::unexpected(command.error());
  const store::Space& space = spaces[command->space];
  if (!data::fits(space.key.type, command->key)) return wrong_arguments(call);
  Touched& record = touched(space, command->key);
  const bool is_used = call.result_type && call.result_type->kind != types::TypeKind::none;
  Reply reply;
  // A write that the program learns nothing from needs no check, so increments do not conflict.
  if (is_used || command->if_version) {
    auto after = look(store, record, &*command, call.view);
    if (after && command->deletes) after = look(store, record, nullptr, call.view);
    if (!after) return std::unexpected(after.error());
    if (is_used)
      reply = command->deletes ? data::Datum::of_bool(after->has_value())
                               : RecordReplies(store, space, call).record(std::move(*after));
    if (!reply) return reply;
  }
  std::string encoded;
  for (std::size_t i = 0; i < call.args.size(); ++i) data::encode(call.types[i], call.args[i], encoded);
  bytes_ += encoded.size();
  command->if_version.reset();  // The check of the stamp covers it.
  if (call.author) command->author = store::place_among(authors_, *call.author);
  record.writes.push_back(writes_.size());
  writes_.push_back(std::move(*command));
  return reply;
}

// A stamp never comes back, so records that each still have theirs all had them at the first check. Only absence can
// come back, and so two absent records must be seen without a write in between.
Reply StoreTransaction::still_holds(store::Store& store, const store::View& view) const {
  const std::uint64_t last_stamp = store.stamp_at(INT64_MAX).value_or(0);
  std::size_t absent = 0;
  for (const auto& [name, record] : touched_) {
    if (!record.check.if_stamp) continue;
    const auto now = store.preview(record.check.space, record.check.key, {}, view);
    if (!now) return std::unexpected(failure_of(now.error()));
    if (now->stamp_read != record.check.if_stamp) return data::Datum::of_bool(false);
    absent += now->stamp_read == 0;
  }
  return data::Datum::of_bool(absent < 2 || view.at != 0 || store.stamp_at(INT64_MAX).value_or(0) == last_stamp);
}

Reply StoreTransaction::end(store::Store& store, const Call& call) {
  if (inner_.empty()) return still_holds(store, call.view);
  if (call.operation == "fs.abort") {
    writes_.resize(inner_.back());
    for (auto& [name, record] : touched_)
      std::erase_if(record.writes, [&](std::size_t place) { return place >= writes_.size(); });
  }
  inner_.pop_back();
  return data::Datum::of_bool(true);
}

Reply StoreTransaction::answer(store::Store& store, const Call& call) {
  if (call.operation == "fs.commit" || call.operation == "fs.abort") return end(store, call);
  if (call.operation == "fs.begin") {
    inner_.push_back(writes_.size());
    return {};
  }
  if (std::max(touched_.size(), writes_.size()) >= operations_max || bytes_ > bytes_max)
    return std::unexpected(
        Failure{ErrorKind::limit_exceeded,
                "fs.atomic can use at most 65,536 records, and make 65,536 writes of 64 MiB in all; divide the work, "
                "or do it on a branch and merge that"});
  return with_spaces(store, [&](const std::vector<store::Space>& spaces) {
    return is_write(call.operation) ? write(store, spaces, call) : read(store, spaces, call);
  });
}

std::vector<store::Command> StoreTransaction::take_commands() {
  std::vector<store::Command> commands;
  for (auto& [name, record] : std::exchange(touched_, {}))
    if (record.check.if_stamp) commands.push_back(std::move(record.check));
  std::ranges::move(std::exchange(writes_, {}), std::back_inserter(commands));
  return commands;
}

}  // namespace m31::runtime
