#include "kernel/checker/infer/code_arguments.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/conversion.h"
#include "kernel/checker/infer/part_conversions.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

// This needs no types, so that other calls cost nearly nothing.
bool names_code(const FnDef* def) {
  return std::ranges::any_of(def->params,
                             [](const ParamDef& param) { return param.type && param.type->text == "Code"; });
}

bool may_be_command(Inference& in, const Expr& value) {
  const Type* const type = in.vars.resolve(value.type);
  return type->kind == TypeKind::string || type->kind == TypeKind::any || is_code(type);
}

Span span_of_argument(const Arg& arg) { return arg.span.end ? arg.span : arg.value->span; }

bool convert_to_code(Inference& in, Arg& arg) {
  if (is_written_code(in, *arg.value))
    arg.value = as_code(in, arg.value);
  else if (!is_code(in.vars.resolve(arg.value->type)) && may_be_command(in, *arg.value))
    arg.value = refuse_as_code(in, *arg.value, arg.node, span_of_argument(arg));
  return !Inference::is_poison(arg.value);
}

// ---- The places of holes

quoting::Language language_of(const FnDef& def) {
  const std::string_view module = def.context.module->name;
  if (module == "output" || module == "sh" || module == "shell") return quoting::Language::shell;
  if (def.name == "sql") return quoting::Language::sqlite;
  if (module == "duck") return quoting::Language::duckdb;
  return def.name == "html" ? quoting::Language::html : quoting::Language::plain;
}

// Renders a literal with an example of each value. One with other `Code` in it can only be checked when it runs.
bool check_holes(Inference& in, const Expr& code, quoting::Language language) {
  using PartKind = quoting::Part::Kind;
  const auto written = in.written_parts.find(&code);
  if (written == in.written_parts.end() || in.checker.environment.is_stored) return true;
  std::vector<quoting::Part> parts;
  std::vector<Span> spans;
  const auto add_example = [&](PartKind kind) {
    parts.push_back({kind == PartKind::text ? PartKind::integer : kind, "1"});
  };
  for (const WrittenPart& part : written->second) {
    const PartKind kind = kind_of_hole(in, part.value->type);
    if (part.hole ? kind == PartKind::fragment : part.value->op != Op::string) return true;
    if (!part.hole) parts.push_back({PartKind::text, part.value->text});
    if (part.hole) add_example(kind);
    if (part.hole && kind == PartKind::list) {
      const Type* const item = in.vars.resolve(in.vars.resolve(part.value->type)->args[0]);
      if (is_code(item) || is_variable(item) || item->kind == TypeKind::never) return true;
      add_example(item->kind == TypeKind::list ? PartKind::other : kind_of_hole(in, item));
      parts.push_back({PartKind::end});
    }
    spans.resize(parts.size(), part.value->span);
  }
  const auto rendered = quoting::render(language, parts);
  if (rendered || !rendered.error().part) return true;
  in.error(spans[static_cast<std::size_t>(rendered.error().part - parts.data())], rendered.error().message,
           rendered.error().advice);
  return false;
}

// ---- URLs

bool takes_url(const FnDef& def, std::string_view param) {
  const std::string_view module = def.context.module->name;
  if (!def.context.module->is_library) return false;
  if (module == "net") return def.name == "get";
  return (module == "http" || module == "http_secrets") && def.name != "only" && (param == "url" || param == "address");
}

bool calls_url_encode(Inference& in, const Node& node, int variables = 2) {
  if (node.text == "urlEncode" && !node.is(Kind::string_lit)) return true;
  if (node.is(Kind::name) && variables > 0)
    for (const Node* assigned : in.values_assigned(node.text))
      if (calls_url_encode(in, *assigned, variables - 1)) return true;
  return std::ranges::any_of(node.kids, [&](const Node* kid) { return calls_url_encode(in, *kid, variables); });
}

// Turns the holes that are already encoded into text. Returns whether any other is left.
bool has_values_to_encode(Inference& in, const Expr& url) {
  const auto written = in.written_parts.find(&url);
  if (written == in.written_parts.end()) return false;
  bool found = false;
  for (WrittenPart& part : written->second) {
    if (part.hole && calls_url_encode(in, *part.hole)) part = {.value = part.shown};
    found |= part.hole ? kind_of_hole(in, part.value->type) != quoting::Part::Kind::integer
                       : has_values_to_encode(in, *part.value);
  }
  return found;
}

bool encode_url(Inference& in, Arg& url) {
  if (is_code(in.vars.resolve(url.value->type)) || has_values_to_encode(in, *url.value))
    url.value = in.call_word("_urlText", {as_code(in, url.value)}, url.value->span, "quoting");
  return !Inference::is_poison(url.value);
}

// ---- Repairs

std::optional<syntax::Edit> declaration_as_code(const Node& node, std::string_view name) {
  const auto after = [](Span span) { return Span{span.end, span.end}; };
  if (node.is(Kind::assign) && node.text == "=" && node[0].is(Kind::name) && node[0].text == name)
    return syntax::Edit{after(node[0].span), ": Code"};
  if ((node.is(Kind::typed_assign) && node[0].text == name) || (node.is(Kind::param) && node.text == name && node[1]))
    return syntax::Edit{node[1].span, "Code"};
  if (node.is(Kind::param) && node.text == name && node.span.end - node.span.begin == name.size())
    return syntax::Edit{after(node.span), ": Code"};
  for (const Node* kid : node.kids)
    if (auto edit = declaration_as_code(*kid, name)) return edit;
  return std::nullopt;
}

