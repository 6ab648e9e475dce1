// m31_fuzz_states [--seed N] [--states N] [--only NAME] [--all] FILE...
//
// Runs each program of the files (tests/lang/programs_test.py has their format) in the shortest possible slices, and
// verifies every state on the way, none of which may be refused. It then forges `--states` states of each program, and
// runs those that the verifier accepts, none of which may crash. Without --all, it only forges states of programs whose
// native functions are harmless (kernel/vm/verify.h). It does the same with the results of groups (group_fuzzer.h).
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

#include "kernel/checker/program.h"
#include "kernel/vm/look.h"
#include "kernel/vm/verify.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/execution/channels/closed_end.h"
#include "tests/states/forgery.h"
#include "tests/states/group_fuzzer.h"
#include "tests/states/typed_host.h"

namespace m31::test {
namespace {

constexpr std::size_t slices_max = 3000, kept_states_max = 200, state_bytes_max = std::size_t{32} << 10;

struct Options {
  std::uint64_t seed = 31, states = 100;
  std::string only;
  bool forges_all = false;
  std::vector<std::string> files;
};

struct Counts {
  std::size_t programs, verified, forged_programs, malformed, refused, ran, failures;
  GroupCounts groups;
};

struct State {
  std::string bytes;
  std::vector<vm::HostObject*> handles;
};

using runtime::OwnedState;

bool is_unsafe_native(const code::FnCode::CallSite& site) { return site.native && !vm::is_harmless(site); }

class ProgramFuzzer {
 public:
  ProgramFuzzer(const Options& options, Counts& counts) : options_(options), counts_(counts), random_(options.seed) {}

  // Returns false if a real state was refused.
  bool run(const std::string& text) {
    const types::Environment environment{.capabilities = {"clock", "print", "random", "sys"}};
    const types::Checked checked = program_.check(std::make_shared<syntax::Source>("test", text), environment);
    if (!checked.ok()) return true;
    ++counts_.programs;
    const code::FnCode& cell = *code_.generate(checked.cell);
    const OwnedState fibril(vm::make_fibril(&cell, {}));
    const bool is_harmless = !vm::Reach(*fibril).has_call_site(is_unsafe_native);
    if (!follow(*fibril)) return false;
    if (!run_as_group(cell)) return false;
    if (turns_.empty() || !(is_harmless || options_.forges_all)) return true;
    ++counts_.forged_programs;
    for (std::uint64_t i = 0; i < options_.states; ++i) try_forgery();
    return true;
  }

 private:
  bool run_as_group(const code::FnCode& cell) {
    const OwnedState fibril(vm::make_fibril(&cell, {}));
    vm::Reach reach(runtime::closed_end);
    reach.add_fibril(*fibril);
    const auto creates = [](const code::FnCode::CallSite& site) { return site.callee || site.name == "chan.make"; };
    if (!reach.has_call_site(creates)) return true;
    const bool forges = options_.forges_all || !reach.has_call_site(is_unsafe_native);
    return fuzz_group(code_, cell, forges ? options_.states : 0, random_, counts_.groups);
  }

  OwnedState restore(const State& state) {
    const auto find = [](void* code, std::string_view identity, std::uint64_t) {
      return static_cast<code::Code*>(code)->find(identity);
    };
    return OwnedState(
        vm::restore(state.bytes, find, &code_, state.handles, {}, types::Writer::foreign).value_or(nullptr));
  }

  bool follow(vm::Fibril& fibril) {
    host_.end_after(std::chrono::seconds(5));
    vm::set_memory_max(fibril, std::size_t{64} << 20, "too large");
    State earlier;
    earlier.bytes = vm::serialise(fibril, earlier.handles);
    for (std::size_t slice = 0; slice < slices_max && vm::status_of(fibril) != vm::RunStatus::done &&
                                vm::status_of(fibril) != vm::RunStatus::trapped;
         ++slice) {
      const bool makes_call = vm::status_of(fibril) == vm::RunStatus::blocked;
      host_.end_turn_at_next_call(!makes_call);
      vm::retry(fibril);
      vm::run(fibril, host_, 1);
      State later;
      const auto bytes = vm::serialise_to_migrate(fibril, later.handles, state_bytes_max);
      if (vm::is_killed(fibril) || (!bytes && bytes.error() == vm::Immobile::too_large)) return true;
      // Only the shell can make a call, and what it returns is part of the state that leaves next.
      if (makes_call) earlier = {};
      if (!bytes || vm::is_inside_native(fibril)) continue;
      later.bytes = *bytes;
      if (!verify_turn(earlier.bytes.empty() ? later : earlier, later)) return false;
      earlier = std::move(later);
    }
    return true;
  }

