#include "store/records/predicate.h"

#include <algorithm>
#include <cmath>

#include "kernel/data/order.h"
#include "kernel/data/shape.h"
#include "kernel/data/varint.h"
#include "store/lmdb/key.h"
#include "store/records/record.h"

namespace m31::store {
namespace {

// The least bytes after all that begin with `prefix`; empty when there are none.
std::string successor(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

bool is_unordered(const data::Datum& value) {
  if (value.kind == data::DatumKind::boxed) return is_unordered(value.items[0]);
  return value.kind == data::DatumKind::none || (value.kind == data::DatumKind::real && std::isnan(value.real));
}

[[gnu::noinline]] bool holds_decoded(const Condition& condition, const types::Type* type, std::string_view field) {
  const data::Datum& wanted = condition.value;
  const auto value = data::decode(type, field, decoded_bytes_max);
  if (!value) return false;
  if (condition.comparison == Comparison::equal) return data::equal(*value, wanted);
  return !is_unordered(*value) && !is_unordered(wanted) &&
         satisfies(data::compare(*value, wanted) <=> 0, condition.comparison);
}

bool holds(const Condition& condition, const types::Type* type, std::string_view field) {
  if (std::uint64_t number = 0; type->kind == types::TypeKind::int_ && data::read_varint(field, number))
    return satisfies(data::unzigzag(number) <=> condition.value.integer, condition.comparison);
  if (std::string_view text; type->kind == types::TypeKind::string && data::read_sized(field, text))
    return satisfies(text <=> condition.value.text.view(), condition.comparison);
  return holds_decoded(condition, type, field);
}

Error unknown_attribute(const Space& space, const std::string& name) {
  std::string names = space.key.name;
  for (const Attribute& known : space.attributes) names += ", " + known.name;
  return {ErrorCode::bad_record, "space " + space.name + " has no attribute " + name + "; it has " + names};
}

}  // namespace

bool satisfies(std::partial_ordering order, Comparison comparison) {
  switch (comparison) {
    case Comparison::equal:
      return std::is_eq(order);
    case Comparison::less:
      return std::is_lt(order);
    case Comparison::less_equal:
      return std::is_lteq(order);
    case Comparison::greater:
      return std::is_gt(order);
    case Comparison::greater_equal:
      return std::is_gteq(order);
  }
  return false;
}

Result<void> Predicate::assign(const KnownSpace& space, const std::vector<Condition>& conditions) {
  space_ = &space;
  terms_.clear();
  keys_ = {};
  index_ranges_.clear();
  for (const Condition& condition : conditions) {
    const int index = types::field_index(space.record_type, condition.attribute);
    if (index < 0) return std::unexpected(unknown_attribute(space.space, condition.attribute));
    const auto field = static_cast<std::size_t>(index);
    if (!data::fits(space.field_types[field], condition.value))
      return std::unexpected(
          in_space(space, ErrorCode::bad_record,
                   condition.attribute + ": " + data::misfit(space.field_types[field], condition.value)));
    terms_.push_back({field, &condition});
    if (field == 0 || space.space.attributes[field - 1].queryable) narrow(terms_.back());
  }
  std::erase_if(index_ranges_, [&](const FieldRange& range) {
    const auto attribute = static_cast<std::uint32_t>(range.field - 1);
    // The index has no entries for the value that an added attribute has in older records.
    return space.is_added(attribute) && std::ranges::all_of(terms_, [&](const Term& term) {
             return term.field != range.field ||
                    holds(*term.condition, space.field_types[term.field], space.initial(attribute));
           });
  });
  return {};
}

void Predicate::narrow(const Term& term) {
  auto found = std::ranges::find(index_ranges_, term.field, &FieldRange::field);
  FieldRange& range = term.field == 0 ? keys_ : found == index_ranges_.end() ? index_ranges_.emplace_back() : *found;
  range.field = term.field;
  if (range.point) return;
  const Comparison comparison = term.condition->comparison;
  if (comparison == Comparison::equal) {
    range.from.clear();
    append_key(space_->field_types[term.field], term.condition->value, range.from);
    apply_budget(range.from, 0);
    range.to.clear();
    range.point = &term.condition->value;
    return;
  }
  std::string bound;
  append_key(space_->field_types[term.field], term.condition->value, bound);
  // Long values are in order only as far as they are kept.
  const bool is_exact = bound.size() <= component_prefix_bytes;
  if (!is_exact) bound.resize(component_prefix_bytes);
  if (comparison == Comparison::greater || comparison == Comparison::greater_equal) {
    range.from =
        std::max({range.from, bound, is_exact && comparison == Comparison::greater ? successor(bound) : bound});
    return;
  }
  if (!is_exact || comparison == Comparison::less_equal) bound = successor(bound);
  if (range.to.empty() || (!bound.empty() && bound < range.to)) range.to = bound;
}

[[gnu::flatten]] bool Predicate::matches(std::span<const std::string_view> fields) const {
  return std::ranges::all_of(terms_, [&](const Term& term) {
    return holds(*term.condition, space_->field_types[term.field], fields[term.field]);
  });
}

}  // namespace m31::store
