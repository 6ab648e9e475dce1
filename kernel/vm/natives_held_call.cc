// The call of what an Any holds (kernel/checker/infer/dynamic_call.cc): which way to call a function takes these arguments, by their number, names and
// types; or the record that a type makes of them.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/code/code.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/fits.h"
#include "kernel/vm/ops.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

constexpr std::uint32_t first_arg = 3;         // of any.bind: those of the call begin here

// A way to call something, as the arguments are matched with it.
struct Called {
  std::span<const std::string_view> names;     // empty: its parameters have none
  std::span<const Type* const> types;
  const std::vector<bool>* optional;           // null: none is
  const Type* type;                            // a function's, or the declared type that is made
  bool is_optional(std::size_t i) const { return optional && (*optional)[i]; }
  std::string shown() const;
};

// "fn(Int) -> Int", "P(x: Int)"
std::string Called::shown() const {
  std::string text = types::show(type);
  if (type->kind == TypeKind::fn) return text;
  for (std::size_t i = 0; i < types.size(); ++i) text += fmt::format("{}{}: {}", i ? ", " : "(", names[i], types::show(types[i]));
  return text + (types.empty() ? "()" : ")");
}

struct Matched {
  std::uint32_t count;                         // of arguments
  std::vector<int> arg_of_param;               // where they have names; else they stand in order
  std::string misfit;
  bool by_types = false;                       // number and names were right
  int arg_of(std::size_t param) const {        // -1: its default
    if (!arg_of_param.empty()) return arg_of_param[param];
    return param < count ? static_cast<int>(param) : -1;
  }
};

// The names of the arguments: "" for all that have none, else "a,,b,".
std::vector<std::string_view> names_given(std::string_view list) {
  std::vector<std::string_view> names;
  for (std::size_t end; (end = list.find(',')) != std::string_view::npos; list.remove_prefix(end + 1)) names.push_back(list.substr(0, end));
  return names;
}

std::string takes(const Called& way) {
  const std::size_t most = way.types.size();
  std::size_t least = 0;
  for (std::size_t i = 0; i < most; ++i) least += !way.is_optional(i);
  return fmt::format("{}{} argument{}", least == most ? "" : fmt::format("{} to ", least), most, most == 1 ? "" : "s");
}

// The parameters that arguments with names stand for; what is wrong with them, or nothing.
std::string match_names(const Called& way, const std::vector<std::string_view>& names, std::vector<int>& arg_of_param) {
  arg_of_param.assign(way.types.size(), -1);
  if (way.names.empty()) return fmt::format("this function does not take named arguments: it is {}", way.shown());
  for (std::size_t i = 0, next = 0; i < names.size(); ++i) {
    const auto named = std::find(way.names.begin(), way.names.end(), names[i]);
    const std::size_t param = names[i].empty() ? next++ : static_cast<std::size_t>(named - way.names.begin());
    if (param == way.types.size() && !names[i].empty())
      return fmt::format("`{}` is not a parameter of {}: its parameters are {}", names[i], way.shown(), fmt::join(way.names, ", "));
    if (param >= way.types.size()) return fmt::format("this function takes {}, found {}: it is {}", takes(way), names.size(), way.shown());
    if (arg_of_param[param] >= 0) return fmt::format("the argument `{}` is given twice", way.names[param]);
    arg_of_param[param] = static_cast<int>(i);
  }
  for (std::size_t i = 0; i < way.types.size(); ++i)
    if (arg_of_param[i] < 0 && !way.is_optional(i)) return fmt::format("the argument `{}` of {} is missing", way.names[i], way.shown());
  return {};
}

Matched match(NativeCall& call, const Called& way, const std::vector<std::string_view>& names, bool as_numbers) {
  Matched found{call.arg_count - first_arg, {}, {}};
  if (!names.empty()) {
    found.misfit = match_names(way, names, found.arg_of_param);
  } else if (found.count > way.types.size() || (found.count < way.types.size() && !way.is_optional(found.count))) {
    found.misfit = fmt::format("this function takes {}, found {}: it is {}", takes(way), found.count, way.shown());
  }
  if (!found.misfit.empty()) return found;
  found.by_types = true;
  for (std::size_t i = 0; i < way.types.size(); ++i) {
    if (found.arg_of(i) < 0) continue;
    const Slot x = call.args[first_arg + static_cast<std::uint32_t>(found.arg_of(i))];
    std::string misfit;
    if (fits(call, x, way.types[i], &misfit) || (as_numbers && fits_as_number(call, x, way.types[i]))) continue;
    if (misfit.empty()) misfit = fmt::format("expected {}, found {}", types::show(way.types[i]), types::show(held(x).type));
    found.misfit = fmt::format("argument {} of {}: {}", names.empty() ? std::to_string(i + 1) : fmt::format("`{}`", way.names[i]), way.shown(), misfit);
    break;
  }
  return found;
}

// A closure of `code` that captures `before` slots by itself, then the arguments in the order of the parameters.
Slot bound(NativeCall& call, const code::FnCode* code, std::uint32_t before, std::size_t params, const Matched& matched) {
  const Slot made = make_closure(call.heap, code);
  Slot* to = as<Closure>(made)->captures + wide_words(code->capture_count) + before;
  for (std::size_t i = 0; i < params; ++i) {
    const int at = matched.arg_of(i);
    const Slot given = at < 0 ? 0 : call.args[first_arg + static_cast<std::uint32_t>(at)];
    if (given) share(given);
    *to++ = given;
  }
  return made;
}

