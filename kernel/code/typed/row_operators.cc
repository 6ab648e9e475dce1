// The replacements for what takes rows apart, and for the native functions behind groups, sums and joins.
#include <algorithm>
#include <utility>

#include "kernel/code/typed/batch_lookup.h"
#include "kernel/code/typed/operators.h"
#include "kernel/data/moment.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using core::Prim;
using types::TypeKind;

bool is_joined_row(const Expr& expr) {
  return expr.op == Op::call && expr.callee->is_of_library && expr.callee->name == "_joinedRow";
}

// Such a value is a record of the same type for all rows.
bool is_unmade_row(const LoopValue& value) {
  if (value.form != LoopValue::Form::delayed) return value.form == LoopValue::Form::row;
  if (value.is_delayed(Op::box)) return value.unboxed().type->kind == TypeKind::record;
  return is_joined_row(*value.expr) || value.is_delayed(Op::native);
}

LoopValue delayed_operation(const LoopOperation& operation) {
  LoopValue value{.form = LoopValue::Form::delayed, .type = operation.original.type, .expr = &operation.original};
  value.is_invariant = std::ranges::all_of(operation.operands, &LoopValue::is_invariant);
  for (const LoopValue& operand : operation.operands) value.parts.push_back(operation.build.fixed(operand));
  return value;
}

std::optional<LoopValue> delay(const LoopOperation& operation) { return delayed_operation(operation); }

LoopValue as_any(LoopBuilder& build, const LoopValue& value) {
  if (value.type == LoopBuilder::any_type()) return value;
  return delayed_operation({build, *build.make(Op::box, LoopBuilder::any_type()), {&value, 1}});
}

std::optional<LoopValue> replace_box(const LoopOperation& operation) {
  return as_any(operation.build, operation.operands[0]);
}

LoopValue cell_of_row(const LoopBuilder& build, std::uint32_t index) {
  const auto& columns = build.layout().columns;  // There are none while a function is only tried out.
  return {.form = LoopValue::Form::cell,
          .type = LoopBuilder::any_type(),
          .index = index,
          .kind = index < columns.size() ? columns[index].kind : CellKind::other};
}

LoopValue part_of(LoopBuilder& build, const LoopValue& whole, std::uint32_t index) {
  if (whole.has_fields()) {
    const LoopValue& part = whole.parts[index];
    if (!part.is_delayed(Op::unbox)) return part;
    const LoopOperation unboxing{build, *part.expr, part.parts};
    LoopValue value = cell_replacement(*part.expr)(unboxing).value_or(LoopValue::of(unboxing.ordinary()));
    if (!build.add_inputs(part, value.inputs)) value.inputs.clear();
    return value;
  }
  return LoopValue::of(build.make(Op::field, whole.type->args[index], {build.code_of(whole)}, index));
}

std::optional<LoopValue> replace_part(const LoopOperation& operation) {
  const LoopValue& whole = operation.operands[0];
  return whole.has_fields() ? std::optional(part_of(operation.build, whole, operation.original.index)) : std::nullopt;
}

// Returns whether the row has this field, as far as that is known without asking a join.
bool surely_has(const LoopBuilder& build, const LoopValue& row, std::string_view name) {
  if (row.form == LoopValue::Form::row) return types::field_index(build.layout().row, name) >= 0;
  if (row.is_delayed(Op::box)) return types::field_index(row.unboxed().type, name) >= 0;
  if (row.is_delayed(Op::call)) return surely_has(build, row.parts[1], name);
  return std::ranges::any_of(row.parts[0].parts, [&](const LoopValue& part) { return surely_has(build, part, name); });
}

LoopValue field_of(LoopBuilder& build, const LoopValue& row, std::string_view name);

// A join gives its own columns names that the row does not have.
LoopValue field_of_joined(LoopBuilder& build, const LoopValue& joined, std::string_view name) {
  const LoopValue &join = joined.parts[0], &row = joined.parts[1], &cursor = joined.parts[2];
  if (surely_has(build, row, name)) return field_of(build, row, name);
  const LoopValue column =
      build.once(build.native("join.columnOf", LoopBuilder::int_type(), {build.code_of(join), build.string(name)}));
  return LoopValue::of(
      build.if_else(build.prim(Prim::int_ge, LoopBuilder::bool_type(), {build.code_of(column), build.integer(0)}),
                    build.native("join.cell", LoopBuilder::any_type(),
                                 {build.code_of(join), build.code_of(cursor), build.code_of(column)}),
                    build.code_of(build.apart([&] { return field_of(build, row, name); }))));
}

