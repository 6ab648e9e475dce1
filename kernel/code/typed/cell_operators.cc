// The replacements for the operators on Anys (kernel/vm/natives_any.cc), and for casts and tests of types.
#include <algorithm>
#include <utility>

#include "kernel/code/typed/operators.h"
#include "kernel/data/moment.h"
#include "kernel/types/any_operator.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using core::Prim;
using types::TypeKind;
using Word = LoopBuilder::Word;
using KindPair = std::pair<CellKind, CellKind>;

struct WordOperator {
  std::string_view name;
  Prim of_ints, of_floats;
};
constexpr WordOperator word_operators[] = {{"==", Prim::int_eq, Prim::float_eq},
                                           {"!=", Prim::int_ne, Prim::float_ne},
                                           {"<", Prim::int_lt, Prim::float_lt},
                                           {"<=", Prim::int_le, Prim::float_le},
                                           {">", Prim::int_gt, Prim::float_gt},
                                           {">=", Prim::int_ge, Prim::float_ge},
                                           {"+", Prim::int_add, Prim::float_add},
                                           {"-", Prim::int_sub, Prim::float_sub},
                                           {"*", Prim::int_mul, Prim::float_mul},
                                           {"/", Prim::float_div, Prim::float_div},
                                           {"//", Prim::int_floordiv, Prim::float_floordiv},
                                           {"%", Prim::int_mod, Prim::float_mod}};

struct TextFunction {
  std::string_view of_string, of_word;
};
constexpr TextFunction text_functions[] = {{"len.string", "word.length"},
                                           {"contains.string", "word.isIn"},
                                           {"startsWith.string", "word.isPrefix"},
                                           {"endsWith.string", "word.isSuffix"}};

const Expr* apply_to_words(LoopBuilder& build, std::string_view name, const types::Type* result, const Expr* a,
                           const Expr* b) {
  const WordOperator& found = *std::ranges::find(word_operators, name, &WordOperator::name);
  return build.prim(a->type == LoopBuilder::float_type() ? found.of_floats : found.of_ints, result, {a, b});
}

bool is_numeric(CellKind kind) { return kind == CellKind::integer || kind == CellKind::real; }

// An operand of which nothing is known is expected to be like the other one.
KindPair expected_kinds(const LoopValue& a, const LoopValue& b) {
  const CellKind x = LoopBuilder::kind_of(a), y = LoopBuilder::kind_of(b);
  return {a.is_plain() && !is_text(y) ? y : x, b.is_plain() && !is_text(x) ? x : y};
}

// Returns the kinds of the words by which two values are compared, if `a` is the one that decides.
std::optional<KindPair> compared_kinds(const LoopValue& a, const LoopValue& b, bool is_equality) {
  using enum CellKind;
  const auto [x, y] = expected_kinds(a, b);
  if (is_numeric(x) && is_numeric(y)) {
    const bool are_ints = x == integer && y == integer && (is_equality || (!a.is_plain() && !b.is_plain()));
    return are_ints ? KindPair(integer, integer) : KindPair(number, number);
  }
  if ((x == date && (y == date || y == date_text)) || (x == time && (y == time || y == time_text)))
    return KindPair(x, y);
  if (x == boolean && y == boolean) return KindPair(x, y);
  // The times of a column are in UTC.
  if (x == time && y == date && a.form == LoopValue::Form::cell && !is_equality) return KindPair(time, midnight);
  return std::nullopt;
}

// A string of the program is passed as it is.
Word word_of_text(LoopBuilder& build, const LoopValue& text) {
  return text.is_delayed(Op::box) ? Word{text.unboxed().expr, false} : build.word_of(text, CellKind::text);
}

// A date equals a string that spells it.
std::optional<Word> day_spelt_by(LoopBuilder& build, const LoopValue& text, const LoopValue& other) {
  if (other.kind != CellKind::date || LoopBuilder::kind_of(text) != CellKind::text || !text.is_delayed(Op::box) ||
      !text.is_invariant)
    return std::nullopt;
  return Word{build.once(build.native("word.speltDay", LoopBuilder::int_type(), {build.code_of(text.unboxed())})).expr};
}

