#include "kernel/code/flows/flow_shape.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/followed_streams.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/flows/used_fields.h"
#include "kernel/code/loop_shape.h"
#include "kernel/types/local_read.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

constexpr unsigned calls_to_end_max = 8;

bool is_first_parameter(const Expr& expr) { return expr.op == Op::local && expr.index == 0; }

std::uint32_t reader_requests(const Expr& expr) {
  std::uint32_t count = asks_for_reader(expr) ? 1 : 0;
  for (const Expr* kid : expr.kids) count += reader_requests(*kid);
  return count;
}

// `withFile` checks the first row that it gets for a clash. That stands for all rows only if they have the same
// columns.
bool has_table_rows(const Expr& stream) {
  const Expr& rows = value_of(stream);
  if (is_narrowing(rows) ||
      (is_library_call(rows) && (rows.callee->name == "filter" || rows.callee->name == "_counted")))
    return has_table_rows(*rows.kids[0]);
  return is_table_reader(rows);
}

bool has_lines(const Expr& stream) {
  return is_stream(stream) && stream.type->args[0]->kind == types::TypeKind::string;
}

bool ends_within(const FnInstance& function, unsigned calls_left);

// It must be evaluated once at most, so the bodies of loops are not looked into.
bool hands_stream_to_end(const Expr& expr, unsigned calls_left) {
  if (expr.op == Op::while_) return false;
  if (expr.op > Op::while_ && expr.op <= Op::for_receiver) return hands_stream_to_end(*expr.kids[0], calls_left);
  if (expr.op == Op::call && !expr.kids.empty() && is_first_parameter(*FlowChain::of(*expr.kids[0]).head))
    return ends_within(*expr.callee, calls_left);
  return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return hands_stream_to_end(*kid, calls_left); });
}

bool ends_within(const FnInstance& function, unsigned calls_left) {
  if (!function.body || function.parameter_count == 0 || function.locals[0].type->kind != types::TypeKind::stream)
    return false;
  if (expects_streams(function)) return false;
  if (calls_left == 0 || function.gives_items || std::ranges::count(function.is_var, true) > 0) return false;
  if (is_end(function)) return !has_effects(function) || has_role(function.name, Role::writes_parts);
  return uses_of(*function.body, 0) == 1 + reader_requests(*function.body) &&
         hands_stream_to_end(*function.body, calls_left - 1);
}

}  // namespace

FlowChain FlowChain::of(const Expr& stream) {
  FlowChain chain{&stream};
  std::optional<FlowChain> after_carry;
  while (is_carrying(*chain.head) ||
         (is_itemwise(*chain.head) && (chain.head->op == Op::native || !has_effects(*chain.head->callee)))) {
    if (is_carrying(*chain.head) && after_carry) return *after_carry;
    if (is_carrying(*chain.head)) after_carry = chain;
    chain.middle.insert(chain.middle.begin(), chain.head);
    chain.head = chain.head->kids[0];
  }
  return chain;
}

FlowChain::Columns FlowChain::columns() const {
  Columns columns;
  for (const Expr* const stage : middle) {
    if (keeps_columns(stage_name(*stage), false)) continue;
    const RecordParts parts = stage->op == Op::call ? parts_of_mapped_rows(*stage->callee) : RecordParts();
    columns.mapping = parts.empty() ? parts : composed_parts(columns.mapping, parts);
    if (parts.empty()) (keeps_columns(stage_name(*stage), true) ? columns.are_noted : columns.are_unknown) = true;
  }
  return columns;
}

const Expr& value_of(const Expr& expr) {
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
  return expr.op == Op::block && !expr.kids.empty() ? value_of(*expr.kids.back()) : expr;
}

std::string_view stage_name(const Expr& call) {
  if (call.op == Op::call && call.callee->name == "_listOfRecords") return "list";
  if (call.op == Op::call && call.callee->name == "_mostFrequent") return "freq";
  if (call.op == Op::call) return !call.text.empty() && is_reshaping(call) ? call.text : call.callee->name;
  if (call.text == "regex.matchesLines") return "matches";
  if (call.text == "regex.allLines") return "findAll";
  if (call.text == "regex.replaceLines") return "replace";
  return call.text.substr(0, call.text.find('.'));
}

bool is_stage_name(std::string_view name) {
  return has_role(name, Role::lazy_stage) || has_role(name, Role::text_stage);
}

bool is_library_call(const Expr& expr) { return expr.op == Op::call && expr.callee->is_of_library; }

