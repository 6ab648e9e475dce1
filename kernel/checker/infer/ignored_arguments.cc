#include "kernel/checker/infer/ignored_arguments.h"

#include <algorithm>

namespace m31::types {

void warn_of_argument_names(Inference& in, std::string_view function, const std::vector<Arg>& args) {
  for (const Arg& arg : args) {
    if (arg.name.empty()) continue;
    const syntax::Span name = in.reporter.name_before(arg.span, arg.name);
    in.reporter.warn(name,
                     "the name `" + std::string(arg.name) + "` is ignored, because `" + std::string(function) +
                         "` takes its arguments by position",
                     "remove the argument name", {{{name.begin, arg.span.begin}, ""}});
  }
}

void warn_of_repeated_names(Inference& in, const std::vector<Arg>& args) {
  for (auto arg = args.begin(); arg != args.end(); ++arg)
    if (!arg->name.empty() && std::ranges::find(arg + 1, args.end(), arg->name, &Arg::name) != args.end())
      in.reporter.warn(arg->span,
                       "this value of `" + std::string(arg->name) + "` is ignored, because another one follows",
                       "pass `" + std::string(arg->name) + "` only once");
}

void warn_of_spawn_option(Inference& in, const Arg& option, bool is_placed, bool is_in_sandbox) {
  const Type* type = in.vars.resolve(option.value->type);
  if (type->kind == TypeKind::never) return;
  const std::string advice = is_in_sandbox
                                 ? "delete it; limits belong to the sandbox, as in `sandbox({}, limits: {time: 5s})`"
                                 : "delete it; the only option is one `on`, as in `on: \"gpu\"`";
  std::vector<std::string_view> names{option.name};
  if (type->kind == TypeKind::record && (option.name.empty() || field_index(type, "on") >= 0))
    names.assign(type->names.begin(), type->names.end());
  for (const std::string_view name : names) {
    if (name.empty())
      in.reporter.warn(option.span, "this argument is ignored",
                       "put the arguments of the function in the list: `[x, y]`");
    else if (name != "on" || is_placed)
      in.reporter.warn(option.span, "the option `" + std::string(name) + "` is ignored", advice);
  }
}

void warn_of_space_fields(Inference& in, const syntax::Node& record, syntax::Span at) {
  using syntax::Kind;
  const std::vector<std::string> known{"key", "value", "name", "opts", "defaults"};
  const auto is_spread = [](const syntax::Node* each) { return each->is(Kind::spread); };
  bool has_spread = std::ranges::any_of(record.kids, is_spread);
  for (const syntax::Node* field : record.kids) {
    if (!field->is(Kind::record_field)) continue;
    const std::string name(field->text);
    const syntax::Node& value = (*field)[0];
    const std::string message = "fs.addSpace ignores the field `" + name + "`";
    has_spread |= value.is(Kind::record) && std::ranges::any_of(value.kids, is_spread);
    if (std::ranges::count(known, name) == 0) {
      const std::string near = nearest(name, known);
      in.reporter.warn(at, message,
                       near.empty() ? "its fields are `key`, `value`, `name`, `opts` and `defaults`"
                                    : "did you mean `" + near + "`?");
    } else if (name == "name" && !value.is(Kind::string_lit)) {
      in.reporter.warn(at, message + ", because it is not a literal", "write the name itself, as in `name: \"tasks\"`");
    } else if (name == "opts" && !value.is(Kind::record)) {
      in.reporter.warn(at, message + ", because it is not a literal",
                       "write the options themselves, as in `opts: {versioning: True}`");
    }
  }
  if (has_spread)
    in.reporter.warn(at, "fs.addSpace ignores the fields that `...` adds", "write each field in the record");
}

void warn_of_unused_parameter(Inference& in, const Callable& callable, const std::vector<Arg>& args) {
  if (callable.name != "bar" || !in.reporter.is_users_text() || !callable.levels[0][0]->context.module->is_library)
    return;
  if (const auto height = std::ranges::find(args, "height", &Arg::name); height != args.end())
    in.reporter.warn(height->span, "`height` is ignored, because a bar chart has one line for each bar", "delete it");
}

}  // namespace m31::types
