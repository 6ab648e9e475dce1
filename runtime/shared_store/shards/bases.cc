#include "runtime/shared_store/shards/bases.h"

#include <algorithm>
#include <unordered_map>
#include <vector>

#include "kernel/data/codec.h"
#include "kernel/data/datum.h"
#include "kernel/data/shape.h"
#include "runtime/shared_store/shards/asks.h"
#include "runtime/shared_store/shards/queue.h"
#include "store/history/view_reader.h"
#include "store/records/prepare.h"

namespace m31::runtime::replication {
namespace {

std::string outline_of(const store::KnownSpace& space, const std::vector<std::string_view>& fields) {
  std::string body(fields[0]);
  for (std::size_t i = 1; i < fields.size(); ++i) {
    const types::Type* const type = space.field_types[i];
    if (type->kind == types::TypeKind::int_)
      body += fields[i];
    else
      data::encode(type, data::zero(type).value(), body);
  }
  return body;
}

std::optional<store::Error> apply_to_base(const store::KnownSpace& space, const store::Command& command,
                                          std::uint64_t stamp, store::RecordEdit& edit, std::string& stored) {
  if (auto fault = begin_edit(edit, space, stored, command.key)) return fault;
  if (auto refused = edit.apply(command, {}, stamp)) return refused;
  std::string next;
  edit.encode(next);
  stored = std::move(next);
  return std::nullopt;
}

}  // namespace

store::Result<std::string> read_base(store::Tables& shard, const store::KnownSpace& space, const WantedBase& wanted) {
  std::string_view stored;
  store::RecordView record{.is_tombstone = true};
  if (wanted.branch.empty()) {
    stored = shard.get(store::Database::records, wanted.key).value_or("");
    if (stored.empty() && space.space.options.versioning) record.version = store::version_at_delete(shard, wanted.key);
  } else if (const auto view = store::ViewReader::open(shard, space, {.branch = wanted.branch})) {
    stored = view->read(wanted.key);
  }
  if (stored.empty() && record.version == 0) return std::string();
  std::vector<std::string_view> fields;
  const char* fault = stored.empty() ? nullptr : store::read_record(stored, record);
  if (!fault && !record.is_tombstone) fault = space.split(record, fields);
  if (fault) return std::unexpected(store::in_space(space, store::ErrorCode::damaged, fault));
  if (wanted.is_whole && !record.is_tombstone) return std::string(stored);
  const std::string body = record.is_tombstone ? "" : outline_of(space, fields);
  std::string bytes;
  store::write_record({space.type_fingerprint, record.version, record.stamp, body, record.is_tombstone}, bytes);
  return bytes;
}

store::Result<std::vector<Base>> bases_in(const store::Result<std::string>& answer,
                                          std::span<const WantedBase> wanted) {
  if (!answer) return std::unexpected(answer.error());
  auto found = codec::decode<asks::LookUp::Answer>(*answer);
  if (!found || found->stored.size() != wanted.size())
    return std::unexpected(store::Error{store::ErrorCode::io, "a holder of the shared store sent a malformed answer"});
  std::vector<Base> bases(wanted.size());
  for (std::size_t i = 0; i < bases.size(); ++i) bases[i] = {wanted[i], found->stamp, std::move(found->stored[i])};
  return bases;
}

bool can_roll_forward(const ShardRow& row, const Base& base) {
  return !row.is_recovering() && base.stamp >= row.trimmed.stamp && base.stamp >= row.barrier;
}

std::optional<store::Error> begin_edit(store::RecordEdit& edit, const store::KnownSpace& space, std::string_view stored,
                                       const data::Datum& key) {
  if (!stored.empty()) return edit.begin(space, stored, key);
  edit.begin(space, 0);
  return std::nullopt;
}

store::Result<void> roll_forward(store::Tables& root, const store::KnownSpace& space, std::span<Base> bases) {
  std::unordered_multimap<std::uint32_t, Base*> by_hash;
  for (Base& base : bases) by_hash.emplace(CommandsReader::hash_of(base.of.key), &base);
  store::RecordEdit edit;
  std::optional<store::Error> fault;
  const auto apply_row = [&](const QueueRow& row, std::string_view) {
    if (row.kind != QueueRow::Kind::commands) return true;
    CommandsReader reader(row.payload);
    while (reader.branch == bases[0].of.branch && !fault && reader.next())
      for (auto [at, end] = by_hash.equal_range(reader.hash()); at != end && !fault; ++at) {
        Base& base = *at->second;
        store::Command command;
        reader.decode(command);
        if (reader.is_sound() && row.end.stamp > base.stamp && space.key_of(command.key) == base.of.key)
          fault = apply_to_base(space, command, row.end.stamp, edit, base.stored);
      }
    if (!reader.is_sound()) root.damaged("the commands in the queue of a shard cannot be read");
    return !fault;
  };
  read_queue(root, bases[0].of.shard, std::ranges::min_element(bases, {}, &Base::stamp)->stamp, apply_row);
  if (fault) return std::unexpected(std::move(*fault));
  return root.checked<void>({});
}

}  // namespace m31::runtime::replication