// Returns a Bool, or null. `ordinary` is the Bool of the original operation.
const Expr* compared(LoopBuilder& build, std::string_view name, const LoopValue& a, const LoopValue& b,
                     const Expr* ordinary) {
  const types::Type* const truth = LoopBuilder::bool_type();
  const bool is_equality = name == "==" || name == "!=";
  if (is_text(LoopBuilder::kind_of(a)) && is_text(LoopBuilder::kind_of(b))) {
    // Two strings of the program may be long, and comparing them has to spend fuel.
    if (!a.has_word() && !b.has_word()) return nullptr;
    if (name == "in" && !b.has_word()) return nullptr;
    const Word x = word_of_text(build, a), y = word_of_text(build, b);
    if (name != "in" && !is_equality && !a.is_delayed(Op::box) && !b.is_delayed(Op::box)) {
      const Expr* const found = build.native("word.orderCells", LoopBuilder::int_type(), {build.use(x), build.use(y)});
      const Word order{
          build.fixed(LoopValue::of(build.if_else(build.are_usual({x, y}), found, build.odd(CellKind::integer)))).expr};
      return build.if_else(build.are_usual({order}),
                           apply_to_words(build, name, truth, build.use(order), build.integer(0)), ordinary);
    }
    const std::string_view native = name == "in" ? "word.isIn" : is_equality ? "word.differs" : "word.order";
    const Expr* const result = build.native(native, LoopBuilder::int_type(), {build.use(x), build.use(y)});
    return build.if_else(build.are_usual({x, y}),
                         apply_to_words(build, name == "in" ? "!=" : name, truth, result, build.integer(0)), ordinary);
  }
  if (name == "in") return nullptr;
  std::optional<Word> x = is_equality ? day_spelt_by(build, a, b) : std::nullopt;
  std::optional<Word> y = is_equality ? day_spelt_by(build, b, a) : std::nullopt;
  std::optional<KindPair> kinds = x || y ? KindPair(CellKind::date, CellKind::date) : compared_kinds(a, b, is_equality);
  if (const auto reversed = kinds ? std::nullopt : compared_kinds(b, a, is_equality))
    kinds = {reversed->second, reversed->first};
  if (!kinds) return nullptr;
  if (!x) x = build.word_of(a, kinds->first);
  if (!y) y = build.word_of(b, kinds->second);
  return build.if_else(build.are_usual({*x, *y}), apply_to_words(build, name, truth, build.use(*x), build.use(*y)),
                       ordinary);
}

// The result is a Float if one operand really is one, so the other may be any number.
std::optional<KindPair> computed_kinds(std::string_view name, const LoopValue& a, const LoopValue& b) {
  using enum CellKind;
  const auto [x, y] = expected_kinds(a, b);
  if (x == date && y == date && name == "-") return KindPair(date, date);
  if (!is_numeric(x) || !is_numeric(y) || name == "**") return std::nullopt;
  if (name == "/") return KindPair(number, number);
  if (x == integer && y == integer) return a.is_plain() || b.is_plain() ? std::nullopt : std::optional(KindPair(x, y));
  const auto certainty = [](const LoopValue& value) {
    return LoopBuilder::kind_of(value) != real ? 0 : value.form == LoopValue::Form::cell ? 1 : 2;
  };
  return certainty(a) >= certainty(b) ? KindPair(real, number) : KindPair(number, real);
}

std::optional<LoopValue> computed(const LoopOperation& operation, std::string_view name) {
  LoopBuilder& build = operation.build;
  const LoopValue &a = operation.operands[1], &b = operation.operands[2];
  const std::optional<KindPair> kinds = computed_kinds(name, a, b);
  if (!kinds) return std::nullopt;
  const CellKind kind = is_float_word(kinds->first) ? CellKind::real : CellKind::integer;
  const bool divides = name[0] == '/' || name == "%";
  // An error of a primitive may be worded differently, which only matters if it is caught.
  if (operation.is_in_try && (divides || kind == CellKind::integer)) return std::nullopt;
  const Word x = build.word_of(a, kinds->first), y = build.word_of(b, kinds->second);
  const Expr* word = apply_to_words(build, name, x.atom->type, build.use(x), build.use(y));
  // Otherwise, NaN passes from an operand to the result by itself.
  if (kind == CellKind::integer || divides) word = build.if_else(build.are_usual({x, y}), word, build.odd(kind));
  LoopValue result{.form = LoopValue::Form::computed,
                   .type = LoopBuilder::any_type(),
                   .expr = build.fixed(LoopValue::of(word)).expr,
                   .index = build.add_local(LoopBuilder::any_type()),
                   .kind = kind};
  build.add(
      build.if_else(build.are_usual({{result.expr}}), build.none(), build.set(result.index, operation.ordinary())));
  return result;
}

