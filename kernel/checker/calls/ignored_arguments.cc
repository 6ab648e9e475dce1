#include "kernel/checker/calls/ignored_arguments.h"

#include <algorithm>

namespace m31::types {

void refuse_argument(Inference& in, syntax::Span at, std::string message, std::string advice,
                     std::vector<syntax::Edit> edits) {
  if (!in.checker.environment.is_stored) in.reporter.error(at, std::move(message), std::move(advice), std::move(edits));
}

void refuse_argument_names(Inference& in, std::string_view function, const std::vector<Arg>& args) {
  for (const Arg& arg : args) {
    if (arg.name.empty()) continue;
    const syntax::Span name = in.reporter.name_before(arg.span, arg.name);
    refuse_argument(in, name,
                    "`" + std::string(function) + "` takes its arguments by position, so it has no parameter `" +
                        std::string(arg.name) + "`",
                    "remove the argument name", {{{name.begin, arg.span.begin}, ""}});
  }
}

void refuse_repeated_names(Inference& in, const std::vector<Arg>& args) {
  for (auto arg = args.begin(); arg != args.end(); ++arg)
    if (!arg->name.empty() && std::ranges::find(arg + 1, args.end(), arg->name, &Arg::name) != args.end())
      refuse_argument(in, arg->span, "`" + std::string(arg->name) + "` is given twice",
                      "pass `" + std::string(arg->name) + "` only once");
}

void check_space_fields(Inference& in, const syntax::Node& record, syntax::Span at) {
  using syntax::Kind;
  const std::vector<std::string> known{"key", "value", "name", "opts", "defaults"};
  const auto is_spread = [](const syntax::Node* each) { return each->is(Kind::spread); };
  bool has_spread = std::ranges::any_of(record.kids, is_spread);
  for (const syntax::Node* field : record.kids) {
    if (!field->is(Kind::record_field)) continue;
    const std::string name(field->text);
    const syntax::Node& value = (*field)[0];
    const std::string message = "fs.addSpace cannot use the field `" + name + "`";
    has_spread |= value.is(Kind::record) && std::ranges::any_of(value.kids, is_spread);
    if (std::ranges::count(known, name) == 0) {
      const std::string near = nearest(name, known);
      refuse_argument(in, at, message,
                      near.empty() ? "its fields are `key`, `value`, `name`, `opts` and `defaults`"
                                   : "did you mean `" + near + "`?");
    } else if (name == "name" && !value.is(Kind::string_lit)) {
      refuse_argument(in, at, message + ", because it is not a literal",
                      "write the name itself, as in `name: \"tasks\"`");
    } else if (name == "opts" && !value.is(Kind::record)) {
      refuse_argument(in, at, message + ", because it is not a literal",
                      "write the options themselves, as in `opts: {versioning: True}`");
    }
  }
  if (has_spread)
    refuse_argument(in, at, "fs.addSpace cannot use the fields that `...` adds", "write each field in the record");
}

void refuse_unused_parameter(Inference& in, const Callable& callable, const std::vector<Arg>& args) {
  if (callable.name != "bar" || !in.reporter.is_users_text() || !callable.levels[0][0]->context.module->is_library)
    return;
  if (const auto height = std::ranges::find(args, "height", &Arg::name); height != args.end())
    refuse_argument(in, height->span, "a bar chart takes no `height`, because it has one line for each bar",
                    "delete it");
}

void refuse_converted_input(Inference& in, const Type* input, syntax::Span at) {
  if (!in.reporter.is_users_text()) return;
  if (input->kind == TypeKind::map)
    refuse_argument(in, at, "`sh` cannot send a Map to a program",
                    "`sh.lines` sends each key with a tab and its value; write `keys | sh(..)` to send only the keys");
  if (input->kind == TypeKind::stream)
    refuse_argument(in, at, "with `timeout:` or `on:`, `sh` cannot take a stream",
                    "`sh.lines` takes the same arguments and returns a stream; write `list | sh(..)` for one String");
}

}  // namespace m31::types
