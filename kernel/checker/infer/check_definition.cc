// Checks of definitions that do not need an instance.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/syntax/targets.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

void Inference::check_params(const Node& fn) {
  const Node& params = fn[1];
  bool defaults = false;
  for (std::size_t i = 0; i < params.size(); ++i) {
    std::string_view name = params[i].text;
    for (std::size_t j = 0; j < i; ++j)
      if (!name.empty() && name != "_" && params[j].text == name)
        error(params[i].span, "two parameters are named `" + std::string(name) + "`", "rename one of them");
    if (params[i][0]) defaults = true;
    else if (defaults) error(params[i].span, "a parameter without a default cannot follow one with a default", "move it before the parameters with defaults, or give it a default");
  }
}

// A function that nothing calls and whose parameters have no types is not checked, but its names are looked up.
void Inference::check_names(const Node& fn) {
  std::set<std::string_view> bound;
  std::function<void(const Node&)> collect = [&](const Node& node) {
    switch (node.kind) {
      case Kind::param:
      case Kind::pat_bind:
      case Kind::pat_rest:
      case Kind::fn: bound.insert(node.text); break;
      case Kind::typed_assign:
        if (node[0].is(Kind::name)) bound.insert(node[0].text);
        break;
      case Kind::assign:
      case Kind::multi_assign:
        syntax::each_assigned_place(node, [&](const Node& target) {
          if (target.is(Kind::name)) bound.insert(target.text);
        });
        break;
      case Kind::type_params:
        for (const Node* name : node.kids) bound.insert(name->text);
        break;
      case Kind::field_fn: bound.insert("it"); break;
      default: break;
    }
    for (const Node* kid : node.kids) collect(*kid);
  };
  collect(fn);
  for (const auto& [name, import] : context.module->imports) bound.insert({name, import.path.substr(0, import.path.find('.'))});
  const auto is_known = [&](std::string_view name) {
    constexpr std::string_view built_in[] = {"Any", "Bool", "Bytes", "Duration", "Fibril", "Float", "Int", "List", "Map", "Never", "None", "PARENT",
                                             "Range", "Receiver", "Sender", "Space", "Stream", "String", "Type", "breakpoint", "explain", "help", "reflect",
                                             "sandbox"};
    return lookup(name) || checker.globals.contains(name) || context.module->constants.contains(name) || checker.library.has(name) ||
           is_capability(name) || std::ranges::find(built_in, name) != std::end(built_in);
  };
  std::function<void(const Node&)> look = [&](const Node& node) {
    if (node.is(Kind::import) || node.is(Kind::type_params) || node.is(Kind::pat_const) || node.is(Kind::pat_ctor)) {
      for (std::size_t i = node.is(Kind::pat_ctor) ? 1 : node.size(); i < node.size(); ++i) look(node[i]);
      return;
    }
    if (node.is(Kind::name) && !bound.count(node.text) && !is_known(node.text)) {
      std::vector<Arg> none;
      ConstructorDef constructor;
      Module* module = nullptr;
      if (functions_named(node.text, context, nullptr, none).empty() && !find_type(node.text, context) &&
          !find_constructor(node.text, context, constructor, module)) {
        std::vector<std::string> candidates = names_in_scope();
        for (std::string_view each : bound) candidates.emplace_back(each);
        unknown_name(node.text, node.span, "the name", candidates);
        bound.insert(node.text);
      }
    }
    for (const Node* kid : node.kids) look(*kid);
  };
  look(fn);
}

void Inference::check_type_decl(const Node& decl) {
  TypeArgs bound;
  if (decl[0])
    for (const Node* name : decl[0].kids) bound.emplace_back(name->text, basic(TypeKind::any));
  const auto alternatives = decl.kids.subspan(1);
  const auto is_case = [](const Node* each) { return each->is(Kind::type_ctor); };
  const auto is_unknown = [&](const Node* each) {
    return each->is(Kind::type_name) && each->kids.empty() && resolve_type(*each, context, bound, false)->kind == TypeKind::never;
  };
  const bool is_sum = std::ranges::any_of(alternatives, is_case);
  const bool is_meant_as_sum = is_sum || (alternatives.size() > 1 && std::ranges::all_of(alternatives, is_unknown));
  for (const Node* each : alternatives) {
    if (is_case(each) || each->is(Kind::type_record)) {
      for (const Node* field : each->kids) resolve_type((*field)[0], context, bound);
      if (is_case(each) || !is_sum) continue;
    }
    // A case without fields. It may be named as an error of the library is: `Open | Closed | Locked(..)`.
    if (is_sum && each->is(Kind::type_name) && each->kids.empty() && !each->text.contains('.'))
      if (const TypeDef* other = find_type(each->text, context); other ? other->module->is_library : is_unknown(each)) continue;
    if (!is_meant_as_sum) {
      resolve_type(*each, context, bound);
    } else if (is_unknown(each)) {
      error(each->span, "the type `" + std::string(each->text) + "` is not known", "a case without fields is written `" + std::string(each->text) + "()`",
            {{{each->span.end, each->span.end}, "()"}});
      reporter.set_cause(syntax::Cause::unknown_type);
    } else {
      error(each->span, "`" + reporter.source_text(each->span) + "` is a type, but the other alternatives are named cases", "give the case a name: `Name(value: " + reporter.source_text(each->span) + ")`");
    }
  }
}

}  // namespace m31::types
