// Int and Float together. An Int beside a Float, or where one is expected, becomes a Float; comparisons go by the exact
// values.
#include <algorithm>
#include <cmath>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Node;
using syntax::Span;

namespace {

constexpr std::int64_t exact_ints = std::int64_t{1} << 53;  // up to here every Int is a Float
constexpr double above_all_ints = 0x1p63;

struct NumberTest {
  std::string_view op;
  Prim on_int, on_float;
};
constexpr NumberTest number_tests[] = {
    {"==", Prim::int_eq, Prim::float_eq}, {"!=", Prim::int_ne, Prim::float_ne}, {"<", Prim::int_lt, Prim::float_lt},
    {"<=", Prim::int_le, Prim::float_le}, {">", Prim::int_gt, Prim::float_gt},  {">=", Prim::int_ge, Prim::float_ge},
};

// A constant that compares with every Int, or every Float, as it does when both are Floats.
bool compares_as_float(const Expr& number) {
  if (number.op == Op::integer) return number.integer >= -exact_ints && number.integer <= exact_ints;
  return number.op == Op::real && std::abs(number.real) < static_cast<double>(exact_ints);
}

bool is_number(const Type* type) { return type->kind == TypeKind::int_ || type->kind == TypeKind::float_; }

std::span<const Type* const> members_of(const Type* const& type) {
  return type->kind == TypeKind::union_ ? std::span<const Type* const>(type->args) : std::span(&type, 1);
}

}  // namespace

Expr* Inference::to_float(Expr* value, Span span) {
  const Type* real = basic(TypeKind::float_);
  if (!is_int_literal(value)) return prim(Prim::int_to_float, real, span, {value});
  Expr* made = make(Op::real, real, value->span);
  made->real = static_cast<double>(value->integer);
  made->index = written_as_int;
  return made;
}

// Whether `from` is a union whose values are those of `to`, but for an Int where that has a Float: `Int?` and `Float?`.
bool Inference::has_int_for_float(const Type* from, const Type* to) {
  const Type* integer = basic(TypeKind::int_);
  if (from->kind != TypeKind::union_ || !is_subset(integer, from) || is_subset(integer, to) ||
      !is_subset(basic(TypeKind::float_), to))
    return false;
  return std::ranges::all_of(from->args, [&](const Type* each) { return each == integer || is_subset(each, to); });
}

Expr* Inference::union_to_float(Expr* value, const Type* to, Span span) {
  const Type* from = vars.resolve(value->type);
  const Type* integer = basic(TypeKind::int_);
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(value, local);
  const Access whole{from, [this, local, from, span] { return read_local(local, from, span); }};
  std::vector<const Type*> others(from->args.begin(), from->args.end());
  std::erase(others, integer);
  Access number, rest;
  Expr* test = narrowed(whole, integer, number, span);
  narrowed(whole, union_of(others), rest, span);
  return block_of(
      {keep, if_expr(test, coerce(to_float(number.make(), span), to, span), coerce(rest.make(), to, span), to, span)},
      span);
}

// What values of these types are together when they are numbers of both kinds, and perhaps None: Floats. Null: they are
// not. A type that says `Int | Float` itself keeps both kinds.
const Type* Inference::mixed_numbers(const std::vector<const Type*>& types) const {
  bool ints = false, floats = false, none = false;
  for (const Type* each : types) {
    const Type* type = vars.resolve(each);
    if (type->kind == TypeKind::never) continue;
    bool holds_int = false, holds_float = false;
    for (const Type* member : members_of(type)) {
      if (!is_number(member) && member->kind != TypeKind::none) return nullptr;
      holds_int |= member->kind == TypeKind::int_;
      holds_float |= member->kind == TypeKind::float_;
      none |= member->kind == TypeKind::none;
    }
    if (holds_int && holds_float) return nullptr;
    ints |= holds_int;
    floats |= holds_float;
  }
  if (!ints || !floats) return nullptr;
  const Type* real = basic(TypeKind::float_);
  return none ? optional_of(real) : real;
}

const Type* Inference::join_types(const std::vector<const Type*>& types) {
  if (const Type* numbers = mixed_numbers(types)) return numbers;
  const Type* all = basic(TypeKind::never);
  for (const Type* each : types) all = join(all, each);
  return all;
}

