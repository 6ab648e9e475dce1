#include "store/apply.h"

#include <algorithm>
#include <cstring>

#include "kernel/base/ensure.h"
#include "kernel/data/varint.h"
#include "store/index.h"
#include "store/key.h"
#include "store/record.h"
#include "store/tokens.h"

namespace m31::store {
namespace {

[[gnu::always_inline]] inline void prefetch_steps(const Prepared& prepared, std::span<const std::uint32_t> order) {
  if (order.size() <= 16) return;
  __builtin_prefetch(&prepared.steps[order[16]]);
  const Step& later = prepared.steps[order[8]];
  __builtin_prefetch(prepared.key_of(later).data());
  __builtin_prefetch(prepared.body_of(later).end());
  if (later.body_size == 0) prefetch_commands(order.size(), [&](std::size_t ahead) { return prepared.steps[order[ahead]].command; });
}

Stop refusal(const Step& step, ErrorCode code, const std::string& what) {
  return {0, step.batch, in_space(*step.space, code, data::show(step.space->space.key.type, step.command->key) + ": " + what)};
}

}  // namespace

// One record under change.
struct Applier::Group {
  std::string_view key;
  const KnownSpace* space = nullptr;
  const Step* last = nullptr;
  std::uint64_t version = 0;
  bool exists = false;
  bool is_begun = false;   // a step has given it its key
  std::string_view body;   // as a put made it; empty: the record is in fields_
};

std::optional<Stop> Applier::load(Group& group, std::string_view old_bytes) {
  auto damaged = [&](const char* what) {
    return Stop{0, group.last->batch,
                in_space(*group.space, ErrorCode::damaged,
                         std::string(what) + " at key " + data::show(group.space->space.key.type, group.last->command->key))};
  };
  RecordView record;
  if (const char* fault = read_record(old_bytes, record)) return damaged(fault);
  if (record.type_fingerprint != group.space->type_fingerprint) return damaged("a record has another type");
  if (!split_fields(group.space->field_types, record.body, fields_before_)) return damaged("a record's body is malformed");
  group.version = record.version;
  return std::nullopt;
}

std::optional<Stop> Applier::change(Group& group, const Step& step, std::string_view body) {
  if (group.is_begun) body = {};   // -0.0 and 0.0 are one key, written as it came first
  if (body.empty()) {
    const Command& command = *step.command;
    if (!group.is_begun) begin_fields(group, command.key);
    const std::uint64_t version = group.exists ? group.version : 0;
    if (command.if_version && *command.if_version != version)
      return refusal(step, ErrorCode::conflict, "has version " + std::to_string(version) + ", not " + std::to_string(*command.if_version));
    if (command.deletes) {
      if (!group.exists) return std::nullopt;
      if (step.is_wanted) remember(group, step.batch);
      group.exists = false;
      group.version = group.space->space.options.versioning ? group.version + 1 : 0;
      group.last = &step;
      return std::nullopt;
    }
    if (auto stop = change_fields(group, step)) return stop;
  }
  group.body = body;
  group.is_begun = true;
  group.exists = true;
  ++group.version;
  group.last = &step;
  if (step.is_wanted) remember(group, step.batch);
  return std::nullopt;
}

void Applier::begin_fields(Group& group, const data::Datum& key) {
  key_field_.clear();
  data::encode(group.space->space.key.type, key, key_field_);
  fields_.resize(group.space->field_types.size());
  fields_[0] = key_field_;
  group.is_begun = true;
}

std::optional<Stop> Applier::change_fields(Group& group, const Step& step) {
  const Command& command = *step.command;
  const Space& space = group.space->space;
  split_body(group);
  if (made_.size() < fields_.size()) made_.resize(fields_.size());
  if (!group.exists || command.replace) std::ranges::copy(group.space->zeros, fields_.begin() + 1);
  for (const AttributeChange& change : command.changes) {
    std::size_t field = change.attribute + 1;
    std::string& bytes = field_;
    bytes.clear();
    if (change.operation == Operation::assign) {
      data::encode(space.attributes[change.attribute].type, change.operand, bytes);
    } else {
      std::uint64_t number = 0;
      std::string_view before = fields_[field];
      std::int64_t sum = 0;
      if (!data::read_varint(before, number)) return refusal(step, ErrorCode::damaged, "an Int is malformed");
      if (__builtin_add_overflow(data::unzigzag(number), change.operand.integer, &sum))
        return refusal(step, ErrorCode::bad_record, space.attributes[change.attribute].name + " would overflow");
      data::write_varint(data::zigzag(sum), bytes);
    }
    made_[field].swap(bytes);
    fields_[field] = made_[field];
  }
  return std::nullopt;
}

void Applier::split_body(Group& group) {
  if (!group.body.empty()) ENSURE(split_fields(group.space->field_types, std::exchange(group.body, {}), fields_));
}

std::string_view Applier::body_of(const Group& group) {
  if (!group.body.empty()) return group.body;
  body_.clear();
  for (std::string_view field : fields_) body_ += field;
  return body_;
}

// A batch's own later steps on this key have been taken: steps of one key are in the batches' order.
void Applier::remember(const Group& group, std::uint32_t batch) {
  std::string_view body = body_of(group);
  auto value = data::decode(group.space->record_type, body, decoded_bytes_max);
  ENSURE(value.has_value());
  wanted_[batch] = {std::move(*value), group.version, first_stamp_ + batch};
}

std::optional<Stop> Applier::store(Group& group, SortedCursor& records, SortedCursor& behind, bool existed,
                                   std::string_view old_bytes) {
  const Space& space = group.space->space;
  if (existed) split_body(group);
  if (existed && fields_before_[0] != fields_[0]) {   // -0.0 and 0.0 are one key, written as it came first
    std::string_view before = fields_before_[0];
    auto key = data::decode(space.key.type, before, decoded_bytes_max);
    if (!key || !data::equal(*key, group.last->command->key))
      return Stop{0, group.last->batch, in_space(*group.space, ErrorCode::bad_record, "two long keys have the same hash")};
    fields_[0] = fields_before_[0];
  }
  write_record({group.space->type_fingerprint, group.version, first_stamp_ + group.last->batch, body_of(group)}, record_);
  if (record_.size() > record_bytes_max)
    return Stop{0, group.last->batch,
                in_space(*group.space, ErrorCode::too_large, "a record of " + std::to_string(record_.size()) +
                                                                 " bytes is over the limit of " + std::to_string(record_bytes_max))};
  bool changes_index = !existed && !group.space->indexed.empty();
  for (std::uint32_t attribute : group.space->indexed)
    changes_index = changes_index || fields_before_[attribute + 1] != fields_[attribute + 1];
  noted_.clear();
  if (changes_index && existed) write_noted(*group.space, fields_before_, noted_);
  if (existed && space.options.versioning) old_copy_.assign(old_bytes);

  // From here on the store is written, and no view into it is used any more.
  if (changes_index) {
    int code = behind.find(group.key);
    if (code == lmdb::not_found) code = behind.insert(group.key, noted_);
    if (code) return Stop{code};
  }
  if (existed && space.options.versioning)
    if (int code = keep_version(group.key, old_copy_)) return Stop{code};
  int code = existed ? records.replace(group.key, record_) : records.insert(group.key, record_);
  if (code) return Stop{code};
  if (!existed) ++new_records_of(space);
  return std::nullopt;
}

int Applier::keep_version(std::string_view key, std::string_view record) {
  RecordView view;
  ENSURE(read_record(record, view) == nullptr);
  std::string stamped(key);
  append_u64(~view.stamp, stamped);
  return txn_.put(lmdb::Database::history, stamped, record);
}

// Of a record that is not there; 0 if it never was.
std::uint64_t Applier::version_at_delete(std::string_view key) {
  auto history = txn_.cursor(lmdb::Database::history);
  RecordView latest;
  const bool found = history && history->seek_at_least(key) == 0 && history->key().starts_with(key) && !read_record(history->value(), latest);
  return found ? latest.version : 0;
}

// Takes away the record that the cursor stands on, with what the index has of it.
std::optional<Stop> Applier::erase(Group& group, SortedCursor& records, SortedCursor& behind) {
  const KnownSpace& space = *group.space;
  old_copy_.assign(records.value());   // find() may write
  for (std::string_view& field : fields_before_) field = {old_copy_.data() + (field.data() - records.value().data()), field.size()};
  const int noted = behind.find(group.key);
  if (noted != 0 && noted != lmdb::not_found) return Stop{noted};
  fields_.clear();
  for (std::uint32_t attribute : space.indexed) fields_.push_back(fields_before_[attribute + 1]);
  bool is_sound = noted != 0 || read_noted(space, behind.value(), fields_);
  for (std::size_t i = 0; is_sound && i < fields_.size(); ++i) is_sound = unindexed_.add(space, space.indexed[i], fields_[i], group.key, false);
  if (!is_sound) return Stop{0, group.last->batch, in_space(space, ErrorCode::damaged, "the pending index update of a record is malformed")};
  int code = 0;
  if (space.space.options.versioning) code = keep_version(group.key, old_copy_);
  if (code == 0 && noted == 0) code = behind.remove();
  if (code == 0) code = records.remove();
  if (code) return Stop{code};
  --new_records_of(space.space);
  return std::nullopt;
}

std::optional<Stop> Applier::run(const Prepared& prepared, std::span<const std::uint32_t> order, const std::vector<bool>& active) {
  const auto step = [&](std::size_t i) -> const Step& { return prepared.steps[order[i]]; };
  {
    auto on_records = txn_.cursor(lmdb::Database::records);
    auto on_behind = txn_.cursor(lmdb::Database::behind);
    if (!on_records || !on_behind) return Stop{lmdb::unreadable};
    SortedCursor records(std::move(*on_records)), behind(std::move(*on_behind));
    for (std::size_t i = 0; i < order.size();) {
      if (!active[step(i).batch]) {
        ++i;
        continue;
      }
      prefetch_steps(prepared, order.subspan(i));
      Group group{.key = prepared.key_of(step(i)), .space = step(i).space, .last = &step(i)};
      int code = records.find(group.key);
      if (code != 0 && code != lmdb::not_found) return Stop{code};
      const bool existed = group.exists = code == 0, is_versioned = group.space->space.options.versioning;
      std::string_view old_bytes = existed ? records.value() : std::string_view();
      if (existed) {
        if (auto stop = load(group, old_bytes)) return stop;
        fields_ = fields_before_;
      } else if (is_versioned) {
        group.version = version_at_delete(group.key);
      }
      const std::uint64_t version_before = group.version;
      do {
        if (!active[step(i).batch]) continue;
        if (auto stop = change(group, step(i), prepared.body_of(step(i)))) return stop;
      } while (++i < order.size() && prepared.key_of(step(i)) == group.key);
      if (group.exists || existed)
        if (auto stop = group.exists ? store(group, records, behind, existed, old_bytes) : erase(group, records, behind)) return stop;
      if (group.exists || !is_versioned || group.version == version_before) continue;
      write_record({group.space->type_fingerprint, group.version, first_stamp_ + group.last->batch, {}, true}, record_);
      if (int failed = keep_version(group.key, record_)) return Stop{failed};
    }
    if (int code = records.flush()) return Stop{code};
    if (int code = behind.flush()) return Stop{code};
  }
  if (int code = unindexed_.write(txn_)) return Stop{code};
  if (int code = write_counts()) return Stop{code};
  return std::nullopt;
}

// Steps come space by space.
std::int64_t& Applier::new_records_of(const Space& space) {
  if (new_records_.empty() || new_records_.back().first != space.id) new_records_.emplace_back(space.id, 0);
  return new_records_.back().second;
}

int Applier::write_counts() {
  for (auto [space, added] : new_records_) {
    std::string_view bytes;
    std::string key = count_key(space);
    int code = txn_.get(lmdb::Database::meta, key, bytes);
    if (code != 0 && code != lmdb::not_found) return code;
    std::uint64_t count = code == 0 && bytes.size() == 8 ? read_u64(bytes) : 0;
    if (int failed = txn_.put(lmdb::Database::meta, key, number_bytes(count + static_cast<std::uint64_t>(added)))) return failed;
  }
  new_records_.clear();
  return 0;
}

std::expected<bool, Stop> Applier::admit(const Batch& batch, std::uint32_t number) {
  const Token& token = batch.token;
  if (!is_named(token)) return true;
  auto refuse = [&](ErrorCode code, std::string what) {
    return std::unexpected(Stop{0, number, Error{code, "flush " + std::to_string(token.sequence) + " of fibril " +
                                                            std::to_string(token.fibril) + ": " + std::move(what)}});
  };
  std::string_view bytes;
  int code = txn_.get(lmdb::Database::meta, token_key(token), bytes);
  if (code == 0) {
    if (bytes.size() != 12) return refuse(ErrorCode::damaged, "its token is malformed");
    if (read_u64(bytes.substr(4)) != token.hash)
      return refuse(ErrorCode::conflict, "was applied before with other contents; nothing was changed");
    return false;
  }
  if (code != lmdb::not_found) return std::unexpected(Stop{code});

  std::uint32_t newest = 0;
  code = txn_.get(lmdb::Database::meta, epoch_key(token), bytes);
  if (code == 0 && bytes.size() == 4) newest = read_u32(bytes);
  if (code != 0 && code != lmdb::not_found) return std::unexpected(Stop{code});
  if (token.epoch < newest)
    return refuse(ErrorCode::conflict, "the fibril has been restarted since then (epoch " + std::to_string(newest) + ", this is " +
                                           std::to_string(token.epoch) + ")");
  std::string value;
  append_u32(token.epoch, value);
  if (token.epoch > newest)
    if (int failed = txn_.put(lmdb::Database::meta, epoch_key(token), value)) return std::unexpected(Stop{failed});
  append_u64(token.hash, value);
  if (int failed = txn_.put(lmdb::Database::meta, token_key(token), value)) return std::unexpected(Stop{failed});
  return true;
}

}  // namespace m31::store
