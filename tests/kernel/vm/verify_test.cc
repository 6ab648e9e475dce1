// Each check of the verifier, with a state that only this check refuses.
#include "kernel/vm/verify.h"

#include <catch2/catch.hpp>
#include <functional>

#include "kernel/code/register_types.h"
#include "kernel/data/conformance.h"
#include "kernel/vm/layout.h"
#include "tests/kernel/vm/whole_program.h"

namespace m31::test {
namespace {

using vm::Slot;

// A program that waits at its first `recv` or `select`, and a copy of that state, which a test forges.
class Forger {
 public:
  explicit Forger(const std::string& source) {
    programs_.environment.capabilities.emplace_back("sys");
    programs_.host.block_receives = true;
    const auto checked = programs_.program.check(
        std::make_shared<syntax::Source>("test", "s, r = chan(Int)\n" + source), programs_.environment);
    REQUIRE((checked.ok() ? "" : checked.diagnostics.front().message).empty());
    earlier_.reset(vm::make_fibril(programs_.code.generate(checked.cell), {}));
    REQUIRE(run_to_end(*earlier_, programs_.host) == vm::RunStatus::blocked);
    forged_ = sent(*earlier_);
    REQUIRE(problem().empty());
  }

  vm::Fibril& state() { return *forged_; }
  vm::Global& global(std::string_view type) {
    const auto found = std::ranges::find_if(
        forged_->globals->table, [&](const vm::Global& each) { return each.symbol && types::show(each.type) == type; });
    REQUIRE(found != forged_->globals->table.end());
    return *found;
  }
  Slot& value(std::string_view type) { return global(type).value; }
  Slot& register_of(std::string_view type) {
    Slot* found = nullptr;
    vm::for_each_frame(*forged_, [&](Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
      vm::for_each_live_reference(*code, pc, under_way, [&](std::uint32_t reg) {
        if (!found && types::show(code::register_type_at(*code, pc, reg)->type) == type) found = base + reg;
      });
    });
    REQUIRE(found != nullptr);
    return *found;
  }
  const code::FnCode* code_of_other_cell(const std::string& source) {
    return programs_.code.generate(
        programs_.program.check(std::make_shared<syntax::Source>("other", source), programs_.environment).cell);
  }

  std::string problem() {
    received_ = sent(*forged_);
    vm::Reach reach(*earlier_);
    return std::string(vm::verify(*received_, reach));
  }
  vm::Fibril& received() { return *received_; }
  // Answers the `recv` of the verified state, and returns the error with which it ends, or "".
  std::string error_of_run() {
    REQUIRE(problem().empty());
    vm::complete(*received_, Slot{1});
    if (run_to_end(*received_, programs_.host) != vm::RunStatus::trapped) return "";
    return data::show(types::basic(types::TypeKind::any), vm::error_datum(*received_));
  }

 private:
  using Owned = std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)>;

  Owned sent(vm::Fibril& fibril) {
    const auto find = [](void* code, std::string_view identity, std::uint64_t) {
      return static_cast<code::Code*>(code)->find(identity);
    };
    std::vector<vm::HostObject*> handles;
    const std::string bytes = vm::serialise(fibril, handles);
    return {vm::restore(bytes, find, &programs_.code, handles, {}).value(), vm::destroy};
  }

  Programs programs_;
  Owned earlier_{nullptr, vm::destroy}, forged_{nullptr, vm::destroy}, received_{nullptr, vm::destroy};
};

struct Swap {
  const char *source, *from, *to, *problem;
};

}  // namespace

TEST_CASE("a value of another type is refused") {
  const Swap swaps[] = {
      {"a = \"x\"; b = [1]", "String", "List[Int]", "a value of the wrong kind"},
      {"a = [1]; b = [\"x\"]", "List[Int]", "List[String]", "a list with items of the wrong kind"},
      {"a = [[1]]; b = [\"x\"]", "List[List[Int]]", "List[String]", "a value of the wrong kind"},
      {"a = [1: 2]; b = [1: \"x\"]", "Map[Int, Int]", "Map[Int, String]", "a map with entries of the wrong kind"},
      {"a = (1, 2); b = (1, 2, 3)", "(Int, Int)", "(Int, Int, Int)", "a record with the wrong number of fields"},
      {"a = (1, 2); b = (1, \"x\")", "(Int, Int)", "(Int, String)", "a field of the wrong kind"},
      {"type T = A(n: Int) | B()\na = (7, 2); b: T = B()", "(Int, Int)", "T", "an unknown constructor"},
      {"a: Int? = 1; b: String? = \"x\"", "Int?", "String?", "a box that holds no member of its union"},
      {"a: Int? = None; b = \"x\"", "Int?", "String", "a missing value"},
      {"a: Int? = None; b: Int | String = 1", "Int?", "Int | String", "a missing value"},
      {"a: fn(Int) -> Int = x => x; b: fn(String) -> Int = x => len(x)", "fn(String) -> Int", "fn(Int) -> Int",
       "a function of the wrong type"},
      {"t, u = chan(String)", "Sender[Int]", "Sender[String]", "a channel or sandbox with a type that it did not have"},
      {"", "Sender[Int]", "Receiver[Int]", "a channel or sandbox with a type that it did not have"},
  };
  for (const Swap& swap : swaps) {
    INFO(swap.source);
    Forger forger(std::string(swap.source) + "\nr.recv()");
    forger.value(swap.to) = forger.value(swap.from);
    CHECK(forger.problem() == swap.problem);
  }
}

TEST_CASE("a temporary and a variable keep their types") {
  Forger temporary("a = [1]\n(\"x\\(a)\", r.recv())");
  temporary.register_of("String") = temporary.value("List[Int]");
  CHECK(temporary.problem() == "a value of the wrong kind");

  Forger variable("a = \"x\"\nr.recv()");
  variable.global("String").type = types::basic(types::TypeKind::int_);
  CHECK(variable.problem() == "a variable of the wrong type");
}

