// data(text): the reader must know which constructors there are. The checker hands them over as a hidden argument, a tuple of types; where
// the value is asked for as a T at once (`x: T = data(text)`), T is handed over too, and nothing is left to be guessed.
#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Span;

const Type* Inference::constructing_types() {
  std::vector<std::pair<std::string, const Type*>> named;
  auto take = [&](const Module& module) {
    for (const auto& [name, def] : module.types)
      // What a parameter stands for is not said in the text: Any, until the value is given a type.
      if (def->decl) named.emplace_back(def->shown, instance_of(*def, std::vector<const Type*>(def->params.size(), basic(TypeKind::any))));
  };
  take(checker.session);
  if (context.module != &checker.session && !context.module->is_library) take(*context.module);
  for (const auto& [name, module] : checker.library.user_modules())
    if (module != context.module) take(*module);
  for (std::string_view library : {"errors", "shown", "sys"})
    if (Module* module = checker.library.find(library)) take(*module);
  std::stable_sort(named.begin(), named.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<const Type*> all;
  for (const auto& [name, type] : named)
    if (type && type->kind == TypeKind::named) all.push_back(vars.zonk(type));
  return tuple_of(all);
}

Expr* Inference::read_data(Expr* text, const Type* wanted, Span span) {
  Expr* known = make(Op::type_const, unary_of(TypeKind::type_value, constructing_types()), span);
  Expr* as = make(Op::type_const, unary_of(TypeKind::type_value, wanted), span);
  return native("data.read", wanted, span, {text, known, as});
}

// What csv, json and searches of unknown spaces give as a List[Any] becomes a List[T] with a check, where that is asked for at once. Any other list
// keeps its element type.
namespace {

bool is_rows_type(const Type* type, std::string_view name) {
  return type->kind == TypeKind::named && type->decl->module == "rows" && type->decl->name == name;
}

// The name in `.name`; empty: it is more than that, or another function.
std::string_view field_named_by(const Type* from) {
  if (!is_template(from) || template_of(from)->kind != Template::Kind::field_fn) return {};
  const syntax::Node& body = (*template_of(from)->node)[0];
  return body.is(syntax::Kind::member) && body[0].is(syntax::Kind::name) ? body.text : std::string_view();
}

}  // namespace

bool Inference::is_row_argument(const Type* from, const Type* to) const {
  return (is_rows_type(to, "rows.Field") && !field_named_by(from).empty()) || (is_rows_type(to, "rows.Example") && from->kind == TypeKind::record);
}

Expr* Inference::row_argument(Expr* value, const Type* from, const Type* to, Span span) {
  if (!is_row_argument(from, to)) return nullptr;
  if (from->kind == TypeKind::record) return make(Op::make_record, to, span, {make(Op::box, basic(TypeKind::any), span, {value})});
  return block_of({value, make(Op::make_record, to, span, {string_const(field_named_by(from), span)})}, span);
}

Expr* Inference::checked_rows(Expr* value, const Type* from, const Type* to, Span span) {
  const Type* any = basic(TypeKind::any);
  if (from != list_of(any) || to->kind != TypeKind::list || is_variable(vars.resolve(to->args[0]))) return nullptr;
  bool outside = value->op == Op::host ||
                 (value->op == Op::call && value->callee && value->callee->source && value->callee->source->name() == "m31/interchange.m31");
  if (!outside) return nullptr;
  return make(Op::cast, to, span, {make(Op::box, any, span, {value})});
}

// The rows of csv and tsv have types that are known when they run. Who writes them as a table wants the names of their columns also when no row
// is left: where a table's rows come from such a call, its columns are asked for before the first row is.
namespace {

// Words that leave out rows, or order them, and change none.
constexpr std::string_view row_words[] = {"compact", "distinct", "drop", "dropWhile", "filter", "list", "reverse", "sample", "shuffle",
                                          "sort", "sortBy", "take", "takeWhile", "top", "topBy", "uniq", "uniqBy"};

// "filter" of a call of the library's word; empty: it is something else.
std::string_view word_of(const Expr& call) {
  if (call.op == Op::native) return call.text.substr(0, call.text.find('.'));
  return call.op == Op::call && call.callee->source && call.callee->source->name().starts_with("m31/") ? std::string_view(call.callee->name) : "";
}

}  // namespace

// The call of csv or tsv whose rows these are; null: they come from elsewhere.
Expr* Inference::table_behind(Expr* rows) const {
  for (;;) {
    const Type* const type = vars.resolve(rows->type);
    if ((type->kind != TypeKind::list && type->kind != TypeKind::stream) || vars.resolve(type->args[0])->kind != TypeKind::any || rows->kids.empty()) return nullptr;
    const std::string_view word = word_of(*rows);
    if (word == "csv" || word == "tsv") return rows;
    if (std::ranges::find(row_words, word) == std::end(row_words)) return nullptr;
    rows = const_cast<Expr*>(rows->kids[0]);
  }
}

// Has the columns of `table`, a call in an expression, read in `before`, and only its rows where it stands. Gives a list that has no rows, but columns.
// `of_all`: or None, where later rows may have more.
Expr* Inference::take_columns(Expr* table, bool of_all, std::vector<Expr*>& before) {
  const Type* const any = basic(TypeKind::any);
  const Type* const stream = unary_of(TypeKind::stream, any);
  const Span span = table->span;
  std::uint32_t source = 0, columns = 0;
  const bool is_of_text = table->op == Op::call;
  Expr* const call = is_of_text ? native(std::string(word_of(*table)) + ".text", stream, span, {}) : make(Op::native, stream, span);
  if (is_of_text) call->kids = table->kids;
  else *call = *table;
  before.push_back(copy_to_temp(call, source));
  Expr* const rows = read_local(source, stream, span);
  *table = is_of_text ? *call_word("list", {rows}, span) : *rows;
  before.push_back(copy_to_temp(native("rows.columns", any, span, {read_local(source, stream, span), bool_const(of_all, span)}), columns));
  return read_local(columns, any, span);
}

// Rows for who writes them as a table. Without rows, they keep their columns where these are known.
Expr* Inference::with_columns(Expr* rows) {
  Expr* const table = table_behind(rows);
  if (!table) return rows;
  std::vector<Expr*> parts;
  Expr* const columns = take_columns(table, false, parts);
  if (vars.resolve(rows->type)->kind == TypeKind::stream) rows = call_word("list", {rows}, rows->span);
  parts.push_back(call_word("_orColumns", {rows, columns}, rows->span));
  return block_of(parts, rows->span);
}

// The value of a cell that is written as a table with a header. The rows of a stream are written as they come where all have the same columns;
// else the header needs all of them.
Expr* Inference::as_table(Expr* value) {
  if (const TypeKind kind = vars.resolve(value->type)->kind; kind != TypeKind::list && kind != TypeKind::stream) return value;
  std::vector<Expr*> parts;
  while (value->op == Op::block && !value->kids.empty()) {
    for (const Expr* each : value->kids.first(value->kids.size() - 1)) parts.push_back(const_cast<Expr*>(each));
    value = const_cast<Expr*>(value->kids.back());
  }
  const Type* const type = vars.resolve(value->type);
  Expr* columns = nullptr;
  if (type->kind == TypeKind::stream) {
    const Type* const item = vars.resolve(type->args[0]);
    Expr* const table = table_behind(value);
    // Several files may have other columns each.
    if (table && table->op == Op::native && table->kids[0]->op == Op::host && table->kids[0]->text == "stdin") columns = take_columns(table, true, parts);
    else if (item->kind != TypeKind::any && item->kind != TypeKind::union_ && item->kind != TypeKind::map) columns = make(Op::make_list, list_of(item), value->span);
  }
  if (columns) {
    parts.push_back(call_word("_printTable", {value, columns}, value->span));
  } else {
    value = with_columns(value);
    parts.push_back(vars.resolve(value->type)->kind == TypeKind::stream ? call_word("list", {value}, value->span) : value);
  }
  return block_of(parts, value->span);
}

}  // namespace m31::types