LoopValue field_of(LoopBuilder& build, const LoopValue& row, std::string_view name) {
  if (row.is_delayed(Op::call)) return field_of_joined(build, row, name);
  if (row.is_delayed(Op::native)) {
    const std::vector<LoopValue>& merged = row.parts[0].parts;
    std::size_t last = merged.size() - 1;
    while (last > 0 && !surely_has(build, merged[last], name)) --last;
    return field_of(build, merged[last], name);
  }
  // The error lists the fields of the whole row, so it is left to the ordinary function.
  if (!surely_has(build, row, name)) return LoopValue::of(build.native("block.giveUp", LoopBuilder::any_type(), {}));
  if (row.is_delayed(Op::box))
    return as_any(build, part_of(build, row.unboxed(), types::field_index(row.unboxed().type, name)));
  return cell_of_row(build, types::field_index(build.layout().row, name));
}

// Returns false if only a join knows them.
bool add_names_of_row(const LoopBuilder& build, const LoopValue& row, std::vector<std::string_view>& names) {
  if (!is_unmade_row(row) || row.is_delayed(Op::call)) return false;
  if (row.is_delayed(Op::native))
    return std::ranges::all_of(row.parts[0].parts,
                               [&](const auto& part) { return add_names_of_row(build, part, names); });
  for (const std::string_view name : (row.is_delayed(Op::box) ? row.unboxed().type : build.layout().row)->names)
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  return true;
}

// This is `floor(cell, unit)`, or a part such as `cell.hour`. All times in one period have the same result.
std::optional<LoopValue> replace_period(const LoopOperation& operation) {
  constexpr std::int64_t second = 1'000'000'000;
  const LoopValue &cell = operation.operands[0], &unit = operation.operands[1].unboxed();
  const bool is_date = cell.kind == CellKind::date || cell.kind == CellKind::date_text;
  const bool is_time = cell.kind == CellKind::time || cell.kind == CellKind::time_text;
  if (cell.form != LoopValue::Form::cell || (!is_date && !is_time) || !unit.is_plain()) return std::nullopt;
  const std::string_view name = unit.expr->op == Op::string ? unit.expr->text : "";
  const bool is_duration = unit.expr->op == Op::integer && unit.type->kind == TypeKind::duration;
  const std::int64_t length = is_duration                        ? unit.expr->integer
                              : name.empty() || name == "second" ? 0
                              : name == "minute"                 ? 60 * second
                              : name == "hour"                   ? 3600 * second
                                                                 : data::seconds_per_day * second;
  if (length <= second) return std::nullopt;
  return operation.build.once_for_each_period(cell, is_date ? 1 : length, operation.ordinary());
}

std::optional<LoopValue> replace_field(const LoopOperation& operation) {
  const LoopValue &row = operation.operands[0], &name = operation.operands[1].unboxed();
  if (row.form == LoopValue::Form::cell) return replace_period(operation);
  if (!is_unmade_row(row) || !name.is_plain() || name.expr->op != Op::string) return std::nullopt;
  return field_of(operation.build, row, name.expr->text);
}

// This is `count({name: value})`.
std::optional<LoopValue> replace_likeness(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue &row = operation.operands[0], &example = operation.operands[1];
  if (row.form != LoopValue::Form::row || example.type->kind != TypeKind::record) return std::nullopt;
  const Expr* all = build.boolean(true);
  for (std::uint32_t i = 0; all && i < example.type->names.size(); ++i) {
    const std::string_view name = example.type->names[i];
    if (!surely_has(build, row, name) ||
        (example.type->args[i]->is_ref && example.type->args[i]->kind != TypeKind::string))
      return std::nullopt;
    LoopValue wanted = part_of(build, example, i);
    wanted.is_invariant = example.is_invariant;
    const Expr* const same =
        equal_cells(build, field_of(build, row, name), as_any(build, wanted), operation.ordinary());
    all = same ? build.if_else(all, same, build.boolean(false)) : nullptr;
  }
  return all ? std::optional(LoopValue::of(all)) : std::nullopt;
}

std::optional<LoopValue> delay_list_of_rows(const LoopOperation& operation) {
  return std::ranges::all_of(operation.operands, is_unmade_row) ? delay(operation) : std::nullopt;
}

