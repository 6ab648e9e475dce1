#include "runtime/cluster/offload/turn_call.h"

#include <algorithm>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

namespace {

// `jam.sql` depends on the shell's time zone, and the helper of `jam.toXlsx` is not confined.
constexpr std::string_view parsing_operations[] = {"jam.unzip",  "jam.gunzip",  "jam.document",
                                                   "jam.member", "jam.members", "jam.xlsx"};

// Reads `http.Request`, and returns whether it is a GET without headers, which may be secret, and without a body.
bool read_plain_get(const data::Datum& request, TurnCall& call) {
  enum : std::uint8_t { method, headers, body, timeout, check };
  const std::vector<data::Datum>& fields = request.items;
  call.timeout_ns = fields[timeout].integer;
  call.checks_status = fields[check].integer != 0;
  return fields[method].text.view() == "GET" && fields[headers].items.empty() && fields[body].text.view().empty();
}

}  // namespace

std::optional<TurnCall::Kind> kind_of_turn_call(std::string_view operation, const NodeCalls& terms) {
  using enum TurnCall::Kind;
  if (terms.parses && std::ranges::count(parsing_operations, operation) > 0) return parse;
  if (terms.parses && operation == "http.urls") return find_links;
  if (terms.reads_store && (operation == "stored.read" || operation == "stored.readBytes")) return read_file;
  if (terms.fetches && (operation == "http.req" || operation == "http.send")) return fetch;
  return std::nullopt;
}

std::optional<TurnCall> turn_call_of(const vm::HostCall& call, std::string_view operation, const NodeCalls& terms) {
  const std::optional<TurnCall::Kind> kind = kind_of_turn_call(operation, terms);
  if (!kind) return std::nullopt;
  TurnCall made{.kind = *kind, .operation = std::string(operation), .terms = terms};
  for (std::uint32_t i = 0; i < call.arg_count; ++i) {
    const data::Datum argument = vm::read(call.types[i], call.args[i]);
    if (argument.kind == data::DatumKind::text) {
      made.texts.emplace_back(argument.text.view());
    } else if (*kind == TurnCall::Kind::find_links) {
      for (const data::Datum& field : argument.items) made.texts.emplace_back(field.text.view());
    } else if (*kind != TurnCall::Kind::fetch || !read_plain_get(argument, made)) {
      return std::nullopt;
    }
  }
  return made;
}

}  // namespace m31::runtime
