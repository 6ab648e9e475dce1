#include "runtime/execution/fibrils/host_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/row_query.h"
#include "kernel/vm/look.h"
#include "kernel/vm/ops.h"
#include "runtime/drivers/publish/formats.h"
#include "runtime/drivers/sh/program_handle.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/execution/inspect/census.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/inspect/row_values.h"

namespace m31::runtime {
namespace {

using data::Datum;
using vm::HostCall;
using vm::HostStatus;

Datum alias_row(const Aliases::Row& row) {
  return Datum::of_items({Datum::of_text("/name/" + data::percent_encoded(row.name)), Datum::of_text(row.name),
                          Datum::of_text(row.type), Datum::of_text(row.target)});
}

HostStatus set_alias(HostCall& call, Aliases& aliases, const std::string& name) {
  if (name.empty() || name.size() > Aliases::name_bytes_max)
    return call.raise(ErrorKind::value_error,
                      fmt::format("net.alias: a name must have from 1 to {} bytes", Aliases::name_bytes_max));
  const FibrilRecord& fibril = record_of(call.fibril);
  // The value may hold its own sandbox, which the session then has to release.
  if (fibril.sandbox) fibril.part->session->keep_until_end(*fibril.sandbox);
  if (!aliases.set(name, vm::heap_of(call.fibril), call.args[1], code_of(call.args[2])))
    return call.raise(
        ErrorKind::limit_exceeded,
        fmt::format("net.alias: there are {} aliases already; remove some with net.unalias", Aliases::count_max));
  return call.answer(0);
}

HostStatus select_rows_for(HostCall& call) {
  Datum value = vm::read(call.types[0], call.args[0]);
  auto page = data::select_rows({call.types[0], &value}, data::read_query_pairs(vm::text_of(call.args[1])));
  if (!page) return call.raise(ErrorKind::bad_data, page.error());
  Datum next;
  if (std::optional<data::RowPage>& rows = *page) {
    value.items[0] = std::move(rows->rows);
    if (rows->next) next = Datum::of_box(types::basic(types::TypeKind::string), Datum::of_text(*rows->next));
  }
  return return_value(call, Datum::of_items({std::move(value), std::move(next)}));
}

HostStatus format_value_for(HostCall& call) {
  data::QueryPairs pairs = data::read_query_pairs(vm::text_of(call.args[1]));
  const std::optional<data::TextFormat> format = data::take_format(pairs).value_or(std::nullopt);
  if (!format) return call.answer(call.args[0]);
  const Datum value = vm::read(call.types[0], call.args[0]);
  const auto text = publish::value_text({call.types[0], &value}, *format);
  if (!text) return call.raise(ErrorKind::value_error, text.error());
  return return_value(call, Datum::of_box(types::basic(types::TypeKind::string), Datum::of_text(*text)));
}

bool is_held_on(Processor& processor, Census& census, bool is_program, std::uint64_t identity) {
  const Scope& scope = census.scope();
  bool is_found = false;
  const auto look_in = [&](vm::Fibril& fibril) {
    vm::visit_handles(fibril, [&](vm::HostObject* object) {
      // A program has the role of a stream, because it cannot leave its node either. The two are numbered separately.
      is_found |= object->role() == static_cast<std::uint8_t>(vm::HandleRole::stream) &&
                  object->identity() == identity && (dynamic_cast<ProgramHandle*>(object) != nullptr) == is_program;
    });
  };
  for (FibrilRecord* const fibril : census.new_fibrils_of(processor)) {
    if (fibril->is_detached || fibril->state == FibrilState::ending) continue;
    vm::collect(vm::heap_of(*fibril->vm));
    look_in(*fibril->vm);
  }
  if (scope.session->home == &processor && !scope.sandbox && scope.session->kept)
    scope.session->kept->each_kept(look_in);
  return is_found;
}

}  // namespace

std::optional<HostStatus> name_operation(HostCall& call, std::string_view operation) {
  const FibrilRecord& fibril = record_of(call.fibril);
  SessionState& session = *fibril.part->session;
  Aliases& aliases = fibril.sandbox ? fibril.sandbox->aliases() : session.aliases;
  const auto name = [&] { return std::string(vm::text_of(call.args[0])); };
  if (operation == "net.incarnation")
    return return_value(call, Datum::of_text(fmt::format("{:08x}", session.incarnation_high >> 32)));
  if (operation == "net.cell")
    return return_value(call,
                        Datum::of_items({Datum::of_text(fibril.cell->id), Datum::of_int(fibril.cell->generation)}));
  if (operation == "net.select") return select_rows_for(call);
  if (operation == "net.format") return format_value_for(call);
  if (operation == "net.alias") return set_alias(call, aliases, name());
  if (operation == "net.unalias") return return_value(call, Datum::of_bool(aliases.remove(name())));
  if (operation == "net.aliases") {
    Datum rows = Datum::of_items({});
    std::ranges::transform(aliases.rows(), std::back_inserter(rows.items), alias_row);
    return return_value(call, rows);
  }
  if (operation != "net.lookup" && operation != "net.aliased") return std::nullopt;
  const std::string alias = name();
  const bool only_data = operation == "net.aliased";
  const auto row = aliases.row(alias);
  if (only_data && row && !row->is_data && !row->target.empty())
    return return_value(call, Datum::of_box(types::basic(types::TypeKind::string), Datum::of_text(row->target)));
  if (only_data && row && !row->is_data) {
    constexpr std::array<std::string_view, 4> names{"uri", "name", "type", "target"};
    const types::Type* const text = types::basic(types::TypeKind::string);
    return return_value(call,
                        Datum::of_box(types::record_of(names, std::array{text, text, text, text}), alias_row(*row)));
  }
  const auto value = aliases.copy(alias, vm::heap_of(call.fibril), only_data);
  if (!value && alias.starts_with("/service/"))
    return call.raise(
        ErrorKind::not_found,
        fmt::format("there is no alias `{}`, and a service is looked up as a Service[Question, Answer]", alias));
  if (!value)
    return call.raise(ErrorKind::not_found, fmt::format("there is no alias `{}`{}; net.get(\"/name\") lists them",
                                                        alias, fibril.sandbox ? " in this sandbox" : ""));
  return call.answer(*value);
}

std::string_view refusal_of_network(const Sandbox* sandbox, std::string_view operation) {
  if (!sandbox) return {};
  if (operation.starts_with("net."))
    return "only the owner of the session can start or control a server, not code in a sandbox";
  if (operation == "service.open" || operation == "service.stop" || operation == "service.take")
    return "only the owner of the session can start or stop a service, not code in a sandbox";
  return sandbox->only_limits() ? ""
                                : "code in a sandbox cannot use services, which would see the key of this machine: "
                                  "grant it a function that makes the call, or use POST for a published function";
}

HostStatus ask_whether_existed(Processor& here, HostCall& call) {
  const std::string kind(vm::text_of(call.args[0]));
  const std::uint64_t number = call.args[1];
  if (kind == "sandbox") return return_value(call, Datum::of_bool(Sandbox::was_made(number)));
  FibrilRecord& asker = record_of(call.fibril);
  const Scope scope{asker.part->session, asker.sandbox ? hold(*asker.sandbox) : nullptr, asker.id};
  const auto pending = here.open_call(asker, FibrilState::calling);
  take_census<int>(
      here, std::make_shared<Census>(scope),
      [kind, number](Processor& processor, Census& census) -> int {
        if (kind == "chan") return processor.has_made_channel(number);
        return is_held_on(processor, census, kind != "stream", number);
      },
      [&here, pending](const std::vector<int>& answers) {
        here.on_reply(*pending, Datum::of_bool(std::ranges::count(answers, 1) > 0));
      });
  return HostStatus::blocked;
}

}  // namespace m31::runtime