// Whether what was just written, `[1, 2]` or `(1, "a")`, is a `to` with Floats in the place of Ints.
bool Inference::fits_as_floats(const Expr* literal, const Type* to) const {
  const Type* from = vars.resolve(literal->type);
  to = vars.resolve(to);
  if (from == to || (from->kind == TypeKind::int_ && to->kind == TypeKind::float_)) return true;
  const bool is_written =
      literal->op == Op::make_list || literal->op == Op::make_tuple || literal->op == Op::make_record;
  if (!is_written || literal->kids.empty() || from->kind != to->kind || from->kind == TypeKind::named ||
      !std::ranges::equal(from->names, to->names))
    return false;
  if (from->kind != TypeKind::list && literal->kids.size() != to->args.size()) return false;
  for (std::size_t i = 0; i < literal->kids.size(); ++i)
    if (!fits_as_floats(literal->kids[i], to->args[from->kind == TypeKind::list ? 0 : i])) return false;
  return true;
}

Expr* Inference::literal_to_floats(const Expr* literal, const Type* to, Span span) {
  Expr* value = const_cast<Expr*>(literal);
  to = vars.resolve(to);
  if (vars.resolve(literal->type) == to) return value;
  if (to->kind == TypeKind::float_) return to_float(value, span);
  std::vector<Expr*> parts(literal->kids.size());
  for (std::size_t i = 0; i < parts.size(); ++i)
    parts[i] = literal_to_floats(literal->kids[i], to->args[to->kind == TypeKind::list ? 0 : i], span);
  return make_with(literal->op, to, span, parts);
}

// `xs = []`, then an Int, then a Float: it was made for Floats, which the next round knows. False: `container` is no
// such literal.
bool Inference::holds_floats_after_all(const Type* container) {
  if (instance.effort != Effort::plain) return false;  // The variable is widened instead.
  for (const auto& [node, type] : open_literals_) {
    if (type != container || vars.resolve(type->args.back())->kind != TypeKind::int_) continue;
    const Type* real = basic(TypeKind::float_);
    instance.literal_hints[node] =
        type->kind == TypeKind::list ? list_of(real) : map_of(vars.zonk(type->args[0]), real);
    learned = true;
    return true;
  }
  return false;
}

// A List[Int] or List[Int | Float] as a new List[Float].
Expr* Inference::floats_of(Expr* list) {
  std::vector<Arg> args{{.value = list, .span = list->span}};
  Node call;
  call.span = list->span;
  return call_overloads(functions_named("_floats", context, checker.library.find("numbers"), args), args, call,
                        list->span);
}

// What is put into a new list of Floats: a List[Int] comes as a List[Float].
Expr* Inference::list_to_floats(Expr* list, const Type* to) {
  const auto item = [&](const Type* type) {
    type = vars.resolve(type);
    return type->kind == TypeKind::list ? vars.resolve(type->args[0])->kind : TypeKind::never;
  };
  return item(list->type) == TypeKind::int_ && item(to) == TypeKind::float_ ? floats_of(list) : list;
}

// Words of the library that no List[Int | Float] fits take it as a List[Float]. Null: there is no such argument, or no
// such word.
Expr* Inference::call_with_numbers_inside(const Callable& callable, const std::vector<Arg>& args, const Node& node,
                                          Span name_span) {
  std::vector<Arg> mine = args;
  bool is_there = false;
  for (Arg& arg : mine) {
    const Type* type = vars.resolve(arg.value->type);
    const Type* item = type->kind == TypeKind::list ? vars.resolve(type->args[0]) : type;
    if (item == type || item->kind != TypeKind::union_ || !std::ranges::all_of(item->args, is_number)) continue;
    arg.value = floats_of(arg.value);
    arg.node = nullptr;
    is_there = true;
  }
  if (!is_there) return nullptr;
  Callable words{callable.name, {}};
  for (const auto& level : callable.levels)
    if (std::ranges::any_of(
            level, [&](const FnDef* def) { return def->context.module->is_library && match(*def, mine, nullptr); }))
      words.levels.push_back(level);
  return words.empty() ? nullptr : call_overloads(words, mine, node, name_span);
}