TEST_CASE("a cycle is refused, and a list with two types is not changed in place") {
  Forger cycle("type T = Leaf() | Node(next: T)\na: T = Node(Leaf())\nr.recv()");
  vm::field_slot(cycle.value("T"), 1) = cycle.value("T");
  CHECK(cycle.problem() == "a value that contains itself");

  Forger two("a: List[String] = []; b: List[List[Int]] = []\nr.recv()\na.append(\"x\")\nassert len(b) == 0");
  two.value("List[List[Int]]") = two.value("List[String]");
  vm::object(two.value("List[String]"))->header &= ~vm::flag_shared;
  CHECK(two.error_of_run().empty());
}

TEST_CASE("only code that the fibril could reach comes back") {
  Forger closure("a: fn() -> Int = () => 1\nr.recv()");
  vm::as<vm::Closure>(closure.value("fn() -> Int"))->code = closure.code_of_other_cell("2");
  CHECK(closure.problem() == "a function that the fibril cannot reach");

  Forger frame("r.recv()");
  vm::restart(frame.state(), frame.code_of_other_cell("2"));
  CHECK(frame.problem() == "a frame of a function that the fibril cannot reach");
}

TEST_CASE("a frame has to fit its caller") {
  const std::string other = "fn text(n: Int) -> String: if n > 0: text(n - 1) + \"x\" else: \"\"\n";
  const std::string wait = "fn wait(r: Receiver[Int], n: Int) -> Int: if n > 0: wait(r, n - 1) + 1 else: r.recv()\n";
  for (const char* call : {"wait(r, 0)", "gs: List[fn() -> Int] = [() => r.recv()]; gs[0]()"}) {
    Forger forger(other + wait + "a: List[fn() -> String] = [() => text(1)]\n" + call + " + 1");
    const Slot closure = vm::list_at(forger.value("List[fn() -> String]"), 0);
    vm::Fibril& state = forger.state();
    state.code = static_cast<const code::FnCode*>(vm::as<vm::Closure>(closure)->code);
    state.pc = state.code->instructions.data();
    state.state = vm::State::runnable;
    CHECK(forger.problem() == "a frame that its caller did not call");
    vm::restart(state, state.code);
    CHECK(forger.problem() == "an outermost frame with another result");
  }
}

TEST_CASE("only the shell completes a call, and a select keeps its arms") {
  Forger completed("r.recv()");
  vm::complete(completed.state(), Slot{1});
  CHECK(completed.problem() == "the result of a call that only the shell can make");

  Forger select("select:\n  x = r.recv() => x\n  after 1s => 0");
  vm::pending_args(select.state())[3] = 0;
  CHECK(select.problem() == "a select with an arm of the wrong kind");

  Forger ended("r.recv()\n\"x\"");
  ended.state().code = nullptr;
  ended.state().state = vm::State::done;
  CHECK(ended.problem() == "a result of the wrong type");
}

TEST_CASE("a test before a safepoint is made again after it") {
  const char* const forged = "an agent returned a state that this fibril cannot reach";
  Forger member(
      "fn f(x: Int | String, r: Receiver[Int]) -> Int:\n  match x:\n    _: String => r.recv() + len(x)\n    _ => 0\n"
      "a: List[Int | String] = [\"x\", 5]\nf(a[0], r)");
  CHECK(member.error_of_run().empty());
  member.register_of("Int | String") = vm::list_at(member.value("List[Int | String]"), 1);
  CHECK_THAT(member.error_of_run(), Catch::Contains(forged));

  Forger kept("a = [1]\ntry: a + a\nfinally: r.recv()");
  CHECK(kept.error_of_run().empty());
  kept.register_of("List[Int]") = 0;
  CHECK_THAT(kept.error_of_run(), Catch::Contains(forged));
}

TEST_CASE("a foreign writer cannot declare a type") {
  const types::Type* const type = types::named_of(types::declare({.name = "Declared", .fingerprint = {1, 2}}), {});
  const types::Constructor constructor{"Declared", {}, {}};
  types::set_constructors(type, std::span(&constructor, 1));
  std::string bytes = types::encode_type(type);
  std::string_view rest = bytes;
  CHECK(types::decode_type(rest, types::Writer::foreign) == type);
  bytes.replace(bytes.find("Declared"), 8, "Invented");
  rest = bytes;
  CHECK(types::decode_type(rest, types::Writer::foreign).error() == "a type is not declared here");
}

TEST_CASE("an answer has to conform to its type") {
  using data::Datum;
  const types::Type *const number = types::basic(types::TypeKind::int_), *const text =
                                                                             types::basic(types::TypeKind::string);
  const types::Type* const pair = types::tuple_of(std::array{number, text});
  const Datum word = Datum::of_text(std::string_view("x"));
  CHECK(data::conforms(pair, Datum::of_items({Datum::of_int(1), word})));
  CHECK_FALSE(data::conforms(pair, Datum::of_items({Datum::of_int(1)})));
  CHECK_FALSE(data::conforms(types::list_of(text), Datum::of_items({Datum::of_int(1)})));
  CHECK_FALSE(data::conforms(types::map_of(text, text), Datum::of_pairs({word, Datum::of_int(1)})));
  CHECK(data::conforms(types::optional_of(text), Datum()));
  CHECK_FALSE(data::conforms(types::optional_of(text), Datum::of_box(number, Datum::of_int(1))));
  CHECK_FALSE(data::conforms(types::unary_of(types::TypeKind::sender, text), word));
}

}  // namespace m31::test
