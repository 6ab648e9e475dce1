// m31_fuzz_jit FIRST COUNT: runs the programs of these seeds interpreted and compiled, and compares values, errors,
// their places, the globals that are left, and roughly the fuel. m31_fuzz_jit --time FILE..: how long the functions of
// these programs take to compile.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <fstream>
#include <iostream>

#include "kernel/jit/jit.h"
#include "kernel/jit/machine_code.h"
#include "tests/jit/generate.h"
#include "tests/kernel/vm/whole_program.h"

namespace {

using namespace m31;

std::string at_work;

[[noreturn]] void report_and_exit(int) { ::_exit(::write(STDOUT_FILENO, at_work.data(), at_work.size()) < 0 ? 2 : 1); }

struct Ran {
  std::string text;
  std::size_t slices = 1;
};

Ran run(const types::Checked& checked, test::Programs& programs, jit::Mode mode, std::int64_t fuel) {
  jit::mode = mode;
  Ran ran;
  vm::Fibril& fibril = *vm::make_fibril(programs.code.generate(checked.cell), {});
  while (vm::run(fibril, programs.host, fuel) == vm::RunStatus::yielded)
    if (++ran.slices % 8 == 0) vm::collect(vm::heap_of(fibril));
  if (vm::status_of(fibril) == vm::RunStatus::done) {
    ran.text = data::show(checked.cell->result, vm::result_datum(fibril));
  } else {
    ran.text = data::show(types::basic(types::TypeKind::any), vm::error_datum(fibril));
    for (const vm::FrameInfo& frame : vm::trace(fibril)) ran.text += " at " + std::to_string(frame.offset);
  }
  for (const types::GlobalBinding& global : checked.defined)
    if (const types::Type* type = vm::global_type(fibril, global.symbol))
      ran.text += "; " + data::show(type, vm::read(type, vm::get_global(fibril, global.symbol)));
  vm::destroy(&fibril);
  return ran;
}

types::Checked check(test::Programs& programs, const std::string& text) {
  return programs.program.check(std::make_shared<syntax::Source>("test", text), programs.environment);
}

int compare(std::uint64_t first, std::uint64_t count) {
  constexpr std::uint64_t cells_of_a_program = 200;
  for (const int each : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGALRM}) std::signal(each, report_and_exit);
  std::unique_ptr<test::Programs> sessions[2];  // a function cannot bind the names that cells have
  std::uint64_t seed = first;
  for (std::uint64_t compared = 0; compared < count; ++seed) {
    std::mt19937_64 random(seed);
    const std::string text = test::generate_for_jit(random);
    at_work = "seed " + std::to_string(seed) + ":\n" + text;
    ::alarm(60);
    for (auto& each : sessions)
      if ((seed - first) % cells_of_a_program == 0)
        check(*(each = std::make_unique<test::Programs>()), test::jit_prelude);
    test::Programs& programs = *sessions[text.starts_with("fn")];
    const types::Checked checked = check(programs, text);
    if (!checked.ok() && seed - first < 2 * compared + 20) continue;
    if (!checked.ok()) {
      at_work += "too many are refused: " + syntax::render(checked.diagnostics[0], {});
      report_and_exit(0);
    }
    const std::int64_t fuel = std::array{1, 7, 100'000, 100'000}[random() % 4];
    const Ran expected = run(checked, programs, jit::Mode::off, fuel);
    for (const jit::Mode mode : {jit::Mode::now, jit::Mode::hot}) {
      const Ran got = run(checked, programs, mode, fuel);
      // The work of a collection may be paid for later, so slices count calls and turns only where each has one.
      // Native words on short texts cost fuel when interpreted, and none by their fast paths.
      const bool counts_slices = fuel == 1 && !text.contains("text = \"");
      if (got.text == expected.text && (!counts_slices || 2 * got.slices + 4 > expected.slices)) continue;
      for (const Ran& each : {expected, got}) at_work += std::to_string(each.slices) + " slices: " + each.text + "\n";
      report_and_exit(0);
    }
    ++compared;
  }
  std::cout << count << " programs give the same both ways; " << seed - first - count << " more were ill-typed\n";
  return jit::code_bytes() == 0;
}

int time_compiling(std::span<char*> files) {
  std::vector<double> times;
  for (const char* file : files) {
    test::Programs programs;
    programs.environment.capabilities = {"print"};
    std::string text;
    std::getline(std::ifstream(file), text, '\0');
    const types::Checked checked = check(programs, text);
    if (!checked.ok()) return 1;
    for (std::vector<const code::FnCode*> left{programs.code.generate(checked.cell)}; !left.empty();) {
      const code::FnCode& code = *left.back();
      left.pop_back();
      if (code.compiled) continue;
      const auto began = std::chrono::steady_clock::now();
      jit::machine_code_of(code);
      times.push_back(std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - began).count());
      left.insert(left.end(), code.callees.begin(), code.callees.end());
    }
  }
  std::ranges::sort(times);
  std::printf("compiling %zu functions: half within %.0f us, 90 %% within %.0f us, all within %.0f us\n", times.size(),
              times[times.size() / 2], times[times.size() * 9 / 10], times.back());
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return 2;
  if (std::string_view(argv[1]) == "--time") return time_compiling({argv + 2, argv + argc});
  return compare(std::strtoull(argv[1], nullptr, 10), std::strtoull(argv[2], nullptr, 10));
}
