// Any value at all: what is known of it, and what an Any can be asked while the program runs.
#include <fmt/format.h>

#include <cmath>

#include "kernel/base/cancel.h"
#include "kernel/base/utf8.h"
#include "kernel/data/http_reply.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/data/order.h"
#include "kernel/data/secret_text.h"
#include "kernel/data/varint.h"
#include "kernel/types/any_operator.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/gap_errors.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/http_reply.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/list_index.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/moment_ops.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/native.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

// Bytes of the compact form: what it takes to send or store it.
NativeStatus reflect_size(NativeCall& call) {
  std::string bytes;
  if (call.types[0]->kind == TypeKind::list && is_packed(call.args[0])) {   // Its rows need not fit in memory.
    const Type* const type = call.types[0]->args[0];
    data::write_varint(list_count(call.args[0]), bytes);
    std::size_t size = bytes.size();
    ListItems items(call.args[0]);
    for (std::size_t i = 0; i < list_count(call.args[0]); ++i, size += bytes.size()) {
      bytes.clear();
      data::encode(type, read(type, items.at(i)), bytes);
      note_cancellable_work(bytes.size());
    }
    return done(call, size);
  }
  data::encode(call.types[0], read(call.types[0], call.args[0]), bytes);
  call.fuel -= static_cast<std::int64_t>(bytes.size() / 16);
  return done(call, bytes.size());
}

// "<chan /chan/7>" -> "/chan/7", unless the thing knows another name.
NativeStatus reflect_uri(NativeCall& call) {
  std::string uri = as<Handle>(call.args[0])->object->about().uri;
  if (uri.empty()) {
    const data::Datum shown = read(call.types[0], call.args[0]);
    const std::string_view text = shown.text.view();
    if (const std::size_t at = text.find('/'); at != std::string_view::npos) uri = text.substr(at, text.size() - at - 1);
  }
  return done(call, make_string(call.heap, uri));
}

template <auto part>
NativeStatus reflect_pairs(NativeCall& call) {
  const About about = as<Handle>(call.args[0])->object->about();
  Root made(call.heap, make_map(call.heap, true, true, 0));
  for (const auto& [name, value] : about.*part) {
    Root key(call.heap, make_string(call.heap, name));
    const Slot text = make_string(call.heap, value);
    map_set(call.heap, made, types::basic(TypeKind::string), key.get(), text);
  }
  return done(call, made.get());
}

NativeStatus reflect_type(NativeCall& call) { return done(call, make_string(call.heap, types::show(held(call.args[0]).type))); }

NativeStatus holds_tuples(NativeCall& call) {
  const Type* const item = call.types[0]->args[0];
  return done(call, item->kind == TypeKind::tuple || (item->kind == TypeKind::union_ && std::ranges::count(item->args, TypeKind::tuple, &Type::kind) > 0));
}

// Returns whether the items of a list are declared as records or tuples, or the first one turns out to be one.
NativeStatus holds_fields(NativeCall& call) {
  const auto has_fields = [](const Type* type) { return type->kind == TypeKind::tuple || type->kind == TypeKind::record; };
  const Type* const item = call.types[0]->args[0];
  return done(call, has_fields(types::without_none(item)) || (list_count(call.args[0]) > 0 && has_fields(held(item, list_at(call.args[0], 0)).type)));
}

NativeStatus cannot(NativeCall& call, const Type* type, std::string_view what) {
  return call.raise(ErrorKind::type_error, fmt::format("a value of type {} {}", types::show(type), what));
}

bool holds_number(Held x) { return x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_; }

// The entry of a map whose key equals what an Any holds, whatever the type of either.
const MapEntry* entry_at(Held map, Slot boxed_key) {
  const Type* const key_type = map.type->args[0];
  if (is_boxed(key_type)) return map_find(map.value, key_type, boxed_key);
  const Held key = held(boxed_key);
  if (key.type == key_type) return map_find(map.value, key_type, key.value);
  if (key_type->kind == TypeKind::string) {
    CellText room;
    return cell_format(boxed_key) ? map_find_text(map.value, text_of_cell(boxed_key, room)) : nullptr;
  }
  const Type* const any = types::basic(TypeKind::any);
  return map_find_across(map.value, key_type, hash_value(any, boxed_key), any, boxed_key);
}

// A String cell that spells a date or a time.
struct MomentCell {
  data::CivilDay day;
  data::SpeltMoment spelt;