std::optional<LoopValue> replace_binary(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const std::string_view name = core::without_columns(operation.original.kids[0]->text);
  if (operation.original.kids[0]->op != Op::string) return std::nullopt;
  if (name[0] != '<' && name[0] != '>' && name != "in")
    return std::ranges::count(word_operators, name, &WordOperator::name) > 0 ? computed(operation, name) : std::nullopt;
  const Expr* const truth = compared(build, name, operation.operands[1], operation.operands[2],
                                     build.make(Op::cast, LoopBuilder::bool_type(), {operation.ordinary()}));
  if (!truth) return std::nullopt;
  return LoopValue{.form = LoopValue::Form::delayed,
                   .type = LoopBuilder::any_type(),
                   .expr = build.make(Op::box, LoopBuilder::any_type()),
                   .parts = {build.fixed(LoopValue::of(truth))}};
}

std::optional<LoopValue> replace_equality(const LoopOperation& operation) {
  const std::string_view name = static_cast<Prim>(operation.original.index) == Prim::equal ? "==" : "!=";
  const Expr* const truth =
      compared(operation.build, name, operation.operands[0], operation.operands[1], operation.ordinary());
  return truth ? std::optional(LoopValue::of(truth)) : std::nullopt;
}

// Returns the kind of word from which a value of this type is made, for a cell of the kind `own`.
std::optional<CellKind> kind_for(const types::Type* type, CellKind own) {
  using enum CellKind;
  if (is_text(own) && type->kind == TypeKind::string) return text;
  const bool fits =
      own == boolean   ? type->kind == TypeKind::boolean
      : own == integer ? type->kind == TypeKind::int_
      : own == real    ? type->kind == TypeKind::float_
                    : own != text && data::is_moment(type) && data::is_time(type) == (own == time || own == time_text);
  return fits ? std::optional(own) : std::nullopt;
}

const Expr* value_of_word(LoopBuilder& build, const Word& word, const types::Type* type) {
  if (type->kind == TypeKind::boolean) return build.prim(Prim::int_ne, type, {build.use(word), build.integer(0)});
  if (type->kind == TypeKind::string) return build.native("word.string", type, {build.use(word)});
  if (!data::is_moment(type)) return build.use(word);
  return data::is_time(type) ? build.make(Op::make_record, type, {build.use(word), build.string("UTC")})
                             : build.native("word.date", type, {build.use(word)});
}

std::optional<LoopValue> replace_cast(const LoopOperation& operation) {
  const LoopValue& any = operation.operands[0];
  const types::Type* const type = operation.original.type;
  if (any.unboxed().type == type) return any.unboxed();
  if (!any.has_word()) return std::nullopt;
  const auto kind =
      type->kind == TypeKind::float_ && is_numeric(any.kind) ? CellKind::number : kind_for(type, any.kind);
  if (!kind) return std::nullopt;
  const Word word = operation.build.word_of(any, *kind);
  return operation.unless_odd({word}, value_of_word(operation.build, word, type));
}

std::optional<LoopValue> replace_contains(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue &all = operation.operands[0], &any = operation.operands[1];
  const types::Type* const item = all.type->kind == TypeKind::range ? LoopBuilder::int_type() : all.type->args[0];
  const auto kind = any.has_word() ? kind_for(item, any.kind) : std::nullopt;
  if (!kind) return std::nullopt;
  const Word word = build.word_of(any, *kind);
  const std::string_view native = all.type->kind == TypeKind::range ? "contains.range"
                                  : all.type->kind == TypeKind::map ? "contains.map"
                                                                    : "contains.list";
  return operation.unless_odd(
      {word}, build.native(native, LoopBuilder::bool_type(), {build.code_of(all), value_of_word(build, word, item)}));
}

LoopValue answer_for_usual(const LoopOperation& operation, CellKind kind, bool answer) {
  return operation.unless_odd({operation.build.word_of(operation.operands[0], kind)}, operation.build.boolean(answer));
}

