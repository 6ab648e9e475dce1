#include "kernel/data/related_types.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <vector>

#include "kernel/data/moment.h"

namespace m31::data {
namespace {

using types::Type;
using types::TypeKind;

std::string_view without_module(std::string_view name) { return name.substr(name.rfind('.') + 1); }

class Extension {
 public:
  // The members of a union are encoded by their places, and a module's name takes part in their order.
  explicit Extension(bool keeps_member_order) : keeps_member_order_(keeps_member_order) {}

  bool holds(const Type* wide, const Type* narrow) {
    if (wide == narrow) return true;
    if (wide->kind != narrow->kind || wide->args.size() != narrow->args.size()) return false;
    switch (wide->kind) {
      case TypeKind::named:
        return holds_for_declared(wide, narrow);
      case TypeKind::union_:
        return keeps_member_order_ ? holds_for_all(wide->args, narrow->args)
                                   : std::ranges::all_of(narrow->args, [&](const Type* member) {
                                       return std::ranges::any_of(wide->args, [&](const Type* each) {
                                         return Extension(*this).holds(each, member);
                                       });
                                     });
      case TypeKind::tuple:
      case TypeKind::list:
      case TypeKind::map:
      case TypeKind::record:
        return std::ranges::equal(wide->names, narrow->names) && holds_for_all(wide->args, narrow->args);
      default:
        return false;
    }
  }

 private:
  bool holds_for_all(std::span<const Type* const> wide, std::span<const Type* const> narrow) {
    return std::ranges::equal(wide, narrow, [&](const Type* a, const Type* b) { return holds(a, b); });
  }

  bool holds_for_declared(const Type* wide, const Type* narrow) {
    if (without_module(wide->decl->name) != without_module(narrow->decl->name) ||
        wide->decl->is_sum != narrow->decl->is_sum || wide->constructors.size() < narrow->constructors.size() ||
        is_moment(wide) != is_moment(narrow))
      return false;
    if (!assumed_.emplace(wide, narrow).second) return true;  // The type is recursive.
    const auto is_same_case = [&](const types::Constructor& a, const types::Constructor& b) {
      return without_module(a.name) == without_module(b.name) && std::ranges::equal(a.fields, b.fields) &&
             holds_for_all(a.types, b.types);
    };
    return std::ranges::equal(wide->constructors.first(narrow->constructors.size()), narrow->constructors,
                              is_same_case);
  }

  bool keeps_member_order_;
  std::set<std::pair<const Type*, const Type*>> assumed_;
};

// Returns the name of a case that `to` lacks, or nothing.
std::string recast_in_place(const Type* to, const Type* from, Datum& value) {
  if (to == from || value.kind == DatumKind::none) return {};
  if (to->kind == TypeKind::union_) {
    const Type* const held = value.type;
    if (std::ranges::contains(to->args, held)) return {};
    const auto member = std::ranges::find_if(to->args, [&](const Type* each) { return are_related(each, held); });
    if (member == to->args.end()) return types::show(held);
    value.type = *member;
    return recast_in_place(*member, held, value.items[0]);
  }
  std::span<const Type*const> to_parts = to->args, from_parts = from->args;
  if (to->kind == TypeKind::named) {
    if (value.tag >= to->constructors.size())
      return fmt::format("{}.{}", without_module(from->decl->name), without_module(from->constructors[value.tag].name));
    to_parts = to->constructors[value.tag].types;
    from_parts = from->constructors[value.tag].types;
  }
  for (std::size_t i = 0; i < value.items.size(); ++i) {
    const std::size_t part = i % to_parts.size();
    if (std::string lacking = recast_in_place(to_parts[part], from_parts[part], value.items[i]); !lacking.empty())
      return lacking;
  }
  return {};
}

void collect_declared(const Type* type, std::vector<const Type*>& found) {
  for (const Type* const argument : type->args) collect_declared(argument, found);
  if (type->kind != TypeKind::named || is_moment(type) || types::is_set(type) || std::ranges::contains(found, type))
    return;
  found.push_back(type);
  for (const types::Constructor& each : type->constructors)
    for (const Type* const field : each.types) collect_declared(field, found);
}

std::string declaration_of(const Type* type) {
  std::vector<std::string> cases;
  for (const types::Constructor& each : type->constructors) {
    std::vector<std::string> fields(each.types.size());
    for (std::size_t i = 0; i < each.types.size(); ++i)
      fields[i] = (i < each.fields.size() ? std::string(each.fields[i]) + ": " : "") + types::show(each.types[i]);
    cases.push_back(type->decl->is_sum ? fmt::format("{}({})", without_module(each.name), fmt::join(fields, ", "))
                                       : fmt::format("{{{}}}", fmt::join(fields, ", ")));
  }
  return fmt::format("{} = {}", types::show(type), fmt::join(cases, " | "));
}

}  // namespace

bool extends(const Type* wide, const Type* narrow) { return Extension(false).holds(wide, narrow); }

bool extends_encoding(const Type* wide, const Type* narrow) { return Extension(true).holds(wide, narrow); }

std::expected<Datum, std::string> recast(const Type* to, const Type* from, Datum value) {
  if (std::string lacking = recast_in_place(to, from, value); !lacking.empty())
    return std::unexpected(std::move(lacking));
  return value;
}

std::string show_with_declarations(const Type* type) {
  std::vector<const Type*> declared;
  collect_declared(type, declared);
  std::vector<std::string> texts(declared.size());
  std::ranges::transform(declared, texts.begin(), declaration_of);
  return texts.empty() ? types::show(type) : fmt::format("{} ({})", types::show(type), fmt::join(texts, "; "));
}

}  // namespace m31::data