// This is `{...row, more: 1}`. A later part wins, so the names of those have to be known.
std::optional<LoopValue> delay_merge(const LoopOperation& operation) {
  const LoopValue& list = operation.operands[0];
  const auto has_known_names = [](const LoopValue& part) {
    return part.form == LoopValue::Form::row || part.is_delayed(Op::box);
  };
  if (!list.is_delayed(Op::make_list)) return std::nullopt;
  return std::all_of(list.parts.begin() + 1, list.parts.end(), has_known_names) ? delay(operation) : std::nullopt;
}

std::optional<LoopValue> delay_joined_row(const LoopOperation& operation) {
  return is_unmade_row(operation.operands[1]) ? delay(operation) : std::nullopt;
}

// Returns `end` if the part cannot be packed into words.
KeyPart way_to_pass(const LoopBuilder& build, const LoopValue& part) {
  const CellKind kind = LoopBuilder::kind_of(part);
  if (part.type->kind == TypeKind::int_) return KeyPart::integer;
  if (part.type->kind == TypeKind::string) return KeyPart::string;
  if (part.type->kind != TypeKind::any || kind == CellKind::date || kind == CellKind::time) return KeyPart::end;
  if (part.has_word() && is_text(kind)) return KeyPart::text;
  if (kind != CellKind::integer || part.is_delayed(Op::if_)) return KeyPart::boxed;
  const auto format = part.form == LoopValue::Form::cell ? build.layout().columns[part.index].int_format : 0;
  return format == 0 ? KeyPart::integer : format == data::plain_cell ? KeyPart::plain_integer : KeyPart::boxed;
}

// Returns the result of `typed` unless that is `undecided`.
LoopValue or_else(LoopBuilder& build, const Expr* typed, std::int64_t undecided, const Expr* ordinary) {
  const std::uint32_t result = build.add_local(LoopBuilder::int_type());
  build.add(build.set(result, typed));
  build.add_if(build.prim(Prim::int_eq, LoopBuilder::bool_type(), {build.read(result), build.integer(undecided)}),
               build.set(result, ordinary));
  return {.type = LoopBuilder::int_type(), .expr = build.read(result)};
}

const Expr* field_named(const LoopBuilder& build, const Expr* record, std::string_view name) {
  const auto index = static_cast<std::uint32_t>(types::field_index(record->type, name));
  return build.make(Op::field, record->type->constructors[0].types[index], {record}, index);
}

// Returns a call of the native function with the table, the shape of the key, and its parts, or else null. If all parts
// are columns of the block, the call is only made for the rows that `batch` leaves undecided.
const Expr* look_up_words(LoopBuilder& build, std::string_view native, const LoopValue& table,
                          std::span<const LoopValue> parts, BatchLookup batch) {
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const KeyPart way = way_to_pass(build, parts[i]);
    if (way == KeyPart::end || i == key_parts_max) return nullptr;
    batch.shape |= std::int64_t{std::to_underlying(way)} << key_part_bits * i;
  }
  if (batch.shape <= std::to_underlying(KeyPart::boxed)) return nullptr;
  const Expr* const for_row = build.code_of(build.apart([&] {
    ExprBuilder::Kids arguments{build.code_of(table), build.integer(batch.shape)};
    for (const LoopValue& part : parts) {
      const KeyPart way = way_to_pass(build, part);
      const CellKind kind = way == KeyPart::text ? CellKind::text : CellKind::integer;
      const bool is_word = way != KeyPart::boxed && part.type->kind == TypeKind::any;
      arguments.push_back(is_word ? build.use(build.word_of(part, kind)) : build.code_of(part));
      if (is_word && part.form == LoopValue::Form::cell) batch.columns.push_back(build.words_of(part, kind));
    }
    return LoopValue::of(build.native(native, LoopBuilder::int_type(), arguments));
  }));
  if (batch.columns.size() < parts.size() || !batch.is_table_unchanged) return for_row;
  batch.table = build.code_of(table);
  return build.code_of(build.apart([&] { return or_else(build, batch.result(build), batch.undecided, for_row); }));
}

// A key keeps its number until the groups move to partitions, and the table that then follows is partial.
std::optional<LoopValue> looked_up_key(const LoopOperation& operation, bool may_batch) {
  LoopBuilder& build = operation.build;
  const LoopValue &table = operation.operands[0], &key = operation.operands[1];
  if (key.type->kind == TypeKind::named) return std::nullopt;
  BatchLookup batch{.native = "keys.findBatch", .undecided = -1};
  if (may_batch)
    batch.is_table_unchanged =
        build.if_else(field_named(build, build.code_of(table), "isPartial"), build.boolean(false), build.boolean(true));
  const Expr* const typed = look_up_words(build, "keys.numberOfWords", table,
                                          key.has_fields() ? std::span(key.parts) : std::span(&key, 1), batch);
  return typed ? std::optional(or_else(build, typed, -1, operation.ordinary())) : std::nullopt;
}