  static std::optional<MomentCell> in(Slot boxed) {
    if (cell_format(boxed) != data::plain_cell || held(boxed).type->kind != TypeKind::string) return std::nullopt;
    const auto spelt = data::SpeltMoment::of(text_of(held(boxed).value));
    const auto day = spelt && !spelt->needs_request() ? spelt->civil_day(data::DayOrder::unknown) : std::nullopt;
    return day ? std::optional(MomentCell{*day, *spelt}) : std::nullopt;
  }
  __int128 utc_nanoseconds() const {
    return __int128{day.number() * data::seconds_per_day + spelt.second_of_day - spelt.offset_s.value_or(0)} *
               1'000'000'000 +
           spelt.nanosecond;
  }
  WallTime wall_time() const { return {day, spelt.has_time ? std::optional(spelt.second_of_day) : std::nullopt}; }
};

NativeStatus field(NativeCall& call) {
  Held x = held(call.args[0]);
  std::string_view name = text_of(call.args[1]);
  int index = types::field_index(x.type, name);
  if (index >= 0) {
    auto i = static_cast<std::uint32_t>(index);
    return done(call, boxed_part(call.heap, field_types(x.type, 0)[i], field_slot(x.value, i)));
  }
  if (x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string)
    if (const MapEntry* entry = map_find_text(x.value, name))
      return done(call, boxed_part(call.heap, x.type->args[1], entry->value));
  if (const Type* part = data::reply_part_type(x.type, name)) return done(call, boxed_part(call.heap, part, make_reply_part(call.heap, x.type, x.value, part)));
  const auto cell = MomentCell::in(call.args[0]);
  if (const std::optional<WallTime> wall = cell ? cell->wall_time() : WallTime::of(x))
    if (const std::optional<Slot> part = wall->part(call.heap, name)) return done(call, *part);
  if (x.type->kind == TypeKind::tuple && x.type->args.size() == 2 && (name == "key" || name == "value"))
    return done(call, boxed_part(call.heap, x.type->args[name == "key" ? 0 : 1], field_slot(x.value, name == "key" ? 0 : 1)));
  return refuse_field(call, call.args[0], name);
}

// x.headers or x.body, where the type of x is known to carry an HTTP reply.
NativeStatus reply_part(NativeCall& call) { return done(call, make_reply_part(call.heap, call.types[0], call.args[0], call.result_type)); }

// x.name(..), where `name` is a function of dates and times that x did not fit.
NativeStatus method_field(NativeCall& call) {
  const Held x = held(call.args[0]);
  if (x.type->kind != TypeKind::string && !data::is_moment(x.type)) return field(call);
  if (is_doubtful(call.args[0])) return call.raise(ErrorKind::type_error, why_in_doubt(call.args[0]));
  const std::string what = x.type->kind == TypeKind::string ? "the string " + data::show(x.type, read(x.type, x.value)).substr(0, 80) : "a value of type " + types::show(x.type);
  const char* const advice = x.type->kind == TypeKind::string ? "`typed` converts a column of dates" : "`d.at()` is the midnight of a date, and `t.date()` the day of a time";
  return call.raise(ErrorKind::type_error, fmt::format("`{}` does not take {} with these arguments; {}", text_of(call.args[1]), what, advice));
}

// Returns whether it is a time, or a cell that spells one, that was written without a zone.
NativeStatus lacks_zone(NativeCall& call) {
  const auto cell = MomentCell::in(call.args[0]);
  return done(call, cell ? cell->spelt.has_time && !cell->spelt.has_zone : format_of_moment(call.args[0]) == data::clock_cell);
}

// x?.name
NativeStatus field_unless_none(NativeCall& call) {
  const Held x = held(call.args[0]);
  const std::string_view name = text_of(call.args[1]);
  const bool lacks_key = x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string &&
                         !map_find_text(x.value, name) && !data::reply_part_type(x.type, name);
  if (lacks_key || counts_as_none(call.fibril, call.args[0])) return done(call, 0);
  if (x.type->kind != TypeKind::map || x.type->args[0]->kind != TypeKind::any) return field(call);
  call.args[1] = make_box(call.heap, types::basic(TypeKind::string)->id, call.args[1], true);
  const Held map = held(call.args[0]);
  const MapEntry* const entry = entry_at(map, call.args[1]);
  return done(call, entry ? boxed_part(call.heap, map.type->args[1], entry->value) : 0);
}

NativeStatus is_none(NativeCall& call) { return done(call, counts_as_none(call.fibril, call.args[0])); }

