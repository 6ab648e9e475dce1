#include "kernel/checker/advice/program_warnings.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/flows/written_rows.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::types {
namespace {

bool is_whole_output(Inference& in, const Expr& value) {
  return library_callee(value) == "sh" && in.vars.resolve(value.type)->kind == TypeKind::string;
}

// Returns whether the value is the `lines` or `chars` of such a string.
bool is_part_of_output(Inference& in, const Expr& value, std::string_view function) {
  const bool is_call = library_callee(value) == function || (value.op == Op::native && value.text.contains(function));
  return is_call && is_whole_output(in, code::value_of(*value.kids[0]));
}

// Taking the first lines of a command that ends is common and correct, so only these signs cause a warning.
bool seems_endless(const Expr& command) {
  constexpr std::string_view signs[] = {" -f ",   " -F ",    " --follow", " yes ",
                                        " ping ", " watch ", " while :",  " while true"};
  if (command.op == Op::make_record || command.op == Op::make_list)
    return std::ranges::any_of(command.kids, [](const Expr* part) { return seems_endless(*part); });
  const std::string text = command.op == Op::string ? fmt::format(" {} ", command.text) : "";
  const bool follows = text.contains("tail ") || text.contains("journalctl ") || text.contains(" logs ");
  return !text.contains("head") && std::ranges::any_of(signs, [&](std::string_view sign) {
    return text.contains(sign) && (follows || !sign.starts_with(" -"));
  });
}

// This looks at the body of an instance of `each`, in which only the given function can return a stream.
bool makes_stream(Inference& in, const Expr& expr) {
  if (expr.op == Op::call || expr.op == Op::call_closure) return in.vars.resolve(expr.type)->kind == TypeKind::stream;
  return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return makes_stream(in, *kid); });
}

}  // namespace

void warn_of_misleading_call(Inference& in, const FnDef& def, const Expr& call, const syntax::Node& node,
                             syntax::Span at) {
  if (!in.reporter.is_users_text() || call.kids.empty() || in.checker.environment.is_stored) return;
  const std::string_view module = def.context.module->name, name = def.name;
  const Expr& first = code::value_of(*call.kids[0]);
  if (name == "count" && def.params.size() == 1 && is_part_of_output(in, first, "chars")) {
    in.reporter.warn(at, "`sh` returns one String here, so `count` counts its characters",
                     "`sh.lines(..) | count` counts lines, and `len` counts characters");
  } else if ((name == "take" || name == "first" || name == "takeWhile") && is_part_of_output(in, first, "lines") &&
             seems_endless(*code::value_of(*first.kids[0]).kids[0])) {
    in.reporter.warn(at, "`sh` waits until its program has ended, and this one may never end",
                     "`sh.lines(..)` returns the lines as they arrive");
  } else if (name == "each" && module == "collections" && call.callee && call.callee->body &&
             makes_stream(in, *call.callee->body)) {
    in.reporter.error(
        at, "`each` drops the stream that this function returns, so its stages and programs do not run to their end",
        "read the stream inside the function, for example with `| stdout` or `| count`");
  } else if ((name == "write" || name == "append") && (module == "host" || module == "fs") &&
             node.is(syntax::Kind::pipe)) {
    in.reporter.error(
        at, fmt::format("the piped value would become the path of `{}.{}`, and not the contents", module, name),
        fmt::format("write `{0}.{1}(path, contents)`, or pipe rows or lines into `{0}.save(path)`", module, name));
  }
}

}  // namespace m31::types
