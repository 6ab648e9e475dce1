#include "kernel/vm/convert.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/cancel.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/data/read_text.h"
#include "kernel/data/set.h"
#include "kernel/data/typed_json.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {

using data::Datum;
using data::DatumKind;
using types::Type;
using types::TypeKind;

namespace {

constexpr unsigned converted_levels_max = 5'000;
constexpr std::size_t duration_bytes_max = 64;

// Where a value did not fit: the deepest place that was reached last.
struct Misfit {
  std::vector<std::string> path;           // innermost first
  const Type* wanted = nullptr;
  std::string found, advice;
};

class Fitting {
 public:
  Casting casting = Casting::strict;
  Misfit misfit;
  std::size_t made_bytes = 0;

  bool fits(const Type* from, const Datum& value, const Type* to, Datum& result, unsigned level) {
    if (level > converted_levels_max) return fail(from, value, to);
    made_bytes += sizeof(Datum);
    cancellable_work(sizeof(Datum), made_bytes);
    if (value.kind == DatumKind::boxed) return fits(value.type, value.items[0], to, result, level + 1);
    if (from->kind == TypeKind::any || from->kind == TypeKind::union_) from = types::basic(TypeKind::none);
    if (to->kind == TypeKind::any || to->kind == TypeKind::union_) return fits_member(from, value, to, result, level);
    if (from == to) {
      result = value;
      return true;
    }
    if (from->kind == TypeKind::int_ && to->kind == TypeKind::float_) {
      result = Datum::of_float(static_cast<double>(value.integer));
      return true;
    }
    if (from->kind == TypeKind::list && to->kind == TypeKind::list) {
      result = Datum::of_items({});
      for (std::size_t i = 0; i < value.items.size(); ++i)
        if (!fits(from->args[0], value.items[i], to->args[0], result.items.emplace_back(), level + 1))
          return inside([i] { return "item " + std::to_string(i); });
      return true;
    }
    if (types::is_set(from) && !types::is_set(to)) return fits(types::list_of(from->args[0]), data::list_of_set(value), to, result, level + 1);
    if (from->kind == TypeKind::list && types::is_set(to)) {
      if (!fits(from, value, types::list_of(to->args[0]), result, level + 1)) return false;
      result = data::set_of_list(std::move(result));
      return true;
    }
    if (from->kind == TypeKind::map && to->kind == TypeKind::map) {
      result = Datum::of_pairs({});
      for (std::size_t i = 0; i < value.items.size(); ++i)
        if (!fits(from->args[i % 2], value.items[i], to->args[i % 2], result.items.emplace_back(), level + 1) &&
            !(i % 2 == 0 && fits_as_key(value.items[i], to->args[0], result.items.back())))
          return inside([&] { return "key " + data::show(from->args[0], value.items[i / 2 * 2]); });
      return true;
    }
    const bool is_array = casting == Casting::reading && from->kind == TypeKind::list;   // JSON has no tuples.
    if ((from->kind == TypeKind::tuple || is_array) && to->kind == TypeKind::tuple && value.items.size() == to->args.size()) {
      result = Datum::of_items({});
      for (std::size_t i = 0; i < value.items.size(); ++i)
        if (!fits(from->args[is_array ? 0 : i], value.items[i], to->args[i], result.items.emplace_back(), level + 1))
          return inside([i] { return "item " + std::to_string(i); });
      return true;
    }
    // The cell of a table is also the text that stood there.
    if (const data::CellFormat format = data::format_of_cell(from, value); format && from->kind != TypeKind::string && (to->kind == TypeKind::string || data::is_moment(to))) {
      const bool is_number = from->kind == TypeKind::int_ || from->kind == TypeKind::float_;
      if (casting == Casting::lenient || is_number || (data::keeps_text(format) && to->kind == TypeKind::string))
        return fits(types::basic(TypeKind::string), Datum::of_text(data::cell_text(from, value)), to, result, level + 1) || fail(from, value, to);
    }
    if (from->kind == TypeKind::string && data::is_moment(to)) {
      if (casting != Casting::reading && data::is_doubtful(data::format_of_cell(from, value)))
        return fail(from, value, to);
      const bool takes_spellings = casting == Casting::reading || (casting == Casting::lenient && value.tag);
      std::optional<Datum> moment = takes_spellings ? data::read_moment(to, value.text.view()) : data::moment_of(to, value.text.view());
      if (moment) return result = std::move(*moment), true;
      fail(from, value, to);
      if (takes_spellings) misfit.advice = data::moment_advice(to, value.text.view());
      return false;
    }
    if (casting == Casting::lenient && from->kind == TypeKind::string && value.tag && to->kind == TypeKind::boolean)
      if (const auto truth = data::read_bool(value.text.view())) return result = Datum::of_bool(*truth), true;
    if (casting == Casting::lenient && from->kind == TypeKind::string && (to->kind == TypeKind::int_ || to->kind == TypeKind::float_))
      if (const auto number = spelt_number(value.text.view(), data::format_of_cell(from, value)))
        return fits(number->type, read(number->type, number->value), to, result, level + 1);
    if (casting != Casting::strict && from->kind == TypeKind::string && to->kind == TypeKind::duration && value.text.view().size() <= duration_bytes_max)
      if (auto duration = data::read_text(value.text.view(), {}, to)) return result = std::move(duration->value), true;
    if (from->kind == TypeKind::string && to->kind == TypeKind::bytes && fits_as_key(value, to, result)) return true;   // JSON has them in base64.
    if (from->kind == TypeKind::named && to->kind == TypeKind::named && from->decl == to->decl) return fits_declared(from, value, to, result, level);
    auto wanted = types::field_names(to);
    if (!wanted.empty() && from->kind == TypeKind::record && from->names.size() == wanted.size()) {
      auto want = field_types(to, 0);
      result = Datum::of_items({});
      for (std::size_t i = 0; i < wanted.size(); ++i) {
        auto at = static_cast<std::size_t>(std::find(from->names.begin(), from->names.end(), wanted[i]) - from->names.begin());
        if (at == from->names.size()) return fail(from, value, to);
        if (!fits(from->args[at], value.items[at], want[i], result.items.emplace_back(), level + 1))
          return inside([&] { return "field `" + std::string(wanted[i]) + "`"; });
      }
      return true;
    }
    if (!wanted.empty() && from->kind == TypeKind::map && from->args[0]->kind == TypeKind::string)
      return fits_entries(from, value, wanted, field_types(to, 0), result, level);
    if (casting != Casting::strict && is_sum(to) && from->kind == TypeKind::map && from->args[0]->kind == TypeKind::string)
      return fits_case(from, value, to, result, level);
    if (const auto names = types::field_names(from); !names.empty() && to->kind == TypeKind::map) return fits_map(from, value, to, names, result, level);
    return fail(from, value, to);
  }