NativeStatus index(NativeCall& call) {
  Held x = held(call.args[0]), key = held(call.args[1]);
  if (key.type->kind == TypeKind::string && x.type->kind == TypeKind::list) key = held_as_number(call.args[1]);
  if ((x.type->kind == TypeKind::list || x.type->kind == TypeKind::tuple) && key.type->kind == TypeKind::int_) {
    bool list = x.type->kind == TypeKind::list;
    auto count = static_cast<std::int64_t>(list ? list_count(x.value) : x.type->args.size());
    auto at = static_cast<std::int64_t>(key.value);
    if (at < 0) at += count;
    if (at < 0 || at >= count)
      return call.raise(ErrorKind::index_error, fmt::format("index {} is out of range for {} items", static_cast<std::int64_t>(key.value), count));
    auto i = static_cast<std::uint32_t>(at);
    if (list) return done(call, boxed_part(call.heap, x.type->args[0], list_at(x.value, i)));
    return done(call, boxed_part(call.heap, x.type->args[i], field_slot(x.value, i)));
  }
  if (x.type->kind == TypeKind::map) {
    if (const MapEntry* entry = entry_at(x, call.args[1])) return done(call, boxed_part(call.heap, x.type->args[1], entry->value));
    return call.raise(ErrorKind::key_error, "no key " + data::show(types::basic(TypeKind::any), read(types::basic(TypeKind::any), call.args[1])));
  }
  if (key.type->kind == TypeKind::string) {   // r["name"]
    call.args[1] = key.value;
    return field(call);
  }
  return cannot(call, x.type, fmt::format("has no element at a key of type {}", types::show(key.type)));
}

// args[i] as a part of this type; null: it is none, and that was raised. A reference stays in the argument.
const Slot* part_as(NativeCall& call, std::size_t i, const Type* type, Slot& scalar) {
  Slot* const to = type->is_ref ? call.args + i : &scalar;
  if (!op_cast(call.fibril, type, call.args + i, to)) return nullptr;
  if (type->is_ref) share(*to);
  return to;
}

// args: a list, map or record; an index, key or name; a value. A copy with that value there.
NativeStatus with_part(NativeCall& call) {
  const Held x = held(call.args[0]), key = held(call.args[1]);
  const bool is_map = x.type->kind == TypeKind::map, is_list = x.type->kind == TypeKind::list && key.type->kind == TypeKind::int_;
  const bool is_record = !types::field_names(x.type).empty() && key.type->kind == TypeKind::string;
  if (!is_map && !is_list && !is_record) return cannot(call, x.type, fmt::format("cannot be updated at a key of type {}", types::show(key.type)));
  const int at = is_record ? types::field_index(x.type, text_of(key.value)) : 0;
  if (at < 0) return refuse_field(call, call.args[0], text_of(key.value));
  share(x.value);
  Root copy(call.heap, own(call.heap, x.value));
  Slot scalars[2] = {};
  const Slot* const value = part_as(call, 2, is_record ? field_types(x.type, 0)[static_cast<std::size_t>(at)] : x.type->args.back(), scalars[0]);
  if (!value) return NativeStatus::raised;
  if (is_record) field_slot(copy.get(), static_cast<std::uint32_t>(at)) = *value;
  if (is_list && !op_list_set(call.fibril, copy.get(), key.value, *value)) return NativeStatus::raised;
  if (is_map) {
    const Slot* const typed_key = part_as(call, 1, x.type->args[0], scalars[1]);
    if (!typed_key) return NativeStatus::raised;
    map_set(call.heap, copy, x.type->args[0], *typed_key, *value);
  }
  return done(call, boxed_part(call.heap, x.type, copy.get()));
}

// Of a Set the Map whose keys it is; anything else as it is.
Held unless_set(Held x) { return types::is_set(x.type) ? Held{field_types(x.type, 0)[0], field_slot(x.value, 0)} : x; }

NativeStatus items(NativeCall& call) {
  Held x = unless_set(held(call.args[0]));
  if (x.type == call.result_type) {
    share(x.value);
    return done(call, x.value);
  }
  std::size_t count = 0;
  switch (x.type->kind) {
    case TypeKind::list: count = list_count(x.value); break;
    case TypeKind::tuple: count = x.type->args.size(); break;
    case TypeKind::map: count = as<Map>(x.value)->used; break;
    case TypeKind::range: {
      auto from = static_cast<std::int64_t>(field_slot(x.value, 0)), to = static_cast<std::int64_t>(field_slot(x.value, 1));
      std::int64_t length = 0;
      if (to > from && __builtin_sub_overflow(to, from, &length)) length = INT64_MAX;
      if (static_cast<std::uint64_t>(length) > room_bytes(call.heap) / 40)
        return call.raise(ErrorKind::limit_exceeded, "the range is too long for a list");
      count = static_cast<std::size_t>(length);
      break;
    }
    default: return cannot(call, x.type, "cannot be iterated over");
  }
  if (count == 0 && x.type->kind == TypeKind::list && x.type->args[0]->kind == TypeKind::record) return done(call, make_empty_table(call.heap, x.type->args[0]));
  call.fuel -= static_cast<std::int64_t>(count / 8);
  Root list(call.heap, make_list(call.heap, true, count));
  const Type* const whole = held(call.args[0]).type;
  std::size_t made = 0;
  for (std::size_t i = 0; i < count; ++i) {
    Slot value = unless_set({whole, as<Box>(call.args[0])->value}).value;      // it may have moved
    Slot part = 0;
    const Type* type = types::basic(TypeKind::int_);
    if (x.type->kind == TypeKind::list) {
      type = x.type->args[0];
      part = list_at(value, i);
    } else if (x.type->kind == TypeKind::tuple) {
      type = x.type->args[i];
      part = field_slot(value, static_cast<std::uint32_t>(i));
    } else if (x.type->kind == TypeKind::map) {
      const MapEntry& entry = entries_of(value)[i];
      if (!entry.hash) continue;
      type = x.type->args[0];
      part = entry.key;
    } else {
      part = field_slot(value, 0) + i;
    }
    Slot item = boxed_part(call.heap, type, part);
    as<Array>(list.as<List>()->items)->slots[made] = item;
    list.as<List>()->count = ++made;
  }
  return done(call, list.get());
}

