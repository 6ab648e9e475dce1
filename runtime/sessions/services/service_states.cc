#include "runtime/sessions/services/service_states.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <new>
#include <span>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/data/conformance.h"
#include "kernel/vm/saved_state.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/services/messages.h"
#include "runtime/sessions/services/old_state.h"

namespace m31::runtime::services {
namespace {

using Form = ServiceState::Form;

constexpr const char* not_plain_data = "it is not plain data, or is too large";

Failure lost_state(const ServiceState& state, std::string_view why) {
  return {ErrorKind::bad_data,
          fmt::format("the state of {}{} cannot be carried over, because {}", uri_prefix, state.name, why)};
}

std::string spelt_out(const types::Type* type) { return description_of(type).value_or(types::show(type)); }

Reply value_of_state(const ServiceState& state, const types::Type* type) {
  if (state.form == Form::lost) return std::unexpected(lost_state(state, state.bytes));
  data::Datum value;
  if (!state.type || !ValueReader(state.bytes).read(value) || !data::conforms(state.type, value))
    return std::unexpected(lost_state(state, "it is damaged"));
  if (state.type == type) return value;
  // A type that has been declared again is another type, but it has the same compact form.
  if (const auto wanted = description_of(type); wanted && *wanted == spelt_out(state.type)) {
    std::string compact;
    data::encode(state.type, value, compact);
    std::string_view rest = compact;
    if (auto same = data::decode(type, rest, SIZE_MAX)) return std::move(*same);
  }
  return std::unexpected(Failure{
      ErrorKind::type_error,
      fmt::format("the state of {}{} has the type {}, not {}: pass a function from the one to the other as `convert`",
                  uri_prefix, state.name, spelt_out(state.type), spelt_out(type))});
}

// The bits of a value fit all types of its shape, so they are only accepted if the session's code leaves one type.
void recover_old_state(ServiceState& state, std::string_view row, std::span<const types::Type* const> candidates) {
  for (const types::Type* type : candidates) {
    const auto value = state_in_old_fibril(row, type);
    if (!value) continue;
    if (state.type && spelt_out(state.type) != spelt_out(type)) {
      state.form = Form::lost;
      state.bytes = fmt::format("release 0.5.0 has not saved which of the types {} and {} it has",
                                spelt_out(state.type), spelt_out(type));
      return;
    }
    state.form = Form::plain;
    state.type = type;
    state.bytes = encode_value(*value);
  }
}

ServiceState state_without_row(const Terms& terms, const Rows& rows, const CellsByGeneration& cells) {
  ServiceState state{.name = terms.offer.name, .fibril = terms.fibril};
  if (!terms.arguments.empty() && !terms.arguments.contains(',')) return state;
  state.form = Form::lost;
  state.bytes = "this build cannot read it";
  const auto fibril = rows.find({RowKind::fibril, terms.fibril});
  if (fibril == rows.end()) return state;
  if (const auto generation = generation_of_old_fibril(fibril->second))
    recover_old_state(state, fibril->second, possible_state_types(cells, terms, *generation));
  return state;
}

}  // namespace

void ServiceState::set(vm::HostCall& call, std::size_t argument) {
  const vm::Slot value = call.args[argument];
  type = call.types[argument];
  form = Form::plain;
  if (!type->is_ref || !value) {
    bytes = encode_value(vm::read(type, value));
  } else if (description_of(type) || vm::is_plain_tree(value, saved_bytes_max)) {
    // A type with a description has no handles, so its size can be checked later, once for many answers.
    copy.reset(vm::detach(vm::heap_of(call.fibril), value, true), vm::discard);
  } else {
    form = Form::lost;
    bytes = not_plain_data;
  }
}

void ServiceState::encode_copy() {
  if (!copy) return;
  try {
    const vm::Slot value = vm::value_in(*copy);
    if (!vm::is_plain_tree(value, saved_bytes_max)) form = Form::lost;
    bytes = form == Form::lost ? not_plain_data : encode_value(vm::read(type, value));
  } catch (const std::bad_alloc&) {
    form = Form::lost;
    bytes = "there was not enough memory to save it";
  }
  copy.reset();
}

std::string ServiceState::advice() const {
  if (form == Form::none) return "call `net.service` again";
  if (form == Form::lost) return "any state is lost, so call `net.service` without `resume`";
  return "its state is kept, so call `net.service` with `resume: True` or `convert`";
}

const ServiceState* ServiceStates::find(const std::string& name) const {
  const auto found = states_.find(name);
  return found == states_.end() ? nullptr : &found->second;
}

void ServiceStates::put(ServiceState state) {
  changed_.insert(state.name);
  ServiceState& place = states_[state.name];
  place = std::move(state);
}

void ServiceStates::remove(const std::string& name) {
  if (states_.erase(name) > 0) changed_.insert(name);
}

Reply ServiceStates::read(const std::string& name, const types::Type* type) {
  data::Datum list = data::Datum::of_items({});
  const auto found = states_.find(name);
  if (found == states_.end() || found->second.form == Form::none) return list;
  found->second.encode_copy();
  Reply value = value_of_state(found->second, type);
  if (!value) return value;
  list.items.push_back(std::move(*value));
  return list;
}

bool ServiceStates::reserve(const std::string& name, std::uint64_t successor) {
  const auto found = states_.find(name);
  if (found == states_.end()) return true;
  if (found->second.successor != 0) return found->second.successor == successor;
  found->second.successor = successor;
  changed_.insert(name);
  return true;
}

std::optional<std::string> ServiceStates::release(std::uint64_t successor) {
  for (auto& [name, state] : states_) {
    if (state.successor != successor) continue;
    state.successor = 0;
    changed_.insert(name);
    return name;
  }
  return std::nullopt;
}

void ServiceStates::release_all_without_row(const Rows& rows) {
  for (const auto& [name, state] : states_)
    if (state.successor != 0 && !rows.contains({RowKind::fibril, state.successor})) release(state.successor);
}

void ServiceStates::write_changes(Rows& rows) {
  for (const std::string& name : std::exchange(changed_, {})) {
    const auto found = states_.find(name);
    if (found != states_.end()) found->second.encode_copy();
    rows[{RowKind::service_state, XXH3_64bits(name.data(), name.size())}] =
        found == states_.end() ? "" : codec::encode(found->second);
  }
}

void ServiceStates::restore(const Rows& rows, const std::vector<Terms>& running, const CellsByGeneration& cells) {
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::service_state))
    if (auto state = codec::decode<ServiceState>(bytes)) put(std::move(*state));
  changed_.clear();
  for (const Terms& terms : running)
    if (const ServiceState* const state = find(terms.offer.name); !state || state->fibril != terms.fibril)
      put(state_without_row(terms, rows, cells));
}

}  // namespace m31::runtime::services