const FnInstance* called_in(const Expr& expr, std::string_view name) {
  if (is_library_call(expr) && expr.callee->name == name) return expr.callee;
  if (is_library_call(expr) && (expr.callee->name == "joinBy" || expr.callee->name.starts_with("uniq")))
    return called_in(*expr.callee->body, name);
  for (const Expr* kid : expr.kids)
    if (const FnInstance* const found = called_in(*kid, name)) return found;
  return nullptr;
}

FnInstance stage_function(std::string name, std::string identity, const std::vector<const types::Type*>& parameters,
                          const types::Type* result) {
  FnInstance function{.name = std::move(name), .identity = std::move(identity)};
  for (const types::Type* type : parameters) function.locals.push_back({"", type});
  function.parameter_count = static_cast<std::uint32_t>(parameters.size());
  function.is_var.resize(parameters.size());
  function.gives_items = function.is_of_library = function.is_hidden = true;
  function.in = types::basic(types::TypeKind::never);
  function.result = function.out = result;
  return function;
}

bool is_itemwise(const Expr& call) {
  if (!is_stream(call) || call.kids.empty() || !is_stream(*call.kids[0])) return false;
  if (call.op != Op::native && !is_library_call(call)) return false;
  return is_lazy_stage(call) || has_role(stage_name(call), Role::text_stage);
}

bool is_carrying(const Expr& call) {
  if (!is_library_call(call) || !call.callee->gives_items || !has_role(call.callee->name, Role::carries)) return false;
  const Expr& number = *call.kids[1];
  const bool is_long = call.callee->name != "enumerate" && (number.op == Op::integer || number.op == Op::field) &&
                       number.integer > carried_items_max;
  return is_stream(*call.kids[0]) && number.type->kind == types::TypeKind::int_ && !is_long;
}

bool is_lazy_stage(const Expr& stage) {
  if (stage.op != Op::call) return false;
  // Whether a whole row is complete depends on the columns of the other rows.
  if (stage.kids.size() == 1 && stage_name(stage) == "dropMissing") return false;
  if (is_reshaping(stage)) return stage.integer == known_stage || has_lasting_columns(*stage.kids[0]);
  if (has_role(stage_name(stage), Role::asks_reader))
    return stage.integer == known_stage || has_table_rows(*stage.kids[0]) || has_lines(*stage.kids[0]);
  return has_role(stage_name(stage), Role::lazy_stage) || is_join(stage) || is_probe(stage);
}

bool is_mapped_program(const Expr& expr) { return is_library_call(expr) && expr.callee->name == "sh.map"; }

bool may_be_source(const Expr& head) {
  const Expr& value = value_of(head);
  if (!is_stream(value)) return false;
  if (is_mapped_program(value) || is_scan(value)) return true;
  if (value.op == Op::native && (value.text == "share.text" || is_opened(value))) return true;
  if (value.op == Op::native) return (is_reader(value) || is_narrowing(value)) && may_be_source(*value.kids[0]);
  return value.op != Op::call || !(value.callee->gives_items || is_library_call(value));
}

bool is_fresh_source(const Expr& head) {
  const Expr& value = value_of(head);
  if (is_opened(value) || is_mapped_program(value) || is_distant_scan(value)) return true;
  if (value.op == Op::native) return (is_reader(value) || is_narrowing(value)) && is_fresh_source(*value.kids[0]);
  return value.op == Op::host && (value.text == "host.files" || value.text == "host.filesOf" ||
                                  value.text == "http.files" || value.text == "stored.files" || value.text == "stdin");
}

bool is_space(const Expr& head) {
  const Expr& value = value_of(head);
  return value.op == Op::host && core::without_consistency(value.text) == "fs.records";
}

bool is_parts_loop(const Expr& expr) {
  return expr.op == Op::for_stream && expr.kids[0]->op == Op::native && expr.kids[0]->text == "flow.parts";
}

bool is_end(const FnInstance& function) {
  return function.body->op == Op::block &&
         std::ranges::any_of(function.body->kids, [](const Expr* kid) { return is_parts_loop(*kid); });
}

bool leads_to_end(const FnInstance& function) { return ends_within(function, calls_to_end_max); }

bool is_split_call(const Expr& expr) {
  return expr.op == Op::call && !expr.kids.empty() && is_stream(*expr.kids[0]) &&
         may_be_source(*FlowChain::of(*expr.kids[0]).head) && leads_to_end(*expr.callee);
}

bool only_asks_stream(std::string_view native) {
  return native == "rows.source" || native == "rows.require" || native == "stream.isOutput" ||
         native == "stream.sorter" || native == "rows.cutOff";
}

bool asks_for_reader(const Expr& expr) {
  return expr.op == Op::native && only_asks_stream(expr.text) && is_first_parameter(*expr.kids[0]);
}

}  // namespace m31::code
