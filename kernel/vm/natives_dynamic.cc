// What the checker asks of an Any while the program runs (kernel/checker/infer/dynamic.cc): which function's types it fits, its entries, its fields.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/data/secret_text.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/excerpts.h"
#include "kernel/vm/fits.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

const Type* asked_type(const NativeCall& call, std::size_t arg) { return call.types[arg]->args[0]; }

// x, Type[T]: could x be cast to T?
NativeStatus any_fits(NativeCall& call) { return done(call, fits(call, call.args[0], asked_type(call, 1), nullptr)); }

// The same where no other function could take x: a cell is also its text, and a String cell the date or time that it spells.
NativeStatus any_fits_leniently(NativeCall& call) {
  const Type* const to = asked_type(call, 1);
  const Held x = held(call.args[0]);
  if (fits(call, call.args[0], to, nullptr)) return done(call, true);
  if (to->kind == TypeKind::string) return done(call, cell_format(call.args[0]) != 0);
  if (x.type->kind != TypeKind::string || !cell_format(call.args[0]) || is_doubtful(call.args[0]) ||
      !data::is_moment(to))
    return done(call, false);
  const auto spelt = data::SpeltMoment::of(text_of(x.value));
  return done(call, spelt && spelt->has_time == data::is_time(to) && !spelt->needs_request() && data::read_moment(to, text_of(x.value)));
}

// The same where every function wants a number.
NativeStatus any_fits_as_number(NativeCall& call) { return done(call, fits_as_number(call, call.args[0], asked_type(call, 1))); }

// Returns the number that a String cell spells, and any other value unchanged.
NativeStatus any_as_number(NativeCall& call) {
  if (!replace_with_number(call.heap, call.args[0])) share(call.args[0]);
  return done(call, call.args[0]);
}

// name, x, Type[(T, U, ..)]: raises TypeError when x fits none of them.
NativeStatus any_refuse(NativeCall& call) {
  const Held x = held(call.args[1]);
  const std::string name(text_of(call.args[0]));
  std::string misfit;
  for (const Type* to : asked_type(call, 2)->args) {
    std::string mine;
    if (fits(call, call.args[1], to, &mine)) return done(call, 0);
    if (misfit.empty() && !mine.starts_with("expected")) misfit = mine;
  }
  if (x.type->kind == TypeKind::secret)
    return call.raise(ErrorKind::denied, data::refusal_of_secret(read(x.type, x.value), "passed to `" + name + "`"));
  const std::string what = fmt::format("`{}` does not take a value of type {}{}", name, types::show(x.type),
                                       cell_format(call.args[1]) ? about_text(call.args[1]) : "");
  return call.raise(ErrorKind::type_error, misfit.empty() ? what : fmt::format("`{}` does not take this {}: {}{}", name, types::show(x.type), misfit,
                                                                      misfit.contains("found String") ? about_number_text(call.args[1]) : ""));
}

NativeStatus any_about(NativeCall& call) { return done(call, make_string(call.heap, about_number_text(call.args[0]))); }

// x as a part of a sum: no text, no cell, and nothing where a number is missing.
NativeStatus any_summand(NativeCall& call) {
  const Slot boxed = call.args[0];
  const Held x = held(boxed);
  if (is_missing_number(boxed)) return done(call, make_box(call.heap, types::basic(TypeKind::int_)->id, 0, false));
  if (x.type->kind == TypeKind::string)
    return replace_with_number(call.heap, call.args[0]) ? done(call, call.args[0]) : call.raise(ErrorKind::type_error, refused_in_sum(boxed));
  return done(call, cell_format(boxed) ? make_box(call.heap, x.type->id, x.value, false) : boxed);
}

