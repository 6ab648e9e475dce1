#include "runtime/drivers/store/fs_reply.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/related_types.h"
#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {
namespace {

std::unexpected<Failure> other_record_type(const store::Space& space, const types::Type* wanted) {
  return std::unexpected(Failure{ErrorKind::type_error, "records of space " + space.name + " are " +
                                                            types::show(space.record_type()) + ", expected " +
                                                            types::show(wanted)});
}

std::unexpected<Failure> unknown_case(const store::Space& space, std::string_view attribute, std::string_view name) {
  return std::unexpected(
      Failure{ErrorKind::store_error, fmt::format("space {}: the {} of a record is {}, a case that this program's type "
                                                  "lacks; add it to the type's declaration",
                                                  space.name, attribute, name)});
}

// Returns the place in `own` of what the caller knows by this name, or -1.
int place_of_attribute(const store::Attribute& attribute, const types::Type* own) {
  int place = types::field_index(own, attribute.name);
  for (const std::string& former : attribute.former_names) place = std::max(place, types::field_index(own, former));
  return place;
}

}  // namespace

Reply RecordReplies::projected(const types::Type* wanted, const types::Type* own, data::Datum record,
                               std::span<const store::Label> dropped) const {
  if (wanted == own) return record;
  std::vector<data::Datum> fields(wanted->args.size());
  for (std::uint32_t i = 0; i < fields.size(); ++i) {
    std::uint32_t number = 0;
    const store::Attribute* const attribute = find_attribute(space_, wanted->names[i], number);
    const int place = attribute ? place_of_attribute(*attribute, own) : -1;
    const auto old = std::ranges::find(dropped, wanted->names[i], &store::Label::name);
    const bool has_old = old != dropped.end();
    const types::Type* const stored = place >= 0 ? own->args[place] : has_old ? old->value.type : nullptr;
    if (stored && data::are_related(wanted->args[i], stored)) {
      auto field = data::recast(wanted->args[i], stored, place >= 0 ? record.items[place] : old->value.items[0]);
      if (!field) return unknown_case(space_, wanted->names[i], field.error());
      fields[i] = std::move(*field);
    } else {
      if (!std::ranges::contains(space_.dropped, wanted->names[i])) return other_record_type(space_, wanted);
      return std::unexpected(Failure{
          ErrorKind::store_error,
          fmt::format("space {}: this program's records have the attribute {}, which was dropped; remove it from the "
                      "program's fs.addSpace, or read its old values in a sandbox with fs.at",
                      space_.name, wanted->names[i])});
    }
  }
  return data::Datum::of_items(std::move(fields));
}

Reply RecordReplies::shaped(const types::Type* wanted, const types::Type* own, data::Datum record,
                            std::span<const store::Label> dropped) const {
  if (!wanted || wanted->kind == types::TypeKind::none) return data::Datum();
  if (wanted->kind == types::TypeKind::any) return data::Datum::of_box(own, std::move(record));
  const types::Type* const held = types::without_none(wanted);
  if (held->kind != types::TypeKind::record) return other_record_type(space_, wanted);
  auto fitted = projected(held, own, std::move(record), dropped);
  return !fitted || held == wanted ? fitted : data::Datum::of_box(held, std::move(*fitted));
}

bool RecordReplies::has_dropped(const types::Type* wanted) const {
  return wanted && std::ranges::any_of(types::without_none(wanted)->names, [&](std::string_view name) {
           return std::ranges::count(space_.dropped, name) > 0;
         });
}

bool RecordReplies::is_outdated(const types::Type* wanted, const types::Type* own) const {
  return wanted && own != types::without_none(wanted) && own != space_.record_type();
}

Reply RecordReplies::all_shaped(const types::Type* wanted, const types::Type* own, std::vector<Found> all) const {
  if (!all.empty() && is_outdated(wanted, own)) return other_record_type(space_, own);
  const bool wants_dropped = has_dropped(wanted);
  std::vector<data::Datum> items(all.size());
  for (std::size_t first = 0; first < all.size(); first += store::page_records_max) {
    const std::span<Found> some = std::span(all).subspan(first, std::min(store::page_records_max, all.size() - first));
    std::vector<store::KeyInView> past;
    for (const Found& each : some)
      if (wants_dropped && each.record && each.at != 0)
        past.push_back({space_.id, each.record->items[0], {call_.view.branch, each.at, call_.view.may_be_stale}});
    auto dropped = past.empty() ? std::vector<std::vector<store::Label>>() : store_.dropped_values(past);
    if (!dropped) {
      Failure failure = failure_of(dropped.error());
      failure.message =
          "space " + space_.name + ": the old values of a dropped attribute cannot be read: " + failure.message;
      return std::unexpected(std::move(failure));
    }
    dropped->resize(past.size());
    for (std::size_t i = 0, next = 0; i < some.size(); ++i) {
      std::optional<data::Datum>& record = some[i].record;
      if (!record) continue;
      const bool was_asked_for = wants_dropped && some[i].at != 0;
      auto fitted = shaped(wanted, own, std::move(*record),
                           was_asked_for ? std::span((*dropped)[next++]) : std::span<store::Label>());
      if (!fitted) return fitted;
      items[first + i] = std::move(*fitted);
    }
  }
  return data::Datum::of_items(std::move(items));
}

Reply RecordReplies::one_shaped(const types::Type* wanted, const types::Type* own, Found found) const {
  if (!found.record) return data::Datum();
  if (found.at == 0 && !is_outdated(wanted, own)) return shaped(wanted, own, std::move(*found.record), {});
  auto list = all_shaped(wanted, own, {std::move(found)});
  return list ? std::move(list->items[0]) : list;
}

Reply RecordReplies::record(std::optional<store::Record> found) const {
  return found ? one_shaped(call_.result_type, found->type, {std::move(found->value), call_.view.at}) : data::Datum();
}

Reply RecordReplies::written(std::optional<store::Record> record) const {
  Reply reply = record ? shaped(call_.result_type, record->type, std::move(record->value), {}) : data::Datum();
  if (!reply) reply.error().message += "; the write itself has been made";
  return reply;
}

Reply RecordReplies::changed(const types::Type* wanted, const types::Type* own,
                             std::optional<data::Datum> record) const {
  return one_shaped(wanted, own, {std::move(record)});
}

Reply RecordReplies::history(const types::Type* wanted, store::Versions& page) const {
  std::vector<Found> all(page.versions.size());
  std::ranges::transform(page.versions, all.begin(), [](store::Version& each) {
    return Found{std::move(each.record), each.stamp};
  });
  return all_shaped(wanted, page.type, std::move(all));
}

Reply RecordReplies::records(store::Records found) const {
  const types::Type* const list = call_.result_type;
  if (!list || list->kind != types::TypeKind::list) return other_record_type(space_, found.type);
  if (list->args[0] == found.type) return compact_list_of(std::move(found));
  if (found.type != space_.record_type()) return other_record_type(space_, found.type);
  std::vector<Found> all;
  all.reserve(found.count);
  for (data::Datum& each : found.decoded()) all.push_back({std::move(each), call_.view.at});
  return all_shaped(list->args[0], found.type, std::move(all));
}

data::Datum compact_list_of(store::Records found) {
  data::Buffer* const bodies = data::Buffer::adopt(std::move(found.bodies));
  return {.kind = data::DatumKind::compact_list,
          .integer = static_cast<std::int64_t>(found.count),
          .text = {bodies, {bodies->bytes, bodies->size_bytes}},
          .type = found.type};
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
