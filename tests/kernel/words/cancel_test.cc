// Every native word ends soon after its fibril is to end. A word is in one of two lists: what it does is short whatever
// it is given, or there is a program here that gives it much. Those stop and go on (NativeStatus::again) or have
// cancellation points; how often is counted, no time is taken.
#include <map>
#include <set>

#include <catch2/catch.hpp>

#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/vm/native.h"
#include "tests/kernel/vm/whole_program.h"
#include "tests/kernel/words/short_words.h"

namespace vm = m31::vm;
using m31::code::Op;

namespace {

using m31::test::short_words;

#define DISTINCT_VALUES "kept = _noDistinct([0])\nfor i in 0..50000: _keepDistinct(kept, 0, i)\n"
#define PACKED_TABLE \
  "t = spread(0..100000) | map(i => _cell({a: _cell(if i == 9: None else: i), b: i % 3, c: \"\\(i)\"})) | list\n"

// Each program gives its word so much that it would take some ten milliseconds at once.
const std::map<std::string_view, std::string_view> long_words = {
    {"keys.appendEntries", "all: Map[Int, Int] = [:]\n_appendEntries(all, [(i, i) for i in 0..200000])\nlen(all)"},
    {"products.withRows", "len(_withRows(b\"\", list(1..400000), 8))"},
    {"products.ofColumns", "xs = [toFloat(i) for i in 0..200000]\ncorrelation(xs, xs)"},
    {"products.correlations", "len(_correlations(_withRows(b\"\", list(1..400), 100), 100))"},
    {"model.linear", "len(_linearFit(_withRows(b\"\", list(1..400), 100), list(2..100)))"},
    {"model.logistic", "logistic(0..50000, i => i % 3 == 0, i => i).count"},
    {"kept.boxRows", "r = [{a: _cell(i)} for i in 0..200000]\nt: List[Any] = r\nlen(t)"},
    {"kept.completeRows", PACKED_TABLE "len(dropMissing(t))"},
    {"kept.extend", PACKED_TABLE "len(t + t)"},
    {"kept.extremes", PACKED_TABLE "maxBy(t, .a)"},
    {"kept.firstTexts", PACKED_TABLE "len(uniqBy(t, .c))"},
    {"kept.join", PACKED_TABLE "len(joinBy(t, [{b: 1, c: 2}], .b))"},
    {"kept.numberKeys", PACKED_TABLE "len(uniqBy(t, .b))"},
    {"kept.numbers", PACKED_TABLE "median(map(t, .a))"},
    {"kept.order", PACKED_TABLE "len(sortBy(t, .a))"},
    {"kept.profile", PACKED_TABLE "len(describe(t))"},
    {"kept.rowsByGroup", PACKED_TABLE "len(groupBy(t, .b))"},
    {"kept.window", PACKED_TABLE "len(columns(t, c => {m: movingSum(c.a, 3)}))"},
    {"kept.repeatRows", PACKED_TABLE "len(unpivot(t, [\"b\"]))"},
    {"kept.arithmetic", PACKED_TABLE "len(columns(t, c => {n: c.a * 2 + c.a}))"},
    {"kept.stretch", PACKED_TABLE "len(columns(t, c => {n: len(c)}))"},
    {"kept.cycle", PACKED_TABLE "len(unpivot(t, [\"b\"]))"},
    {"kept.cellsByRow", PACKED_TABLE "len(unpivot(t, [\"b\"]))"},
    {"kept.leadingRows", PACKED_TABLE "len(summarizeBy(t, r => (r.a ?? 0) % 5003, g => g.maxBy(.a).b))"},
    {"kept.typed", PACKED_TABLE "len(typed(t))"},
    {"list.unpack", PACKED_TABLE "len([t])"},
    {"sort.quantiles", "median([(i * 7919) % 100003 for i in 0..200000])"},
    {"columns.split", "len(typed([{a: i} for i in 0..50000]))"},
    {"columns.zip", "len(columns([{a: i} for i in 0..50000], t => t))"},
    {"columns.consume", "len(typed([{a: i} for i in 0..50000]))"},
    {"typed.byCells", "len(typed([{a: \"1\"} for i in 0..50000]))"},
    {"typed.asOneKind",
     "len(_asOneKind(map(csv(\"a\\n\" + repeat(\"1\\n\", 50000)), .a), \"a\", [], ([], None, False, None), time.Date, "
     "time.Time))"},
    {"typed.dayOrder", "len(typed([{a: \"2026-01-01\"} for i in 0..50000], {a: time.Date}))"},
    {"typed.asAsked", "len(typed([{a: \"1\"} for i in 0..50000], {a: Int}))"},
    {"columns.areWordsMissing", "_areWordsMissing(_cells([\"a\" for _ in 0..200000]))"},
    {"python.encode", "len(python_calls._result(list(0..200000), False))"},
    {"python.decode", "len(python_calls._decoded(python_calls._result(list(0..200000), False)))"},
    {"duck.table", "len(duck._table([\"a\": _cells(0..50000)]))"},
    {"any.fitsAsNumber", "x: Any = _cells(0..100000)\nfn f(xs: List[Int]): 1\nfn f(n: Int): 2\nf(x)"},
    {"any.fitsLeniently",
     "fn f(s: String): 1\nfn f(xs: List[Float]): 2\nx: Any = [toFloat(i) for i in 0..100000]\ny: Any = list(x)\nf(y)"},
    {"columns.pack", "len(_pack([\"t\": [\"a\": _cells(0..50000)]], \"\"))"},
    {"columns.checkDecided", "_checkDecided([\"a\": _cells(0..100000)], \"a\")"},
    {"document.unpack", "len(_documentValue(unhex(\"0002\" + repeat(\"000107\", 50000) + \"05\")))"},
    {"columns.unpack", "len(_unpacked(unhex(\"000100\" + repeat(\"0107\", 50000))))"},
    {"table.grid", "len(table([{a: i} for i in 0..50000], digits: 2))"},
    {"any.binary", "x: Any = [i for i in 0..200000]\nlen(x + x)"},
    {"any.items", "x: Any = [i for i in 0..200000]\nn = 0\nfor y in x: n += 1\nn"},
    {"any.count", "import any\nx: Any = repeat(\"äb\", 1000000)\nany.count(x)"},
    {"sum.addCells", "xs: List[Any] = [i for i in 0..200000]\nsum(xs)"},
    {"tally.multiplyAll", "xs: List[Any] = [1 for i in 0..200000]\nproduct(xs)"},
    {"max.place", "xs: List[Any] = [i for i in 0..200000]\nmaxBy(xs, x => x)"},
    {"min.place", "xs: List[Any] = [i for i in 0..200000]\nminBy(xs, x => x)"},
    {"any.fits", "x: Any = [toFloat(i) for i in 0..100000]\nsum(x)"},
    {"excerpt.check", "x: Any = [_cell(show(i)): i for i in 0..50000]\nx.get(show(1))"},
    {"excerpt.entry", "x: Any = list(0..100000)\nx.contains(1)"},
    {"excerpt.head", "x: Any = list(0..100000)\nlen(take(x, 90000))"},
    {"excerpt.item", "x: Any = Set(0..100000)\nx.get(1)"},
    {"excerpt.slice", "x: Any = list(0..100000)\nlen(x[1..])"},
    {"excerpt.tail", "x: Any = list(0..100000)\nlen(last(x, 90000))"},
    {"any.entries", "x: Any = [i: i for i in 0..100000]\nn = 0\nfor k, v in x: n += 1\nn"},
    {"any.merge", "x: Any = [\"k\\(i)\": i for i in 0..50000]\n{...x, a: 1}"},
    {"reflect.outline", "reflect([i for i in 0..100000]).rows"},
    {"reflect.page", "help([i for i in 0..100000])"},
    {"reflect.size", "reflect([i for i in 0..100000]).size"},
    {"map.pairs", "count(pairs([i: i for i in 0..100000]))"},
    {"words.string", "xs = words(repeat(\"ab \", 300000))\nlen(xs)"},
    {"words.list", "xs = words([repeat(\"ab \", 300000)])\nlen(xs)"},
    {"split.string", "xs = split(repeat(\"ab \", 300000))\nlen(xs)"},
    {"split.list", "xs = split([repeat(\"ab \", 300000)])\nlen(xs)"},
    {"lines.string", "xs = lines(repeat(\"ab\\n\", 300000))\nlen(xs)"},
    {"lines.list", "xs = lines([repeat(\"ab\\n\", 300000)])\nlen(xs)"},
    {"lower.string", "len(lower(repeat(\"AB\", 1000000)))"},
    {"upper.string", "len(upper(repeat(\"ab\", 1000000)))"},
    {"trim.string", "trim(repeat(\" \", 2000000))"},
    {"trimStart.string", "trimStart(repeat(\" \", 2000000))"},
    {"trimEnd.string", "trimEnd(repeat(\" \", 2000000))"},
    {"lower.list", "count(lower([\"AB\" for _ in 0..100000]))"},
    {"upper.list", "count(upper([\"ab\" for _ in 0..100000]))"},
    {"trim.list", "count(trim([\" ab\" for _ in 0..100000]))"},
    {"count.stream", "count(words(repeat(\"ab \", 300000)))"},
    {"freq.list", "count(freq([\"w\\(i % 5000)\" for i in 0..100000]))"},
    {"freq.stream", "count(freq(words(repeat(\"ab \", 300000))))"},
    {"sort.list", "count(sort([(i * 7919) % 100003 for i in 0..100000]))"},
    {"sort.plain", "count(_sortPlainly([(i * 7919) % 100003 for i in 0..100000]))"},
    {"contains.cell", "_cell(-1) in list(0..300000)"},
    {"any.hasSameColumns", "m = [i: i for i in 0..100000]; _hasSameColumns(m, m)"},
    {"any.hasMissing", "_hasMissingCell([i: i for i in 0..100000])"},
    {"keys.areSame", "_isSameKey([[i] for i in 0..100000], [[i] for i in 0..100000])"},
    {"columns.markMissing", "len(_withMissingCells([\"a\": _cells(0..100000)]))"},
    {"sort.keys", "count(sortBy([i for i in 0..100000], i => (i * 7919) % 100003))"},
    {"top.check", "_checkRanks(_cells(0..200000))"},
    {"top.list", "top([(i * 7919) % 100003 for i in 0..100000], 3)"},
    {"top.map", "top([i: (i * 7919) % 100003 for i in 0..100000], 3)"},
    {"uniq.list", "count(uniq([i for i in 0..100000]))"},
    {"len.string", "len(repeat(\"\u00e4\", 2000000))"},
    {"contains.string", "contains(repeat(\"ab\", 2000000), \"c\")"},
    {"find.string", "find(repeat(\"ab\", 2000000), \"c\")"},
    {"index.string", "repeat(\"\u00e4\", 2000000)[1999999]"},
    {"slice.string", "repeat(\"\u00e4\", 2000000)[1999990..1999999]"},
    {"split.separator", "count(split(repeat(\"ab,\", 300000), \",\"))"},
    {"replace.string", "len(replace(repeat(\"ab\", 1000000), \"b\", \"c\"))"},
    {"reverse.string", "len(reverse(repeat(\"ab\", 1000000)))"},
    {"repeat.string", "len(repeat(\"ab\", 2000000))"},
    {"join.list", "len(join([\"ab\" for _ in 0..200000], \",\"))"},
    {"isDigit.string", "isDigit(repeat(\"1\", 2000000))"},
    {"isLetter.string", "isLetter(repeat(\"a\", 2000000))"},
    {"isSpace.string", "isSpace(repeat(\" \", 2000000))"},
    {"isAlnum.string", "isAlnum(repeat(\"a\", 2000000))"},
    {"isUpper.string", "isUpper(repeat(\"A\", 2000000))"},
    {"isLower.string", "isLower(repeat(\"a\", 2000000))"},
    {"isAscii.string", "isAscii(repeat(\"a\", 2000000))"},
    {"title.string", "len(title(repeat(\"ab \", 300000)))"},
    {"chars.string", "count(chars(repeat(\"ab\", 100000)))"},
    {"codes.string", "count(codes(repeat(\"ab\", 100000)))"},
    {"text.codes", "len(textOfCodes([97 for _ in 0..200000]))"},
    {"count.text", "count(repeat(\"ab\", 1000000), \"b\")"},
    {"hex.encode", "len(hex(bytes(repeat(\"ab\", 1000000))))"},
    {"hex.decode", "len(unhex(repeat(\"ab\", 1000000)))"},
    {"base64.encode", "len(base64(bytes(repeat(\"ab\", 1000000))))"},
    {"base64.decode", "len(unbase64(repeat(\"abcd\", 500000)))"},
    {"code.render", "quotes = repeat(\"'\", 1000000)\nlen(_commandText(\"echo \\(quotes)\"))"},
    {"url.encode", "len(urlEncode(repeat(\"a \", 1000000)))"},
    {"url.decode", "len(urlDecode(repeat(\"a%20\", 500000)))"},
    {"hash.sha256", "sha256(bytes(repeat(\"ab\", 1000000)))"},
    {"regex.all", "count(findAll(repeat(\"ab\", 200000), re(\"b\")))"},
    {"regex.split", "count(split(repeat(\"ab\", 200000), re(\"b\")))"},
    {"regex.parts", "len(replace(repeat(\"ab\", 200000), re(\"b\"), m => \"c\"))"},
    {"regex.replace", "len(replace(repeat(\"ab\", 200000), re(\"b\"), \"c\"))"},
    {"sum.int", "xs = [i for i in 0..300000]\nsum(xs)"},
    {"sum.float", "xs = [toFloat(i) for i in 0..300000]\nsum(xs)"},
    {"max.list", "xs = [i for i in 0..300000]\nmax(xs)"},
    {"min.list", "xs = [i for i in 0..300000]\nmin(xs)"},
    {"contains.list", "contains([i for i in 0..300000], -1)"},
    {"take.list", "count(take([i for i in 0..300000], 299999))"},
    {"drop.list", "count(drop([i for i in 0..300000], 1))"},
    {"reverse.list", "xs = reverse([i for i in 0..300000])\n(len([x for x in xs]), sum(xs))"},
    {"spread.list", "count(spread([i for i in 0..100000]))"},
    {"plot.text", "len(display(plot([toFloat(i) for i in 0..100000])))"},
    {"plot.svg", "svg(plot([toFloat(i) for i in 0..100000]))"},
    {"table", "len(table([{a: i, b: \"x\"} for i in 0..50000]))"},
    {"show", "len(show([i for i in 0..100000]))"},
    {"display", "len(display([i for i in 0..100000]))"},
    {"json.read", "json(\"[\" + repeat(\"1,\", 300000) + \"1]\")"},
    {"json.write", "len(toJson([[i for i in 0..100000]]))"},
    {"csv.write", "len(toCsv([{a: i, b: \"x\"} for i in 0..50000]))"},
    {"tsv.write", "len(toTsv([{a: i, b: \"x\"} for i in 0..50000]))"},
    {"freq.add", "spread([show(i) for i in 0..50000]) | freq | len"},
    {"freq.finish", "spread([show(i) for i in 0..50000]) | freq | len"},
    {"freq.merge",
     "a, b = _textCounts(), _textCounts()\n_addTexts(spread(map(0..50000, show)), b, _thisFlow())\n_mergeTexts(a, b)"},
    {"counts.sort", "counts = spread([_cell(\"k\\(i)\") for i in 0..50000]) | freq"},
    {"counts.merge", "a = [0: 1]\n_mergeCounts(a, [i: 1 for i in 0..50000])"},
    {"map.merge", "a = [0: 1]\n_mergeMaps(a, [i: 1 for i in 0..50000])"},
    {"sum.values", "_totals([i: 0 for i in 0..50000], [_noCellSum()])"},
    {"sum.mergeAll", "a = [_noCellSum()]\n_mergeSumsAt(a, [_noCellSum() for _ in 0..50000], [0 for _ in 0..50000])"},
    {"keys.numbersOf", "a = _keyTable(list(0..0))\nfor i in 0..50000: _ = _numberOf(a, i)\n_numbersOf(a, a)"},
    {"keys.adopt",
     "a, b = _keyTable(list(0..0)), _keyTable(list(0..0))\nfor i in 0..50000: _ = _numberOf(b, i)\n"
     "_adoptKeys(a, b, list(0..50000))"},
    {"distinct.count", DISTINCT_VALUES "_plainDistinctCount(0, kept)"},
    {"distinct.merge", DISTINCT_VALUES "all = _noDistinct([0])\n_mergeDistinct(all, kept, [0])"},
    {"distinct.values", DISTINCT_VALUES "len(_distinctValues(0, kept))"},
    {"keys.toMap", "sums = spread(0..50000) | sumBy(x => x, x => x)"},
    {"keys.numberEach", "keys = _keyTable([0])\n_numberEach(keys, list(0..100000))"},
    {"columns.plain", "len(_plainColumns([\"a\": _cell(list(0..400000))]))"},
    {"keys.likelyBest", "len(_likelyBest([(i, 1) for i in 0..100000], 3))"},
    {"keys.toList", "spread(0..50000) | sumBy(x => x, x => x) | len"},
    {"sums.canMerge", "a = _noGroupSums([0])\n_addToSpilled(a, 100000, 1)\n_canAdd(a, a, list(0..=100000))"},
    {"sums.merge",
     "a, b = _noGroupSums([0]), _noGroupSums([0])\n_ = _addToGroup(b, 100000, 1)\n"
     "_mergeGroupSums(a, b, list(0..=100000))"},
    {"join.pack", "spread([{k: 1}]) | joinBy([{k: i} for i in 0..50000], .k) | count"},
    {"join.packRecords", "spread([{k: 1}]) | joinBy([{k: i} for i in 0..50000] | typed, .k) | count"},
    {"join.build", "spread([{k: 1}]) | joinBy([{k: i} for i in 0..50000], .k) | count"},
    {"join.keys",
     "len(_keysOfTable(_startJoin([{k: i} for i in 0..50000], .k, .k, False, None, None, \"\", None, False).table))"},
    {"join.cursors",
     "len(_cursorsOf(_startJoin([{k: i} for i in 0..200000], .k, .k, False, None, None, \"\", None, False).table))"},
    {"join.orderByTime",
     "_startJoin([{k: i} for i in 0..50000], .k, .k, False, None, .k, \"\", None, False).table.width"},
};

// The native word that a fibril stands at; empty: it is at something else.
std::string_view word_at(const vm::Fibril& fibril) {
  const std::vector<vm::FrameInfo> frames = vm::trace(fibril);
  if (frames.empty()) return {};
  const auto& instruction = frames[0].code->instructions[frames[0].pc];
  return static_cast<Op>(instruction.op) == Op::native ? frames[0].code->call_sites[instruction.b].name
                                                       : std::string_view();
}

struct Watch final : m31::test::LoneHost {
  std::string_view cancels;  // the word that is cancelled when it asks
  std::set<std::string, std::less<>> asked;
  bool may_pack(const vm::Fibril&) override { return long_words.at(cancels).starts_with(PACKED_TABLE); }
  bool is_to_end(const vm::Fibril& fibril) override {
    const std::string_view word = word_at(fibril);
    asked.emplace(word);
    return !word.empty() && word == cancels;
  }
};

}  // namespace