// Returns the inside of one literal that means the same as a sum of strings.
std::string as_interpolated(Inference& in, const Node& node) {
  if (node.is(Kind::binary) && node.text == "+") return as_interpolated(in, node[0]) + as_interpolated(in, node[1]);
  const std::string text = in.reporter.source_text(node.span);
  const bool is_plain = (node.is(Kind::string_lit) || node.is(Kind::interpolation)) && text.size() >= 2 &&
                        text[0] == '"' && !text.starts_with("\"\"\"");
  return is_plain ? text.substr(1, text.size() - 2) : "\\(" + text + ")";
}

}  // namespace

bool convert_code_arguments(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  if (std::ranges::none_of(callable.levels, [](const auto& level) { return std::ranges::any_of(level, names_code); }))
    return true;
  std::vector<bool> is_code_for_some(args.size()), is_other_for_some(args.size());
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) {
      const std::optional<Match> match = match_ignoring_types(in, *def, args);
      if (!match) continue;
      TypeArgs type_args;
      const std::vector<const Type*> types = in.param_types(*def, type_args);
      std::vector<bool> takes_code = is_code_for_some, takes_other = is_other_for_some;
      bool may_fit = true;
      for (std::size_t i = 0; i < types.size(); ++i) {
        if (match->arg_of_param[i] < 0) continue;
        const auto at = static_cast<std::size_t>(match->arg_of_param[i]);
        if (types[i] && is_code(types[i])) {
          takes_code[at] = true;
          may_fit = may_fit && may_be_command(in, *args[at].value);
        } else if (!types[i] || in.converts(args[at].value, types[i])) {
          takes_other[at] = true;
        }
      }
      if (!may_fit) continue;
      is_code_for_some = std::move(takes_code);
      is_other_for_some = std::move(takes_other);
    }
  for (std::size_t at = 0; at < args.size(); ++at)
    if (is_code_for_some[at] && !is_other_for_some[at] && !convert_to_code(in, args[at])) return false;
  return true;
}

bool convert_for_spawn(Inference& in, const Type* function, std::vector<Arg>& args) {
  if (function->kind == TypeKind::fn)
    for (std::size_t i = 0; i < args.size() && i + 1 < function->args.size(); ++i)
      if (is_code(function->args[i]) && !convert_to_code(in, args[i])) return false;
  const Template* const named = is_template(function) ? template_of(function) : nullptr;
  if (!named || named->kind != Template::Kind::named) return true;
  const Callable callable = in.functions_named(named->name, named->context, named->qualifier, args);
  if (!args.empty() && !callable.empty() && !callable.levels[0][0]->params.empty() &&
      takes_url(*callable.levels[0][0], callable.levels[0][0]->params[0].name) && !encode_url(in, args[0]))
    return false;
  return convert_code_arguments(in, callable, args);
}

bool prepare_code_arguments(Inference& in, const Match& match, std::vector<Arg>& args) {
  const FnDef& def = *match.def;
  const bool is_use_of_library = def.context.module->is_library && !in.context.module->is_library;
  for (std::size_t i = 0; i < def.params.size(); ++i) {
    if (match.arg_of_param[i] < 0 || !def.params[i].type) continue;
    Arg& arg = args[static_cast<std::size_t>(match.arg_of_param[i])];
    if (TypeArgs type_args; def.params[i].type->text == "Code" && is_code(in.param_types(def, type_args)[i])) {
      if (!convert_to_code(in, arg) || (is_use_of_library && !check_holes(in, *arg.value, language_of(def))))
        return false;
    } else if (is_use_of_library && takes_url(def, def.params[i].name) && !encode_url(in, arg)) {
      return false;
    }
  }
  return true;
}

Expr* refuse_as_code(Inference& in, const Expr& value, const Node* node, Span span) {
  if (in.checker.environment.is_stored)
    return in.call_word("_refusedAsCode", {const_cast<Expr*>(&value)}, span, "quoting");
  const std::string message =
      fmt::format("expected Code, found a computed {}, in which values cannot be quoted", in.show(value.type));
  const std::string text = in.reporter.source_text(span);
  const std::string trusted = fmt::format("`raw({})`", text.size() <= 40 && !text.contains('\n') ? text : "..");
  if (node && node->is(Kind::binary) && node->text == "+") {
    const std::string literal = '"' + as_interpolated(in, *node) + '"';
    return in.error(span, message, fmt::format("write `{}`, and put `raw(..)` around a part that is code", literal),
                    {{span, literal}});
  }
  if (const std::string_view name = variable_read_by(in, value); !name.empty()) {
    const auto edit = in.context.root ? declaration_as_code(*in.context.root, name) : std::nullopt;
    return in.error(span, message,
                    fmt::format("declare it as `{}: Code`, or write {} if you trust all of its text", name, trusted),
                    {edit.value_or(syntax::Edit{span, "raw(" + text + ")"})});
  }
  return in.error(
      span, message,
      fmt::format("write a literal with `\\(value)` for each value, or {} if you trust all of its text", trusted),
      {{span, "raw(" + text + ")"}});
}

}  // namespace m31::types
