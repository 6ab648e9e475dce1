#include "kernel/checker/calls/space_choice.h"

#include <algorithm>

#include "kernel/checker/calls/space_definitions.h"
#include "kernel/syntax/imports.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

// Returns the record literal that `argument` is, or that a top-level statement assigns to it.
const Node* record_behind(const Node& argument, const Node& root) {
  if (argument.is(Kind::record)) return &argument;
  for (const Node* statement : root.kids)
    if (argument.is(Kind::name) && statement->is(Kind::assign) && (*statement)[0].is(Kind::name) &&
        (*statement)[0].text == argument.text && (*statement)[1].is(Kind::record))
      return statement->kids[1];
  return nullptr;
}

// Returns the records of all calls of `fs.addSpace` in a file.
std::vector<const Node*> declarations_in(const Node& root) {
  std::vector<const Node*> records;
  for (std::vector<const Node*> pending{&root}; !pending.empty();) {
    const Node& node = *pending.back();
    pending.pop_back();
    pending.append_range(node.kids);
    if (!node.is(Kind::method_call) || node.text != "addSpace" || node.size() != 2) continue;
    if (!node[0].is(Kind::name) || node[0].text != "fs") continue;
    if (const Node* const record = record_behind(node[1], root)) records.push_back(record);
  }
  return records;
}

bool keep_declared(std::vector<const SpaceShape*>& spaces, const std::vector<const Node*>& declarations) {
  const auto is_foreign = [&](const SpaceShape* space) {
    return !std::ranges::contains(declarations, space->name, [](const Node* each) { return name_of_space(*each); });
  };
  if (std::ranges::all_of(spaces, is_foreign)) return false;
  std::erase_if(spaces, is_foreign);
  return true;
}

}  // namespace

std::optional<Arg> take_space_argument(std::vector<Arg>& args) {
  const auto given = std::ranges::find(args, "space", &Arg::name);
  if (given == args.end()) return std::nullopt;
  const Arg taken = *given;
  args.erase(given);
  return taken;
}

const SpaceShape* named_space(Inference& in, const Arg& argument) {
  if (!argument.node || !argument.node->is(Kind::string_lit)) {
    in.error(argument.span, "`space` must be a string literal, because it decides the type of the record",
             "write the name here, as in `space: \"job\"`");
    return nullptr;
  }
  const std::string_view name = argument.node->text;
  if (!std::ranges::contains(in.checker.spaces, name, &SpaceShape::name)) learn_spaces_of_module(in);
  std::vector<std::string> names;
  for (const SpaceShape& space : in.checker.spaces) {
    if (space.name == name) return &space;
    names.push_back(space.name);
  }
  const std::string near = nearest(name, names);
  in.error(argument.span, "no space `" + std::string(name) + "` is known",
           near.empty() ? "declare it first with `fs.addSpace`" : "did you mean `" + near + "`?");
  return nullptr;
}

void prefer_own_spaces(Inference& in, std::vector<const SpaceShape*>& spaces) {
  const Module& scope = *in.context.module;
  const Node* const caller = scope.tree ? scope.tree->root : in.checker.cell_root();
  if (spaces.size() < 2 || !caller || keep_declared(spaces, declarations_in(*caller))) return;
  std::vector<const Node*> imported;
  for (const syntax::Import& import : syntax::imports_in(*caller))
    if (const Module* const module = in.checker.library.imported(scope, import); module && module->tree)
      imported.append_range(declarations_in(*module->tree->root));
  keep_declared(spaces, imported);
}

void learn_spaces_of_module(Inference& in) {
  const Module& module = *in.context.module;
  if (!module.tree) return;
  for (const Node* const record : declarations_in(*module.tree->root))
    if (!std::ranges::contains(in.checker.spaces, name_of_space(*record), &SpaceShape::name))
      if (std::optional<SpaceShape> shape = read_space(in, *record, record->span))
        in.checker.spaces.push_back(std::move(*shape));
}

}  // namespace m31::types
