#include "kernel/code/flow_shape.h"

#include <algorithm>

#include "kernel/code/loop_shape.h"
#include "kernel/code/used_fields.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

constexpr std::string_view lazy_stages[] = {"compact", "filter", "flatMap", "flatten", "map", "parse"};
constexpr std::string_view text_stages[] = {"column",  "findAll", "lines", "lower", "matches",
                                            "replace", "split",   "trim",  "upper", "words"};
constexpr unsigned calls_to_end_max = 6;

bool is_stream(const Expr& expr) { return expr.type->kind == types::TypeKind::stream; }
bool is_first_parameter(const Expr& expr) { return expr.op == Op::local && expr.index == 0; }
const Expr& value_of(const Expr& expr) {
  return expr.op == Op::block && !expr.kids.empty() ? value_of(*expr.kids.back()) : expr;
}

std::uint32_t reader_requests(const Expr& expr) {
  std::uint32_t count = asks_for_reader(expr) ? 1 : 0;
  for (const Expr* kid : expr.kids) count += reader_requests(*kid);
  return count;
}

bool leads_to_end(const FnInstance& function, unsigned calls_left);

// It must be evaluated once at most, so the bodies of loops are not looked into.
bool hands_stream_to_end(const Expr& expr, unsigned calls_left) {
  if (expr.op == Op::while_) return false;
  if (expr.op > Op::while_ && expr.op <= Op::for_receiver) return hands_stream_to_end(*expr.kids[0], calls_left);
  if (expr.op == Op::call && !expr.kids.empty() && is_first_parameter(*FlowChain::of(*expr.kids[0]).head))
    return leads_to_end(*expr.callee, calls_left);
  return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return hands_stream_to_end(*kid, calls_left); });
}

bool leads_to_end(const FnInstance& function, unsigned calls_left) {
  if (!function.body || function.parameter_count == 0 || function.locals[0].type->kind != types::TypeKind::stream)
    return false;
  if (calls_left == 0 || function.gives_items || std::ranges::count(function.is_var, true) > 0) return false;
  if (is_end(function)) return function.effects.empty();
  return uses_of(*function.body, 0) == 1 + reader_requests(*function.body) &&
         hands_stream_to_end(*function.body, calls_left - 1);
}

}  // namespace

FlowChain FlowChain::of(const Expr& stream) {
  FlowChain chain{&stream};
  while (is_itemwise(*chain.head) && (chain.head->op == Op::native || chain.head->callee->effects.empty())) {
    chain.middle.insert(chain.middle.begin(), chain.head);
    chain.head = chain.head->kids[0];
  }
  return chain;
}

bool FlowChain::keeps_rows() const {
  return std::ranges::all_of(
      middle, [](const Expr* stage) { return stage_name(*stage) == "filter" || stage_name(*stage) == "compact"; });
}

std::string_view stage_name(const Expr& call) {
  if (call.op == Op::call) return call.callee->name;
  if (call.text == "regex.matchesLines") return "matches";
  if (call.text == "regex.allLines") return "findAll";
  if (call.text == "regex.replaceLines") return "replace";
  return call.text.substr(0, call.text.find('.'));
}

bool is_stage_name(std::string_view name) {
  return std::ranges::count(lazy_stages, name) > 0 || std::ranges::count(text_stages, name) > 0;
}

bool is_library_call(const Expr& expr) { return expr.op == Op::call && expr.callee->is_of_library; }

bool is_itemwise(const Expr& call) {
  if (!is_stream(call) || call.kids.empty() || !is_stream(*call.kids[0])) return false;
  if (call.op != Op::native && !is_library_call(call)) return false;
  return is_lazy_stage(call) || std::ranges::count(text_stages, stage_name(call)) > 0;
}

bool is_lazy_stage(const Expr& stage) {
  return stage.op == Op::call && std::ranges::count(lazy_stages, stage_name(stage)) > 0;
}

bool may_be_source(const Expr& head) {
  const Expr& value = value_of(head);
  if (!is_stream(value)) return false;
  if (value.op == Op::native && value.text == "share.text") return true;
  if (value.op == Op::native) return (is_reader(value) || value.text == "rows.only") && may_be_source(*value.kids[0]);
  return value.op != Op::call || !(value.callee->gives_items || is_library_call(value));
}

bool is_fresh_source(const Expr& head) {
  const Expr& value = value_of(head);
  if (value.op == Op::native) return (is_reader(value) || value.text == "rows.only") && is_fresh_source(*value.kids[0]);
  return value.op == Op::host && (value.text == "host.files" || value.text == "host.filesOf" ||
                                  value.text == "http.files" || value.text == "stored.files" || value.text == "stdin");
}

bool is_parts_loop(const Expr& expr) {
  return expr.op == Op::for_stream && expr.kids[0]->op == Op::native && expr.kids[0]->text == "flow.parts";
}

bool is_end(const FnInstance& function) {
  return function.body->op == Op::block &&
         std::ranges::any_of(function.body->kids, [](const Expr* kid) { return is_parts_loop(*kid); });
}

bool leads_to_end(const FnInstance& function) { return leads_to_end(function, calls_to_end_max); }

bool is_split_call(const Expr& expr) {
  return expr.op == Op::call && !expr.kids.empty() && is_stream(*expr.kids[0]) &&
         may_be_source(*FlowChain::of(*expr.kids[0]).head) && leads_to_end(*expr.callee);
}

bool asks_for_reader(const Expr& expr) {
  return expr.op == Op::native && expr.text == "rows.source" && is_first_parameter(*expr.kids[0]);
}

}  // namespace m31::code
