#include "kernel/checker/calls/spawn_options.h"

#include <algorithm>

#include "kernel/checker/calls/ignored_arguments.h"

namespace m31::types {
namespace {

struct KnownOption {
  std::string_view name;
  TypeKind kind;
  std::string_view expected, advice;
};
constexpr KnownOption known_options[] = {
    {"on", TypeKind::string, "a String", "write the name or a label of a node, as in `on: \"gpu\"`"},
    {"name", TypeKind::string, "a String", "write `name: \"indexer\"`"},
    {"memory", TypeKind::int_, "a number of bytes", "write `memory: 8gb`"},
    {"deadline", TypeKind::duration, "a Duration", "write `deadline: 5s`"},
    {"near", TypeKind::string, "a String, the stream of `fs.files` or the end of a channel",
     "write `near: \"/logs/today.txt\"`"},
};

}  // namespace

bool SpawnOptions::is_known(std::string_view name) {
  return std::ranges::count(known_options, name, &KnownOption::name) > 0;
}

void SpawnOptions::add(Arg& option) {
  Expr* const value = in_.value_of(option);
  const Type* const type = in_.vars.zonk(value->type);
  if (type->kind == TypeKind::never) return;
  if (type->kind != TypeKind::record || (!option.name.empty() && field_index(type, "on") < 0))
    return add(option.name, value, option);
  std::uint32_t record = 0;
  const std::size_t values_before = values_.size();
  Expr* const keep = in_.copy_to_temp(value, record);
  for (const std::string_view name : type->names)
    add(name, in_.member_of(in_.read_local(record, type, option.span), name, *option.node, option.span), option);
  if (values_.size() > values_before) steps_.push_back(keep);
}

void SpawnOptions::add(std::string_view name, Expr* value, const Arg& option) {
  const auto refuse = [&](const std::string& message, const std::string& advice) {
    refuse_argument(in_, option.span, message, advice);
  };
  const std::string quoted = "`" + std::string(name) + "`";
  if (name.empty())
    return refuse("this argument is not an option of a spawn",
                  "put the arguments of the function in the list: `[x, y]`");
  if (is_in_sandbox_ || !is_known(name) || std::ranges::count(names_, name) > 0)
    return refuse("the option " + quoted + " cannot be used here",
                  is_in_sandbox_
                      ? "delete it; limits belong to the sandbox, as in `sandbox({}, limits: {time: 5s})`"
                      : "delete it; the options are `on`, `near`, `memory`, `deadline` and `name`, each at most once");
  const KnownOption& known = *std::ranges::find(known_options, name, &KnownOption::name);
  const Type* const type = in_.vars.zonk(value->type);
  const bool is_channel = type->kind == TypeKind::sender || type->kind == TypeKind::receiver;
  const bool is_text = type == unary_of(TypeKind::stream, basic(TypeKind::string));
  if (type->kind != known.kind && !(name == "near" && (is_channel || is_text)))
    return refuse("the option " + quoted + " must be " + std::string(known.expected), std::string(known.advice));
  names_.push_back(known.name);
  values_.push_back(name == "near" ? nodes_near(value, option) : value);
}

Expr* SpawnOptions::nodes_near(Expr* value, const Arg& option) {
  std::vector<Arg> args{{.value = value, .span = option.span}};
  Module* const module = in_.checker.library.find("sys_steering");
  return in_.call_overloads(in_.functions_named("_near", in_.context, module, args), args, *option.node, option.span);
}

Expr* SpawnOptions::value(syntax::Span span) {
  if (values_.empty()) return nullptr;
  std::vector<const Type*> types;
  types.reserve(values_.size());
  for (const Expr* each : values_) types.push_back(in_.vars.zonk(each->type));
  const bool is_only_node = names_.size() == 1 && names_[0] == "on";
  steps_.push_back(is_only_node ? values_[0] : in_.make_with(Op::make_record, record_of(names_, types), span, values_));
  return steps_.size() == 1 ? steps_[0] : in_.block_of(steps_, span);
}

const Expr* SpawnOptions::node_in(const Expr& value) {
  if (value.type->kind != TypeKind::record) return &value;
  const Expr& record = value.op == Op::block ? *value.kids.back() : value;
  const int index = field_index(value.type, "on");
  return index < 0 ? nullptr : record.kids[static_cast<std::size_t>(index)];
}

}  // namespace m31::types
