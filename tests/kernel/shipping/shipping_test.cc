// A receiver makes the same bytecode as the session, from no more than the definitions that a cell needs.
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <random>

#include "kernel/checker/module_loader.h"
#include "kernel/code/code.h"
#include "kernel/data/varint.h"
#include "kernel/shipping/code_index.h"
#include "kernel/shipping/packer.h"
#include "kernel/shipping/received_code.h"
#include "tests/kernel/checker/checking.h"
#include "tests/support/places.h"

namespace m31::shipping {
namespace {

class Sender final : types::ModuleLoader {
 public:
  std::map<std::string, std::string, std::less<>> files;
  std::vector<PackedCell> cells;

  bool try_cell(std::string_view text) {
    types::Environment environment = test::whole_environment();
    environment.modules = this;
    environment.at_prompt = true;
    const std::string name = "[" + std::to_string(++count_) + "]";
    const auto checked = program_.check(std::make_shared<syntax::Source>(name, std::string(text)), environment);
    problem_ = test::rendered(checked);
    if (!checked.ok()) return false;
    Piece::Ptr piece = packer_.pack(checked);
    cells.push_back(PackedCell::of(std::move(piece), *code_.generate(checked.cell)));
    return true;
  }

  void add(std::initializer_list<std::string_view> texts) {
    for (const std::string_view text : texts)
      if (!try_cell(text)) FAIL(problem_);
  }

  std::string last_bundle() const {
    SentPieces none;
    return bundle_of({&cells.back().piece, 1}, none);
  }

  void expect_same_code(const PackedCell& cell, ReceivedCode& receiver) const {
    INFO(code_.find(cell.identities[0])->instance->source->text().substr(0, 300));
    for (const std::string& identity : cell.identities) {
      const code::FnCode* const received = receiver.find(identity);
      if (received && received->hash == code_.find(identity)->hash) continue;
      FAIL_CHECK(identity << (received ? " differs" : " is missing"));
      return;
    }
  }

  // Returns the number of cells that a new receiver checks for the last one.
  std::size_t send_last() const {
    ReceivedCode receiver;
    receiver.add(last_bundle());
    expect_same_code(cells.back(), receiver);
    return receiver.checked_cells();
  }

  // In this order, no cell can profit from an earlier one that it does not ask for.
  void send_all_backwards() const {
    ReceivedCode receiver;
    SentPieces sent;
    for (auto cell = cells.rbegin(); cell != cells.rend(); ++cell) {
      receiver.add(bundle_of({&cell->piece, 1}, sent));
      expect_same_code(*cell, receiver);
    }
  }

 private:
  std::optional<types::ModuleText> load(std::string_view name, std::string_view) override {
    const auto found = files.find(name);
    if (found == files.end()) return std::nullopt;
    return types::ModuleText{found->first + ".m31", found->second};
  }

