#include "kernel/checker/infer/written_rows.h"

#include <algorithm>

namespace m31::types {
namespace {

constexpr std::string_view reducers[] = {"all",   "any", "count", "countBy", "each",  "fold",    "freq",
                                         "last",  "len", "max",   "maxBy",   "mean",  "min",     "minBy",
                                         "stdev", "sum", "sumBy", "top",     "topBy", "variance"};
constexpr std::string_view flow_stages[] = {"compact", "drop", "filter", "map", "window"};

// Returns the name of the library's function that this expression calls, or "".
std::string_view library_callee(const Expr& call) {
  if (call.op == Op::native) return call.text == "drop.list" ? "drop" : "";
  const bool is_call = call.op == Op::call && call.callee && call.callee->source;
  return is_call && call.callee->source->name().starts_with("m31/") ? std::string_view(call.callee->name) : "";
}

}  // namespace

bool is_reducer(const Callable& callable) {
  return !callable.empty() && callable.levels[0][0]->context.module->is_library &&
         std::ranges::count(reducers, callable.name) > 0;
}

Expr* as_flow(Inference& in, Expr* rows) {
  if (rows->kids.empty() || in.vars.resolve(rows->type)->kind != TypeKind::list) return rows;
  std::vector<Expr*> kids;
  for (const Expr* kid : rows->kids) kids.push_back(const_cast<Expr*>(kid));
  if (rows->op == Op::block) {
    Expr* const last = std::exchange(kids.back(), as_flow(in, kids.back()));
    return kids.back() == last ? rows : in.block_of(kids, rows->span);
  }
  const std::string_view name = library_callee(*rows);
  if (name == "deltas" && in.vars.resolve(kids[0]->type)->kind == TypeKind::stream)
    return in.call_word("_deltaFlow", kids, rows->span, "table_words");
  if (std::ranges::count(flow_stages, name) == 0) return rows;
  Expr* const input = std::exchange(kids[0], as_flow(in, kids[0]));
  return kids[0] == input ? rows : in.call_word(name, kids, rows->span, "streams");
}

Expr* as_written_rows(Inference& in, Expr* value, StreamValue form) {
  const Type* const type = in.vars.resolve(value->type);
  if (type->kind != TypeKind::stream) return value;
  const Type* const item = in.vars.resolve(type->args[0]);
  if (form == StreamValue::array || item->kind == TypeKind::union_ || item->kind == TypeKind::map)
    return in.call_word("_printInParts", {value}, value->span);
  if (item->kind == TypeKind::any) return in.call_word("_printAnyTable", {value}, value->span);
  return in.call_word("_printTable", {value, in.make(Op::make_list, list_of(item), value->span)}, value->span);
}

}  // namespace m31::types