 private:
  bool fail(const Type* from, const Datum& value, const Type* to) {
    misfit.path.clear();
    misfit.advice.clear();
    misfit.wanted = to;
    const bool simple = from->args.empty() && from->kind != TypeKind::named;
    misfit.found = simple && from->kind != TypeKind::none ? types::show(from) + " " + data::show(from, value) : types::show(from);
    if (misfit.found.size() > 80) misfit.found = types::show(from);
    return false;
  }

  template <class Name>
  bool inside(Name name) {
    if (misfit.path.size() < 20) misfit.path.push_back(name());
    return false;
  }

  bool fits_member(const Type* from, const Datum& value, const Type* to, Datum& result, unsigned level) {
    if (from->kind == TypeKind::none) {
      result = Datum();
      return to->kind == TypeKind::any || types::is_subset(from, to) || fail(from, value, to);
    }
    if (to->kind == TypeKind::any || types::is_subset(from, to)) {
      result = Datum::of_box(from, value);
      return true;
    }
    if (from->kind == TypeKind::string && data::is_missing_format(static_cast<data::CellFormat>(value.tag)) && types::is_subset(types::basic(TypeKind::none), to)) {
      result = Datum();
      return true;
    }
    // If a member of the union fits without a conversion, it is preferred.
    if (casting != Casting::strict && types::without_none(to)->kind == TypeKind::union_) {
      const Casting asked = std::exchange(casting, Casting::strict);
      const bool does_fit = fits_member(from, value, to, result, level);
      casting = asked;
      if (does_fit) return true;
    }
    std::size_t tried = 0;
    for (const Type* member : to->args) {
      if (member->kind == TypeKind::none) continue;
      ++tried;
      Datum held;
      if (!fits(from, value, member, held, level + 1)) continue;
      result = Datum::of_box(member, std::move(held));
      return true;
    }
    // With one member beside None, what did not fit it is the better message.
    return tried == 1 ? false : fail(from, value, to);
  }

