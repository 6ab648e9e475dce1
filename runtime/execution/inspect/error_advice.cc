#include "runtime/execution/inspect/error_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>
#include <vector>

#include "kernel/checker/advice.h"
#include "kernel/checker/library.h"

namespace m31::runtime {
namespace {

constexpr std::pair<std::string_view, std::string_view> advice_by_headline[] = {
    {"NotFound: no space has the attributes",
     "`fs.status()` lists the spaces; to create one, write for example `fs.addSpace({key: \"task\", value: {due: "
     "Int}})`"},
    {"ValueError: split requires a non-empty separator", "to split a string into its characters, write `chars(s)`"},
    {"Closed: send: this channel has ended",
     "start all producers before you read the channel to its end, or create a new channel for each round"},
    {"IndexError: pop from an empty", "test it with `isEmpty` first, as in `if isEmpty(xs): None else: xs.pop()`"},
    {"IndexError: peek at an empty", "test it with `isEmpty` first"},
    {"KeyError: no such key to remove", "test for the key first: `if key in m: m.remove(key)`"},
    {"ValueError: max of an empty", "test it with `isEmpty` first, as in `if isEmpty(xs): 0 else: max(xs)`"},
    {"ValueError: min of an empty", "test it with `isEmpty` first, as in `if isEmpty(xs): 0 else: min(xs)`"},
};

bool is_identifier_byte(char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_'; }

// `collection[key]` and what follows it. All parts are empty if the code does not begin like that.
struct Subscript {
  std::string_view collection, key, rest;
};

Subscript subscript_at(std::string_view code) {
  const auto is_in_path = [](char c) { return is_identifier_byte(c) || c == '.'; };
  const auto open = static_cast<std::size_t>(std::ranges::find_if_not(code, is_in_path) - code.begin());
  if (open == 0 || !code.substr(open).starts_with('[')) return {};
  int depth = 0;
  for (std::size_t at = open; at < code.size(); ++at) {
    depth += (code[at] == '[') - (code[at] == ']');
    if (depth == 0) return {code.substr(0, open), code.substr(open + 1, at - open - 1), code.substr(at + 1)};
  }
  return {};
}

std::string advice_on_key(std::string_view code) {
  const auto [map, key, rest] = subscript_at(code);
  // With a second subscript, it is not known which of them failed.
  if (map.empty() || rest.starts_with('['))
    return "`m.get(key, default)` returns a default for a missing key, and `key in m` tests for it";
  const std::string_view next = rest.substr(std::min(rest.find_first_not_of(' '), rest.size()));
  if (next.starts_with("+=") || next.starts_with("-=")) {
    const std::string_view operand = next.substr(std::min(next.find_first_not_of(' ', 2), next.size()));
    const char* const zero = operand.starts_with('[') ? "[]" : operand.starts_with('"') ? "\"\"" : "0";
    return fmt::format("a missing key has no default value: write `{0}[{1}] = {0}.get({1}, {2}) {3} {4}`", map, key,
                       zero, next[0], operand == "1" ? "1" : "(..)");
  }
  if (next.starts_with(".append(") || next.starts_with(".add("))
    return fmt::format("create the entry first: `if {1} not in {0}: {0}[{1}] = {2}`", map, key,
                       next.starts_with(".add(") ? "Set()" : "[]");
  return fmt::format("`{0}.get({1}, default)` returns a default for a missing key, and `{1} in {0}` tests for it", map,
                     key);
}

std::string advice_on_index(std::string_view code) {
  const auto [list, index, rest] = subscript_at(code);
  if (list.empty() || !rest.starts_with(" = ")) return {};
  return fmt::format("an assignment does not make a list longer: add an element with `{}.append(..)`", list);
}

// The checker cannot refuse `x.reduce(..)` on an Any, because the value might be a record with such a field.
std::string advice_on_field(std::string_view name, std::string_view code) {
  name = name.substr(0, static_cast<std::size_t>(std::ranges::find_if_not(name, is_identifier_byte) - name.begin()));
  if (name == "length") return "to get the length, write `len(x)`";
  if (!code.contains("." + std::string(name) + "(")) return {};
  if (name == "reduce") return "write `fold(initial, (total, x) => ..)`";
  if (name == "hasOwnProperty") return "to test for a key, write `key in m`";
  const std::vector<std::string_view> names = types::Library().names();
  std::vector<std::string> functions;
  for (const std::string_view each : names)
    if (!each.starts_with('_')) functions.emplace_back(each);
  const std::string ours = types::known_name_like(name, functions);
  return ours.empty() ? "" : fmt::format("there is no function `{}`; did you mean `{}`?", name, ours);
}

// A total that begins as an Int becomes a Float when a Float is added, but the checker cannot see one in an Any.
std::string advice_on_total(std::string_view code) {
  if (code.contains("get(") && code.contains(", 0)"))
    return "the default `0` makes the values Ints, which cannot hold a Float: pass `0.0` to `get` instead";
  if (code.contains("fold(0,") || code.contains("scan(0,") || code.contains(", 0, "))
    return "the total begins as an Int and cannot hold a Float: begin with `0.0` instead of `0`";
  const std::size_t space = code.find(' ');
  const std::string_view next = space == code.npos ? "" : code.substr(space + 1, 2);
  if (next == "+=" || next == "-=" || next == "*=")
    return fmt::format("`{}` is an Int and cannot hold a Float: make its first value a Float, such as `{}`",
                       code.substr(0, space), next == "*=" ? "1.0" : "0.0");
  return "convert the value with `round(..)`, or give the variable a Float as its first value, such as `0.0`";
}

// Go passes a layout before the text, and Python passes one after it.
std::string advice_on_zone(std::string_view zone, std::string_view code) {
  if (!code.contains("parse(") || zone.empty()) return {};
  if (zone.contains('%'))
    return "the second argument is a time zone; to pass a layout, write `time.parseAs(text, layout)`";
  if (!std::isdigit(static_cast<unsigned char>(zone[0]))) return {};
  return "the first argument is the text, and an ISO date or time needs no layout: write `time.parse(text)`, "
         "or `time.parseAs(text, \"%d.%m.%Y\")` for other formats";
}

}  // namespace

std::string advice_on(std::string_view headline, std::string_view source, std::size_t offset) {
  for (const auto& [start, advice] : advice_by_headline)
    if (headline.starts_with(start)) return std::string(advice);
  constexpr std::size_t code_bytes_max = 200;
  std::string_view code = source.substr(std::min(offset, source.size()), code_bytes_max);
  code = code.substr(0, code.find('\n'));
  if (headline.starts_with("KeyError: no key ")) return advice_on_key(code);
  if (headline.starts_with("IndexError: index ")) return advice_on_index(code);
  if (headline == "TypeError: expected Int, found Float") return advice_on_total(code);
  if (headline == "TypeError: expected (Any, Any), found String" && code.contains("enumerate"))
    return "a map supplies only its keys; for its entries, write `enumerate(pairs(m))`";
  constexpr std::string_view no_zone = "ValueError: there is no time zone \"", no_field = " has no field ";
  if (headline.starts_with(no_zone)) return advice_on_zone(headline.substr(no_zone.size()), code);
  if (const std::size_t at = headline.find(no_field); at != headline.npos && headline.starts_with("TypeError: "))
    return advice_on_field(headline.substr(at + no_field.size()), code);
  return {};
}

}  // namespace m31::runtime