// Whether values of two types may be equal, though only because 1 equals 1.0 somewhere in them.
bool Inference::equal_as_numbers(const Type* a, const Type* b) {
  if (a == b) return true;
  if (a->kind == TypeKind::union_ || b->kind == TypeKind::union_)
    return std::ranges::any_of(members_of(a), [&](const Type* x) {
      return std::ranges::any_of(members_of(b), [&](const Type* y) { return equal_as_numbers(x, y); });
    });
  if (is_number(a) && is_number(b)) return true;
  if (a->kind != b->kind || a->kind == TypeKind::fn || a->args.empty() || a->args.size() != b->args.size() ||
      a->decl != b->decl)
    return false;
  if (!std::ranges::equal(a->names, b->names)) return false;
  for (std::size_t i = 0; i < a->args.size(); ++i)
    if (!equal_as_numbers(a->args[i], b->args[i])) return false;
  return true;
}

// An Int with a Float, or a Float with an Int.
Expr* Inference::compare_numbers(std::string_view op, Expr* left, Expr* right, Span span) {
  const Type* boolean = basic(TypeKind::boolean);
  const Type* integer = basic(TypeKind::int_);
  const Type* real = basic(TypeKind::float_);
  const NumberTest& how = *std::ranges::find(number_tests, op, &NumberTest::op);
  const bool int_first = vars.resolve(left->type)->kind == TypeKind::int_;
  const auto in_order = [&](Prim test, Expr* of_int, Expr* of_float) {
    return int_first ? prim(test, boolean, span, {of_int, of_float}) : prim(test, boolean, span, {of_float, of_int});
  };
  if (compares_as_float(*left) || compares_as_float(*right)) {
    Expr* whole = int_first ? left : right;
    return in_order(how.on_float, to_float(whole, whole->span), int_first ? right : left);
  }
  std::uint32_t first = 0, second = 0, rounded = 0;
  std::vector<Expr*> parts{copy_to_temp(left, first), copy_to_temp(right, second)};
  const auto whole = [&] { return read_local(int_first ? first : second, integer, span); };
  const auto other = [&] { return read_local(int_first ? second : first, real, span); };
  parts.push_back(copy_to_temp(to_float(whole(), span), rounded));
  const auto as_float = [&] { return read_local(rounded, real, span); };
  // Rounding keeps the order, but may make them equal: then the Float is a whole number, and they are compared as Ints.
  Expr* limit = make(Op::real, real, span);
  limit->real = above_all_ints;
  const bool is_true_above = op == "!=" || op.front() == (int_first ? '<' : '>');
  Expr* as_ints = if_expr(prim(Prim::float_lt, boolean, span, {other(), limit}),
                          in_order(how.on_int, whole(), native("floor.float", integer, span, {other()})),
                          bool_const(is_true_above, span), boolean, span);
  parts.push_back(if_expr(prim(Prim::float_ne, boolean, span, {as_float(), other()}),
                          in_order(how.on_float, as_float(), other()), as_ints, boolean, span));
  return block_of(parts, span);
}

// An `Int | Float` computes as what it holds. Null: neither side is one, or the other is no number.
Expr* Inference::binary_of_either(std::string_view op, Expr* left, Expr* right, const Node& node, Span span) {
  const Type* types[] = {vars.resolve(left->type), vars.resolve(right->type)};
  for (const Type* type : types)
    if (!std::ranges::all_of(members_of(type), is_number)) return nullptr;
  const std::size_t which = types[0]->kind == TypeKind::union_ ? 0 : 1;
  if (types[which]->kind != TypeKind::union_) return nullptr;
  std::uint32_t locals[] = {0, 0};
  std::vector<Expr*> parts{copy_to_temp(left, locals[0]), copy_to_temp(right, locals[1])};
  const auto side = [&](std::size_t i) { return read_local(locals[i], types[i], i ? right->span : left->span); };
  const Access whole{types[which], [&] { return side(which); }};
  std::vector<Expr*> tests, values;
  for (const Type* member : types[which]->args) {
    Access part;
    tests.push_back(narrowed(whole, member, part, span));
    Expr* sides[] = {side(0), side(1)};
    sides[which] = part.make();
    values.push_back(binary(op, sides[0], sides[1], node, span));
    if (vars.resolve(values.back()->type)->kind == TypeKind::never) return poison(span);
  }
  const Type* result = join_all(values, span, false);
  parts.push_back(if_expr(tests[0], values[0], values[1], result, span));
  return block_of(parts, span);
}

}  // namespace m31::types
