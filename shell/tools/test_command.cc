// m31sh test: the tests of some programs: `test "name": ..` blocks, and the examples in the comments of their definitions.
// Each runs in a session of its own, after the definitions of its file (fn, type, import, and names that are assigned at
// top level); the other statements of the file are not run. The store is an empty one, thrown away with the file's tests.
//
// A test's program is the file's text in which everything else is blank, so that messages name the place in the file.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include "kernel/base/strings.h"
#include "kernel/checker/library.h"
#include "kernel/data/datum.h"
#include "kernel/syntax/parser.h"
#include "runtime/base/io/terminal_filter.h"
#include "runtime/session.h"
#include "shell/face.h"
#include "shell/text_file.h"
#include "shell/tools/test_selection.h"
#include "shell/tools/tools.h"

namespace m31::shell {

namespace {

using runtime::Event;
using runtime::Outcome;
using syntax::Kind;
using syntax::Node;
using syntax::Span;
using types::Example;

// What a run left.
struct Ran {
  Outcome outcome = Outcome::ok;
  std::string shown = "None";            // of its value
  std::string output, trouble;
};

struct TestOptions {
  std::string only;                      // A test runs if its name or its example contains this.
  unsigned timeout_s = 600;
  runtime::NodeOptions node;             // It has the agents.
  Arguments paths;
};

std::expected<TestOptions, std::string> test_options(const Arguments& arguments) {
  TestOptions options;
  std::string connect, place;
  for (auto each = arguments.begin(); each != arguments.end(); ++each) {
    const std::string& name = *each;
    if (name != "--only" && name != "--timeout" && name != "--connect" && name != "--place") {
      if (name != "--") options.paths.push_back(name);
    } else if (++each == arguments.end()) {
      return std::unexpected(name + " needs a value");
    } else if (name != "--timeout") {
      (name == "--only" ? options.only : name == "--connect" ? connect : place) = *each;
    } else if (const char* const end = each->data() + each->size(); std::from_chars(each->data(), end, options.timeout_s = 0).ptr != end || options.timeout_s == 0) {
      return std::unexpected("--timeout needs a whole number of seconds, not " + *each);
    }
  }
  if (options.paths.empty()) return std::unexpected("test needs at least one file or folder");
  // Tests only use agents if they are named here, so that M31_CONSTELLATION cannot send them to machines in production.
  if (connect.empty() && place.empty()) return options;
  if (connect.empty()) return std::unexpected("--place needs agents: name them with --connect");
  return runtime::choose_agents(connect, place, options.node).transform([&] { return options; });
}

class FileTests {
 public:
  FileTests(const TestOptions& chosen, std::string name, std::string text)
      : chosen_(chosen), source_(std::make_shared<const syntax::Source>(std::move(name), std::move(text))), folder_(std::filesystem::temp_directory_path() / "m31-test-XXXXXX") {
    runtime::NodeOptions options = chosen.node;
    std::string path = folder_.string();
    if (::mkdtemp(path.data())) folder_ = path;
    options.store_directory = folder_.string();
    node_ = runtime::make_node(options);
    input_ = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  }
  ~FileTests() {
    node_.reset();
    ::close(input_);
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  FileTests(const FileTests&) = delete;

  // False, and its diagnostics are shown, when the file's definitions are no program.
  bool run(Face& face, bool is_named);
  unsigned passed = 0, failed = 0;

 private:
  std::unique_ptr<runtime::LocalSession> session() {
    runtime::SessionOptions options;
    options.stdin_fd = input_;
    return runtime::Session::make(node_, options);
  }
  Ran eval(runtime::LocalSession& session, const std::string& name, const std::string& text);
  void keep_definitions(const Node& statements);
  std::string only(const std::vector<const Node*>& nodes) const;
  Ran eval_after_definitions(const std::string& name, const std::string& text);
  bool leave_out_command_line();
  void run_test(const Node& test);
  void run_example(const Node& of, const Example& example);
  std::string problem_of(const Example& example, const std::string& place);
  void report(const std::string& place, const std::string& what, const std::string& problem, const std::string& output);

  const TestOptions& chosen_;
  syntax::SourcePtr source_;
  std::filesystem::path folder_;
  std::shared_ptr<runtime::Node> node_;
  int input_ = -1;
  std::vector<const Node*> definitions_;
  const Node* reads_command_line_ = nullptr;   // the first definition that was left out for that reason
  std::string definitions_text_;
};

Ran FileTests::eval(runtime::LocalSession& session, const std::string& name, const std::string& text) {
  Ran ran;
  std::string lost_errors;
  bool is_late = false;
  std::jthread watch([&](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, std::chrono::seconds(chosen_.timeout_s), [] { return false; });
    is_late = !stop.stop_requested();
    if (is_late) session.interrupt();
  });
  ran.outcome = session.eval(name, text, [&](const Event& event) {
    switch (event.kind) {
      case Event::Kind::output: ran.output += event.text; break;
      case Event::Kind::value: ran.shown = data::show(event.type, event.value); break;
      case Event::Kind::error: ran.trouble += event.text; break;
      case Event::Kind::lost_error: lost_errors += event.text; break;
      case Event::Kind::diagnostics:
        for (const syntax::Diagnostic& each : event.diagnostics)
          if (each.severity == syntax::Severity::error) ran.trouble += syntax::render(each, {});
        break;
      case Event::Kind::page: ran.output += event.text + "\n"; break;
      case Event::Kind::rows:
      case Event::Kind::view:
      case Event::Kind::clear:
      case Event::Kind::note:
      case Event::Kind::setting:
      case Event::Kind::pause:
      case Event::Kind::progress:
      case Event::Kind::done: break;
    }
  });
  watch.request_stop();
  watch.join();
  if (is_late && ran.outcome == Outcome::interrupted)
    ran.trouble += "the test was stopped after " + std::to_string(chosen_.timeout_s) + " s; --timeout sets this limit\n";
  if (!lost_errors.empty() && ran.outcome == Outcome::ok) ran.outcome = Outcome::failed;
  ran.trouble += lost_errors;
  if (const auto status = session.exit_status()) {
    ran.outcome = Outcome::failed;
    ran.trouble += "the test exited with status " + std::to_string(*status) + "\n";
  }
  return ran;
}

// The statements that only define: also functions in brackets, as in (fn sq(x): x * x); ..
void FileTests::keep_definitions(const Node& statements) {
  for (const Node* statement : statements.kids) {
    switch (statement->kind) {
      case Kind::fn:
      case Kind::type_decl:
      case Kind::import:
      case Kind::assign:
      case Kind::typed_assign:
        if (!statement->is(Kind::assign) || (statement->text == "=" && (*statement)[0].is(Kind::name))) definitions_.push_back(statement);
        break;
      case Kind::expr_stmt: {
        const Node* inner = statement;
        while (inner->is(Kind::expr_stmt)) inner = inner->kids[0];
        if (inner->is(Kind::fn)) definitions_.push_back(inner);
        if (inner->is(Kind::block)) keep_definitions(*inner);
        break;
      }
      default: break;
    }
  }
}

std::string FileTests::only(const std::vector<const Node*>& nodes) const {
  std::vector<Span> spans;
  for (const Node* node : nodes) spans.push_back(node->span);
  const std::string_view text = source_->text();
  std::string kept(text.size(), ' ');
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text[i] == '\n') kept[i] = '\n';
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const Span span = spans[i];
    kept.replace(span.begin, span.end - span.begin, text.substr(span.begin, span.end - span.begin));
    // Two on one line need something between them.
    if (i > 0 && text.substr(spans[i - 1].end, span.begin - spans[i - 1].end).find('\n') == std::string_view::npos && span.begin > spans[i - 1].end)
      kept[spans[i - 1].end] = ';';
  }
  return kept;
}