  types::Program program_;
  Packer packer_{program_};
  code::Code code_;
  std::string problem_;
  int count_ = 0;
};

std::vector<std::string> pieces_of(const std::string& bundle) {
  return pieces_in(bundle).value_or(std::vector<std::string>());
}

bool mentions(const std::string& bundle, std::string_view word) {
  return std::ranges::any_of(pieces_of(bundle), [&](const std::string& piece) { return piece.contains(word); });
}

}  // namespace

TEST_CASE("A cell travels without unrelated definitions, earlier assignments and comments") {
  Sender sender;
  sender.files = {{"used", "## remark\nfn half(x): x / 2"}, {"idle", "fn unrelated(): 1"}};
  sender.add(
      {"import used", "import idle", "n = 0", "fn unrelated(x: Int): x\n## remark\nfn wanted(x): x + n  # remark"});
  for (int i = 0; i < 50; ++i) sender.add({"n += unrelated(1)"});
  sender.add({"n = used.half(wanted(2))  # remark"});
  CHECK(sender.send_last() == 1);
  CHECK(mentions(sender.last_bundle(), "wanted"));
  CHECK_FALSE(mentions(sender.last_bundle(), "unrelated"));
  CHECK_FALSE(mentions(sender.last_bundle(), "remark"));
}

TEST_CASE("A definition is sent to a receiver once") {
  Sender sender;
  sender.add({"fn f(x): x + len(\"inside\")", "f(1)", "f(2.5)"});
  CodeIndex index;
  for (const PackedCell& cell : sender.cells) index.add(cell);
  SentPieces sent;
  const auto bundle_for = [&](std::size_t cell) {
    return index.bundle_for({sender.cells[cell].identities.data(), 1}, sent);
  };
  CHECK(mentions(bundle_for(1), "inside"));
  const std::string second = bundle_for(2);
  CHECK((!second.empty() && !mentions(second, "inside")));
  CHECK(bundle_for(2).empty());
}

TEST_CASE("A flow that is run again needs none of its earlier runs") {
  Sender sender;
  for (int i = 0; i < 5; ++i)
    sender.add({"f = r => r.v * " + std::to_string(i) +
                "\nfiles(\"a.csv\") | csv | filter(r => r.v > 1) | sumBy(.k, f) | values | sum"});
  CHECK(sender.send_last() == 1);
}

TEST_CASE("Received code has the lines of its source") {
  Sender sender;
  sender.add({"# é\n\nfn fail(x):\n  # two\n  for i in 0..x: x // i\n", "fail(3)"});
  ReceivedCode receiver;
  receiver.add(sender.last_bundle());
  const code::FnCode* const cell = receiver.find(sender.cells.back().identities[0]);
  REQUIRE((cell && cell->callees.size() == 1));
  const code::FnCode& function = *cell->callees[0];
  CHECK(function.instance->source->name() == "[1]");
  CHECK(code::line_of(*function.instance, function.instance->span.begin) == 3);
  CHECK(code::line_of(*function.instance, std::ranges::max(function.lines)) == 5);
}

TEST_CASE("A cell gets what it depends on without naming it") {
  const std::vector<std::vector<std::string_view>> sessions = {
      {"type P = {x: Int}", "fn <(a: P, b: P): a.x > b.x", "ps = [P(x: 1)]", "sort(ps)"},
      {"type P = {x: Int}", "fn +(a: P, b: P): a", "ps = [P(x: 1)]", "ps | fold(ps[0], (+))", "p = ps[0]", "p += p"},
      {"type A = {x: Int}", "fn parsed(s): data(s)", "parsed(\"1\")", "type B = {y: Int}", "parsed(\"2\")"},
      {"fn g(x): x", "k = 2", "f = x => g(x) * k", "h = {f, n: 1}", "fn g(x): -x", "f = 0", "h.f(2)"},
      {"f = x => x + 1", "f(1)", "g = f", "f = x => x + 1", "g(2)", ":undo", "f(3)"},
      {"fn maker(n):\n  fn add(x): x + n\n  y => add(y)", "f = maker(1)", ":forget maker", "f(2)"},
      {"r = 10..=1", "list(r.step(-1))", "shape = {key: \"k\", value: {n: Int}}", "fs.addSpace(shape)"},
      {"type S = A(x: Int) | B", "old = A(1)", "type S = B() | C()", "(old, B(), C())"},
      {"fn f(x: Int): 1", "fn f(x: String): 2", "a: Any = 1", "fn f(x: Int): 3\nf(a)"},
      {"xs = []", "xs.append(1)", "n = 1", "m = 3", "if m > 1: n = m / 2", "_ = 0", "n", "_7"},
      {"## Doubles.\nfn f(x: Int, by: Int = 2): x * by", "reflect(f)", "f?", ":names", ":source f", "reflect(1)"},
      {"fn twice(x: Int): 2 * x", "box = sandbox({print, more: twice})", "box.run(x => more(x), [1])"},
      {"import geo as g", "p = g.Point(x: 1.0)", "f = g.norm", "p.norm()", "f(p)", "g.UNIT", "sizes.half(1.0)"}};
  for (const auto& session : sessions) {
    Sender sender;
    sender.files = {
        {"geo", "import sizes\ntype Point = {x: Float}\nUNIT = [2.0]\n## Doc.\nfn norm(p: Point): sizes.half(p.x)"},
        {"sizes", "fn half(x: Float): x / 2"}};
    for (const std::string_view cell : session) {
      sender.add({cell});
      sender.send_last();
    }
    sender.send_all_backwards();
  }
}

TEST_CASE("The programs of the language tests arrive unchanged, whole and with a cell for each statement") {
  std::size_t count = 0;
  for (const char* folder : {"tests/lang", "share/examples"})
    for (const auto& file : std::filesystem::recursive_directory_iterator(tests::source_path(folder))) {
      if (file.path().extension() != ".m31") continue;
      INFO(file.path().string());
      std::string text;
      std::getline(std::ifstream(file.path()), text, '\0');
      Sender whole, split;
      if (!whole.try_cell(text)) continue;
      whole.send_last();
      const syntax::Parsed parsed = syntax::parse(std::make_shared<syntax::Source>("", text));
      for (const syntax::Node* each : parsed.tree->root->kids)
        split.try_cell(text.substr(each->span.begin, each->span.end - each->span.begin));
      split.send_all_backwards();
      count += split.cells.size();
    }
  CHECK(count > 1500);
}

// A piece is named by its hash, so the pieces that refer to a damaged one have to be given its new name.
TEST_CASE("Damaged pieces are refused or checked, but never trusted") {
  Sender sender;
  sender.add({"type P = {x: Int}", "fn f(p: P): [p.x + i for i in 0..3]", "g = x => f(P(x: x))", "n = 1", "g(n)"});
  const std::string bundle = sender.last_bundle(), identity = sender.cells.back().identities[0];
  const auto name_of = [](const std::string& piece) {
    std::string name;
    for (const std::uint64_t half : {syntax::hash_bytes(piece).high, syntax::hash_bytes(piece).low})
      data::write_varint(half, name);
    return name;
  };
  const std::vector<std::string> originals = pieces_of(bundle);
  std::mt19937 random(31);
  constexpr int rounds = 1000;
  int refused = 0;
  for (int round = 0; round < rounds; ++round) {
    std::vector<std::string> pieces = originals;
    std::string& damaged = pieces[random() % pieces.size()];
    damaged[random() % damaged.size()] ^= static_cast<char>(1 << random() % 7);
    std::string bytes = "p";
    for (std::size_t i = 0; i < pieces.size(); ++i) {
      for (std::size_t earlier = 0; earlier < i; ++earlier) {
        const std::string old_name = name_of(originals[earlier]);
        for (auto at = pieces[i].find(old_name); at != std::string::npos; at = pieces[i].find(old_name, at + 1))
          pieces[i].replace(at, old_name.size(), name_of(pieces[earlier]));
      }
      data::write_sized(pieces[i], bytes);
    }
    ReceivedCode receiver;
    receiver.add(bytes);
    refused += receiver.find(identity) == nullptr;
  }
  CHECK(refused > rounds / 2);
  for (std::size_t size = 0; size < bundle.size(); size += 7) {
    ReceivedCode receiver;
    receiver.add(bundle.substr(0, size));
    CHECK_FALSE(receiver.find(identity));
  }
}

}  // namespace m31::shipping