NativeStatus count(NativeCall& call) {
  Held x = held(call.args[0]);
  switch (x.type->kind) {
    case TypeKind::list: return done(call, list_count(x.value));
    case TypeKind::map: return done(call, as<Map>(x.value)->live);
    case TypeKind::tuple: return done(call, x.type->args.size());
    case TypeKind::string:
    case TypeKind::bytes: {
      if (x.type->kind == TypeKind::bytes || object(x.value)->header & flag_ascii) return done(call, text_of(x.value).size());
      std::size_t points = 0;
      for (char c : text_of(x.value)) {
        cancellable_work(1);
        points += x.type->kind == TypeKind::bytes || (c & 0xc0) != 0x80;
      }
      return done(call, points);
    }
    default:
      if (CellText room; data::keeps_text(cell_format(call.args[0]))) return done(call, words::count_code_points(text_of_cell(call.args[0], room)));
      return cannot(call, x.type, "has no length");
  }
}

NativeStatus result_of(NativeCall& call, const Type* type, Slot value) {
  return done(call, make_box(call.heap, type->id, value, type->is_ref));
}

NativeStatus int_binary(NativeCall& call, std::string_view op, Slot a, Slot b) {
  const Type* int_type = types::basic(TypeKind::int_);
  auto x = static_cast<std::int64_t>(a), y = static_cast<std::int64_t>(b);
  Fibril& f = call.fibril;
  std::int64_t r = 0;
  Slot value = 0;
  bool fine = true;
  if (op == "+") fine = !__builtin_add_overflow(x, y, &r) || raise_overflow(f, "+", a, b);
  else if (op == "-") fine = !__builtin_sub_overflow(x, y, &r) || raise_overflow(f, "-", a, b);
  else if (op == "*") fine = !__builtin_mul_overflow(x, y, &r) || raise_overflow(f, "*", a, b);
  else if (op == "//") fine = op_floordiv(f, a, b, &value);
  else if (op == "%") fine = op_mod(f, a, b, &value);
  else if (op == "**") fine = op_pow(f, a, b, &value);
  else return cannot(call, int_type, fmt::format("has no operator {}", op));
  if (!fine) return NativeStatus::raised;
  if (op == "+" || op == "-" || op == "*") value = static_cast<Slot>(r);
  return result_of(call, int_type, value);
}

NativeStatus float_binary(NativeCall& call, std::string_view op, double x, double y) {
  const Type* float_type = types::basic(TypeKind::float_);
  Slot a = slot_of_float(x), b = slot_of_float(y), value = 0;
  if (op == "+") value = slot_of_float(x + y);
  else if (op == "-") value = slot_of_float(x - y);
  else if (op == "*") value = slot_of_float(x * y);
  else if (op == "/") {
    if (y == 0) return call.raise(ErrorKind::divide_by_zero, fmt::format("{} / 0.0", x));
    value = slot_of_float(x / y);
  } else if (op == "//") {
    if (!op_float_floordiv(call.fibril, a, b, &value)) return NativeStatus::raised;
  } else if (op == "%") {
    if (!op_float_mod(call.fibril, a, b, &value)) return NativeStatus::raised;
  } else if (op == "**") value = slot_of_float(std::pow(x, y));
  else return cannot(call, float_type, fmt::format("has no operator {}", op));
  return result_of(call, float_type, value);
}

// The texts of two operands of which one is a text that stood in no table, and the other a number that stood in one; or both are texts.
struct Texts {
  CellText room;
  std::string_view a, b;