  bool verify_turn(const State& earlier, const State& later) {
    const OwnedState before = restore(earlier), after = restore(later);
    ENSURE(before && after);
    if (vm::status_of(*before) == vm::RunStatus::done || vm::status_of(*before) == vm::RunStatus::trapped) return true;
    vm::Reach reach(*before);
    if (const std::string problem(vm::verify(*after, reach)); !problem.empty())
      return std::fprintf(stderr, "a real state was refused: %s\n", problem.c_str()), false;
    ++counts_.verified;
    // Each turn has the same chance to be kept.
    const std::size_t place = ++turns_seen_ <= kept_states_max ? turns_.size() : random_() % turns_seen_;
    if (place == turns_.size() && place < kept_states_max) turns_.emplace_back();
    if (place < turns_.size()) turns_[place] = {earlier, later};
    return true;
  }

  void try_forgery() {
    const auto& [earlier, later] = turns_[random_() % turns_.size()];
    const std::string& other = turns_[random_() % turns_.size()].second.bytes;
    const State forged{forge(later.bytes, other, random_), later.handles};
    if (forged.bytes == later.bytes) return;
    const OwnedState after = restore(forged);
    if (!after) {
      ++counts_.malformed;
      return;
    }
    const OwnedState before = restore(earlier);
    vm::Reach reach(*before);
    if (!vm::verify(*after, reach).empty()) {
      ++counts_.refused;
      return;
    }
    ++counts_.ran;
    run_forged(*after, reach.fibril());
  }

  void run_forged(vm::Fibril& fibril, vm::Fibril& earlier) {
    host_.end_turn_at_next_call(false);
    host_.end_after(std::chrono::milliseconds(100));
    vm::set_memory_max(fibril, std::size_t{16} << 20, "too large");
    vm::retry(fibril);
    vm::look_at_frames(fibril, 10, 100);
    for (int slice = 0; slice < 200 && vm::can_run(fibril) && !host_.is_to_end(fibril); ++slice)
      vm::run(fibril, host_, 20);
    vm::collect(vm::heap_of(fibril));
    if (vm::status_of(fibril) == vm::RunStatus::trapped)
      data::show(types::basic(types::TypeKind::any), vm::error_datum(fibril));
    if (vm::status_of(fibril) == vm::RunStatus::done)
      vm::read(vm::trace(earlier).back().code->instance->result, vm::result(fibril));
  }

  const Options& options_;
  Counts& counts_;
  std::mt19937_64 random_;
  TypedHost host_;
  types::Program program_;
  code::Code code_;
  std::vector<std::pair<State, State>> turns_;
  std::size_t turns_seen_ = 0;
};

// Returns the name and the text of each program.
std::vector<std::pair<std::string, std::string>> programs_in(const std::string& path) {
  constexpr std::string_view mark = "# program: ";
  std::vector<std::pair<std::string, std::string>> programs{{path, ""}};
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(mark)) programs.emplace_back(path + ": " + line.substr(mark.size()), "");
    programs.back().second += line + "\n";
  }
  return programs;
}

// Each program has a process of its own, so that one crash does not hide the others.
void fuzz_program(const Options& options, Counts& counts, const std::string& name, const std::string& text) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(ProgramFuzzer(options, counts).run(text) ? 0 : 1);
  int status = 0;
  if (::waitpid(child, &status, 0) == child && status == 0) return;
  ++counts.failures;
  std::fprintf(stderr, "failed with status %d: --only '%s'\n", status, name.c_str());
}

Options read_options(int argc, char** argv) {
  Options options;
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--all")
      options.forges_all = true;
    else if (word == "--only" && i + 1 < argc)
      options.only = argv[++i];
    else if ((word == "--seed" || word == "--states") && i + 1 < argc)
      (word == "--seed" ? options.seed : options.states) = std::stoull(argv[++i]);
    else
      options.files.emplace_back(word);
  }
  return options;
}

int fuzz_states(const Options& options) {
  void* const shared = ::mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ENSURE(shared != MAP_FAILED);
  Counts& counts = *new (shared) Counts{};
  for (const std::string& path : options.files)
    for (const auto& [name, text] : programs_in(path))
      if (options.only.empty() || name == options.only) fuzz_program(options, counts, name, text);
  std::printf(
      "%zu programs had %zu real states. Of %zu forged states of %zu programs, %zu were malformed, %zu were refused, "
      "and %zu ran. %zu programs failed.\n",
      counts.programs, counts.verified, counts.malformed + counts.refused + counts.ran, counts.forged_programs,
      counts.malformed, counts.refused, counts.ran, counts.failures);
  std::printf("Groups had %zu real results. Of the forged ones, %zu were refused, and %zu ran.\n",
              counts.groups.verified, counts.groups.refused, counts.groups.ran);
  return counts.failures == 0 ? 0 : 1;
}

}  // namespace
}  // namespace m31::test

int main(int argc, char** argv) try {
  return m31::test::fuzz_states(m31::test::read_options(argc, argv));
} catch (const std::exception& error) {
  std::fprintf(stderr, "m31_fuzz_states: %s\n", error.what());
  return 2;
}
