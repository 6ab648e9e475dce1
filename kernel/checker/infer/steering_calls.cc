#include "kernel/checker/infer/steering_calls.h"

#include <algorithm>

namespace m31::types {
namespace {

using Given = Inference::LimitGiven;

constexpr const char* slice_example = "write `sys.slice(nodes: 2, memory: 1gb)`";

// Returns false after an error.
bool read_slice_options(Inference& in, const std::vector<Arg>& args, std::vector<Given>& given) {
  for (const Arg& arg : args) {
    const bool is_record = arg.name.empty() && arg.node && arg.node->is(syntax::Kind::record);
    if (!is_record && (arg.name.empty() || !arg.node))
      return in.error(arg.span, "the arguments of a slice must be named", slice_example), false;
    if (!is_record) given.push_back({arg.name, arg.span, arg.node});
    for (const syntax::Node* field : is_record ? arg.node->kids : std::span<syntax::Node* const>()) {
      if (field->is(syntax::Kind::spread))
        return in.error(field->span, "the options of a slice must be listed explicitly", slice_example), false;
      given.push_back({field->text, field->span, field->kids[0]});
    }
  }
  return true;
}

Expr* infer_slice_nodes(Inference& in, const Given& nodes) {
  const Type* const names = list_of(basic(TypeKind::string));
  if (nodes.value->is(syntax::Kind::list)) return in.infer_as(*nodes.value, names, "the nodes of a slice");
  Expr* const value = in.infer(*nodes.value);
  const Type* const type = in.vars.zonk(value->type);
  if (type == names || type->kind == TypeKind::int_ || type->kind == TypeKind::string || type->kind == TypeKind::never)
    return value;
  return in.error(nodes.span, "`nodes` must be a number, a name, a label or a list of names, found " + show(type),
                  "write `nodes: 2`, `nodes: \"gpu\"` or `nodes: sys.agents() | map(.name)`");
}

}  // namespace

Expr* call_slice(Inference& in, std::vector<Arg>& args, const syntax::Node& call) {
  std::vector<Given> given;
  if (!read_slice_options(in, args, given)) return in.poison(call.span);
  const auto nodes = std::ranges::find(given, "nodes", &Given::name);
  if (nodes == given.end()) return in.error(call.span, "a slice needs the option `nodes`", slice_example);
  Expr* const chosen = infer_slice_nodes(in, *nodes);
  given.erase(nodes);
  std::vector<Expr*> kids;
  if (!in.read_limits(given, call.span, kids) || in.vars.resolve(chosen->type)->kind == TypeKind::never)
    return in.poison(call.span);
  kids.push_back(chosen);
  return in.host("sandbox.slice", unary_of(TypeKind::sandbox, capability_of("sys")), call.span, kids);
}

}  // namespace m31::types