void FileTests::report(const std::string& place, const std::string& what, const std::string& problem, const std::string& output) {
  if (problem.empty()) {
    ++passed;
    return;
  }
  ++failed;
  std::printf("%s: FAILED %s\n", place.c_str(), what.c_str());
  const auto lines = [](const std::string& text) {
    for (std::string_view rest = text; !rest.empty();)
      std::printf("  %s\n", runtime::filtered_for(1, take_part(rest, '\n')).c_str());
  };
  lines(problem);
  if (!output.empty()) {
    std::puts("  output:");
    lines(output);
  }
}

// Returns false if no definition depends on it.
bool FileTests::leave_out_command_line() {
  const CommandLineUsers users(definitions_);
  const auto is_user = [&](const Node* each) { return users.includes(*each); };
  const auto first = std::ranges::find_if(definitions_, [&](const Node* each) { return !each->is(Kind::fn) && is_user(each); });
  if (first == definitions_.end()) return false;
  reads_command_line_ = *first;
  std::erase_if(definitions_, is_user);
  definitions_text_ = only(definitions_);
  return true;
}

Ran FileTests::eval_after_definitions(const std::string& name, const std::string& text) {
  auto its_own = session();
  Ran ran = definitions_.empty() ? Ran() : eval(*its_own, source_->name(), definitions_text_);
  if (!ran.trouble.empty()) {
    its_own.reset();
    return leave_out_command_line() ? eval_after_definitions(name, text) : ran;
  }
  ran = eval(*its_own, name, text);
  if (ran.outcome == Outcome::ill_typed && reads_command_line_)
    ran.trouble += source_->name() + ":" + std::to_string(source_->position(reads_command_line_->span.begin).line) +
                   ": note: a test has no command line, so this definition and those that use it were left out\n";
  return ran;
}

void FileTests::run_test(const Node& test) {
  std::string problem;
  const Ran ran = eval_after_definitions(source_->name(), only({&test[0]}));
  if (ran.outcome != Outcome::ok) problem = ran.trouble.empty() ? "the test was stopped" : ran.trouble;
  report(source_->name() + ":" + std::to_string(source_->position(test.span.begin).line), "test \"" + std::string(test.text) + "\"", problem, ran.output);
}

