#include "kernel/checker/calls/code_arguments.h"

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

// Returns the expression at the beginning of a sum or an interpolation.
const Node& first_piece(const Node& text) {
  const bool has_pieces = text.is(Kind::interpolation) || (text.is(Kind::binary) && text.text == "+");
  if (!has_pieces) return text;  // NOLINT(bugprone-return-const-ref-from-parameter): nodes outlive the checker.
  const bool begins_empty = text.size() > 1 && text[0].is(Kind::string_lit) && text[0].text.empty();
  return first_piece(text[begins_empty ? 1 : 0]);
}

// Returns the URL of a call of `http` or `net.get`, or null for any other node.
const Node* url_in_call(const Node& node) {
  const Node& call = node.is(Kind::pipe) ? node[1] : node;
  if ((!call.is(Kind::method_call) && !call.is(Kind::member)) || !call[0].is(Kind::name)) return nullptr;
  constexpr std::string_view functions[] = {"get", "post", "req", "send", "files", "save"};
  if (call[0].text == "http" ? std::ranges::count(functions, call.text) == 0
                             : call[0].text != "net" || call.text != "get")
    return nullptr;
  std::vector<const Node*> args(call.kids.begin() + 1, call.kids.end());
  if (node.is(Kind::pipe)) args.insert(args.begin(), &node[0]);
  for (const Node* arg : args)
    if (arg->is(Kind::named_arg) && (arg->text == "url" || arg->text == "address")) return &(*arg)[0];
  const std::size_t at = call.text == "save" ? 1 : 0;
  return at < args.size() ? args[at] : nullptr;
}

bool binds(const Node& node, std::string_view name) {
  const bool is_assignment = node.is(Kind::assign) || node.is(Kind::typed_assign);
  if (is_assignment ? node[0].is(Kind::name) && node[0].text == name : node.is(Kind::param) && node.text == name)
    return true;
  return std::ranges::any_of(node.kids, [&](const Node* kid) { return binds(*kid, name); });
}

// Returns whether the variable is a URL in a call, or the beginning of one, directly or through other variables.
bool is_used_as_url(const Node& root, const Node& node, std::string_view name, int variables = 3) {
  const auto begins_with_it = [&](const Node& text) {
    return first_piece(text).is(Kind::name) && first_piece(text).text == name;
  };
  if (const Node* const url = url_in_call(node); url && begins_with_it(*url)) return true;
  if ((node.is(Kind::assign) || node.is(Kind::typed_assign)) && variables > 0 && node[0].text != name &&
      begins_with_it(*node.kids.back()) && is_used_as_url(root, root, node[0].text, variables - 1))
    return true;
  // The call after a pipe has already been examined, together with its first argument.
  const bool is_piped_call = node.is(Kind::pipe) && node[1].is(Kind::method_call);
  const auto is_used_in = [&](const Node* part) { return is_used_as_url(root, *part, name, variables); };
  if (is_piped_call ? !is_used_in(&node[0]) && std::ranges::none_of(node[1].kids, is_used_in)
                    : std::ranges::none_of(node.kids, is_used_in))
    return false;
  return &node == &root || !node.is(Kind::fn) || !binds(node, name);
}

// Returns whether a hole in the path or the query may need encoding. Only the types of top-level names are known.
bool has_unencoded_hole(Inference& in, const Node& text, bool& is_in_path) {
  if (text.is(Kind::string_lit)) {
    const std::size_t host = text.text.find("//");
    is_in_path |= text.text.find_first_of("/?", host == std::string_view::npos ? 0 : host + 2) != text.text.npos;
  }
  const bool is_sum = (text.is(Kind::binary) && text.text == "+") || (text.is(Kind::assign) && text.text == "+=");
  if (!is_sum && !text.is(Kind::interpolation)) return false;
  is_in_path |= text.is(Kind::assign);
  return std::ranges::any_of(text.kids, [&](const Node* part) {
    if (is_sum || part->is(Kind::string_lit)) return has_unencoded_hole(in, *part, is_in_path);
    const auto global = part->is(Kind::name) ? in.checker.globals.find(part->text) : in.checker.globals.end();
    const bool is_int =
        part->is(Kind::int_lit) || (global != in.checker.globals.end() && global->second.type->kind == TypeKind::int_);
    const bool is_raw = part->is(Kind::call) && (*part)[0].text == "raw";
    return is_in_path && !is_int && !is_raw && !calls_url_encode(in, *part);
  });
}

// An earlier cell has already joined the text and the values, so they cannot be encoded any more.
bool refuse_earlier_url(Inference& in, const Arg& url) {
  if (!url.node || !first_piece(*url.node).is(Kind::name) || in.checker.environment.is_stored) return false;
  const std::string_view name = first_piece(*url.node).text;
  const auto global = in.checker.globals.find(name);
  if (const Var* const var = in.lookup(name); global == in.checker.globals.end() || (var && !var->is_global))
    return false;
  const Node* const cell = global->second.cell;
  if (!cell || global->second.type->kind != TypeKind::string || is_used_as_url(*cell, *cell, name)) return false;
  const auto has_hole = [&](const Node* statement) {
    if ((!statement->is(Kind::assign) && !statement->is(Kind::typed_assign)) || (*statement)[0].text != name)
      return false;
    bool is_in_path = false;
    return has_unencoded_hole(in, statement->text == "+=" ? *statement : *statement->kids.back(), is_in_path);
  };
  if (std::ranges::none_of(cell->kids, has_hole)) return false;
  in.error(span_of_argument(url), fmt::format("the values in `{}` were not encoded for a URL when it was set", name),
           fmt::format("set it again as `{0}: Code = ..`, or write `raw({0})` if you trust all of its text", name));
  return true;
}

bool encode_url(Inference& in, Arg& url) {
  if (refuse_earlier_url(in, url)) return false;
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

Expr* with_encoded_url(Inference& in, std::string_view variable, Expr* value, const Type* declared) {
  const Node* const root = in.context.root;
  if (!root || in.context.module->is_library || !in.written_parts.contains(value) ||
      in.vars.resolve(value->type)->kind != TypeKind::string)
    return value;
  const Var* const var = in.lookup(variable);
  if (const Type* const type = declared ? declared : var ? var->type : nullptr; type && is_code(in.vars.resolve(type)))
    return value;
  // Searching the text is much faster than searching the tree, and most programs make no request.
  const std::string_view text = in.context.source ? std::string_view(in.context.source->text()) : "";
  if ((!text.contains("http.") && !text.contains("net.get")) || !is_used_as_url(*root, *root, variable)) return value;
  Arg url{.value = value};
  encode_url(in, url);
  return url.value;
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