  bool of(Slot x, Slot y) { return (is_text(x) && text_beside(x, y, a, b)) || (is_text(y) && text_beside(y, x, b, a)); }

 private:
  static bool is_text(Slot boxed) { return held(boxed).type->kind == TypeKind::string; }
  bool text_beside(Slot text, Slot other, std::string_view& its, std::string_view& others) {
    its = text_of(held(text).value);
    if (is_text(other)) {
      others = text_of(held(other).value);
      return true;
    }
    if (cell_format(text) || !cell_format(other)) return false;
    others = text_of_cell(other, room);
    return true;
  }
};

NativeStatus membership(NativeCall& call, Slot item, Held in) {
  bool found = false;
  switch (in.type->kind) {
    case TypeKind::list: {
      const Type* const item_type = in.type->args[0];
      const Root kept_item(call.heap, item), kept_list(call.heap, in.value);
      const auto known = look_up_in_list(call.heap, in.type, in.value, types::basic(TypeKind::any), item);
      item = kept_item.get();
      in.value = kept_list.get();
      found = known.value_or(false);
      const Held wanted = held(item).type == item_type ? held(item) : Held{types::basic(TypeKind::any), item};
      for (std::size_t i = 0; i < list_count(in.value) && !found && !known; ++i) {
        cancellable_work(sizeof(Slot));
        found = wanted.type == item_type ? equal(item_type, list_at(in.value, i), wanted.value)
                                         : equal(item_type, list_at(in.value, i), wanted.type, wanted.value);
      }
      if (!found && list_count(in.value) > 0 &&
          !check_unequal(call.fibril, unboxed(types::basic(TypeKind::any), item),
                         unboxed(item_type, list_at(in.value, 0))))
        return NativeStatus::raised;
      break;
    }
    case TypeKind::map: found = entry_at(in, item) != nullptr; break;
    case TypeKind::record: found = held(item).type->kind == TypeKind::string && types::field_index(in.type, text_of(held(item).value)) >= 0; break;
    default: {
      Texts texts;
      if (texts.of(item, call.args[2])) found = texts.b.contains(texts.a);
      else if (!call.args[2] || (!item && in.type->kind == TypeKind::string)) found = false;
      else if (in.type->kind == TypeKind::string) return cannot(call, held(item).type, "cannot be searched for in a String");
      else return cannot(call, in.type, "cannot be searched with `in`");
    }
  }
  return result_of(call, types::basic(TypeKind::boolean), found);
}

// Of a number and a text: the operands of any.binary.
std::string about_one(const NativeCall& call) {
  const Slot a = call.args[1], b = call.args[2];
  for (const auto& [one, other] : {std::pair(held(a), held(b)), std::pair(held(b), held(a))})
    if (data::is_moment(one.type) && other.type->kind == TypeKind::string)
      return cell_format(one.type == held(a).type ? b : a) ? "; `typed` converts a column of dates" + about_origin(one.type == held(a).type ? b : a)
                                                           : "; write a date as time.date(2026, 1, 31), and a time as time.at(2026, 1, 31, 12, 30)";
  return holds_number(held(a)) ? about_text(b) : holds_number(held(b)) ? about_text(a) : "";
}

NativeStatus any_binary(NativeCall& call);

// After an operator has refused its operands, this replaces the cells among them that spell numbers.
bool has_replaced_operands(NativeCall& call) {
  const bool first = replace_with_number(call.heap, call.args[1]);
  return replace_with_number(call.heap, call.args[2]) || first;
}

// Computes `a - b` where String cells spell dates or times. Two dates differ by a number of days.
std::optional<NativeStatus> difference_of_moment_cells(NativeCall& call) {
  __int128 difference = 0;
  bool has_time = false;
  for (const Slot operand : {call.args[2], call.args[1]}) {
    const auto cell = MomentCell::in(operand);
    if (!cell && !data::is_moment(held(operand).type)) return std::nullopt;
    has_time |= cell ? cell->spelt.has_time : data::is_time(held(operand).type);
    difference = (cell ? cell->utc_nanoseconds() : utc_nanoseconds(held(operand))) - difference;
  }
  if (!has_time) difference /= data::seconds_per_day * 1'000'000'000;
  if (difference != static_cast<std::int64_t>(difference))
    return call.raise(ErrorKind::overflow, "the duration is too long");
  return result_of(call, types::basic(has_time ? TypeKind::duration : TypeKind::int_), static_cast<Slot>(difference));
}

