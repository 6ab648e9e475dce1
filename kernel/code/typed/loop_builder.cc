#include "kernel/code/typed/loop_builder.h"

#include <algorithm>
#include <bit>

#include "kernel/code/purity.h"
#include "kernel/data/moment.h"

namespace m31::code {

using core::Expr;
using core::Op;
using core::Prim;
using types::TypeKind;

namespace {

// Returns the value that a condition has if all words are usual, unless it depends on more than that.
std::optional<bool> usual_answer(const Expr& test) {
  if (test.op == Op::boolean) return test.integer != 0;
  if (test.op == Op::block) return usual_answer(*test.kids.back());
  if (test.op == Op::if_)
    return usual_answer(*test.kids[0]).and_then([&](bool holds) { return usual_answer(*test.kids[holds ? 1 : 2]); });
  if (test.op != Op::prim || test.kids.size() != 2) return std::nullopt;
  const Expr &word = *test.kids[0], &other = *test.kids[1];
  const bool tests_word = static_cast<Prim>(test.index) == Prim::float_eq
                              ? word.op == Op::local && other.op == Op::local && word.index == other.index
                              : static_cast<Prim>(test.index) == Prim::int_ne && other.op == Op::integer &&
                                    static_cast<std::uint64_t>(other.integer) == odd_word;
  return tests_word ? std::optional(true) : std::nullopt;
}

}  // namespace

LoopBuilder::Piece LoopBuilder::apart(const std::function<LoopValue()>& generate) {
  Kids outer = std::exchange(statements_, {});
  LoopValue value = generate();
  return {std::exchange(statements_, std::move(outer)), std::move(value)};
}

const Expr* LoopBuilder::code_of(Piece piece) const {
  piece.statements.push_back(code_of(piece.value));
  return piece.statements.size() == 1 ? piece.statements[0] : block(piece.statements);
}

void LoopBuilder::add_row_loop(const std::function<void()>& body) {
  if (std::exchange(has_row_loop_, true)) throw NoTypedLoop();
  block_ = add_local(int_type());
  loop_.row = add_local(int_type());
  is_in_row_loop_ = true;
  loop_.body = code_of(apart([&] {
    body();
    return LoopValue::of(none());
  }));
  is_in_row_loop_ = false;
  const std::uint32_t is_first_block = local_of_loop(boolean(true));
  for (const Expr* statement : before_loop_) add(statement);
  Kids for_block;
  for (const auto& [column, list] : columns_) {
    const auto [field, kind] = column;
    for_block.push_back(native("block.words", none_type(),
                               {read(list), read(block_), integer(field), integer(std::to_underlying(kind)),
                                integer(layout_.columns[field].int_format)}));
  }
  for_block.append_range(before_block_);
  for_block.push_back(if_else(read(is_first_block),
                              block({set(is_first_block, boolean(false)), native("block.hurry", none_type(), {})}),
                              none()));
  const std::optional<VectorCode> vectors = layout_.columns.empty() ? std::nullopt : vectorize(loop_, *this, arena_);
  for_block.push_back(vectors ? vectors_and_loop(*vectors) : loop_up_to(row_count(), loop_.row, loop_.body));
  if (after_block_) for_block.push_back(after_block_);
  const Expr* const has_block = block(
      {set(block_, native("block.next", int_type(), {})), prim(Prim::int_ne, bool_type(), {read(block_), integer(0)})});
  add(make(Op::while_, none_type(), {has_block, block(for_block)}));
}

const Expr* LoopBuilder::loop_up_to(const Expr* end, std::uint32_t index, const Expr* body) const {
  const Expr* const range = make(Op::make_range, types::basic(TypeKind::range), {integer(0), end});
  return make(Op::for_range, none_type(), {range, body}, index);
}

const Expr* LoopBuilder::vectors_and_loop(const VectorCode& vectors) {
  const std::uint32_t left = add_local(types::list_of(int_type())), place = add_local(int_type());
  add(set(left, make(Op::make_list, read(left)->type)));
  Kids for_block, for_run, after, for_row{set(loop_.row, make(Op::list_get, int_type(), {read(left), read(place)}))};
  for (const std::uint32_t counter : vectors.row_counters) {
    const std::uint32_t start = add_local(int_type());
    for_block.push_back(set(start, read(counter)));
    for_run.push_back(set(counter, read(start)));
    for_row.push_back(set(counter, prim(Prim::wrap_add, int_type(), {read(start), row_at_hand()})));
    after.push_back(set(counter, prim(Prim::int_add, int_type(), {read(start), row_count()})));
  }
  for_row.push_back(loop_.body);
  Kids arguments{integer(std::bit_cast<std::int64_t>(vectors.plan)), row_count()};
  arguments.append_range(vectors.arguments);
  for_run.push_back(set(vectors.run, native("block.runVectors", int_type(), arguments)));
  for_run.append_range(vectors.commits);
  for_run.push_back(
      loop_up_to(native("block.leftRows", int_type(), {read(left), read(vectors.run)}), place, block(for_row)));
  for_run.push_back(native("block.hasMoreRows", bool_type(), {read(vectors.run)}));
  for_block.push_back(make(Op::while_, none_type(), {block(for_run), none()}));
  for_block.append_range(after);
  return block(for_block);
}

std::uint32_t LoopBuilder::local_of_loop(const Expr* start) {
  return *loop_.caches.insert(before_loop_.emplace_back(set(add_local(start->type), start))->index).first;
}

void LoopBuilder::after_block(const Expr* statement) {
  if (std::exchange(after_block_, statement)) throw NoTypedLoop();
}

const Expr* LoopBuilder::at_row(std::string_view name, const types::Type* type, Kids more) const {
  if (!is_in_row_loop_) throw NoTypedLoop();
  more.insert(more.begin(), {read(block_), read(loop_.row)});
  return native(name, type, more);
}

const Expr* LoopBuilder::ordinary(const Expr& original, std::span<const LoopValue> operands) const {
  Kids kids;
  for (const LoopValue& operand : operands) kids.push_back(code_of(operand));
  return like(original, kids);
}

const Expr* LoopBuilder::code_of(const LoopValue& value) const {
  switch (value.form) {
    case LoopValue::Form::plain:
      return value.expr->kids.empty() ? copy_of(*value.expr) : value.expr;
    case LoopValue::Form::row:
      return at_row("block.row", any_type());
    case LoopValue::Form::cell:
      return at_row("block.cell", any_type(), {integer(value.index)});
    case LoopValue::Form::computed:
      return if_else(are_usual({{value.expr}}), make(Op::box, any_type(), {copy_of(*value.expr)}), read(value.index));
    case LoopValue::Form::delayed:
      return ordinary(*value.expr, value.parts);
    default:
      throw NoTypedLoop();
  }
}

LoopValue LoopBuilder::fixed(LoopValue value) {
  if (!value.is_fixed && !is_constant(*value.expr)) {
    const std::uint32_t local = add_local(value.type);
    add(set(local, code_of(value)));
    value.expr = read(local);
  }
  value.is_fixed = true;
  value.is_invariant |= !is_in_row_loop_;
  return value;
}

LoopValue LoopBuilder::once(const Expr* expr) {
  const std::uint32_t is_due = local_of_loop(boolean(true)), value = local_of_loop(make(Op::none, expr->type));
  add_if(read(is_due), block({set(value, expr), set(is_due, boolean(false))}));
  return {.type = expr->type, .expr = read(value), .is_invariant = true};
}

bool LoopBuilder::add_inputs(const LoopValue& value, CodedFields& fields) const {
  constexpr std::uint64_t combinations_max = 1 << 17;
  if (layout_.columns.empty()) return false;
  if (value.is_invariant) return true;
  if (value.form == LoopValue::Form::delayed)
    return std::ranges::all_of(value.parts, [&](const LoopValue& part) { return add_inputs(part, fields); });
  if (value.form != LoopValue::Form::cell && value.inputs.empty()) return false;
  fields.merge(value.inputs.empty() ? CodedFields{value.index} : CodedFields(value.inputs));
  std::uint64_t combinations = 1;
  const Period* const shortest = period_among(fields);
  for (const std::uint32_t field : fields) {
    if (field < first_period)
      combinations = std::min(combinations * layout_.columns[field].code_count, combinations_max + 1);
    else if (const Period& each = periods_[field - first_period];
             each.field != shortest->field || each.length % shortest->length != 0)
      return false;
  }
  return combinations > 0 && combinations <= combinations_max;
}

const LoopBuilder::Period* LoopBuilder::period_among(const CodedFields& fields) const {
  const Period* shortest = nullptr;
  for (auto field = fields.lower_bound(first_period); field != fields.end(); ++field)
    if (const Period& each = periods_[*field - first_period]; !shortest || each.length < shortest->length)
      shortest = &each;
  return shortest;
}

LoopValue LoopBuilder::once_for_each_period(const LoopValue& cell, std::int64_t length, const Expr* expr) {
  const Period period{cell.index, cell.kind, length};
  if (!std::ranges::contains(periods_, period)) periods_.push_back(period);
  return once_for_each(
      {first_period + static_cast<std::uint32_t>(std::ranges::find(periods_, period) - periods_.begin())}, expr);
}

// The number of periods is not known, so they share the places of the table, and each place notes whose value it has.
LoopValue LoopBuilder::once_for_each(const CodedFields& fields, const Expr* expr) {
  constexpr std::int64_t periods_max = 1 << 14, places_max = 1 << 18;
  const Expr* all = nullptr;
  std::int64_t combinations = 1;
  const auto add_part = [&](const Expr* own) {
    all = all ? prim(Prim::wrap_add, int_type(), {all, prim(Prim::wrap_mul, int_type(), {own, integer(combinations)})})
              : own;
  };
  for (const std::uint32_t field : std::ranges::subrange(fields.begin(), fields.lower_bound(first_period))) {
    add_part(use(word_of({.form = LoopValue::Form::cell, .index = field}, CellKind::code)));
    combinations *= layout_.columns[field].code_count;
  }
  const Period* const period = period_among(fields);
  if (period) {
    const Word moment = word_of({.form = LoopValue::Form::cell, .index = period->field}, period->kind);
    add_part(prim(Prim::int_floordiv, int_type(), {use(moment), integer(period->length)}));
    all = if_else(are_usual({moment}), all, odd(CellKind::integer));
    combinations = std::min(combinations * periods_max, places_max);
  }
  const Word code = kept(all);
  const Word place = period ? kept(prim(Prim::int_mod, int_type(), {use(code), integer(combinations)})) : code;
  const auto table_of = [&](const types::Type* type) {
    return local_of_loop(native("block.blanks", types::list_of(type), {integer(combinations)}));
  };
  const auto put = [&](std::uint32_t list, const Expr* value) {
    return native("block.put", none_type(), {read(list), use(place), value});
  };
  // A mark is 0 while its place is empty. That of a period is its distance from the odd word, which is never known.
  const std::uint32_t marks = table_of(period ? int_type() : bool_type()), values = table_of(expr->type);
  const Expr* is_known = make(Op::list_get, read(marks)->type->args[0], {read(marks), use(place)});
  const auto mark = [&] {
    return period ? prim(Prim::wrap_add, int_type(), {use(code), odd(CellKind::integer)}) : boolean(true);
  };
  if (period) is_known = both(are_usual({code}), prim(Prim::int_eq, bool_type(), {is_known, mark()}));
  add(if_else(is_known, none(), block({put(values, expr), put(marks, mark())})));
  LoopValue value = fixed(LoopValue::of(make(Op::list_get, expr->type, {read(values), use(place)})));
  value.inputs = fields;
  return value;
}

LoopValue LoopBuilder::choice(const Expr* condition, Piece then, Piece otherwise) {
  const auto is_number = [](const Piece& side) {
    return kind_of(side.value) == CellKind::integer || kind_of(side.value) == CellKind::real;
  };
  // If this chooses between overloads, the overload for the usual cells decides the kind of the result.
  const std::optional<bool> answer = usual_answer(*condition);
  const Piece* const usual = answer ? (*answer ? &then : &otherwise) : nullptr;
  const auto number_in = [&](const Piece& side) {
    const bool is_rare = usual && usual != &side && is_number(*usual) && !usual->value.may_be_cell();
    return is_number(side) && !is_rare ? kind_of(side.value) : CellKind::other;
  };
  // The word of a cell lacks its spelling, so the cell has to stay apart from the other side.
  const auto kind_in = [&](const Piece& side) { return side.value.may_be_cell() ? CellKind::other : number_in(side); };
  const bool has_cell = kind_in(then) != number_in(then) || kind_in(otherwise) != number_in(otherwise);
  // The code of both sides is repeated for each use, which would be exponential if both were choices.
  const bool is_small = !then.value.is_delayed(Op::if_) || !otherwise.value.is_delayed(Op::if_);
  if (has_cell && is_small && then.value.is_fixed && otherwise.value.is_fixed) {
    const LoopValue test = fixed(LoopValue::of(condition));
    for (Piece* side : {&then, &otherwise}) side->statements.push_back(none());
    add(if_else(code_of(test), block(then.statements), block(otherwise.statements)));
    return {.form = LoopValue::Form::delayed,
            .type = any_type(),
            .expr = make(Op::if_, any_type()),
            .kind = std::max(number_in(then), number_in(otherwise)),
            .parts = {test, then.value, otherwise.value}};
  }
  const CellKind kind = std::max(kind_in(then), kind_in(otherwise));
  if (kind == CellKind::other || !is_in_row_loop_)
    return LoopValue::of(
        make(Op::if_, any_type(), {condition, code_of(std::move(then)), code_of(std::move(otherwise))}));
  const std::uint32_t box = add_local(any_type());
  const auto word_for = [&](const Piece& side) {
    return code_of(apart([&] {
      for (const Expr* statement : side.statements) add(statement);
      if (kind_in(side) != kind) return add(set(box, code_of(side.value))), LoopValue::of(odd(kind));
      const Word word = word_of(side.value, kind);
      const Word tested{word.atom};  // Even a constant may equal the odd word.
      add(if_else(are_usual({tested}), none(), set(box, code_of(side.value))));
      return LoopValue::of(use(word));
    }));
  };
  return {.form = LoopValue::Form::computed,
          .type = any_type(),
          .expr = kept(if_else(condition, word_for(then), word_for(otherwise))).atom,
          .index = box,
          .kind = kind};
}

const Expr* LoopBuilder::odd(CellKind kind) const {
  if (!is_float_word(kind)) return integer(static_cast<std::int64_t>(odd_word));
  Expr* const nan = make(Op::real, float_type());
  nan->real = std::bit_cast<double>(odd_float_word);
  return nan;
}

const Expr* LoopBuilder::are_usual(std::initializer_list<Word> words) const {
  const Expr* all = nullptr;
  for (const Word& word : words) {
    if (!word.may_be_odd) continue;
    const Expr* const test = word.atom->type == float_type()
                                 ? prim(Prim::float_eq, bool_type(), {use(word), use(word)})
                                 : prim(Prim::int_ne, bool_type(), {use(word), odd(CellKind::integer)});
    all = all ? both(all, test) : test;
  }
  return all ? all : boolean(true);
}

CellKind LoopBuilder::kind_of(const LoopValue& value) {
  if (!value.is_delayed(Op::box)) return value.kind;
  const types::Type* const type = value.unboxed().type;
  if (data::is_moment(type)) return data::is_time(type) ? CellKind::time : CellKind::date;
  switch (type->kind) {
    case TypeKind::boolean:
      return CellKind::boolean;
    case TypeKind::int_:
      return CellKind::integer;
    case TypeKind::float_:
      return CellKind::real;
    case TypeKind::string:
      return CellKind::text;
    default:
      return CellKind::other;
  }
}

// The odd word lies outside of the exact range too.
LoopBuilder::Word LoopBuilder::as_number(const Word& whole) {
  if (const Expr& constant = *whole.atom;
      constant.op == Op::integer && constant.integer >= -exact_int_max && constant.integer <= exact_int_max) {
    Expr* const real = make(Op::real, float_type());
    real->real = static_cast<double>(constant.integer);
    return {real, false};
  }
  const Expr* const is_exact = both(prim(Prim::int_le, bool_type(), {integer(-exact_int_max), use(whole)}),
                                    prim(Prim::int_le, bool_type(), {use(whole), integer(exact_int_max)}));
  return kept(if_else(is_exact, prim(Prim::int_to_float, float_type(), {use(whole)}), odd(CellKind::number)));
}

const Expr* LoopBuilder::words_of(const LoopValue& cell, CellKind kind) {
  const auto [column, is_new] = columns_.try_emplace({cell.index, kind});
  if (is_new)
    column->second =
        local_of_loop(make(Op::make_list, types::list_of(is_float_word(kind) ? float_type() : int_type())));
  return read(column->second);
}

LoopBuilder::Word LoopBuilder::word_of(const LoopValue& any, CellKind kind) {
  const types::Type* const type = is_float_word(kind) ? float_type() : int_type();
  if (any.form == LoopValue::Form::cell) return kept(make(Op::list_get, type, {words_of(any, kind), read(loop_.row)}));
  if (any.is_delayed(Op::if_)) {
    const auto side = [&](std::size_t part) {
      return code_of(apart([&] { return LoopValue::of(use(word_of(any.parts[part], kind))); }));
    };
    return kept(if_else(code_of(any.parts[0]), side(1), side(2)));
  }
  if (const CellKind own = kind_of(any); own == CellKind::integer || own == CellKind::real) {
    const Expr& atom = *any.unboxed().expr;
    const bool is_known =
        own == CellKind::integer ? any.is_delayed(Op::box) : atom.op == Op::real && atom.real == atom.real;
    if (own == CellKind::integer && kind == CellKind::number) return as_number({&atom});
    if (own == kind || kind == CellKind::number) return {&atom, !is_known};
  }
  const Expr* const word = native("word.of", type, {code_of(any), integer(std::to_underlying(kind))});
  return any.is_invariant ? Word{once(word).expr} : kept(word);
}

}  // namespace m31::code
