#include "kernel/checker/advice/conversion_advice.h"

#include <algorithm>

#include "kernel/checker/advice/habits.h"

namespace m31::types {
namespace {

struct Suggestion {
  const Type* to;
  std::string function;  // takes the value as its first argument
  std::string argument = {};
};

// The likelier conversions come first.
std::vector<Suggestion> conversions_of(const Type* from) {
  const Type* const string = basic(TypeKind::string);
  const Type* const integer = basic(TypeKind::int_);
  const Type* const real = basic(TypeKind::float_);
  switch (from->kind) {
    case TypeKind::string:
      return {{real, "Float.parse"}, {integer, "Int.parse"}};
    case TypeKind::float_:
      return {{integer, "round"}, {string, "show"}};
    case TypeKind::int_:
      return {{string, "show"}};
    case TypeKind::boolean:
      return {{integer, "int"}, {string, "show"}};
    case TypeKind::bytes:
      return {{string, "text"}};
    case TypeKind::range:
      return {{list_of(integer), "list"}, {list_of(string), "map", "show"}};
    case TypeKind::map:
      return {{list_of(from->args[1]), "values"}, {list_of(from->args[0]), "keys"}};
    case TypeKind::receiver:
      return {{list_of(from->args[0]), "list"}};
    case TypeKind::list:
    case TypeKind::stream: {
      const Type* element = from->args[0];
      const auto holding = [&](const Type* each) {
        return from->kind == TypeKind::list ? list_of(each) : unary_of(TypeKind::stream, each);
      };
      std::vector<Suggestion> all{{list_of(element), "list"}};
      if (element->kind == TypeKind::never || element->kind == TypeKind::none) return {};
      if (element->kind == TypeKind::union_ && is_subset(basic(TypeKind::none), element) && element->args.size() == 2)
        all.push_back({holding(element->args[element->args[0]->kind == TypeKind::none]), "compact"});
      if (element->kind == TypeKind::list) all.push_back({holding(element->args[0]), "flatten"});
      for (const Suggestion& each : conversions_of(element))
        if (each.argument.empty() && element->args.empty()) all.push_back({holding(each.to), "map", each.function});
      if (element->kind != TypeKind::record) all.push_back({holding(string), "map", "display"});
      return all;
    }
    default:
      return is_set(from) ? conversions_of(list_of(from->args[0])) : std::vector<Suggestion>();
  }
}

std::string converted_text(const std::string& value, const Suggestion& conversion, bool is_piped) {
  const std::string arguments = conversion.argument.empty() ? "" : "(" + conversion.argument + ")";
  if (is_piped) return value + " | " + conversion.function + arguments;
  if (arguments.empty()) return conversion.function + "(" + value + ")";
  return as_operand(value) + "." + conversion.function + arguments;
}

std::string quoted_value(Inference& in, syntax::Span span) {
  constexpr std::size_t bytes_max = 60;
  const std::string text = in.reporter.source_text(span);
  return text.size() > bytes_max || text.contains('\n') ? "" : text;
}

}  // namespace

Expr* suggest_conversion(Inference& in, const Callable& callable, const std::vector<Arg>& args,
                         const syntax::Node& call, syntax::Span name_span, const std::string& message) {
  std::vector<const FnDef*> candidates;
  for (const auto& level : callable.levels)
    std::ranges::copy_if(level, std::back_inserter(candidates), [&](const FnDef* def) {
      return args.size() <= def->params.size() &&
             (args.size() == def->params.size() || def->params[args.size()].fallback);
    });
  if (candidates.size() < 2 || !in.reporter.is_users_text() || in.reporter.is_wrong_below(0)) return nullptr;
  for (const Arg& arg : args)
    if (in.vars.is_open(arg.value->type) || !in.about_old_type(arg.value->type).empty()) return nullptr;
  // The first argument usually selects the overload, so the others are converted first.
  for (std::size_t i = args.size(); i-- > 0;) {
    if (!args[i].node) continue;
    for (const Suggestion& conversion : conversions_of(in.vars.zonk(args[i].value->type))) {
      std::vector<Arg> tried = args;
      tried[i].value = in.make(Op::none, conversion.to, args[i].span);
      if (std::ranges::none_of(candidates, [&](const FnDef* def) {
            return !(i < def->params.size() && def->params[i].is_var) && in.match(*def, tried, nullptr, true);
          }))
        continue;
      const bool is_piped = call.is(syntax::Kind::pipe) && args[i].node == call.kids[0];
      const std::string value = quoted_value(in, args[i].node->span);
      if (value.empty())
        return in.error(name_span, message, "write `" + converted_text("..", conversion, is_piped) + "`");
      return in.error_rewrite(name_span, message, args[i].node->span, converted_text(value, conversion, is_piped));
    }
  }
  return nullptr;
}

std::string advice_for_unequal(Inference& in, const Expr& left, const Expr& right) {
  const Type* a = in.vars.zonk(left.type);
  const Type* b = in.vars.zonk(right.type);
  if (a->kind == TypeKind::none || b->kind == TypeKind::none) {
    const Expr& value = a->kind == TypeKind::none ? right : left;
    if (value.op == Op::map_get || value.op == Op::list_get)
      return "`[..]` raises an error if there is no such element; use `.get(..)`, which returns None";
    const std::string text = in.reporter.source_text(value.span);
    const bool is_variable = value.op == Op::local || value.op == Op::global;
    const auto is_receive = [](const syntax::Node* node) {
      return node->is(syntax::Kind::method_call) && node->text == "recv";
    };
    if (text.ends_with("recv()") || (is_variable && std::ranges::any_of(in.values_assigned(text), is_receive)))
      return "delete the test: at the end of a channel `recv` raises Ended, and a loop `for x in receiver:` ends";
    return "this value is never None: delete the test, or declare it with the type `" + in.show(value.type) + "?`";
  }
  if (a->kind == TypeKind::boolean || b->kind == TypeKind::boolean)
    return "only a comparison or another Bool can be True or False: write the test itself, as in `n != 0` or `not "
           "isEmpty(xs)`";
  for (const auto& [value, other] : {std::pair{&left, b}, std::pair{&right, a}})
    for (const Suggestion& conversion : conversions_of(in.vars.zonk(value->type)))
      if (const std::string text = quoted_value(in, value->span); conversion.to == other && !text.empty())
        return "convert one of them first: `" + converted_text(text, conversion, false) + "`";
  return "compare values of the same type, for example a field or an element of one of them";
}

}  // namespace m31::types