TEST_CASE("every native word is known to be short, or shown to stop") {
  std::set<std::string_view> all;
  for (const vm::NativeTable* table : vm::native_tables())
    for (const vm::NativeEntry& entry : *table) all.insert(entry.name);
  for (const std::string_view word : all) {
    INFO(word
         << ": add a program that gives it much to long_words; or, if it never takes long, its name to short_words");
    CHECK(short_words.contains(word) + long_words.contains(word) == 1);
  }
  for (const std::string_view word : short_words) CHECK(all.contains(word));
  for (const auto& [word, program] : long_words) CHECK(all.contains(word));
}

#ifndef M31_TORMENT  // where everything stops at each step
TEST_CASE("what takes long stops and goes on, or asks whether it is to end, and can be left there") {
  for (const auto& [word, program] : long_words) {
    m31::test::Programs programs;
    programs.environment.capabilities.emplace_back("print");
    const auto checked = programs.program.check(std::make_shared<m31::syntax::Source>("test", std::string(program)),
                                                programs.environment);
    INFO(word << ": " << program);
    for (const auto& diagnostic : checked.diagnostics) UNSCOPED_INFO(diagnostic.message);
    REQUIRE(checked.ok());
    Watch host;
    host.cancels = word;
    vm::Fibril* const fibril = vm::make_fibril(programs.code.generate(checked.cell), {});
    bool stopped = false;
    const void* stood_at = nullptr;
    vm::RunStatus status;
    while ((status = vm::run(*fibril, host, 2000)) == vm::RunStatus::yielded) {
      // A word begins with fuel: one that the fibril stands at twice in a row has used some up.
      const std::vector<vm::FrameInfo> frames = vm::trace(*fibril);
      const void* const at = frames.empty() ? nullptr : &frames[0].code->instructions[frames[0].pc];
      stopped |= at == std::exchange(stood_at, at) && word_at(*fibril) == word;
      if (vm::is_killed(*fibril)) vm::collect(vm::heap_of(*fibril));  // what was left there is in order
    }
    CHECK((stopped || host.asked.contains(word)));
    CHECK(status == (host.asked.contains(word) ? vm::RunStatus::trapped : vm::RunStatus::done));
    vm::destroy(fibril);
  }
}

TEST_CASE("a word that has stopped goes on in a fibril that was restored from its bytes") {
  struct Move {
    m31::test::Programs programs;
    std::string_view word;
    int stops = 0;
  };
  const auto move_once = [](void* context, vm::Fibril* fibril, vm::RunStatus) {
    Move& move = *static_cast<Move*>(context);
    if (word_at(*fibril) != move.word || ++move.stops != 2) return fibril;
    std::vector<vm::HostObject*> handles;
    const auto bytes = vm::serialise_to_migrate(*fibril, handles, SIZE_MAX);
    if (!bytes) return fibril;
    const auto find = [](void* in, std::string_view identity, std::uint64_t) {
      return static_cast<m31::code::Code*>(in)->find(identity);
    };
    vm::Fibril* const restored = vm::restore(*bytes, find, &move.programs.code, handles, {}).value();
    vm::destroy(fibril);
    return restored;
  };
  for (const auto& [word, program] : long_words) {
    INFO(word);
    Move move{.word = word};
    CHECK(move.programs.run(std::string(program), 2000, move_once, &move).text ==
          m31::test::Programs().run(std::string(program)).text);
  }
}
#endif