// Only packed lists have codes. Their groups never move to partitions, so a key keeps its number. Those of periods may.
std::optional<LoopValue> replace_number_of_key(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  CodedFields inputs;
  if (!build.add_inputs(operation.operands[1], inputs) || inputs.empty()) return looked_up_key(operation, true);
  const auto look_up = [&] { return looked_up_key(operation, false).value_or(LoopValue::of(operation.ordinary())); };
  const auto remembered = [&] { return build.once_for_each(inputs, build.code_of(build.apart(look_up))); };
  if (*inputs.rbegin() < first_period) return remembered();
  const Expr* const has_moved = build.cache_test(field_named(build, build.code_of(operation.operands[0]), "isPartial"));
  return LoopValue::of(
      build.if_else(has_moved, build.code_of(build.apart(look_up)), build.code_of(build.apart(remembered))));
}

// A probe only looks at the type of its row, so the first row stands for all.
std::optional<LoopValue> replace_probe(const LoopOperation& operation) {
  constexpr std::int64_t needs_look = -2;
  LoopBuilder& build = operation.build;
  const LoopValue &join = operation.operands[0], &key = operation.operands[1];
  if (!is_unmade_row(operation.operands[2])) return std::nullopt;
  const LoopValue first = build.once(build.code_of(operation.operands[2]));
  const Expr* const ordinary = build.ordinary(operation.original, std::vector{join, key, first});
  std::vector<LoopValue> parts{key};
  if (key.unboxed().is_delayed(Op::make_tuple) && key.unboxed().parts.size() > 1) parts = key.unboxed().parts;
  for (LoopValue& part : parts) part = as_any(build, part);
  // The rows are only indexed again if the kinds of the keys change, which never returns them to 0.
  const Expr* const kinds = field_named(build, field_named(build, build.code_of(join), "table"), "kinds");
  BatchLookup batch{.native = "join.probeBatch", .undecided = needs_look};
  if (join.is_invariant)
    batch.is_table_unchanged = build.prim(Prim::int_eq, LoopBuilder::bool_type(), {kinds, build.integer(0)});
  const Expr* const typed = look_up_words(build, "join.probeWords", join, parts, batch);
  if (!typed) return LoopValue::of(ordinary);
  const LoopValue is_known =
      build.once(build.native("join.knows", LoopBuilder::bool_type(), {build.code_of(join), build.code_of(first)}));
  return or_else(build, build.if_else(build.code_of(is_known), typed, build.integer(needs_look)), needs_look, ordinary);
}

// Most rows do not become leaders of their groups, and are never made.
std::optional<LoopValue> replace_leader(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const CellKind kind = LoopBuilder::kind_of(operation.operands[2]);
  const bool is_date = kind == CellKind::date;
  if (kind != CellKind::integer && kind != CellKind::real && !is_date) return std::nullopt;
  const LoopBuilder::Word word = build.word_of(operation.operands[2], is_date ? kind : CellKind::number);
  const Expr* const is_behind =
      build.native(is_date ? "groups.isDateBehind" : "groups.isNumberBehind", LoopBuilder::bool_type(),
                   {build.code_of(operation.operands[0]), build.code_of(operation.operands[1]), build.use(word)});
  const auto offer = [&] {
    std::vector<LoopValue> operands(operation.operands.begin(), operation.operands.end());
    const LoopValue &mark = operands[2], &item = operands[3];
    if (mark.form == LoopValue::Form::cell && item.form == mark.form && item.index == mark.index) {
      CodedFields inputs;
      const bool has_codes = is_date && build.add_inputs(mark, inputs);  // Making a date takes long.
      operands[2] = operands[3] = has_codes ? build.once_for_each(inputs, build.code_of(mark))
                                            : build.fixed(LoopValue::of(build.code_of(mark)));
    }
    return LoopValue::of(build.ordinary(operation.original, operands));
  };
  // An odd word is behind no bar.
  return LoopValue::of(build.if_else(is_behind, build.boolean(true), build.code_of(build.apart(offer))));
}

// A sum does not care how a number was spelt. `position` is that of the summand among the arguments.
template <std::size_t position, bool needs_box>
std::optional<LoopValue> replace_addition(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const CellKind kind = LoopBuilder::kind_of(operation.operands[position]);
  if (kind != CellKind::integer && kind != CellKind::real) return std::nullopt;
  const LoopBuilder::Word word = build.word_of(operation.operands[position], kind);
  std::vector<LoopValue> operands(operation.operands.begin(), operation.operands.end());
  operands[position] =
      LoopValue::of(needs_box ? build.make(Op::box, LoopBuilder::any_type(), {build.use(word)}) : word.atom);
  return operation.unless_odd({word}, build.ordinary(operation.original, operands));
}

