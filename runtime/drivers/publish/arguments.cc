#include "runtime/drivers/publish/arguments.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::runtime::publish {
namespace {

using data::Datum;
using data::ReadValue;

void add_argument(Datum& arguments, std::string_view name, const types::Type* type, Datum value) {
  const bool is_boxed = type->kind == types::TypeKind::any || type->kind == types::TypeKind::union_ ||
                        type->kind == types::TypeKind::none;
  arguments.items.push_back(Datum::of_text(name));
  arguments.items.push_back(is_boxed ? std::move(value) : Datum::of_box(type, std::move(value)));
}

// `read(parameter, i)` converts the value that was given for `names[i]`. It returns nothing if that counts as absent.
template <class Read>
ReadValue match_arguments(const Route& route, const std::vector<std::string_view>& names, Read read) {
  for (const std::string_view name : names) {
    if (std::ranges::count(route.parameters, name, &Parameter::name) > 0) continue;
    std::vector<std::string_view> known(route.parameters.size());
    std::ranges::transform(route.parameters, known.begin(),
                           [](const Parameter& each) { return std::string_view(each.name); });
    return std::unexpected(fmt::format("{} has no parameter `{}`; it takes {}", route.name, name.substr(0, 100),
                                       known.empty() ? "none" : fmt::to_string(fmt::join(known, ", "))));
  }
  Datum arguments = Datum::of_pairs({});
  for (const Parameter& parameter : route.parameters) {
    if (std::ranges::count(names, parameter.name) > 1) return std::unexpected(parameter.name + ": it is given twice");
    const auto given = std::ranges::find(names, parameter.name);
    std::optional<ReadValue> value = given == names.end() ? std::nullopt : read(parameter, given - names.begin());
    if (!value && parameter.is_required())
      return std::unexpected(
          fmt::format("{}: expected {}, but it is missing", parameter.name, types::show(parameter.type)));
    if (value && !*value) return *value;
    if (value || !parameter.fallback)
      add_argument(arguments, parameter.name, parameter.type, value ? std::move(**value) : Datum());
  }
  return arguments;
}

}  // namespace

ReadValue arguments_of_query(const Route& route, const data::QueryPairs& pairs, bool is_of_form) {
  std::vector<std::string_view> names(pairs.size());
  std::ranges::transform(pairs, names.begin(), [](const data::QueryPair& pair) { return std::string_view(pair.name); });
  return match_arguments(route, names, [&](const Parameter& parameter, std::size_t at) -> std::optional<ReadValue> {
    const bool is_optional = parameter.type->kind == types::TypeKind::union_ &&
                             types::is_subset(types::basic(types::TypeKind::none), parameter.type);
    if (is_of_form && is_optional && pairs[at].value.empty()) return Datum();
    ReadValue value = data::read_parameter(parameter.type, pairs[at].value, parameter.name);
    // A form also sends the fields that were left empty.
    if (!value && pairs[at].value.empty()) return std::nullopt;
    return value;
  });
}

ReadValue arguments_of_body(const Route& route, std::string_view body) {
  ReadValue tree = data::read_json_tree(body.empty() ? "{}" : body);
  if (!tree) return std::unexpected(tree.error() + "; send the arguments as a JSON object, or in the query");
  if (tree->kind != data::DatumKind::pairs) return std::unexpected("the body must be a JSON object of the arguments");
  std::vector<std::string_view> names(tree->items.size() / 2);
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = tree->items[2 * i].text.view();
  return match_arguments(route, names, [&](const Parameter& parameter, std::size_t at) {
    return std::optional(data::json_tree_as(parameter.type, tree->items[2 * at + 1], parameter.name));
  });
}

ReadValue message_of_body(const Route& route, std::string_view body) {
  ReadValue message = data::read_json_tree(body);
  if (message) message = data::json_tree_as(route.type, *message, "message");
  if (!message) return message;
  Datum arguments = Datum::of_pairs({});
  add_argument(arguments, "", route.type, std::move(*message));
  return arguments;
}

}  // namespace m31::runtime::publish
