#include "runtime/shared_store/protocol/store_formats.h"

#include "kernel/base/ensure.h"
#include "kernel/data/shape.h"
#include "runtime/cluster/wire/value_codec.h"
#include "store/records/record.h"

namespace m31::runtime::replication {

bool is_sound(const store::Record& record) { return record.type && data::fits(record.type, record.value); }

bool is_sound(const store::Records& records) {
  std::string_view rest = records.bodies;
  if (records.count > 0 && (!records.type || records.count > rest.size())) return false;
  for (std::size_t i = 0; i < records.count; ++i)
    if (!data::skip(records.type, rest, store::decoded_bytes_max)) return false;
  return rest.empty();
}

bool is_sound(const store::Versions& versions) {
  const auto fits = [&](const std::optional<data::Datum>& record) {
    return !record || (versions.type && data::fits(versions.type, *record));
  };
  return std::ranges::all_of(versions.versions,
                             [&](const store::Version& each) { return fits(each.record) && fits(each.before); });
}

bool is_sound(const store::Attribute& attribute) { return attribute.type != nullptr; }

}  // namespace m31::runtime::replication

namespace m31::codec {
namespace {

// Nearly all keys and operands are of the first two kinds, which are much quicker to write.
enum class DatumForm : std::uint8_t { integer, text, any, last = any };

}  // namespace

void Format<data::Datum>::write(const data::Datum& value, std::string& to) {
  if (value.kind == data::DatumKind::integer && value.tag == 0) {
    codec::write(DatumForm::integer, to);
    codec::write(data::zigzag(value.integer), to);
  } else if (value.kind == data::DatumKind::text && value.tag == 0) {
    codec::write(DatumForm::text, to);
    codec::write(value.text.view(), to);
  } else {
    codec::write(DatumForm::any, to);
    codec::write(runtime::encode_value(value), to);
  }
}

bool Format<data::Datum>::read(std::string_view& bytes, data::Datum& value) {
  DatumForm form{};
  if (!codec::read(bytes, form)) return false;
  if (form == DatumForm::integer) {
    std::uint64_t number = 0;
    if (!codec::read(bytes, number)) return false;
    value.kind = data::DatumKind::integer;
    value.integer = data::unzigzag(number);
    return true;
  }
  std::string_view text;
  if (!codec::read(bytes, text)) return false;
  if (form == DatumForm::text) {
    value = data::Datum::of_text(text);
    return true;
  }
  runtime::ValueReader reader(text);
  if (!reader.read(value) || !reader.empty()) return false;
  // The store checks other values against the type that it expects, but it believes what a box says of itself.
  return value.kind != data::DatumKind::boxed ||
         (value.type && value.items.size() == 1 && data::fits(value.type, value.items[0]));
}

void Format<store::GivenOptions>::write(const store::GivenOptions& options, std::string& to) {
  const auto& [partitions, failures, versioning, strict, keep_ns, spread] = options;
  codec::write(partitions, to);
  codec::write(failures, to);
  codec::write(versioning, to);
  codec::write(strict, to);
  codec::write(keep_ns, to);
}

bool Format<store::GivenOptions>::read(std::string_view& bytes, store::GivenOptions& options) {
  auto& [partitions, failures, versioning, strict, keep_ns, spread] = options;
  return codec::read(bytes, partitions) && codec::read(bytes, failures) && codec::read(bytes, versioning) &&
         codec::read(bytes, strict) && codec::read(bytes, keep_ns);
}

void Format<store::Command>::write(const store::Command& command, std::string& to) {
  const auto& [space, key, changes, replace, deletes, only_checks, forgets_labels, author, writes, if_version,
               if_stamp] = command;
  unsigned flags = 0;
  for (const bool flag : {if_stamp.has_value(), if_version.has_value(), forgets_labels, only_checks, deletes, replace})
    flags = flags << 1 | flag;
  codec::write(flags, to);
  codec::write(space, to);
  codec::write(key, to);
  codec::write(changes, to);
  if (if_version) codec::write(*if_version, to);
  if (if_stamp) codec::write(*if_stamp, to);
}

bool Format<store::Command>::read(std::string_view& bytes, store::Command& command) {
  auto& [space, key, changes, replace, deletes, only_checks, forgets_labels, author, writes, if_version, if_stamp] =
      command;
  unsigned flags = 0;
  if (!codec::read(bytes, flags) || !codec::read(bytes, space) || !codec::read(bytes, key) ||
      !codec::read(bytes, changes))
    return false;
  const auto next_flag = [&] { return (std::exchange(flags, flags >> 1) & 1) != 0; };
  for (bool* const flag : {&replace, &deletes, &only_checks, &forgets_labels}) *flag = next_flag();
  for (std::optional<std::uint64_t>* const condition : {&if_version, &if_stamp})
    if (next_flag() && !codec::read(bytes, condition->emplace())) return false;
  return flags == 0;
}

void Format<store::Batch>::write(const store::Batch& batch, std::string& to) {
  const auto& [token, commands, wants_last, branch, authors, other_tokens] = batch;
  ENSURE(other_tokens.empty());  // Only a local store is given sums of flushes.
  codec::write(token, to);
  codec::write(commands, to);
  codec::write(wants_last, to);
  codec::write(branch, to);
}

bool Format<store::Batch>::read(std::string_view& bytes, store::Batch& batch) {
  return codec::read(bytes, batch.token) && codec::read(bytes, batch.commands) &&
         codec::read(bytes, batch.wants_last) && codec::read(bytes, batch.branch);
}

void Format<store::Change>::write(const store::Change::variant& change, std::string& to) { codec::write(change, to); }

bool Format<store::Change>::read(std::string_view& bytes, store::Change::variant& change) {
  return codec::read(bytes, change);
}

}  // namespace m31::codec
