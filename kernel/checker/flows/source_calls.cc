#include "kernel/checker/flows/source_calls.h"

#include <cctype>

#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/written_rows.h"

namespace m31::types {
namespace {

bool is_local_files(const Expr& source) {
  return source.op == Op::host && (source.text == "host.files" || source.text == "host.filesOf");
}

// Returns a regular expression if the function is like `line => "text" in line`, and otherwise an empty string.
std::string pattern_of_test(Inference& in, const Expr& function) {
  using syntax::Kind;
  const Type* const type = in.vars.resolve(function.type);
  const syntax::Node* const lambda = is_template(type) ? template_of(type)->node : nullptr;
  if (!lambda || !lambda->is(Kind::lambda) || lambda->size() != 2) return {};
  const syntax::Node &parameter = (*lambda)[0], *test = lambda->kids[1];
  while ((test->is(Kind::block) || test->is(Kind::expr_stmt)) && test->size() == 1) test = test->kids[0];
  if (parameter[1] || parameter[2] || !test->is(Kind::binary) || test->text != "in" ||
      !(*test)[0].is(Kind::string_lit) || !(*test)[1].is(Kind::name) || (*test)[1].text != parameter.text)
    return {};
  constexpr std::size_t text_bytes_max = 1000;
  std::string pattern;
  for (const unsigned char c : (*test)[0].text) {
    if (c < ' ' || c > '~' || pattern.size() > text_bytes_max) return {};
    pattern.append(std::isalnum(c) ? 0 : 1, '\\') += static_cast<char>(c);
  }
  return pattern;
}

}  // namespace

Expr* call_on_source(Inference& in, const Callable& callable, std::vector<Arg>& args, syntax::Span span) {
  if (callable.empty() || !callable.levels[0][0]->context.module->is_library || in.context.module->is_library ||
      std::ranges::any_of(args, [](const Arg& arg) { return !arg.name.empty(); }))
    return nullptr;
  Expr* const source = args[0].value;
  if (callable.name == "flatten" && args.size() == 1 && called_name(*source) == "json.lines" &&
      source->kids.size() == 1) {
    Expr* const items =
        in.native("json.lines", source->type, source->span, {changeable_kids(*source)[0], in.bool_const(true, span)});
    return in.call_word("list", {items}, span, "streams");
  }
  if (!is_local_files(*source)) return nullptr;
  if (callable.name == "last" && args.size() <= 2) {
    Expr* const count = args.size() == 1 ? in.int_const(1, span) : args[1].value;
    if (in.vars.resolve(count->type)->kind != TypeKind::int_) return nullptr;
    const auto [early, late] = evaluated_once(in, *count);
    args[0].value = in.native("stream.tail", source->type, source->span, {source, early});
    if (args.size() == 2) args[1].value = late;
  }
  const std::string pattern = callable.name == "filter" && args.size() == 2 ? pattern_of_test(in, *args[1].value) : "";
  return pattern.empty()
             ? nullptr
             : in.native("regex.matchesLines", source->type, span, {source, in.string_const(pattern, span)});
}

Expr* items_of_json_arrays(const Expr& list) {
  if (library_callee(list) != "list" || called_name(*list.kids[0]) != "json.lines") return nullptr;
  const Expr& reader = *list.kids[0];
  return reader.kids.size() == 2 && reader.kids[1]->type->kind == TypeKind::boolean ? changeable_kids(list)[0]
                                                                                    : nullptr;
}

}  // namespace m31::types
