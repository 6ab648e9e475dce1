#include "kernel/checker/calls/table_calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/written_rows.h"
#include "kernel/checker/infer/none_test.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/data/datum.h"
#include "kernel/data/moment.h"

namespace m31::types {
namespace {

void pass_through_function(Inference& in, Arg& arg, std::string_view function) {
  arg.value = in.call_word(function, {arg.value}, arg.span);
  arg.node = nullptr;
}

void combine_key_functions(Inference& in, std::vector<Arg>& args) {
  constexpr std::size_t keys_max = 6;  // `_tupleKey` has an overload for each number.
  for (Arg& arg : std::span(args).subspan(1)) {
    if (called_name(*arg.value) != "sort.descending" || !in.is_callable(arg.value->kids[0]->type)) continue;
    arg.value = changeable_kids(*arg.value)[0];
    pass_through_function(in, arg, "_descendingKey");
  }
  std::vector<Expr*> keys;
  auto end = args.begin() + 1;
  for (; end != args.end() && end->name.empty() && in.is_callable(end->value->type); ++end) keys.push_back(end->value);
  if (keys.size() < 2) return;
  const syntax::Span span{args[1].span.begin, (end - 1)->span.end};
  args[1].value = keys.size() <= keys_max ? in.call_word("_tupleKey", keys, span)
                                          : in.error(span, "at most six functions can make up a key",
                                                     "pass one function that returns a tuple: `r => (r.a, r.b, ..)`");
  args[1].node = nullptr;
  args[1].span = span;
  args.erase(args.begin() + 2, end);
}

void convert_clock_unit(Inference& in, const Type* rounded, Arg& unit) {
  const std::string_view name = unit.value->op == Op::string ? unit.value->text : "";
  if ((name != "hour" && name != "minute" && name != "second") || !data::is_time(without_none(rounded))) return;
  pass_through_function(in, unit, "_clockStep");
  unit.name = {};
}

bool reads_entry(const syntax::Node& node, std::string_view parameter) {
  if (node.is(syntax::Kind::member) && node[0].text == parameter && node[0].is(syntax::Kind::name))
    return node.text == "key" || node.text == "value";
  return std::ranges::any_of(node.kids, [&](const syntax::Node* kid) { return reads_entry(*kid, parameter); });
}

// These functions would pass on the keys of a Map, which have no such fields.
bool takes_entries(Inference& in, std::string_view name, const Type& map, const Arg& function) {
  constexpr std::string_view of_keys[] = {"all",   "any",    "count", "countBy", "find", "groupBy",
                                          "maxBy", "meanBy", "minBy", "sumBy",   "topBy"};
  const Type *const type = in.vars.resolve(function.value->type), *const key = in.vars.resolve(map.args[0]);
  const syntax::Node* const written = is_template(type) ? template_of(type)->node : nullptr;
  return written && std::ranges::contains(of_keys, name) && field_names(key).empty() &&
         reads_entry(*written, written->is(syntax::Kind::lambda) ? (*written)[0].text : "it");
}

bool spells_format(const Arg& path_or_format, const std::string& format) {
  const syntax::Node* end = path_or_format.node;
  while (end && end->size() > 0 &&
         (end->is(syntax::Kind::interpolation) || (end->is(syntax::Kind::binary) && end->text == "+")))
    end = end->kids.back();
  if (!end || !end->is(syntax::Kind::string_lit)) return false;
  return path_or_format.name == "format" ? end->text == format : end->text.ends_with("." + format);
}

void mark_saved_map(Inference& in, std::vector<Arg>& args) {
  const auto by =
      args.size() > 2 && args[2].name.empty() ? args.begin() + 2 : std::ranges::find(args, "by", &Arg::name);
  if (by != args.end()) return pass_through_function(in, *by, "_byOfMap");
  Arg added{.value = in.call_word("_byOfMap", {}, args[0].span), .span = args[0].span};
  added.name = "by";
  args.push_back(added);
}

// The library cannot decide these at run time. A second use of its stream would keep every save from being split, and
// the planner may pass it a stream of groups in place of a Map.
void adapt_saving(Inference& in, const Type& type, std::vector<Arg>& args) {
  constexpr std::ptrdiff_t format_position = 3;
  auto format = std::ranges::find(args, "format", &Arg::name);
  if (std::ssize(args) > format_position && args[format_position].name.empty()) format = args.begin() + format_position;
  if (format == args.end()) format = std::ranges::find(args, "path", &Arg::name);
  if (format == args.end()) format = args.begin() + 1;
  const TypeKind saved = type.kind;
  const bool has_items = saved == TypeKind::list || saved == TypeKind::stream;
  const TypeKind content = has_items ? in.vars.resolve(type.args[0])->kind : saved;
  if (content != TypeKind::string && content != TypeKind::bytes && spells_format(*format, "html"))
    pass_through_function(in, args[0], "_savedPage");
  else if (saved == TypeKind::named && spells_format(*format, "png"))
    pass_through_function(in, args[0], "png");
  else if (saved == TypeKind::record || (saved != TypeKind::named && spells_format(*format, "xlsx")))
    pass_through_function(in, args[0], "_workbook");
  else if (saved == TypeKind::map)
    mark_saved_map(in, args);
}

}  // namespace

void adapt_table_arguments(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  if (args.empty() || !args[0].name.empty() || callable.empty() || in.context.module->is_library) return;
  if (!callable.is_of_library()) return;
  const std::string_view name = callable.name;
  if (name == "isMissing") args[0].value = if_present(in, args[0].value);
  if (args.size() < 2) return;
  const Type* const first = in.vars.resolve(args[0].value->type);
  if (name == "sortBy" || name == "countBy" || name == "uniqBy") combine_key_functions(in, args);
  if (first->kind == TypeKind::map && takes_entries(in, name, *first, args[1]))
    pass_through_function(in, args[0], "_pairsOfMap");
  if (name == "floor") convert_clock_unit(in, first, args[1]);
  if (name != "save") return;
  if (callable.levels[0][0]->context.module->name != "db")
    adapt_saving(in, *first, args);
  else if (first->kind == TypeKind::map)
    pass_through_function(in, args[0], "_mapAsRows");
}

Expr* projecting_call(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span) {
  constexpr std::size_t columns_max = 256;
  if (def.name != "keepColumns" || !def.context.module->is_library || values[1]->op != Op::make_list ||
      !code::has_lasting_columns(*values[0]) || in.vars.zonk(values[0]->type)->args[0]->kind != TypeKind::any)
    return nullptr;
  std::vector<std::string> fields;
  for (const Expr* name : values[1]->kids) {
    const std::string field = fmt::format("{0}: (try: row[{0}] catch (e: errors.TypeError): _lackedColumn({0}))",
                                          data::show(basic(TypeKind::string), data::Datum::of_text(name->text)));
    if (name->op != Op::string || name->text.empty() || fields.size() == columns_max ||
        std::ranges::count(fields, field) > 0)
      return nullptr;
    fields.push_back(field);
  }
  if (fields.empty()) return nullptr;
  const std::string body = fmt::format("row => _cell({{{}}})", fmt::join(fields, ", "));
  const std::string_view name = in.checker.arena.copy(std::string_view("_projection" + syntax::hash_bytes(body).hex()));
  in.checker.library.add_function(*in.checker.library.find("table_columns"), name,
                                  fmt::format("fn {}(): {}\n", name, body));
  return in.call_word("map", {values[0], in.call_word(name, {}, span, "table_columns")}, span);
}

Expr* as_reader_of_batches(Inference& in, const FnDef& def, Expr* call) {
  const Module& module = *def.context.module;
  const bool is_query = module.is_library && (module.name == "duck" || module.name == "db") &&
                        (def.name == "query" || def.name == "table");
  return is_query && call->op == Op::call ? in.native("parquet.opened", call->type, call->span, {call}) : call;
}

Expr* with_summary_axes(Inference& in, Expr* call) {
  if (in.context.module->is_library || call->kids.empty()) return call;
  const std::string_view chart = called_name(*call);
  if (chart != "bar" && chart != "line" && chart != "scatter" && chart != "plot") return call;
  const Expr& summary = *call->kids[0];
  const std::string_view name = called_name(summary);
  if (name != "countBy" && !((name == "sumBy" || name == "meanBy") && summary.kids.size() == 3)) return call;
  const syntax::Span span = call->span;
  return in.call_word("_withSummaryAxes",
                      {call, in.string_const(name, span), in.key_fields(summary.kids[1]->type, span),
                       in.key_fields(summary.kids.back()->type, span)},
                      span);
}

}  // namespace m31::types