NativeStatus no_such(NativeCall& call, std::string_view op, Held a, Held b) {
  for (const Slot operand : {call.args[1], call.args[2]})
    if (is_doubtful(operand)) return call.raise(ErrorKind::type_error, why_in_doubt(operand));
    else if (loses_cents(operand)) return call.raise(ErrorKind::overflow, about_lost_cents(operand));
  if (const auto difference = op == "-" ? difference_of_moment_cells(call) : std::nullopt) return *difference;
  if (has_replaced_operands(call)) return any_binary(call);
  for (const Held operand : {a, b})
    if (operand.type->kind == TypeKind::secret)
      return call.raise(ErrorKind::denied, data::refusal_of_secret(read(operand.type, operand.value), fmt::format("an operand of `{}`", op)));
  std::string about = about_one(call);
  if (const bool is_left = is_null(call.args[1]); is_left || is_null(call.args[2]))
    about += about_missing_operand(call.fibril, core::column_of_operand(text_of(call.args[0]), is_left));
  return call.raise(ErrorKind::type_error, fmt::format("{} {} {}: there is no such operation{}", types::show(a.type), op, types::show(b.type), about));
}

double as_float(Held h) { return h.type->kind == TypeKind::float_ ? float_of(h.value) : static_cast<double>(static_cast<std::int64_t>(h.value)); }

// As the checker has it: d + d, d - d, d % d, d * n, n * d, d / n, d // n; d / d is a Float, d // d an Int.
NativeStatus duration_binary(NativeCall& call, std::string_view op, Held a, Held b) {
  const Type* duration = types::basic(TypeKind::duration);
  const auto as_duration = [&](NativeStatus status) {
    if (status == NativeStatus::done) as<Box>(*call.result)->type_id = duration->id;
    return status;
  };
  const auto scaled = [&](double ns) {
    if (!(ns >= -0x1p63 && ns < 0x1p63)) return call.raise(ErrorKind::overflow, "the duration is too long");
    return result_of(call, duration, static_cast<Slot>(std::llround(ns)));
  };
  const bool is_a = a.type == duration, is_b = b.type == duration;
  if (is_a && is_b) {
    if (op == "/") return float_binary(call, op, as_float(a), as_float(b));
    if (op == "//") return int_binary(call, op, a.value, b.value);
    if (op == "+" || op == "-" || op == "%") return as_duration(int_binary(call, op, a.value, b.value));
  } else if (op == "*" && (is_a ? holds_number(b) : holds_number(a))) {
    if ((is_a ? b : a).type->kind == TypeKind::int_) return as_duration(int_binary(call, op, a.value, b.value));
    return scaled(as_float(a) * as_float(b));
  } else if (is_a && holds_number(b)) {
    if (op == "//" && b.type->kind == TypeKind::int_) return as_duration(int_binary(call, op, a.value, b.value));
    if (op == "/" && as_float(b) == 0) return call.raise(ErrorKind::divide_by_zero, data::show(duration, read(duration, a.value)) + " / 0");
    if (op == "/") return scaled(as_float(a) / as_float(b));
  }
  return no_such(call, op, a, b);
}

NativeStatus joined_lists(NativeCall& call, const Type* type) {
  const auto list_at_arg = [&](std::size_t arg) { return as<Box>(call.args[arg])->value; };
  const std::size_t first = list_count(list_at_arg(1)), second = list_count(list_at_arg(2));
  const bool refs = type->args[0]->is_ref;
  call.fuel -= static_cast<std::int64_t>((first + second) / 2);
  Root list(call.heap, make_list(call.heap, refs, first + second));
  for (std::size_t i = 0; i < first + second; ++i) {
    cancellable_work(sizeof(Slot));
    const Slot item = i < first ? list_at(list_at_arg(1), i) : list_at(list_at_arg(2), i - first);
    if (refs) share(item);
    as<Array>(list.as<List>()->items)->slots[i] = item;
  }
  list.as<List>()->count = first + second;
  return done(call, make_box(call.heap, type->id, list.get(), true));
}

bool is_nan(Held number) { return number.type->kind == TypeKind::float_ && std::isnan(float_of(number.value)); }

bool is_quantity(Held x) { return holds_number(x) || x.type->kind == TypeKind::duration || data::is_moment(x.type); }

NativeStatus is_scalar(NativeCall& call) { return done(call, holds_number(held(call.args[0])) || data::is_moment(held(call.args[0]).type)); }

NativeStatus is_map(NativeCall& call) { return done(call, held(call.args[0]).type->kind == TypeKind::map); }

// The date counts as its midnight in the zone of the time.
std::optional<int> order_against_spelt_time(const data::Datum& date, std::string_view text) {
  const auto time = data::SpeltMoment::of(text);
  const auto day = time ? time->day(data::DayOrder::unknown) : std::nullopt;
  if (!day) return std::nullopt;
  if (const int order = data::compare(date, *day)) return order;
  return time->second_of_day > 0 || time->nanosecond > 0 ? -1 : 0;
}

