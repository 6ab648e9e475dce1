#include "kernel/checker/help_pages.h"

#include <fmt/format.h>

#include "kernel/checker/describe.h"
#include "kernel/checker/library.h"
#include "kernel/checker/manual.h"

namespace m31::types {
namespace {

constexpr HelpTask tasks[] = {
    {"learn the language", "[1, 2] | map(n => 2 * n)", "tour", "tutorial start syntax introduction"},
    {"work on a table", R"(files("a.csv") | csv)", "tables", "dataframe pandas"},
    {"read Parquet", R"(files("a.parquet") | parquet)", "parquet", "save write"},
    {"draw a chart", "plot([1, 4, 9])", "plots", "graph"},
    {"run a program", R"(sh("make"))", "programs", "command subprocess"},
    {"call Python", R"(python.function("a.py", "f"))", "python", "numpy"},
    {"keep data", R"(fs.write("/a.txt", "hi"))", "store", "database persist"},
    {"work in parallel", "parallel([1, 2], print)", "choosing", "threads cores concurrency"},
    {"use other machines", ":connect ssh:big", "constellation", "cluster nodes hosts distributed ssh connect"},
    {"keep a job running", "m31sh --attach job --durable", "durable", "background detach nohup tmux reboot"},
    {"publish a function", "net.serve({price})", "publishing", "web api rest server"},
    {"let shells call it", R"(net.service("price", price))", "services", "actor rpc"},
    {"see what is running", ":top", "observing", "monitor progress"},
    {"use an editor", "m31sh lsp", "editors", "vim neovim vscode helix highlighting"},
};

constexpr std::string_view prompt_commands =
    "At a prompt:\n"
    "  :help name  show help for a function, type or module; `name?` does the same\n"
    "  :help \"..\"  search the library and the manual, as in `:help \"sliding window\"`\n"
    "  name??      show the help and the source of a function or type; :source name does the same\n"
    "  :names      list your own variables, functions and types\n"
    "  :results    list the earlier results; `_3` is the result of cell 3\n"
    "  :debug      look at the variables of the call that has failed; `:debug e` runs an expression and keeps all of "
    "them\n"
    "  :edit       edit the previous cell in $EDITOR; Alt-E edits the current one\n"
    "  :type e     show the type of an expression\n"
    "  :effects f  show the side effects that a function may have\n"
    "  :bytecode f show the bytecode of a function\n"
    "  :forget x   remove a value, a type, or all functions with that name\n"
    "  :undo       undo the last definition\n"
    "  :bench e    measure how long an expression takes\n"
    "  :trace e    show the calls that an expression makes; :profile e shows where its time goes\n"
    "  :explain e  show the plan of a pipeline without running it\n"
    "  :tables     set how tables are shown, as in `:tables rows: 50, digits: 2`\n"
    "  :page       show the whole last result, `_`, in a pager\n"
    "  :save file  save the session as a script or as an .ipynb notebook\n"
    "  :keys       list the key bindings; :history lists earlier input\n"
    "  !command    run an external program; ls, cd, pwd and clear need no `!`\n"
    "  :connect m  add machines to the session, as in `:connect ssh:big`\n"
    "  :top        show what the nodes, fibrils and flows of the session are doing\n"
    "  :fibrils    list the fibrils; :channels and :sandboxes list those\n"
    "  :inspect f  show the call stack of a fibril; :pause f, :resume f and :kill f control it\n"
    "  :stop       stop all fibrils\n"
    "  :enter box  run further cells in a sandbox, until :leave\n"
    "  :info       show the version, and whether functions are compiled to machine code\n"
    "  :exit n     end the session; :quit and Ctrl-D also end it\n";

std::string listed_modules(Library& library, bool are_open) {
  std::string text;
  for (const std::string_view name : Library::module_names()) {
    if (Library::is_open(name) != are_open) continue;
    // Only the checker and other modules call the functions of the rest.
    if (const Description module = describe_module(library, name);
        !module.members.empty() && !module.doc.empty() && name != "any")
      text += fmt::format("  {:12} {}\n", name, first_sentence(module.doc));
  }
  return text;
}

std::string listed_pages() {
  std::string text = "The manual has these pages, which you can read as in `help(\"tour\")`:\n";
  for (const ManualSection& section : manual_sections())
    if (section.heading.empty()) text += fmt::format("  {:14} {}\n", section.topic, section.title);
  return text;
}

}  // namespace

std::span<const HelpTask> help_tasks() { return tasks; }

std::string first_help_page() {
  std::string text = fmt::format("{:23}{:31}{}\n", "To", "type", "and read");
  for (const HelpTask& each : tasks)
    text += fmt::format("  {:21}{:31}help(\"{}\")\n", each.task, each.example, each.topic);
  return text + R"(
To find more:
  sort?                describes a function, a type or a module
  help("join tables")  searches the library and the manual
  help("commands")     lists the commands, such as :edit, :undo and :exit
  help("modules")      lists the library, and help("manual") all pages
)";
}

std::string help_page(Library& library, std::string_view topic) {
  if (topic == "commands") return std::string(prompt_commands);
  if (topic == "manual") return listed_pages();
  if (topic != "modules") return manual_text(topic);
  return "Modules whose functions are always in scope:\n" + listed_modules(library, true) +
         "Modules and capabilities, used as `name.function`:\n" + listed_modules(library, false);
}

std::string overview(Library& library) { return help_page(library, "modules") + help_page(library, "commands"); }

}  // namespace m31::types
