#include "runtime/drivers/store/file_placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/store/fs_labels.h"
#include "runtime/drivers/store/named_values.h"
#include "store/records/labels.h"

namespace m31::runtime {
namespace {

using data::Datum;
using types::TypeKind;

constexpr std::string_view how_to_select =
    R"(select files by a pattern such as "/corpus/**", or by labels such as {topic: "physics"})";

std::unexpected<Failure> bad_rule(std::string message) {
  return std::unexpected(Failure{ErrorKind::value_error, std::move(message)});
}

// A rule is identified by its pattern, so different spellings of a path are reduced to one.
std::expected<std::string, Failure> rule_pattern(std::string_view written) {
  if (written.empty()) return bad_rule(fmt::format("the pattern of a rule is empty; {}", how_to_select));
  if (written.size() > store::path_bytes_max || written.contains('\0'))
    return bad_rule(fmt::format("the pattern of a rule can have at most {} bytes, and no NUL", store::path_bytes_max));
  // A `..` within braces only applies to its own alternative.
  std::string pattern = written.contains('{') && written.contains("..") ? std::string(written) : stored_path(written);
  if (written.ends_with('/') || pattern == "/")
    return bad_rule(fmt::format(R"(the pattern "{}" matches no file; write "{}/**" for all files below it)", written,
                                pattern == "/" ? "" : pattern));
  if (const auto read = PathPattern::read(pattern); !read)
    return bad_rule(fmt::format("cannot make a rule for {}: {}", written, read.error()));
  return pattern;
}

std::expected<store::Placement, Failure> rule_selecting(const Datum& files) {
  if (holds_kind(files, TypeKind::string)) {
    auto pattern = rule_pattern(files.items[0].text.view());
    if (!pattern) return std::unexpected(pattern.error());
    return store::Placement{.pattern = std::move(*pattern)};
  }
  auto conditions = label_conditions_of(files);
  if (!conditions)
    return std::unexpected(Failure{
        ErrorKind::type_error,
        fmt::format("a rule cannot select files by a value of type {}; {}", types::show(files.type), how_to_select)});
  if (conditions->empty()) return bad_rule(fmt::format("this rule names no label; {}", how_to_select));
  for (const store::Condition& condition : *conditions) {
    const store::Label label{condition.attribute, condition.value};
    if (const auto fault = store::fault_of_labels({&label, 1})) return bad_rule(fault->message);
  }
  return store::Placement{.conditions = std::move(*conditions)};
}

// Returns what is wrong with the option, or an empty string.
std::string read_rule_option(const store::Label& option, store::Placement& rule) {
  const auto& [name, value] = option;
  if (name == "on") {
    if (!holds_kind(value, TypeKind::string)) return R"(takes the label or the name of a member, as in {on: "ssd"})";
    rule.on = value.items[0].text.view();
    return {};
  }
  if (name != "failures") return "is unknown; the options are `failures` and `on`";
  const std::int64_t failures = holds_kind(value, TypeKind::int_) ? value.items[0].integer : -1;
  if (failures < 0 || failures > store::block_failures_max)
    return fmt::format("takes an Int from 0 to {}, which is one less than the number of copies",
                       store::block_failures_max);
  rule.failures = static_cast<std::uint32_t>(failures);
  return {};
}

// Returns a range in the form in which label_conditions_of takes it.
Datum range_between(const Datum& from, const store::Condition& upper) {
  const Datum& to = upper.value;
  const bool includes_end = upper.comparison == store::Comparison::less_equal;
  if (holds_kind(from, TypeKind::int_) && holds_kind(to, TypeKind::int_) && !includes_end)
    return Datum::of_box(types::basic(TypeKind::range), Datum::of_items({from.items[0], to.items[0]}));
  const types::Type* const any = types::basic(TypeKind::any);
  return Datum::of_box(types::tuple_of(std::array{any, any, types::basic(TypeKind::boolean)}),
                       Datum::of_items({from, to, Datum::of_bool(includes_end)}));
}

Datum files_selected_by(const store::Placement& rule) {
  const types::Type* const string = types::basic(TypeKind::string);
  if (!rule.pattern.empty()) return Datum::of_box(string, Datum::of_text(std::string_view(rule.pattern)));
  const auto is_upper = [](const store::Condition& each) {
    return each.comparison == store::Comparison::less || each.comparison == store::Comparison::less_equal;
  };
  std::map<std::string, Datum> values;
  for (const store::Condition& each : rule.conditions)
    if (!is_upper(each)) values[each.attribute] = each.value;
  for (const store::Condition& each : rule.conditions)
    if (is_upper(each)) values[each.attribute] = range_between(values[each.attribute], each);
  std::vector<store::Label> labels;
  labels.reserve(values.size());
  for (auto& [name, value] : values) labels.push_back({name, std::move(value)});
  return Datum::of_box(types::map_of(string, types::basic(TypeKind::any)), map_of(std::move(labels)));
}

}  // namespace

std::expected<store::Placement, Failure> placement_of(const Datum& files, const Datum& options) {
  auto rule = rule_selecting(files);
  if (!rule) return rule;
  const auto given = named_values(options, "the options of fs.place");
  if (!given) return std::unexpected(given.error());
  for (const store::Label& option : *given)
    if (const std::string wrong = read_rule_option(option, *rule); !wrong.empty())
      return bad_rule(fmt::format("the option `{}` of fs.place {}", option.name, wrong));
  return rule;
}

Datum placement_rows(std::span<const store::Placement> rules) {
  std::vector<Datum> rows(rules.size());
  std::ranges::transform(rules, rows.begin(), [](const store::Placement& rule) {
    return Datum::of_items(
        {files_selected_by(rule), Datum::of_int(rule.failures), Datum::of_text(std::string_view(rule.on))});
  });
  return Datum::of_items(std::move(rows));
}

Datum extent_rows(std::vector<store::Extent> extents) {
  std::vector<Datum> rows(extents.size());
  std::ranges::transform(extents, rows.begin(), [](store::Extent& extent) {
    std::ranges::sort(extent.holders);
    std::vector<Datum> nodes(extent.holders.size());
    std::ranges::transform(extent.holders, nodes.begin(), [](std::string_view name) { return Datum::of_text(name); });
    return Datum::of_items({Datum::of_int(static_cast<std::int64_t>(extent.begin)),
                            Datum::of_int(static_cast<std::int64_t>(extent.end)), Datum::of_items(std::move(nodes))});
  });
  return Datum::of_items(std::move(rows));
}

}  // namespace m31::runtime
