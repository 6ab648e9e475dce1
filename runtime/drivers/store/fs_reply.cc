#include "runtime/drivers/store/fs_reply.h"

#include <algorithm>

#include "kernel/data/shape.h"
#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {
namespace {

std::unexpected<Failure> other_record_type(const store::Space& space, const types::Type* wanted) {
  return std::unexpected(Failure{ErrorKind::type_error, "records of space " + space.name + " are " +
                                                            types::show(space.record_type()) + ", expected " +
                                                            types::show(wanted)});
}

// Returns the place in `own` of what the caller knows by this name, or -1.
int place_of_attribute(const store::Attribute& attribute, const types::Type* own) {
  int place = types::field_index(own, attribute.name);
  for (const std::string& former : attribute.former_names) place = std::max(place, types::field_index(own, former));
  return place;
}

Reply projected(const store::Space& space, const types::Type* own, data::Datum record, const types::Type* wanted) {
  if (wanted == own) return record;
  std::vector<data::Datum> fields(wanted->args.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    std::uint32_t number = 0;
    const store::Attribute* const attribute = find_attribute(space, wanted->names[i], number);
    const int place = attribute ? place_of_attribute(*attribute, own) : -1;
    if (place >= 0 && own->args[place] == wanted->args[i]) {
      fields[i] = record.items[place];
      continue;
    }
    auto zero = data::zero(wanted->args[i]);
    if (!zero || std::ranges::count(space.dropped, wanted->names[i]) == 0) return other_record_type(space, wanted);
    fields[i] = std::move(*zero);
  }
  return data::Datum::of_items(std::move(fields));
}

Reply shaped(const store::Space& space, const types::Type* result_type, const types::Type* own, data::Datum record) {
  if (!result_type || result_type->kind == types::TypeKind::none) return data::Datum();
  if (result_type->kind == types::TypeKind::any) return data::Datum::of_box(own, std::move(record));
  const types::Type* const wanted = types::without_none(result_type);
  if (wanted->kind != types::TypeKind::record) return other_record_type(space, result_type);
  auto fitted = projected(space, own, std::move(record), wanted);
  return !fitted || wanted == result_type ? fitted : data::Datum::of_box(wanted, std::move(*fitted));
}

}  // namespace

Reply version_reply(const store::Space& space, const types::Type* result_type, const types::Type* own,
                    std::optional<data::Datum> record) {
  if (!record) return data::Datum();
  if (result_type && own != types::without_none(result_type) && own != space.record_type())
    return other_record_type(space, own);
  return shaped(space, result_type, own, std::move(*record));
}

Reply record_reply(const store::Space& space, const types::Type* result_type, std::optional<store::Record> record) {
  return record ? version_reply(space, result_type, record->type, std::move(record->value)) : data::Datum();
}

Reply written_reply(const store::Space& space, const types::Type* result_type, std::optional<store::Record> record) {
  return record ? shaped(space, result_type, record->type, std::move(record->value)) : data::Datum();
}

Reply records_reply(const types::Type* result_type, const store::Space& space, store::Records records) {
  if (!result_type || result_type->kind != types::TypeKind::list) return other_record_type(space, records.type);
  if (result_type->args[0] == records.type) {
    data::Buffer* const bodies = data::Buffer::adopt(std::move(records.bodies));
    return data::Datum{.kind = data::DatumKind::compact_list,
                       .integer = static_cast<std::int64_t>(records.count),
                       .text = {bodies, {bodies->bytes, bodies->size_bytes}}};
  }
  if (records.type != space.record_type()) return other_record_type(space, records.type);
  std::vector<data::Datum> items = records.decoded();
  for (data::Datum& record : items) {
    auto fitted = shaped(space, result_type->args[0], records.type, std::move(record));
    if (!fitted) return fitted;
    record = std::move(*fitted);
  }
  return data::Datum::of_items(std::move(items));
}

Reply with_spaces(store::Store& store, const std::function<Reply(const std::vector<store::Space>&)>& read) {
  auto spaces = store.cached_spaces();
  for (;;) {
    if (!spaces) return std::unexpected(failure_of(spaces.error()));
    Reply reply = read(*spaces);
    if (reply || reply.error().code == store_is_unavailable) return reply;
    const auto before = std::exchange(spaces, store.spaces());
    if (spaces && std::ranges::equal(*before, *spaces, {}, &store::Space::record_type, &store::Space::record_type))
      return reply;
  }
}

data::Datum time_of_stamp(std::uint64_t stamp) {
  return data::Datum::of_items({data::Datum::of_int(static_cast<std::int64_t>(stamp)), data::Datum::of_text("UTC")});
}

}  // namespace m31::runtime
