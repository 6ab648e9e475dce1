// The calls that are safe with any arguments of the right types, and that act on nothing but the fibril's own channels.
// A new native function does not count as one until it is listed here, and tests/states has run it on forged states.
#include <algorithm>

#include "kernel/code/operations.h"
#include "kernel/vm/verify.h"

namespace m31::vm {
namespace {

// Most of those that are missing work on the library's own tables, such as packed keys, and trust their offsets.
constexpr std::string_view harmless_natives[] = {"acos.float",        "any.binary",
                                                 "any.count",         "any.entries",
                                                 "any.field",         "any.fieldUnlessNone",
                                                 "any.fits",          "any.fitsAsNumber",
                                                 "any.fitsLeniently", "any.has",
                                                 "any.hasMissing",    "any.hasSameColumns",
                                                 "any.index",         "any.isMissing",
                                                 "any.isNone",        "any.isPreferred",
                                                 "any.items",         "asin.float",
                                                 "atan.float",        "atan2.float",
                                                 "base.int",          "base64.decode",
                                                 "base64.encode",     "brought.enter",
                                                 "brought.innermost", "brought.leave",
                                                 "bytes.string",      "cbrt.float",
                                                 "ceil.float",        "chars.string",
                                                 "codes.string",      "contains.cell",
                                                 "contains.list",     "contains.map",
                                                 "contains.range",    "contains.string",
                                                 "cos.float",         "cosh.float",
                                                 "count.list",        "count.map",
                                                 "count.range",       "count.stream",
                                                 "count.text",        "data.read",
                                                 "display",           "drop.list",
                                                 "duration.ns",       "duration.of",
                                                 "endsWith.string",   "excerpt.check",
                                                 "excerpt.entry",     "excerpt.head",
                                                 "excerpt.item",      "excerpt.length",
                                                 "excerpt.slice",     "excerpt.tail",
                                                 "exp.float",         "fixed.float",
                                                 "float.int",         "floor.float",
                                                 "freq.list",         "hash.sha256",
                                                 "hash.xxhash",       "hex.decode",
                                                 "hex.encode",        "hypot.float",
                                                 "index.bytes",       "index.string",
                                                 "isAlnum.string",    "isAscii.string",
                                                 "isDigit.string",    "isLetter.string",
                                                 "isLower.string",    "isSpace.string",
                                                 "isUpper.string",    "join.list",
                                                 "json.read",         "json.write",
                                                 "kept.extend",       "len.bytes",
                                                 "len.string",        "lines.list",
                                                 "lines.stream",      "lines.string",
                                                 "lines.text",        "list.append",
                                                 "list.clear",        "list.extend",
                                                 "list.insert",       "list.isPacked",
                                                 "list.item",         "list.part",
                                                 "list.pop",          "list.remove",
                                                 "list.skip",         "list.unpack",
                                                 "log.float",         "log10.float",
                                                 "log2.float",        "lower.list",
                                                 "lower.stream",      "lower.string",
                                                 "map.clear",         "map.keys",
                                                 "map.pairs",         "map.remove",
                                                 "map.values",        "max.list",
                                                 "max.place",         "memo.find",
                                                 "memo.keep",         "min.list",
                                                 "min.place",         "parse.base",
                                                 "parse.float",       "parse.int",
                                                 "popcount.int",      "range.ends",
                                                 "regex.all",         "regex.check",
                                                 "regex.matches",     "regex.quote",
                                                 "repeat.string",     "replace.string",
                                                 "reverse.list",      "reverse.string",
                                                 "round.float",       "round.places",
                                                 "scientific.float",  "show",
                                                 "sin.float",         "sinh.float",
                                                 "slice.bytes",       "slice.string",
                                                 "sort.keys",         "sort.list",
                                                 "sort.plain",        "sort.quantiles",
                                                 "split.list",        "split.separator",
                                                 "split.stream",      "split.string",
                                                 "sqrt.float",        "startsWith.string",
                                                 "stream.begin",      "stream.next",
                                                 "sum.float",         "sum.int",
                                                 "sum.rounded",       "sum.spill",
                                                 "take.list",         "tan.float",
                                                 "tanh.float",        "text.bytes",
                                                 "text.codes",        "text.interpolate",
                                                 "title.string",      "top.check",
                                                 "top.list",          "top.map",
                                                 "trim.list",         "trim.stream",
                                                 "trim.string",       "trimEnd.string",
                                                 "trimStart.string",  "trunc.float",
                                                 "uniq.list",         "upper.list",
                                                 "upper.stream",      "upper.string",
                                                 "url.decode",        "url.encode",
                                                 "vm.internalError",  "vm.too_large",
                                                 "words.list",        "words.stream",
                                                 "words.string",      "words.text"};
static_assert(std::ranges::is_sorted(harmless_natives));

}  // namespace

bool is_harmless(const code::FnCode::CallSite& site) {
  if (site.native) return std::ranges::binary_search(harmless_natives, std::string_view(site.name));
  const code::HostOperation* const operation = code::find_operation(site.name);
  return operation && operation->is_harmless;
}

bool is_harmless(Reach& fibril) {
  return !fibril.has_call_site([](const code::FnCode::CallSite& site) { return !is_harmless(site); });
}

}  // namespace m31::vm