std::optional<LoopValue> replace_type_test(const LoopOperation& operation) {
  const LoopValue& any = operation.operands[0];
  if (!any.has_word()) return std::nullopt;
  const CellKind kind = is_text(any.kind) ? CellKind::text : any.kind;
  return answer_for_usual(operation, kind, kind_for(operation.original.tested, kind).has_value());
}

std::optional<LoopValue> replace_none_test(const LoopOperation& operation) {
  const LoopValue& any = operation.operands[0];
  if (!any.has_word()) return std::nullopt;
  return answer_for_usual(operation, is_text(any.kind) ? CellKind::text : any.kind, false);
}

// These tests also look at an empty string.
std::optional<LoopValue> replace_gap_test(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue& any = operation.operands[0];
  if (!any.has_word() || !is_text(any.kind)) return replace_none_test(operation);
  const Word word = build.word_of(any, CellKind::text);
  const Expr* const differs =
      build.native("word.differs", LoopBuilder::int_type(), {build.use(word), build.string("")});
  const Expr* const has_text = apply_to_words(build, "!=", LoopBuilder::bool_type(), differs, build.integer(0));
  return LoopValue::of(
      build.if_else(build.both(build.are_usual({word}), has_text), build.boolean(false), operation.ordinary()));
}

// This decides which of several functions of one name takes an Any.
std::optional<LoopValue> replace_fits(const LoopOperation& operation) {
  const LoopValue& any = operation.operands[0];
  const types::Type* const type = operation.operands[1].type->args[0];
  if (!any.has_word()) return std::nullopt;
  const CellKind own = is_text(any.kind) && operation.original.text != "any.fitsLeniently" ? CellKind::text : any.kind;
  if (const auto kind = kind_for(type, own)) return answer_for_usual(operation, *kind, true);
  if (own == CellKind::integer && type->kind == TypeKind::float_)
    return answer_for_usual(operation, CellKind::number, true);
  const bool is_other =
      data::is_moment(type) ? own != CellKind::text : own == CellKind::real && type->kind == TypeKind::int_;
  return is_other ? std::optional(answer_for_usual(operation, own, false)) : std::nullopt;
}

}  // namespace

const Expr* equal_cells(LoopBuilder& build, const LoopValue& a, const LoopValue& b, const Expr* ordinary) {
  return compared(build, "==", a, b, ordinary);
}

bool only_reads_text(const Expr& expr) {
  return expr.op == Op::native && std::ranges::contains(text_functions, expr.text, &TextFunction::of_string) &&
         expr.kids[0]->op == Op::cast;
}

LoopValue replace_reading_of_text(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue& any = operation.operands[0];
  ExprBuilder::Kids of_string{build.like(*operation.original.kids[0], {build.code_of(any)})}, of_word;
  for (const LoopValue& part : operation.operands.subspan(1)) {
    of_string.push_back(build.code_of(part));
    of_word.push_back(build.code_of(part));
  }
  const Expr* const ordinary = build.like(operation.original, of_string);
  if (!any.has_word() || !is_text(any.kind)) return LoopValue::of(ordinary);
  const Word word = build.word_of(any, CellKind::text);
  of_word.push_back(build.use(word));
  const Expr* found =
      build.native(std::ranges::find(text_functions, operation.original.text, &TextFunction::of_string)->of_word,
                   LoopBuilder::int_type(), of_word);
  if (ordinary->type == LoopBuilder::bool_type())
    found = apply_to_words(build, "!=", ordinary->type, found, build.integer(0));
  return LoopValue::of(build.if_else(build.are_usual({word}), found, ordinary));
}

Replacement cell_replacement(const Expr& expr) {
  if (expr.op == Op::cast || expr.op == Op::unbox) return replace_cast;
  if (expr.op == Op::is_type) return replace_type_test;
  if (const auto prim = static_cast<Prim>(expr.index); expr.op == Op::prim && expr.kids[0]->type->kind == TypeKind::any)
    return prim == Prim::equal || prim == Prim::not_equal ? replace_equality
           : prim == Prim::is_none                        ? replace_none_test
                                                          : nullptr;
  if (expr.op != Op::native) return nullptr;
  if (expr.text == "any.isMissing") return replace_gap_test;
  if (expr.text == "contains.cell") return replace_contains;
  if (expr.text.starts_with("any.fits")) return replace_fits;
  return expr.text == "any.binary" ? replace_binary : expr.text == "any.isNone" ? replace_none_test : nullptr;
}

}  // namespace m31::code
