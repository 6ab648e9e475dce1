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
