#include "kernel/checker/describe.h"

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/private_names.h"
#include "kernel/checker/store_words.h"
#include "kernel/syntax/parser.h"
#include "kernel/syntax/printer.h"

namespace m31::types {

using syntax::Node;

namespace {

// The text of a node on one line.
std::string text_of(const Node& node, const syntax::SourcePtr& source) {
  std::string_view text;
  if (source && node.span.end <= source->text().size() && node.span.begin <= node.span.end)
    text = source->text().substr(node.span.begin, node.span.end - node.span.begin);
  std::string line;
  for (char c : text) {
    const bool blank = c == ' ' || c == '\n' || c == '\r' || c == '\t';
    if (!blank) line += c;
    else if (!line.empty() && line.back() != ' ') line += ' ';
  }
  return line;
}

std::string whole_text_of(const Node& node, const syntax::SourcePtr& source) {
  if (!source || node.span.end > source->text().size()) return syntax::print(node);
  return std::string(source->text().substr(node.span.begin, node.span.end - node.span.begin));
}

// The comment that a module opens with.
std::string opening_doc(std::string_view text) {
  std::string doc;
  while (text.starts_with("##")) {
    std::string_view line = take_part(text, '\n').substr(2);
    if (line.starts_with(' ')) line.remove_prefix(1);
    doc += std::string(line) + "\n";
  }
  while (doc.ends_with('\n')) doc.pop_back();
  return doc;
}

void indented(std::string& to, std::string_view text) {
  while (!text.empty()) {
    if (const std::string_view line = take_part(text, '\n'); !line.empty()) to += "  " + std::string(line);
    to += '\n';
  }
}

bool parses(std::string_view text) {
  return syntax::parse(std::make_shared<const syntax::Source>("example", std::string(text))).ok();
}

// A doc comment with each example on a line of its own.
void shown_doc(std::string& to, std::string_view doc) {
  const std::vector<Example> examples = examples_of(doc);
  std::string prose;
  std::uint32_t number = 0;
  for (std::string_view rest = doc; !rest.empty(); ++number) {
    std::string_view line = take_part(rest, '\n');
    bool has_example = false;
    for (const Example& example : examples) {
      if (example.line != number) continue;
      has_example = true;
      line = line.substr(0, line.rfind(example.code));
      if (example.how == Example::How::as_in) line = line.substr(0, line.rfind("as in"));
    }
    while (line.ends_with(' ')) line.remove_suffix(1);
    if (!line.empty() || !has_example) prose += std::string(line) + "\n";
  }
  if (!prose.empty()) {
    to += '\n';
    indented(to, prose);
  }
  if (examples.empty()) return;
  to += '\n';
  std::size_t widest = 0;
  for (const Example& each : examples)
    if (each.how != Example::How::as_in) widest = std::max(widest, each.code.size());
  for (const Example& each : examples) {
    to += "  " + each.code;
    if (each.how != Example::How::as_in)
      to += std::string(widest - each.code.size(), ' ') + (each.how == Example::How::gives ? "  gives " : "  raises ") + each.value;
    to += '\n';
  }
}

// The kind is `value`, because `reflect(Int)` and `:type Int` treat a built-in type as one.
Description describe_built_in_type(std::string_view name) {
  struct BuiltInType {
    std::string_view name, module, doc;
  };
  static constexpr BuiltInType all[] = {
      {"Int", "int", "A signed 64-bit integer, such as `42`. Arithmetic that overflows raises Overflow."},
      {"Float", "float", "A 64-bit floating-point number, such as `1.5` or `2e9`."},
      {"String", "string", "An immutable string, such as `\"abc\"`. The module `text` has the functions on strings."},
      {"Duration", "duration", "A length of time, written as a number with a unit, such as `250ms` or `2h`."},
      {"Bool", "", "The type of `True` and `False`."},
      {"Bytes", "", "An immutable sequence of bytes. `bytes(s)` and `text(b)` convert from and to a String."},
      {"List", "", "`List[T]` is a sequence, such as `[1, 2]`. The module `collections` has the functions on lists."},
      {"Map", "", "`Map[K, V]` maps keys to values, as in `[\"a\": 1]`. `[:]` is empty, and `toMap(pairs)` builds one."},
      {"Range", "", "Consecutive integers. `0..3` excludes its end, and `0..=3` includes it."},
      {"Stream", "", "`Stream[T]` is a sequence that is read once, on demand. The module `streams` has its functions."},
      {"Sender", "", "`Sender[T]` is the end of a channel that has `send` and `close`. `chan` and `spawn` return one."},
      {"Receiver", "", "`Receiver[T]` is the end of a channel that has `recv`, and that `for` can iterate over."},
      {"Any", "", "A value whose type is checked at run time, such as the result of `json(text)`."},
      {"Never", "", "The result type of a function that does not return."},
  };
  Description made;
  made.name = name;
  const auto* found = std::ranges::find(all, name, &BuiltInType::name);
  if (found == std::end(all)) return made;
  made.kind = Description::Kind::value;
  made.type = "built-in type";
  made.doc = found->doc;
  if (Library library; !found->module.empty()) made.members = describe_module(library, found->module).members;
  return made;
}

}  // namespace

std::string nearest_name(std::string_view name, const std::vector<std::string>& candidates) { return known_name_like(name, candidates); }

bool is_library_module(std::string_view name) { return Library::is_standard(name); }

std::string first_sentence(std::string_view doc) {
  std::string text(doc.substr(0, doc.find("  ")));
  std::replace(text.begin(), text.end(), '\n', ' ');
  if (const std::size_t stop = text.find(". "); stop != std::string::npos) text.resize(stop + 1);
  return text;
}

std::vector<Example> examples_of(std::string_view doc) {
  std::vector<Example> all;
  for (std::uint32_t number = 0; !doc.empty(); ++number) {
    std::string_view line = take_part(doc, '\n');
    while (line.ends_with(' ')) line.remove_suffix(1);
    constexpr std::string_view as_in = "as in ";
    const std::size_t as_in_at = line.starts_with(as_in) ? 0 : line.rfind("  as in ");
    if (as_in_at != std::string_view::npos) {
      const std::string_view code = without_blanks(line.substr(as_in_at + (as_in_at ? 2 : 0) + as_in.size()));
      if (parses(code)) all.push_back({Example::How::as_in, std::string(code), {}, number});
      continue;
    }
    const std::size_t gives = line.rfind(" gives "), raises = line.rfind(" raises ");
    const bool is_error = gives == std::string_view::npos || (raises != std::string_view::npos && raises > gives);
    const std::size_t at = is_error ? raises : gives;
    if (at == std::string_view::npos) continue;
    std::string_view code = line.substr(0, at);
    std::size_t begin = 0;
    for (std::size_t i = 1; i + 1 < code.size(); ++i)
      if (code[i] == ' ' && code[i + 1] == ' ' && std::string_view(".:;?)").find(code[i - 1]) != std::string_view::npos) begin = i;
    code = without_blanks(code.substr(begin));
    const std::string_view value = without_blanks(line.substr(at + (is_error ? 8 : 7)));
    // Prose gives and raises things too.
    const std::string_view whole = is_error ? value.substr(0, value.find_first_of(" :(")) : value;
    if (code.empty() || whole.empty() || !parses(code) || !parses(whole)) continue;
    if (is_error && !(whole[0] >= 'A' && whole[0] <= 'Z')) continue;
    all.push_back({is_error ? Example::How::raises : Example::How::gives, std::string(code), std::string(value), number});
  }
  return all;
}

std::string shown_effects(const std::vector<std::string>& effects) {
  return effects.empty() ? "" : " uses {" + m31::listed(effects) + "}";
}

FnDescription describe(const FnDef& def, Checker& checker) {
  const syntax::SourcePtr& source = def.context.source;
  FnDescription made;
  made.signature = def.name;
  if (!def.type_params.empty()) made.signature += "[" + m31::listed(def.type_params) + "]";
  made.signature += '(';
  for (std::size_t i = 0; i < def.params.size(); ++i) {
    const ParamDef& param = def.params[i];
    std::string type = param.type ? text_of(*param.type, source) : "";
    std::string name(param.pattern ? text_of(*param.pattern, source) : param.name);
    made.signature += (i ? ", " : "") + std::string(param.is_var ? "var " : "") + name + (type.empty() ? "" : ": " + type);
    if (param.fallback) made.signature += " = " + text_of(*param.fallback, source);
    made.params.push_back({std::move(name), std::move(type)});
  }
  made.signature += ')';
  if (def.result) made.signature += " -> " + text_of(*def.result, source);
  made.effects = checker.effects_of(def);
  made.doc = def.node->doc;
  // What a file says of itself may stand right above its first function.
  if (def.context.module->is_library && made.doc == opening_doc(Library::text_of(def.context.module->name))) made.doc.clear();
  made.source = whole_text_of(*def.node, source);
  made.fingerprint = syntax::fingerprint(*def.node).hex();
  made.place = source;
  made.span = def.node->span;
  return made;
}

Description describe(std::string name, const std::vector<const FnDef*>& defs, Checker& checker) {
  Description made;
  made.name = std::move(name);
  for (const FnDef* def : defs) {
    if (is_private(*def)) continue;
    made.kind = Description::Kind::function;
    if (made.functions.empty()) made.module = def->context.module->name;
    made.functions.push_back(describe(*def, checker));
    if (made.doc.empty()) made.doc = made.functions.back().doc;
  }
  return made;
}

Description describe_built_in(std::string_view name) {
  struct BuiltIn {
    std::string_view name, signature, doc;
    bool prints;
  };
  static constexpr BuiltIn all[] = {
      {"print", "print(x, ...)", "Prints its arguments on one line, each formatted by `display`.", true},
      {"help", "help(x)", "Shows the documentation of a function, type, module or value. `help(\"topic\")` searches the library and the manual. At a prompt, `x?` and `:help x` do the same.", true},
      {"breakpoint", "breakpoint()", "Pauses the cell, and opens a prompt on the variables in scope; `:continue` goes on. In a script, a sandbox\n"
                                     "or a durable session, it prints them and goes on."},
      {"reflect", "reflect(x)", "Returns a record that describes a value (type, fields, methods, size, rows, memory, columns, shape, details) or a function\n"
                                "(type, parameters, effects, doc, source, fingerprint, overloads).", false},
      {"explain", "explain(flow, run = False)", "Returns the plan of a pipeline without running it: its source and the size of the source, which stages share\n"
                                   "a pass over the data, what runs natively and what runs in the VM, and what is kept in memory. For `fs.search`,\n"
                                   "the plan shows what the store reads. At a prompt, `:explain flow` does the same. With `run: True`, it also\n"
                                   "runs the pipeline, and reports the rows, time, memory, disk space and nodes that it took.", false},
      {"sys.spawn", "sys.spawn(f, [arguments], on: String) -> (Sender[In], Receiver[Out])",
       "Starts a fibril that calls `f` with the arguments in the list, and returns the ends of its two channels.\n"
       "The optional `on` is the name or a label of the node to run it on. `spawn f(x)` does the same.\n"
       "The other options are `name`, and the wishes `memory`, `deadline` and `near`.\n"
       "as in s, r = sys.spawn(Int.incr, [1]); r.recv()", false},
      {"sys.slice", "sys.slice(nodes, ...) -> Sandbox",
       "Creates a sandbox whose fibrils only use some of the agents. `nodes` is a number, a name, a label, or a list of\n"
       "names and labels. The other arguments are the limits of the sandbox.\n"
       "as in sys.slice(nodes: 0, time: 5s).run(Int.incr, [1])", false},
      {"sys.quota", "sys.quota(fibrils: Int, ...)",
       "Returns the capability `sys` with limits that are shared by all sandboxes that are granted it.\n"
       "as in sandbox({sys: sys.quota(fibrils: 10)})", false},
      {"net.serve", "net.serve({routes}, port: Int, listen: String, token: String, public: Bool, tls, origins, limits) -> net.Server",
       "Publishes the fields of a record over HTTP: functions with typed parameters, values, ends of channels, `fs` and `sys`.\n"
       "It listens on 127.0.0.1 and a free port, and prints its URL with a random token, which every request needs.\n"
       "as in net.serve({double: (n: Int) => 2 * n, fs: fs.only(\"log\")}, port: 8031).wait()", false},
      {"stdin", "stdin: Stream[String]", "Standard input as a stream of lines, which can be read once, as in `for line in stdin: ..` or `stdin | csv`.", false},
      {"PARENT", "PARENT.send(x)\nPARENT.recv()", "Sends a value to, or receives a value from, the code that started this fibril with `spawn`.", false},
      {"record", "record(box: Sandbox) -> Sandbox", "Returns a sandbox that also records the result of each operation, for `replay`.", false},
#define KEYWORD(words, form, doc) {words, form, doc, false},
#include "kernel/checker/keyword_docs.def"
#undef KEYWORD
  };
  Description made;
  made.name = name;
  const auto add = [&](std::string_view signature, std::string_view doc, const char* effect) {
    made.kind = Description::Kind::function;
    FnDescription& fn = made.functions.emplace_back();
    fn.signature = signature;
    fn.doc = made.doc = doc;
    if (effect) fn.effects = {effect};
  };
  for (const BuiltIn& each : all)
    if ((" " + std::string(each.name) + " ").contains(" " + made.name + " ")) add(each.signature, each.doc, each.prints ? "print" : nullptr);
  for (const StoreWord& each : store_words)
    if (name.starts_with("fs.") && name.substr(3) == each.name) add(each.signature, each.doc, "fs");
  return made.kind == Description::Kind::nothing ? describe_built_in_type(name) : made;
}

Description describe(const TypeDef& def) {
  Description made;
  if (is_private(*def.module, def.node->text)) return made;
  made.kind = Description::Kind::type;
  made.name = def.shown;
  made.module = def.module->name;
  made.type = text_of(*def.node, def.source);
  made.doc = def.node->doc;
  made.place = def.source;
  made.span = def.node->span;
  return made;
}

Description describe_module(Library& library, std::string_view name) {
  Description made;
  made.kind = Description::Kind::module;
  made.name = name;
  made.module = name;
  Module* module = library.find(name);
  if (!module) return made;
  const std::string_view text = Library::text_of(name);
  made.doc = opening_doc(text);
  // The checker provides these functions, so the module's source does not have them.
  if (name == "fs")
    for (const StoreWord& each : store_words) made.members.push_back({std::string(each.name), first_sentence(each.doc)});
  std::vector<std::string_view> names = library.names_of(*module);
  for (std::string_view each : names) {
    std::string doc;
    for (const FnDef* def : library.fns_of(*module, each))
      if (doc.empty()) doc = def->node->doc;
    if (auto type = module->types.find(each); type != module->types.end()) doc = type->second->node->doc;
    made.members.push_back({std::string(each), first_sentence(doc)});
  }
  return made;
}

Description with_module(Description functions, Library& library, std::string_view name) {
  Description made = describe_module(library, name);
  made.functions = std::move(functions.functions);
  return made;
}

std::string help_text(const Description& of) {
  std::string text;
  switch (of.kind) {
    case Description::Kind::nothing: return of.name + " is not known\n";
    case Description::Kind::value: text = of.name + ": " + of.type + "\n"; break;
    case Description::Kind::constant: text = of.name + " = " + of.type + "\n"; break;
    case Description::Kind::type: text = of.type + "\n"; break;
    case Description::Kind::module:
    case Description::Kind::function:
      for (const FnDescription& each : of.functions) text += each.signature + shown_effects(each.effects) + "\n";
      break;
  }
  if (of.kind == Description::Kind::module) text += "module " + of.name + "\n";
  else if (!of.module.empty()) text += "in module " + of.module + "\n";
  std::vector<std::string> docs;
  if ((of.functions.empty() || of.kind == Description::Kind::module) && !of.doc.empty()) docs.push_back(of.doc);
  for (const FnDescription& each : of.functions)
    if (!each.doc.empty()) docs.push_back(each.doc);
  for (const std::string& doc : docs) shown_doc(text, doc);
  if (!of.members.empty()) {
    text += '\n';
    std::size_t widest = 0;
    for (const Member& each : of.members) widest = std::max(widest, each.name.size());
    for (const Member& each : of.members) {
      std::string line = "  " + each.name;
      if (!each.summary.empty()) line += std::string(widest + 2 - each.name.size(), ' ') + each.summary;
      text += line + "\n";
    }
  }
  if (!of.methods.empty()) {
    std::string line = "\n  takes:";
    for (const std::string& each : of.methods) {
      if (line.size() - line.rfind('\n') + each.size() > 100) line += "\n        ";
      line += " " + each;
    }
    text += line + "\n";
  }
  return text;
}

// ------------------------------------------------------------------------------------ effects

std::vector<std::string> Checker::effects_of(const FnDef& def) {
  std::set<std::string> effects;
  if (def.uses) {
    for (const Node* field : def.uses->kids) effects.insert(std::string(field->text));
    return {effects.begin(), effects.end()};
  }
  if (!def.native.empty() || def.is_nested) return {};
  Instance nobody;
  core::FnInstance core;
  nobody.core = &core;
  nobody.context = def.context;
  Inference inference(*this, nobody);
  TypeArgs type_args;
  std::vector<const Type*> params = inference.param_types(def, type_args);
  const Type* any = basic(TypeKind::any);
  bool is_generic = !type_args.empty();
  for (auto& [name, type] : type_args) {
    vars.unify(type, any);
    type = any;
  }
  for (const Type*& param : params) {
    is_generic |= !param;
    param = param ? vars.zonk(param) : any;
  }
  Instance* made = instantiate(def, params, type_args, nullptr, {nullptr, def.context.source, def.node->span});
  if (!made) return {};
  std::vector<Instance*> reached{made};
  std::unordered_set<Instance*> seen{made};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    effects.insert(reached[i]->effects.begin(), reached[i]->effects.end());
    for (Instance* each : reached[i]->uses)
      if (seen.insert(each).second) reached.push_back(each);
  }
  if (effects.erase("PARENT")) effects.insert("chan");
  if (is_generic) effects.erase("any");
  return {effects.begin(), effects.end()};
}

}  // namespace m31::types