// The pairs that a `for k, v in x` walks through.
NativeStatus any_entries(NativeCall& call) {
  const Held x = held(call.args[0]);
  const auto names = types::field_names(x.type);
  std::size_t count = 0;
  if (x.type->kind == TypeKind::map) count = as<Map>(x.value)->used;
  else if (x.type->kind == TypeKind::list) count = list_count(x.value);
  else if (!names.empty()) count = names.size();
  else return call.raise(ErrorKind::type_error, fmt::format("a value of type {} cannot be iterated over as pairs", types::show(x.type)));
  call.fuel -= static_cast<std::int64_t>(count / 4);
  // Key or value of the ith. What x holds may have moved since the last.
  const auto part = [&](std::size_t i, std::uint32_t side) -> Held {
    const Slot value = as<Box>(call.args[0])->value;
    if (x.type->kind == TypeKind::map) return {x.type->args[side], side ? entries_of(value)[i].value : entries_of(value)[i].key};
    if (!names.empty() && side == 0) return {types::basic(TypeKind::string), make_string(call.heap, names[i])};
    if (!names.empty()) return {field_types(x.type, 0)[i], field_slot(value, static_cast<std::uint32_t>(i))};
    const Held pair = held(x.type->args[0], list_at(value, i));
    if (pair.type->kind == TypeKind::list) return {pair.type->args[0], list_at(pair.value, side)};
    return {pair.type->args[side], field_slot(pair.value, side)};
  };
  Root list(call.heap, make_list(call.heap, true, count));
  std::size_t made = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (x.type->kind == TypeKind::map && !entries_of(as<Box>(call.args[0])->value)[i].hash) continue;
    if (x.type->kind == TypeKind::list)
      if (const auto [item, value] = held(x.type->args[0], list_at(as<Box>(call.args[0])->value, i));
          (item->kind == TypeKind::list ? list_count(value) : item->kind == TypeKind::tuple ? item->args.size() : 0) != 2)
        return call.raise(ErrorKind::type_error, fmt::format("item {}: expected a pair, found {}", i, types::show(item)));
    Root pair(call.heap, make_fixed(call.heap, 2, 3));
    for (std::uint32_t side = 0; side < 2; ++side) {
      const Held one = part(i, side);
      const Slot boxed = boxed_part(call.heap, one.type, one.value);
      share(boxed);
      field_slot(pair.get(), side) = boxed;
    }
    as<Array>(list.as<List>()->items)->slots[made] = pair.get();
    list.as<List>()->count = ++made;
  }
  return done(call, list.get());
}

// The types of the last two records that were merged, and where their fields went: the next are mostly alike.
struct MergePlan {
  const Type *parts[2], *whole;
  std::uint8_t places[2][31];
};
thread_local constinit MergePlan last_merge{};

bool merge_as_before(NativeCall& call) {
  const auto part = [&](std::size_t i) { return held(list_at(call.args[0], i)); };
  const MergePlan plan = last_merge;
  if (list_count(call.args[0]) != 2 || part(0).type != plan.parts[0] || part(1).type != plan.parts[1]) return false;
  const auto width = static_cast<std::uint32_t>(plan.whole->args.size());
  Root whole(call.heap, make_fixed(call.heap, width, (1U << width) - 1));
  for (std::size_t i = 0; i < 2; ++i)
    for (std::uint32_t f = 0; const Type* field : field_types(plan.parts[i], 0)) {
      const Slot boxed = boxed_part(call.heap, field, field_slot(part(i).value, f));
      share(boxed);
      whole.as<Fixed>()->slots[plan.places[i][f++]] = boxed;
    }
  call.fuel -= width;
  *call.result = make_box(call.heap, plan.whole->id, whole.get(), true);
  return true;
}

