#include "kernel/checker/calls/own_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/describe.h"
#include "kernel/checker/numbered_results.h"

namespace m31::types {

namespace {

std::string source_listing(const syntax::SourcePtr& source, syntax::Span span) {
  if (!source || span.begin >= span.end || span.end > source->text().size()) return {};
  return fmt::format("\n# {}:{}\n{}\n", source->name(), source->position(span.begin).line,
                     source->text().substr(span.begin, span.end - span.begin));
}

// Returns the lambda that a variable holds, or null.
const Template* lambda_in(const Type* type) {
  return type && is_template(type) && template_of(type)->node ? template_of(type) : nullptr;
}

}  // namespace

Expr* list_own_names(Inference& in, const std::vector<Arg>& args, const syntax::Node& node) {
  const syntax::Span span = node.span;
  if (!args.empty()) return in.error(span, "`:names` takes no argument", "use `:type e` for the type of one name");
  const Type* const string = basic(TypeKind::string);
  const bool has_sizes = node.is(syntax::Kind::command) && in.checker.environment.at_prompt;
  std::vector<Expr*> rows;
  const auto add = [&](std::string_view name, std::string_view kind, std::string_view type) {
    in.instance.named_calls += fmt::format("{} {} {};", name, kind, type);  // Code is reused by its identity.
    const auto text = [&](std::string_view each) { return in.string_const(each, span); };
    std::vector<std::pair<std::string_view, Expr*>> row{
        {"name", text(name)}, {"kind", text(kind)}, {"type", text(type)}};
    if (has_sizes)
      row.emplace_back("size", kind == "variable" ? in.host("variable.size", string, span, {text(name)}) : text(""));
    rows.push_back(in.record_value(row, span));
  };
  for (const auto& [name, global] : in.checker.globals)
    if (global.type && name != "_" && !is_numbered_result(name, global)) add(name, "variable", in.show(global.type));
  const auto sorted_names = [](const auto& definitions) {
    std::vector<std::string_view> names;
    names.reserve(definitions.size());
    for (const auto& each : definitions) names.push_back(each.first);
    std::ranges::sort(names);
    return names;
  };
  Module& session = in.checker.session;
  for (const std::string_view name : sorted_names(session.fns))
    for (const FnDef* def : session.fns[name])
      add(name, "function", describe(*def, in.checker).signature.substr(name.size()));
  for (const std::string_view name : sorted_names(session.types)) {
    const std::string declaration = describe(*session.types[name]).type;
    add(name, "type",
        declaration.substr(std::min(declaration.find_first_not_of("= ", declaration.find('=')), declaration.size())));
  }
  const std::string_view columns[] = {"name", "kind", "type"};
  const Type* const types[] = {string, string, string};
  Expr* const table =
      in.make_with(Op::make_list, list_of(rows.empty() ? record_of(columns, types) : rows[0]->type), span, rows);
  if (!node.is(syntax::Kind::command)) return table;
  return rows.empty() ? in.print_text("no names are defined", span) : in.call_word("view", {table}, span, "view");
}

Expr* show_source(Inference& in, std::vector<Arg> args, const syntax::Node& node) {
  if (args.size() != 1 || !args[0].node || !args[0].name.empty())
    return in.error(node.span, "`:source` takes one name", "write `:source name` or `name??`");
  const syntax::Node& asked = *args[0].node;
  const Description of = in.described(asked, nullptr);
  std::string listings = of.kind == Description::Kind::type ? source_listing(of.place, of.span) : "";
  for (const FnDescription& each : of.functions) listings += source_listing(each.place, each.span);
  std::string text = listings.empty() ? "" : help_text(of);
  if (const auto global = in.checker.globals.find(asked.text);
      asked.is(syntax::Kind::name) && listings.empty() && global != in.checker.globals.end())
    if (const Template* lambda = lambda_in(global->second.type)) {
      text = fmt::format("{}: {}\n", asked.text, in.show(global->second.type));
      listings = source_listing(lambda->context.source, lambda->node->span);
    }
  if (listings.empty()) return in.help(std::move(args), node);
  return in.tell("print.page", in.string_const(text + listings, node.span), node.span);
}

}  // namespace m31::types