// Returns whether it is like "2026", "2026-01" or "2026-01-31T09".
bool is_start_of_iso_moment(std::string_view text) {
  constexpr std::string_view layout = "0000-00-00T00:";
  return text.size() >= 4 && std::ranges::equal(text, layout.substr(0, text.size()), {},
                                                [](char c) { return c >= '0' && c <= '9' ? '0' : c; });
}

// A date or time is ordered against a string by the date or time that the string spells, since their texts sort wrongly.
std::optional<int> order_against_text(Slot cell, Slot text) {
  const Held x = held(cell), y = held(text);
  // A string that is not a cell is only ordered against a cell.
  if (!data::is_moment(x.type) || (!cell_format(cell) && !cell_format(text)) || y.type->kind != TypeKind::string)
    return std::nullopt;
  const auto moment = data::read_moment(x.type, text_of(y.value));
  data::Datum own = read(x.type, x.value);
  if (!moment && !cell_format(text) && is_start_of_iso_moment(text_of(y.value)))
    return data::iso_of(x.type, own).compare(text_of(y.value));
  if (!moment) return data::is_time(x.type) ? std::nullopt : order_against_spelt_time(own, text_of(y.value));
  if (data::is_time(x.type)) own.items[1] = moment->items[1];
  return data::compare(own, *moment);
}

// The order of two values of different types that are not both numbers, if they have one.
std::optional<int> order_across(Slot a, Slot b) {
  if (data::is_moment(held(a).type) && data::is_moment(held(b).type)) return compare_moments(held(a), held(b));
  if (const auto order = order_against_text(a, b)) return order;
  if (const auto order = order_against_text(b, a)) return -*order;
  if (data::is_moment(held(a).type) || data::is_moment(held(b).type)) return std::nullopt;
  Texts texts;
  return texts.of(a, b) ? std::optional(texts.a.compare(texts.b)) : std::nullopt;
}

bool is_exact_as_float(Held x) { return x.type->kind == TypeKind::float_ || (x.type->kind == TypeKind::int_ && x.value + (Slot{1} << 53) <= Slot{1} << 54); }

// Filters and sums over rows mostly compare or scale numbers.
NativeStatus binary(NativeCall& call) {
  const std::string_view op = core::without_columns(text_of(call.args[0]));
  const Held a = held(call.args[1]), b = held(call.args[2]);
  if (!is_exact_as_float(a) || !is_exact_as_float(b)) return any_binary(call);
  const double x = as_float(a), y = as_float(b);
  if (op[0] == '<' || op[0] == '>')
    return result_of(call, types::basic(TypeKind::boolean), (op[0] == '<' ? x < y : x > y) || (op.size() > 1 && x == y));
  if (op.size() > 1 || (a.type == b.type && a.type->kind == TypeKind::int_) || (op[0] != '*' && op[0] != '+' && op[0] != '-') ||
      loses_cents(call.args[1]) || loses_cents(call.args[2]))
    return any_binary(call);
  return result_of(call, types::basic(TypeKind::float_), slot_of_float(op[0] == '*' ? x * y : op[0] == '+' ? x + y : x - y));
}