constexpr std::pair<std::string_view, Replacement> replaced_natives[] = {{"any.field", replace_field},
                                                                         {"any.fieldUnlessNone", replace_field},
                                                                         {"any.index", replace_field},
                                                                         {"any.merge", delay_merge},
                                                                         {"groups.lead", replace_leader},
                                                                         {"join.probe", replace_probe},
                                                                         {"kept.add", replace_packing},
                                                                         {"keys.numberOf", replace_number_of_key},
                                                                         {"rows.isLike", replace_likeness},
                                                                         {"save.row", replace_saving},
                                                                         {"sum.add", replace_addition<1, false>},
                                                                         {"sum.addAt", replace_addition<2, false>},
                                                                         {"sum.addCell", replace_addition<1, true>},
                                                                         {"sums.add", replace_addition<2, false>}};

}  // namespace

LoopValue item_of_reader(LoopBuilder& build, const types::Type* type) {
  if (type->kind == TypeKind::any)
    return build.layout().row->kind == TypeKind::list ? cell_of_row(build, 0)
                                                      : LoopValue{.form = LoopValue::Form::row, .type = type};
  std::vector<LoopValue> fields;
  for (const types::Type* field : type->args) {
    const LoopValue cell = cell_of_row(build, fields.size());
    fields.push_back(field == cell.type ? cell : delayed_operation({build, *build.make(Op::unbox, field), {&cell, 1}}));
  }
  return delayed_operation(
      {build, *build.make(type->kind == TypeKind::tuple ? Op::make_tuple : Op::make_record, type), fields});
}

std::optional<std::vector<LoopValue>> fields_of_row(LoopBuilder& build, const LoopValue& row) {
  if (row.unboxed().has_fields()) return row.unboxed().parts;
  std::vector<LoopValue> fields;
  if (row.form == LoopValue::Form::row) {
    while (fields.size() < build.layout().columns.size()) fields.push_back(cell_of_row(build, fields.size()));
    return fields;
  }
  std::vector<std::string_view> names;
  if (!add_names_of_row(build, row, names)) return std::nullopt;
  for (const std::string_view name : names) fields.push_back(field_of(build, row, name));
  return fields;
}

LoopValue reshaped_row(LoopBuilder& build, const LoopValue& item, const ColumnChanges& changes) {
  constexpr std::size_t columns_max = 256;  // Making the record takes code for each of them.
  const LoopValue row = as_any(build, item);
  std::vector<std::string_view> old_names, names;
  if (!add_names_of_row(build, row, old_names) || old_names.size() > columns_max) throw NoTypedLoop();
  std::vector<LoopValue> fields;
  bool fails = std::ranges::any_of(changes, [&](const auto& change) { return !surely_has(build, row, change.first); });
  for (const std::string_view old : old_names) {
    const std::optional<std::string_view> name = changes.contains(old) ? changes.at(old) : old;
    if (!name) continue;
    if (std::ranges::count(names, *name) > 0) {
      fails = true;
      continue;
    }
    names.push_back(*name);
    fields.push_back(build.fixed(field_of(build, row, old)));
  }
  // The ordinary function reports a missing column, or two columns with one name.
  if (fails) build.add(build.native("block.giveUp", LoopBuilder::any_type(), {}));
  const types::Type* const type = types::record_of(names, std::vector(names.size(), LoopBuilder::any_type()));
  return as_any(build, delayed_operation({build, *build.make(Op::make_record, type), fields}));
}

Replacement row_replacement(const Expr& expr) {
  if (expr.op == Op::box) return expr.type == LoopBuilder::any_type() ? replace_box : nullptr;
  if (expr.op == Op::make_tuple || expr.op == Op::make_record) return delay;
  if (expr.op == Op::make_list) return delay_list_of_rows;
  if (expr.op == Op::field) return replace_part;
  for (const auto& [name, replacement] : replaced_natives)
    if (expr.op == Op::native && expr.text == name) return replacement;
  if (expr.op == Op::call && expr.callee->is_of_library && expr.callee->name == "floor" && expr.kids.size() == 2)
    return replace_period;
  return is_joined_row(expr) ? delay_joined_row : nullptr;
}

}  // namespace m31::code