std::string FileTests::problem_of(const Example& example, const std::string& place) {
  if (example.how == Example::How::as_in) {
    types::Program program;
    const auto its_own = session();
    const types::Environment environment = its_own->environment();
    for (const std::string& text : {definitions_text_, "fn _example():\n  " + example.code + "\n  None\n_example\n"}) {
      const auto checked = program.check(std::make_shared<const syntax::Source>(place, text), environment);
      for (const syntax::Diagnostic& each : checked.diagnostics)
        if (each.severity == syntax::Severity::error) return syntax::render(each, {});
    }
    return {};
  }
  const auto run = [&](const std::string& code) { return eval_after_definitions(place, code); };
  const Ran ran = run(example.code);
  if (example.how == Example::How::raises) {
    const std::string kind = example.value.substr(0, example.value.find_first_of(" :("));
    if (ran.outcome == Outcome::failed && ran.trouble.find(kind) != std::string::npos) return {};
    return "the example did not raise " + kind + (ran.trouble.empty() ? ": it returned " + ran.shown : ":\n" + ran.trouble);
  }
  if (ran.outcome != Outcome::ok) return ran.trouble;
  if (ran.shown == example.value) return {};
  // Written otherwise, it may be the same value.
  const Ran wanted = run(example.value);
  if (wanted.outcome == Outcome::ok && wanted.shown == ran.shown) return {};
  return "the example returned " + ran.shown;
}

void FileTests::run_example(const Node& of, const Example& example) {
  const auto line_count = static_cast<std::uint32_t>(std::count(of.doc.begin(), of.doc.end(), '\n')) + 1;
  const std::uint32_t line = source_->position(of.span.begin).line - line_count + example.line;
  const std::string place = source_->name() + ":" + std::to_string(line);
  report(place, example.code + (example.how == Example::How::gives ? " gives " : example.how == Example::How::raises ? " raises " : "") + example.value,
         problem_of(example, place), {});
}

bool FileTests::run(Face& face, bool is_named) {
  const syntax::Parsed parsed = syntax::parse(source_);
  if (!parsed.ok()) {
    for (const syntax::Diagnostic& each : parsed.diagnostics) face.report(each);
    return false;
  }
  // A folder also has scripts without tests, whose definitions need not be a program by themselves.
  const auto is_tested = [](const Node* each) { return each->is(Kind::test) || !types::examples_of(each->doc).empty(); };
  if (!is_named && std::ranges::none_of(parsed.tree->root->kids, is_tested)) return true;
  // A module of the library is there already, under its own name.
  const std::string module = std::filesystem::path(source_->name()).stem().string();
  if (types::Library::text_of(module) != source_->text() || module.empty()) keep_definitions(*parsed.tree->root);
  definitions_text_ = only(definitions_);
  if (!definitions_.empty()) {
    types::Program program;
    const auto its_own = session();
    const auto checked = program.check(std::make_shared<const syntax::Source>(source_->name(), definitions_text_), its_own->environment());
    if (!checked.ok()) {
      for (const syntax::Diagnostic& each : checked.diagnostics) face.report(each);
      return false;
    }
  }
  if (const auto problems = runtime::await_agents(*node_, true).problems; !problems.empty()) {
    for (const std::string& each : problems) complain(each);
    return false;
  }
  for (const Node* statement : parsed.tree->root->kids) {
    if (statement->is(Kind::test) && statement->text.contains(chosen_.only)) run_test(*statement);
    if (!statement->doc.empty())
      for (const Example& example : types::examples_of(statement->doc))
        if (example.code.contains(chosen_.only)) run_example(*statement, example);
  }
  return true;
}

}  // namespace

int run_test(const Arguments& arguments) {
  if (const int answered = answer_options("test", arguments, {"--only", "--timeout", "--connect", "--place"}); answered >= 0) return answered;
  const auto options = test_options(arguments);
  if (!options) return shell::complain(options.error() + "\ntry: m31sh test --help", 2);
  Face face({}, false);
  unsigned passed = 0, failed = 0;
  bool is_broken = false;
  const auto complain = [&](const std::string& problem) {
    std::fprintf(stderr, "m31sh: %s\n", problem.c_str());
    is_broken = true;
  };
  const auto run_file = [&](const std::string& file, bool is_named) {
    auto text = read_text_file(file);
    if (!text) return complain(text.error());
    FileTests tests(*options, file, std::move(*text));
    if (!tests.run(face, is_named)) is_broken = true;
    passed += tests.passed;
    failed += tests.failed;
  };
  for (const std::string& path : options->paths) {
    if (std::error_code ignored; !std::filesystem::is_directory(path, ignored)) {
      run_file(path, true);
    } else if (const auto files = programs_below(path)) {
      const ModuleRoot root(path);
      for (const std::string& file : *files) run_file(file, false);
    } else {
      complain(files.error());
    }
  }
  if (passed + failed == 0 && !options->only.empty()) complain("no test contains \"" + options->only + "\"");
  std::printf("%u passed, %u failed\n", passed, failed);
  return is_broken ? 2 : failed > 0 ? 1 : 0;
}

}  // namespace m31::shell