// `as_numbers` is for a second attempt, in which String cells count as the numbers that they spell.
NativeStatus bind_function(NativeCall& call, const Type* type, const std::vector<std::string_view>& names, bool as_numbers = false) {
  const auto closure = [&] { return as<Closure>(as<Box>(call.args[0])->value); };
  const auto* code = static_cast<const code::FnCode*>(closure()->code);
  const std::vector<core::Way>& ways = code->instance->ways;
  std::string misfit, all;
  std::size_t misfits_by_types = 0;
  for (std::size_t i = 0; i < std::max<std::size_t>(ways.size(), 1); ++i) {
    const core::Way* way = ways.empty() ? nullptr : &ways[i];
    const Type* of = way ? way->type : type;
    const Called called{way ? std::span<const std::string_view>(way->names) : std::span<const std::string_view>(), of->args.first(of->args.size() - 1),
                        way ? &way->optional : nullptr, of};
    const Matched matched = match(call, called, names, as_numbers);
    if (!matched.misfit.empty()) {
      all += (all.empty() ? "" : ", ") + called.shown();
      misfits_by_types += matched.by_types;
      if (misfit.empty() || (matched.by_types && misfits_by_types == 1)) misfit = matched.misfit;
      continue;
    }
    if (!way || !way->entry) {                 // as the closure takes them
      if (!code->dynamic) return call.raise(ErrorKind::type_error, fmt::format("a function of type {} cannot be called as an Any", called.shown()));
      const Slot made = bound(call, code->dynamic, 1, called.types.size(), matched);
      share(slot_of(closure()));
      as<Closure>(made)->captures[wide_words(code->dynamic->capture_count)] = slot_of(closure());
      return done(call, made);
    }
    const code::FnCode* entry = code->ways[i];
    const Slot made = bound(call, entry, code->capture_count, called.types.size(), matched);
    const Slot* from = closure()->captures + wide_words(code->capture_count);
    Slot* to = as<Closure>(made)->captures + wide_words(entry->capture_count);
    for (std::uint32_t c = 0; c < code->capture_count; ++c) {
      if (from[c] && entry->instance->locals[c].type->is_ref) share(from[c]);
      to[c] = from[c];
    }
    to += code->capture_count + called.types.size();
    for (std::size_t p = 0; p < called.types.size(); ++p)
      if (called.is_optional(p)) *to++ = matched.arg_of(p) >= 0;
    return done(call, made);
  }
  if (!as_numbers) return bind_function(call, type, names, true);
  if (ways.size() > 1 && misfits_by_types != 1) {
    std::string given;
    for (std::uint32_t i = 0; first_arg + i < call.arg_count; ++i) {
      if (i) given += ", ";
      if (i < names.size() && !names[i].empty()) given += fmt::format("{}: ", names[i]);
      given += types::show(held(call.args[first_arg + i]).type);
    }
    misfit = fmt::format("no overload of this function takes ({}): the overloads are {}", given, all);
  }
  return call.raise(ErrorKind::type_error, misfit);
}

// P(x: 1, y: 2) of a record type P.
NativeStatus make_declared(NativeCall& call, const Type* type, const std::vector<std::string_view>& names) {
  const types::Constructor& shape = type->constructors[0];
  const Matched matched = match(call, {shape.fields, shape.types, nullptr, type}, names, true);
  if (!matched.misfit.empty()) return call.raise(ErrorKind::type_error, matched.misfit);
  Root record(call.heap, make_record(call.heap, type, 0));
  for (std::uint32_t i = 0; i < shape.types.size(); ++i) {
    const auto given = [&] { return call.args[first_arg + static_cast<std::uint32_t>(matched.arg_of(i))]; };
    Slot value = given();
    if (!is_boxed(shape.types[i])) {
      const Held x = held(value);
      value = x.value;
      if (x.type != shape.types[i]) convert_boxed(call.heap, given(), shape.types[i], &value, nullptr);   // it fits
    }
    if (value && shape.types[i]->is_ref) share(value);
    field_slot(record.get(), i) = value;
  }
  const Slot box = make_box(call.heap, type->id, record.get(), true);
  as<Closure>(call.args[2])->captures[0] = box;
  return done(call, call.args[2]);
}

// What an Any holds, the names of the arguments, a closure that gives the Any it captures, the arguments as Anys: a closure without parameters that
// makes the call.
NativeStatus any_bind(NativeCall& call) {
  const Held f = held(call.args[0]);
  const std::vector<std::string_view> names = names_given(text_of(call.args[1]));
  if (f.type->kind == TypeKind::fn) return bind_function(call, f.type, names);
  if (f.type->kind != TypeKind::type_value) return call.raise(ErrorKind::type_error, fmt::format("a value of type {} cannot be called", types::show(f.type)));
  const Type* type = f.type->args[0];
  if (type->kind == TypeKind::named && !type->decl->is_sum && type->constructors.size() == 1) return make_declared(call, type, names);
  return call.raise(ErrorKind::type_error, fmt::format("the type {} cannot be called as a function", types::show(type)));
}

constexpr NativeEntry held_call_entries[] = {{"any.bind", any_bind}};

}  // namespace

extern const NativeTable held_call_natives;
const NativeTable held_call_natives(held_call_entries);

}  // namespace m31::vm
