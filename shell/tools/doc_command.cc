// m31sh doc: what there is to say about a name of the library; without a name, which modules and words there are.
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <unistd.h>

#include "kernel/base/strings.h"
#include "kernel/checker/library.h"
#include "kernel/checker/program.h"
#include "shell/tools/tools.h"

namespace m31::shell {

namespace {

// Signatures, which stand first and are not indented, are bold on a terminal.
void show(const std::string& text) {
  const char* no_color = std::getenv("NO_COLOR");
  const bool color = ::isatty(1) == 1 && !(no_color && *no_color);
  bool heads = color;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string line(take_part(rest, '\n'));
    if (line.empty()) heads = false;
    std::printf(heads ? "\x1b[1m%s\x1b[0m\n" : "%s\n", line.c_str());
  }
}

}  // namespace

int run_doc(const Arguments& arguments) {
  if (const int answered = answer_options("doc", arguments, {}); answered >= 0) return answered;
  types::Program program;
  if (arguments.empty()) {
    show("The M31 standard library. Run `m31sh doc NAME` for details.\n\n" + program.overview());
    std::fputs("\nNames that are always in scope:\n", stdout);
    std::string line = " ";
    for (const std::string& name : program.names()) {
      if (program.describe(name).kind == types::Description::Kind::module) continue;
      if (line.size() + name.size() > 100) {
        std::puts(line.c_str());
        line = " ";
      }
      line += " " + name;
    }
    std::puts(line.c_str());
    return 0;
  }
  int code = 0;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const types::Description of = program.describe(arguments[i]);
    if (of.kind == types::Description::Kind::nothing) {
      const std::string near = types::nearest_name(arguments[i], program.names());
      std::fprintf(stderr, "m31sh: the library has nothing named `%s`%s\n", arguments[i].c_str(), near.empty() ? "" : (": did you mean `" + near + "`?").c_str());
      code = 1;
      continue;
    }
    if (i) std::puts("");
    show(types::help_text(of));
    // `text` is both a function and a module.
    if (of.kind == types::Description::Kind::function && types::is_library_module(arguments[i])) {
      types::Library library;
      std::puts("");
      show(types::help_text(types::describe_module(library, arguments[i])));
    }
  }
  return code;
}

}  // namespace m31::shell
