#include "store/records/record_edit.h"

#include <algorithm>

#include "kernel/base/ensure.h"
#include "kernel/data/varint.h"
#include "store/lmdb/key.h"

namespace m31::store {

Error RecordEdit::refusal(ErrorCode code, const data::Datum& key, const std::string& what) const {
  return in_space(*space_, code, data::show(space_->space.key.type, key) + ": " + what);
}

std::optional<Error> RecordEdit::begin(const KnownSpace& space, std::string_view stored, const data::Datum& key) {
  RecordView record;
  const char* fault = read_record(stored, record);
  if (!fault && !record.is_tombstone) fault = space.split(record, stored_fields_);
  if (fault)
    return in_space(space, ErrorCode::damaged, std::string(fault) + " at key " + data::show(space.space.key.type, key));
  begin(space, record.version);
  if (record.is_tombstone) return std::nullopt;
  stamp_ = record.stamp;
  exists_ = has_key_ = true;
  fields_ = stored_fields_;  // -0.0 and 0.0 are one key, which stays as it was first written.
  key_field_.clear();
  data::encode(space.space.key.type, key, key_field_);
  if (key_field_ == fields_[0]) return std::nullopt;
  std::string_view bytes = fields_[0];
  if (const auto theirs = data::decode(space.space.key.type, bytes, decoded_bytes_max);
      theirs && data::equal(*theirs, key))
    return std::nullopt;
  return in_space(space, ErrorCode::bad_record, "two long keys have the same hash");
}

std::optional<Error> RecordEdit::check(const Command& command) const {
  if (command.if_stamp && *command.if_stamp != (exists_ ? stamp_ : 0))
    return refusal(ErrorCode::outdated, command.key, "has changed since it was read");
  const std::uint64_t version = exists_ ? version_ : 0;
  if (command.if_version && *command.if_version != version)
    return refusal(ErrorCode::conflict, command.key,
                   "has version " + std::to_string(version) + ", not " + std::to_string(*command.if_version));
  return std::nullopt;
}

std::optional<Error> RecordEdit::apply(const Command& command, std::string_view body, std::uint64_t stamp) {
  if (has_key_) body = {};
  if (body.empty()) {
    if (auto refused = check(command)) return refused;
    if (command.only_checks || (command.deletes && !exists_)) return std::nullopt;
    if (command.deletes) {
      exists_ = has_key_ = false;
      body_ = {};
      version_ = space_->space.options.versioning ? version_ + 1 : 0;
      stamp_ = stamp;
      return std::nullopt;
    }
    if (auto refused = change_fields(command)) return refused;
  }
  body_ = body;
  exists_ = has_key_ = true;
  version_ += command.writes;
  stamp_ = stamp;
  return std::nullopt;
}

std::optional<Error> RecordEdit::change_fields(const Command& command) {
  const Space& space = space_->space;
  if (has_key_) {
    fields();
  } else {
    key_field_.clear();
    data::encode(space.key.type, command.key, key_field_);
    fields_.resize(space_->field_types.size());
    fields_[0] = key_field_;
  }
  if (made_.size() < fields_.size()) made_.resize(fields_.size());
  if (!exists_ || command.replace) std::ranges::copy(space_->zeros, fields_.begin() + 1);
  for (const AttributeChange& change : command.changes) {
    const std::size_t field = space_->position_of(change.attribute) + 1;
    field_.clear();
    if (change.operation == Operation::assign) {
      data::encode(space_->field_types[field], change.operand, field_);
    } else {
      std::uint64_t number = 0;
      std::string_view before = fields_[field];
      std::int64_t sum = 0;
      if (!data::read_varint(before, number)) return refusal(ErrorCode::damaged, command.key, "an Int is malformed");
      if (__builtin_add_overflow(data::unzigzag(number), change.operand.integer, &sum))
        return refusal(ErrorCode::bad_record, command.key, space.attributes[field - 1].name + " would overflow");
      data::write_varint(data::zigzag(sum), field_);
    }
    made_[field].swap(field_);
    fields_[field] = made_[field];
  }
  return std::nullopt;
}

const std::vector<std::string_view>& RecordEdit::fields() {
  if (!body_.empty()) {
    const bool is_sound = split_fields(space_->field_types, std::exchange(body_, {}), fields_);
    ENSURE(is_sound);
  }
  return fields_;
}

std::string_view RecordEdit::body() {
  if (!body_.empty()) return body_;
  joined_.clear();
  for (const std::string_view field : fields_) joined_ += field;
  return joined_;
}

Record RecordEdit::decoded() {
  std::string_view bytes = body();
  auto value = data::decode(space_->record_type, bytes, decoded_bytes_max);
  ENSURE(value.has_value());
  return {std::move(*value), version_, stamp_, space_->record_type};
}

std::optional<Error> RecordEdit::check_size() const {
  if (!body_.empty()) return std::nullopt;  // Only small records are known beforehand.
  char digits[data::varint_bytes_max];
  std::size_t size = record_head_bytes + static_cast<std::size_t>(data::write_varint(version_, digits) - digits);
  for (const std::string_view field : fields_) size += field.size();
  if (size <= record_bytes_max) return std::nullopt;
  return in_space(
      *space_, ErrorCode::too_large,
      "a record of " + std::to_string(size) + " bytes is over the limit of " + std::to_string(record_bytes_max));
}

void RecordEdit::encode(std::string& to) {
  write_record({space_->type_fingerprint, version_, stamp_, exists_ ? body() : "", !exists_}, to);
}

}  // namespace m31::store