  // Tree[Any] to Tree[Int]: field by field.
  bool fits_declared(const Type* from, const Datum& value, const Type* to, Datum& result, unsigned level) {
    if (value.tag >= from->constructors.size() || value.tag >= to->constructors.size()) return fail(from, value, to);
    const auto have = field_types(from, value.tag), want = field_types(to, value.tag);
    if (have.size() != want.size() || have.size() != value.items.size()) return fail(from, value, to);
    result = Datum::of_items({});
    result.tag = value.tag;
    for (std::size_t i = 0; i < have.size(); ++i)
      if (!fits(have[i], value.items[i], want[i], result.items.emplace_back(), level + 1))
        return inside([&] { return "field `" + std::string(to->constructors[value.tag].fields[i]) + "`"; });
    return true;
  }

  // A record's fields by their names.
  bool fits_map(const Type* from, const Datum& value, const Type* to, std::span<const std::string_view> names, Datum& result, unsigned level) {
    const auto have = field_types(from, 0);
    result = Datum::of_pairs({});
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (!fits(types::basic(TypeKind::string), Datum::of_text(names[i]), to->args[0], result.items.emplace_back(), level + 1)) return false;
      if (!fits(have[i], value.items[i], to->args[1], result.items.emplace_back(), level + 1))
        return inside([&] { return "field `" + std::string(names[i]) + "`"; });
    }
    return true;
  }

  // toJson writes a case of a sum type as an object whose key `type` has the name of the case.
  bool fits_case(const Type* from, const Datum& value, const Type* to, Datum& result, unsigned level) {
    constexpr std::string_view key[] = {"type"};
    const Type* const string[] = {types::basic(TypeKind::string)};
    Datum name;
    if (!fits_entries(from, value, key, string, name, level)) return false;
    const auto found = std::ranges::find(to->constructors, name.items[0].text.view(), &types::Constructor::name);
    if (found == to->constructors.end()) {
      fail(string[0], name.items[0], to);
      for (const types::Constructor& each : to->constructors) misfit.advice += (misfit.advice.empty() ? "; its cases are " : ", ") + std::string(each.name);
      return inside([] { return "key `type`"; });
    }
    if (!fits_entries(from, value, found->fields, found->types, result, level)) return false;
    result.tag = static_cast<std::uint32_t>(found - to->constructors.begin());
    return true;
  }

  // JSON writes every key as a string.
  bool fits_as_key(const Datum& key, const Type* to, Datum& result) const {
    if (casting != Casting::reading || key.kind != DatumKind::text) return false;
    auto parsed = data::read_parameter(to, key.text.view(), "key");
    if (parsed) result = std::move(*parsed);
    return parsed.has_value();
  }

  bool fits_entries(const Type* from, const Datum& value, std::span<const std::string_view> wanted, std::span<const Type* const> want, Datum& result,
                    unsigned level) {
    result = Datum::of_items(std::vector<Datum>(wanted.size()));
    std::vector<bool> given(wanted.size());
    for (std::size_t e = 0; e + 1 < value.items.size(); e += 2) {
      auto i = static_cast<std::size_t>(std::find(wanted.begin(), wanted.end(), value.items[e].text.view()) - wanted.begin());
      if (i == wanted.size()) continue;
      given[i] = true;
      if (!fits(from->args[1], value.items[e + 1], want[i], result.items[i], level + 1))
        return inside([&] { return "key `" + std::string(wanted[i]) + "`"; });
    }
    const Type* none = types::basic(TypeKind::none);
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      if (given[i] || want[i]->kind == TypeKind::any || want[i] == none) continue;
      if (want[i]->kind == TypeKind::union_ && types::is_subset(none, want[i])) continue;
      fail(none, Datum(), want[i]);
      misfit.found = "no such key";
      return inside([&] { return "key `" + std::string(wanted[i]) + "`"; });
    }
    return true;
  }
};

}  // namespace

bool convert(const Type* from, const Datum& value, const Type* to, Datum& result, std::string* misfit, Casting casting) {
  Fitting fitting;
  fitting.casting = casting;
  if (fitting.fits(from, value, to, result, 0)) return true;
  if (!misfit) return false;
  misfit->clear();
  for (auto at = fitting.misfit.path.rbegin(); at != fitting.misfit.path.rend(); ++at) *misfit += *at + ", ";
  if (!misfit->empty()) misfit->replace(misfit->size() - 2, 2, ": ");
  *misfit += "expected " + types::show(fitting.misfit.wanted ? fitting.misfit.wanted : to) + ", found " + fitting.misfit.found + fitting.misfit.advice;
  return false;
}

}  // namespace m31::vm
