#include "kernel/vm/value_verifier.h"

#include "kernel/base/cancel.h"
#include "kernel/base/memory.h"
#include "kernel/code/register_types.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/object_walk.h"

namespace m31::vm {
namespace {

using types::TypeKind;

constexpr std::uint32_t on_path_mark = 1;
// No two objects that have a slot begin within the same so many bytes.
constexpr std::size_t marked_bytes = 16;
// A few objects have several types, such as an empty list. With many, verifying could take quadratic time.
constexpr std::size_t repeated_parts_min = 100'000;

// An empty list has a spare slot if it remembers the columns of a table.
bool has_valid_columns(Slot list) {
  if (list_count(list) > 0 || !as<List>(list)->items) return true;
  const types::Type* const row = (object(list)->header & flag_ref_items) ? row_type_of_empty(list) : nullptr;
  return row && (row->kind == TypeKind::record || !types::field_names(row).empty());
}

// A closure may bring the variable in which it is stored. That cycle is harmless, because nothing that shows, compares
// or hashes a value looks into a closure.
bool is_brought_list(TypedObject value, std::size_t part) {
  if (object(value.slot)->kind() != ObjectKind::closure) return false;
  const auto& code = *static_cast<const code::FnCode*>(as<Closure>(value.slot)->code);
  return !code.brought.empty() && part == code.instance->brought_capture;
}

}  // namespace

std::uint32_t& ValueVerifier::mark_of(Slot slot) {
  if (!marks_) {
    const std::size_t count = static_cast<std::size_t>(heap_.bump - heap_.begin) / marked_bytes + 1;
    marks_.reset(static_cast<std::uint32_t*>(take_zeroed_memory(count * sizeof(std::uint32_t))));
  }
  return marks_.get()[static_cast<std::size_t>(as<char>(slot) - heap_.begin) / marked_bytes];
}

std::string_view ValueVerifier::problem_of_object(TypedObject value) {
  if (const std::string_view misfit = value.misfit(); !misfit.empty()) return misfit;
  const ObjectKind kind = object(value.slot)->kind();
  if (kind == ObjectKind::handle && !(earlier_ && earlier_->has_handle(as<Handle>(value.slot)->object, value.type)))
    return "a channel or sandbox with a type that it did not have";
  if (kind == ObjectKind::closure && earlier_ &&
      !earlier_->has_code(static_cast<const code::FnCode*>(as<Closure>(value.slot)->code)))
    return "a function that the fibril cannot reach";
  return kind == ObjectKind::list && !has_valid_columns(value.slot) ? "an empty table with invalid columns" : "";
}

std::string_view ValueVerifier::enter(TypedObject value) {
  if (!value.type->is_ref) return value.type->kind == TypeKind::never ? "a value of the type Never" : "";
  if (!value.slot) return code::admits_null(value.type) ? "" : "a missing value";
  const ObjectKind kind = object(value.slot)->kind();
  // The other kinds cannot be changed, and the types of their parts do not depend on `value.type`.
  const bool is_container = kind == ObjectKind::fixed || kind == ObjectKind::list || kind == ObjectKind::map;
  if (!is_container || size_bytes(object(value.slot)) < marked_bytes) {
    const std::string_view problem = problem_of_object(value);
    if (!problem.empty() || value.part_count() == 0) return problem;
  }
  std::uint32_t& mark = mark_of(value.slot);
  const std::uint32_t own_mark = (is_container ? value.type->id + 1 : 1) << 1;
  if (mark & on_path_mark) return "a value that contains itself";
  if (mark == own_mark || (mark != 0 && !further_types_.emplace(value.slot, value.type).second)) return {};
  if (const std::string_view problem = is_container ? problem_of_object(value) : ""; !problem.empty()) return problem;
  const std::size_t part_count = value.part_count();
  if (mark != 0) {
    share(value.slot);  // A change through one type must not be seen through the other.
    repeated_parts_ += part_count + 1;
    if (repeated_parts_ > repeated_parts_min + static_cast<std::size_t>(heap_.bump - heap_.begin))
      return "too many values with several types";
  }
  if (mark == 0) mark = own_mark;
  if (part_count == 0) return {};
  mark |= on_path_mark;
  cancellable_work(sizeof(Slot) * part_count);
  path_.push_back({value, 0, part_count});
  return {};
}

std::string_view ValueVerifier::problem_of(TypedObject root) {
  std::string_view problem = enter(root);
  std::vector<TypedObject> further_roots;
  while (problem.empty() && !(path_.empty() && further_roots.empty())) {
    if (path_.empty()) {
      problem = enter(further_roots.back());
      further_roots.pop_back();
    } else if (Visit& visit = path_.back(); is_brought_list(visit.value, visit.next_part)) {
      further_roots.push_back(visit.value.part(visit.next_part++));
    } else if (visit.next_part < visit.part_count) {
      problem = enter(visit.value.part(visit.next_part++));
    } else {
      mark_of(visit.value.slot) &= ~on_path_mark;
      path_.pop_back();
    }
  }
  return problem;
}

}  // namespace m31::vm
