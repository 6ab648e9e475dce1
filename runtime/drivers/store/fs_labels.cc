#include "runtime/drivers/store/fs_labels.h"

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/named_values.h"
#include "store/records/labels.h"

namespace m31::runtime {
namespace {

std::expected<store::Subject, Failure> labeled_subject(const std::vector<store::Space>& spaces, const Call& call) {
  if (call.operation.ends_with("File")) return store::Subject{.path = stored_path(call.args[0].text.view())};
  const auto query = query_of(spaces, call);
  auto key = query ? key_of(*query, "label") : std::unexpected(query.error());
  if (!key) return std::unexpected(key.error());
  return store::Subject{.space = query->space->id, .key = std::move(*key)};
}

Reply labeled_reply(store::Store& store, const std::vector<store::Space>& spaces, const data::Datum& asked) {
  const auto conditions = label_conditions_of(asked);
  if (!conditions) return std::unexpected(conditions.error());
  const auto found = store.labeled(*conditions);
  if (!found) return std::unexpected(failure_of(found.error()));
  std::vector<data::Datum> rows;
  for (const store::Subject& each : *found) {
    if (!each.path.empty()) {
      const data::Datum path =
          data::Datum::of_box(types::basic(types::TypeKind::string), data::Datum::of_text(std::string_view(each.path)));
      rows.push_back(data::Datum::of_items({data::Datum::of_text(""), path}));
    } else if (each.space < spaces.size()) {  // Otherwise the space is newer than this call.
      rows.push_back(
          data::Datum::of_items({data::Datum::of_text(std::string_view(spaces[each.space].name)), each.key}));
    }
  }
  return data::Datum::of_items(std::move(rows));
}

}  // namespace

std::expected<std::vector<store::Label>, Failure> labels_of(const data::Datum& boxed) {
  auto labels = named_values(boxed, "`labels`");
  if (const auto fault = labels ? store::fault_of_labels(*labels) : std::nullopt)
    return std::unexpected(Failure{ErrorKind::value_error, fault->message});
  return labels;
}

std::expected<std::vector<store::Condition>, Failure> label_conditions_of(const data::Datum& boxed) {
  using enum store::Comparison;
  const auto asked = named_values(boxed, "a search by label");
  if (!asked) return std::unexpected(asked.error());
  std::vector<store::Condition> conditions;
  for (const auto& [name, value] : *asked) {
    const types::TypeKind kind = value.type ? value.type->kind : types::TypeKind::none;
    const bool is_tuple = kind == types::TypeKind::tuple && value.type->args.size() == 3;
    if (kind != types::TypeKind::range && !is_tuple) {
      conditions.push_back({name, value});
      continue;
    }
    const std::vector<data::Datum>& parts = value.items[0].items;
    const auto end = [&, type = value.type](std::size_t i) {
      return parts[i].kind == data::DatumKind::boxed
                 ? parts[i]
                 : data::Datum::of_box(is_tuple ? type->args[i] : types::basic(types::TypeKind::int_), parts[i]);
    };
    conditions.push_back({name, end(0), greater_equal});
    conditions.push_back({name, end(1), is_tuple && parts[2].integer != 0 ? less_equal : less});
  }
  return conditions;
}

Reply label_operation(store::Store& store, const std::vector<store::Space>& spaces, const Call& call) {
  if (call.args.empty()) return wrong_arguments(call);
  if (call.operation == "fs.labeled") return labeled_reply(store, spaces, call.args[0]);
  const auto subject = labeled_subject(spaces, call);
  if (!subject) return std::unexpected(subject.error());
  if (call.operation.starts_with("fs.labels")) {
    auto labels = store.labels(*subject);
    return labels ? Reply(map_of(std::move(*labels))) : std::unexpected(failure_of(labels.error()));
  }
  if (call.operation.starts_with("fs.unlabel")) {
    const auto done = store.change(store::RemoveLabel{*subject, std::string(call.args.back().text.view())});
    return done ? Reply(data::Datum::of_bool(done->number > 0)) : std::unexpected(failure_of(done.error()));
  }
  auto labels = labels_of(call.args.back());
  if (!labels) return std::unexpected(labels.error());
  const auto done = store.change(store::SetLabels{*subject, std::move(*labels)});
  return done ? Reply() : std::unexpected(failure_of(done.error()));
}

}  // namespace m31::runtime