// A List[Any] of records and maps: one value with the fields of all, a later one in the place of an earlier. Beside a map it is a map.
NativeStatus any_merge(NativeCall& call) {
  if (merge_as_before(call)) return NativeStatus::done;
  const Type *any = types::basic(TypeKind::any), *string = types::basic(TypeKind::string);
  const std::size_t count = list_count(call.args[0]);
  const auto part = [&](std::size_t i) { return held(list_at(call.args[0], i)); };
  const auto is_named_map = [](const Type* type) { return type->kind == TypeKind::map && (type->args[0]->kind == TypeKind::string || type->args[0]->kind == TypeKind::never); };
  bool has_map = false;
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < count; ++i) {
    const Type* type = part(i).type;
    const auto fields = types::field_names(type);
    if (fields.empty() && type->kind != TypeKind::record && !is_named_map(type))
      return call.raise(ErrorKind::type_error, fmt::format("`...` in a record takes a record, found {}", types::show(type)));
    has_map |= type->kind == TypeKind::map;
    for (std::string_view name : fields)
      if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  static const Type* const map_type = types::map_of(string, any);
  const Type* const type = has_map ? map_type : types::record_of(names, std::vector<const Type*>(names.size(), any));
  if (count == 2 && !has_map && names.size() <= std::size(last_merge.places[0])) {
    last_merge = {{part(0).type, part(1).type}, type};
    for (std::size_t i = 0; i < 2; ++i)
      std::ranges::transform(types::field_names(part(i).type), last_merge.places[i], [&](std::string_view name) { return types::field_index(type, name); });
  }
  Root whole(call.heap, has_map ? make_map(call.heap, true, true, names.size() + (part(0).type->kind == TypeKind::map ? as<Map>(part(0).value)->live : 0)) : make_record(call.heap, type, 0));
  const auto set = [&](std::string_view name, const Type* of, Slot value) {
    Root boxed(call.heap, boxed_part(call.heap, of, value));
    share(boxed.get());
    if (!has_map) {
      field_slot(whole.get(), static_cast<std::uint32_t>(std::ranges::find(names, name) - names.begin())) = boxed.get();
    } else {
      map_put_text(call.heap, whole, name, boxed.get());
    }
  };
  for (std::size_t i = 0; i < count; ++i) {
    const Type* of = part(i).type;
    if (of->kind == TypeKind::map) {
      for (std::size_t e = 0; e < as<Map>(part(i).value)->used; ++e) {
        const MapEntry entry = entries_of(part(i).value)[e];
        if (entry.hash && i == 0) {   // Its keys are new, so they need not be looked up.
          const Slot boxed = boxed_part(call.heap, of->args[1], entry.value), key = entries_of(part(i).value)[e].key;
          share(boxed), share(key);
          map_append(call.heap, whole, {entry.hash, key, boxed});
        }
        if (entry.hash && i > 0) set(std::string(text_of(entry.key)), of->args[1], entry.value);
      }
      continue;
    }
    const auto fields = types::field_names(of);
    for (std::uint32_t f = 0; f < fields.size(); ++f) set(fields[f], field_types(of, 0)[f], field_slot(part(i).value, f));
  }
  call.fuel -= static_cast<std::int64_t>(has_map ? as<Map>(whole.get())->used : names.size());
  return done(call, make_box(call.heap, type->id, whole.get(), true));
}

// x, name: has it such a field?
NativeStatus any_has(NativeCall& call) {
  const Held x = held(call.args[0]);
  const std::string_view name = text_of(call.args[1]);
  if (types::field_index(x.type, name) >= 0) return done(call, true);
  const bool texts = x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string;
  return done(call, texts && map_find_text(x.value, name) != nullptr);
}

constexpr NativeEntry dynamic_entries[] = {
    {"any.fits", any_fits},
    {"any.fitsLeniently", any_fits_leniently},
    {"any.fitsAsNumber", any_fits_as_number},
    {"any.asNumber", any_as_number},
    {"any.refuse", any_refuse},
    {"any.about", any_about},
    {"any.summand", any_summand},
    {"any.entries", any_entries},
    {"any.merge", any_merge},
    {"any.has", any_has},
    {"excerpt.check", excerpt_check},
    {"excerpt.entry", excerpt_entry},
    {"excerpt.head", excerpt_head},
    {"excerpt.item", excerpt_item},
    {"excerpt.length", excerpt_length},
    {"excerpt.slice", excerpt_slice},
    {"excerpt.tail", excerpt_tail},
};

}  // namespace

extern const NativeTable dynamic_natives;
const NativeTable dynamic_natives(dynamic_entries);

}  // namespace m31::vm