[[gnu::noinline]] NativeStatus any_binary(NativeCall& call) {
  std::string op(core::without_columns(text_of(call.args[0])));
  Held a = held(call.args[1]), b = held(call.args[2]);
  if (op == "in") return membership(call, call.args[1], unless_set(b));
  const bool numbers = holds_number(a) && holds_number(b);
  Texts texts;
  if (op[0] == '<' || op[0] == '>') {
    int order;
    if (is_unordered(call.args[1]) || is_unordered(call.args[2]) || (numbers && (is_nan(a) || is_nan(b)))) return result_of(call, types::basic(TypeKind::boolean), false);
    if (const std::string why = why_not_comparable(call.args[1], call.args[2]); !why.empty())
      return call.raise(ErrorKind::type_error, why);
    const bool has_outlier = is_ordered_by_value(call.args[1]) || is_ordered_by_value(call.args[2]);
    if (has_outlier && (is_missing_number(call.args[1]) || is_missing_number(call.args[2]) || is_nan(a) || is_nan(b))) return result_of(call, types::basic(TypeKind::boolean), false);
    if (const auto by_value = has_outlier ? compare_outlier_values({a, call.args[1]}, {b, call.args[2]}) : std::nullopt) order = *by_value;
    else if (a.type == b.type) order = compare(a.type, a.value, b.value);
    else if (numbers) order = compare(types::basic(TypeKind::any), call.args[1], call.args[2]);
    else if ((is_quantity(a) && is_missing_number(call.args[2])) || (is_quantity(b) && is_missing_number(call.args[1])))
      return result_of(call, types::basic(TypeKind::boolean), false);          // neither less nor greater
    else if (const auto across = order_across(call.args[1], call.args[2])) order = *across;
    else if (has_replaced_operands(call)) return any_binary(call);
    else return call.raise(ErrorKind::type_error, fmt::format("{} and {} have no order{}", types::show(a.type), types::show(b.type), about_one(call)));
    bool holds = op == "<" ? order < 0 : op == "<=" ? order <= 0 : op == ">" ? order > 0 : order >= 0;
    return result_of(call, types::basic(TypeKind::boolean), holds);
  }
  if (numbers) {
    for (const Slot operand : {call.args[1], call.args[2]})
      if (loses_cents(operand)) return call.raise(ErrorKind::overflow, about_lost_cents(operand));
    if (a.type->kind == TypeKind::int_ && b.type->kind == TypeKind::int_ && op != "/")
      return int_binary(call, op, a.value, b.value);
    return float_binary(call, op, as_float(a), as_float(b));
  }
  if (const auto computed = moment_binary(call, op, a, b)) return *computed;
  if (a.type->kind == TypeKind::duration || b.type->kind == TypeKind::duration) return duration_binary(call, op, a, b);
  if (op == "+" && a.type == b.type && a.type->kind == TypeKind::list) return joined_lists(call, a.type);
  if (op == "+" && a.type->kind == TypeKind::list && b.type->kind == TypeKind::list) {
    const Type* const of_any = types::list_of(types::basic(TypeKind::any));
    for (Slot& operand : std::span(call.args + 1, 2)) {
      if (!op_cast(call.fibril, of_any, &operand, &operand)) return NativeStatus::raised;
      operand = boxed_part(call.heap, of_any, operand);
    }
    return joined_lists(call, of_any);
  }
  const auto may_spell_number = [](Slot cell) { return is_numeral(cell) || is_doubtful(cell) || spelt_number(cell); };
  if (op == "+" && may_spell_number(call.args[1]) && may_spell_number(call.args[2])) {
    if (is_doubtful(call.args[1]) || is_doubtful(call.args[2])) return no_such(call, op, a, b);
    return call.raise(ErrorKind::type_error,
                      "`+` could add or join two cells of text columns that spell numbers; "
                      "write `Float.parse(a) + Float.parse(b)` to add them, or `\"\\(a)\\(b)\"` to join them");
  }
  if (op == "+" && texts.of(call.args[1], call.args[2])) {
    // The operands become the texts themselves; at most one is the number of a cell.
    const Type* const string = types::basic(TypeKind::string);
    const std::string number(a.type != string ? texts.a : b.type != string ? texts.b : "");
    for (Slot& operand : std::span(call.args + 1, 2)) operand = held(operand).type == string ? held(operand).value : make_string(call.heap, number);
    Slot joined = 0;
    if (!op_concat(call.fibril, call.args + 1, 2, &joined)) return call.raise(ErrorKind::limit_exceeded, "the string would be larger than the memory limit allows");
    return result_of(call, string, joined);
  }
  return no_such(call, op, a, b);
}

// What stands in the place of a function that has more variables or calls than an instruction can name.
NativeStatus too_large(NativeCall& call) {
  return call.raise(ErrorKind::limit_exceeded, "this function is too large: it has more than 60,000 variables or calls");
}

// This stands for code that cannot run unless the compiler has a fault (kernel/code/core_check.h).
NativeStatus internal_error(NativeCall& call) {
  return call.raise(ErrorKind::assertion_error, std::string(text_of(call.args[0])));
}

constexpr NativeEntry any_words[] = {
    {"vm.internalError", internal_error},
    {"vm.too_large", too_large}, {"any.lacksZone", lacks_zone}, {"any.field", field},   {"any.index", index}, {"any.method", method_field}, {"any.fieldUnlessNone", field_unless_none},
    {"any.isNone", is_none},
    {"reflect.labels", reflect_pairs<&About::labels>}, {"reflect.provenance", reflect_pairs<&About::provenance>},
    {"list.holdsTuples", holds_tuples}, {"list.holdsFields", holds_fields},
    {"reflect.size", reflect_size}, {"reflect.type", reflect_type}, {"reflect.uri", reflect_uri},
    {"any.items", items},   {"any.count", count},   {"any.binary", binary}, {"any.with", with_part}, {"any.isScalar", is_scalar},
    {"any.isMap", is_map}, {"reply.part", reply_part},
};

}  // namespace

extern const NativeTable any_natives;
const NativeTable any_natives(any_words);

}  // namespace m31::vm
