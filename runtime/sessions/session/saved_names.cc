#include "runtime/sessions/session/saved_names.h"

#include <fmt/format.h>
#include <xxhash.h>

#include "kernel/checker/numbered_results.h"
#include "kernel/data/codec.h"
#include "kernel/data/conformance.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/look.h"
#include "kernel/vm/message.h"
#include "kernel/vm/saved_state.h"
#include "runtime/cluster/wire/value_codec.h"

namespace m31::runtime {
namespace {

// Smaller plain values are saved in both forms, because only the serial one keeps the columns of an empty table.
constexpr std::size_t both_forms_bytes_max = std::size_t{1} << 20;
// Showing a large value should not save it again, as `_` and as a numbered result.
constexpr std::size_t saved_result_bytes_max = std::size_t{8} << 20;

// This is a stored format.
struct NameRow {
  std::string name, code;
  const types::Type* type = nullptr;
  std::uint64_t scalar = 0;
  std::string plain;  // encode_value's
  std::string state;  // a SavedState, for the same build
  std::string lost;   // It says what the value held, if that could not be saved.
  auto fields() { return std::tie(name, code, type, scalar, plain, state, lost); }
};

RowKey key_of_name(std::string_view name) { return {RowKind::name, XXH3_64bits(name.data(), name.size())}; }
bool is_result(std::string_view name, std::string_view code) { return name == "_" || !code.empty(); }

bool is_too_large_for_result(vm::Slot value) {
  vm::ValueSize size;
  return !vm::add_size(value, saved_result_bytes_max, size) || size.shared_bytes > saved_result_bytes_max;
}

NameRow row_of_name(const NamedValue& named, StateWriter& writer, bool& has_handles) {
  NameRow row{std::string(named.name), std::string(named.code), named.type};
  if (!named.type->is_ref || !named.value) {
    row.scalar = named.value;
    return row;
  }
  if (is_result(named.name, named.code) && is_too_large_for_result(named.value)) {
    row.lost = "too much";
    return row;
  }
  try {
    if (vm::is_plain_tree(named.value, saved_bytes_max)) row.plain = encode_value(vm::read(named.type, named.value));
  } catch (const std::bad_alloc&) {
    row.plain.clear();  // The serial form takes less memory to make.
  }
  if (row.plain.size() > both_forms_bytes_max) return row;
  const SavingResult state = writer.write({&named.value, 1});
  has_handles = state && !state->handles.empty();
  if (state && !state->holds_stream())
    row.state = codec::encode(*state);
  else
    row.lost = state ? "a stream" : state.error();
  return row;
}

// Sets `value`, and returns the fibril in whose heap that is, or null.
OwnedState read_name(const NameRow& row, StateReader* reader, vm::Slot& value) {
  value = row.scalar;
  if (row.plain.empty() && row.state.empty()) return OwnedState(vm::make_holder());
  if (const auto state = reader ? codec::decode<SavedState>(row.state) : std::nullopt) {
    OwnedState holder = reader->read(*state);
    if (holder) value = vm::list_at(vm::result(*holder), 0);
    return holder;
  }
  data::Datum plain;
  if (!ValueReader(row.plain).read(plain) || !data::conforms(row.type, plain)) return nullptr;
  OwnedState holder(vm::make_holder());
  value = vm::build(vm::heap_of(*holder), row.type, plain);
  return holder;
}

// Does the same for a row of another build, whose value is converted to `type`.
OwnedState read_name_as(const NameRow& row, const types::Type* type, vm::Slot& value) {
  OwnedState holder = type ? read_name(row, nullptr, value) : nullptr;
  if (!holder || type == row.type) return holder;
  data::Datum converted;
  if (!vm::convert(row.type, vm::read(row.type, value), type, converted)) return nullptr;
  value = vm::build(vm::heap_of(*holder), type, converted);
  return holder;
}

}  // namespace

std::vector<std::string> SavedNames::write_changes(StateWriter& writer, Rows& rows) {
  std::vector<std::string> warnings, index;
  auto before = std::exchange(saved_, {});
  bool has_other_names = !unrestored_.empty();
  for (const RowKey& key : std::exchange(unrestored_, {})) rows[key].clear();
  globals_.each_value([&](const NamedValue& named) {
    const std::string name(named.name);
    Saved& now = saved_[name] = {named.version, named.read_version, !named.code.empty()};
    if (!is_result(name, named.code)) index.push_back(name);
    const auto old = before.extract(name);
    has_other_names |= !old;
    now.has_handles = old && old.mapped().has_handles;
    if (old && old.mapped().version == now.version && old.mapped().is_result == now.is_result &&
        (!now.has_handles || old.mapped().read_version == now.read_version))
      return;
    const NameRow row = row_of_name(named, writer, now.has_handles);
    rows[key_of_name(name)] = codec::encode(row);
    if (row.lost.empty() || is_result(name, named.code) || (old && old.mapped().version == now.version)) return;
    warnings.push_back("`" + name + "` holds " + row.lost + ", so it would not survive a restart of the session");
  });
  for (const auto& [name, old] : before) rows[key_of_name(name)].clear();
  if (has_other_names || !before.empty()) rows[{RowKind::index}] = codec::encode(index);
  return warnings;
}

std::vector<std::string> SavedNames::restore(const Rows& rows, StateReader* reader,
                                             const std::map<std::string, const types::Type*>& retyped) {
  std::map<std::string, std::string> lost;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::index))
    for (std::string& name : codec::decode<std::vector<std::string>>(bytes).value_or(std::vector<std::string>()))
      lost[std::move(name)] = "its saved value is damaged";
  std::vector<NameRow> all;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::name)) {
    auto row = codec::decode<NameRow>(bytes);
    row && row->type ? all.push_back(std::move(*row)) : unrestored_.push_back(key);
  }
  std::ranges::stable_sort(all, {}, [](const NameRow& row) { return types::result_number(row.name); });
  std::set<std::string_view> with_handles;
  for (const NameRow& row : all) {
    vm::Slot value = 0;
    const bool is_retyped = retyped.contains(row.name);
    // The same build has saved the converted value.
    const types::Type* const type = is_retyped && !reader ? retyped.at(row.name) : row.type;
    OwnedState holder = !row.lost.empty() ? nullptr
                        : reader          ? read_name(row, reader, value)
                                          : read_name_as(row, type, value);
    lost.erase(row.name);
    if (holder) {
      if (vm::holds_handles(*holder)) with_handles.insert(row.name);
      globals_.restore({.name = row.name, .type = type, .value = value, .code = row.code}, std::move(holder));
      continue;
    }
    unrestored_.push_back(key_of_name(row.name));
    if (is_result(row.name, row.code)) continue;
    lost[row.name] = is_retyped         ? "its type has changed"
                     : row.lost.empty() ? "it is not plain data"
                                        : "it held " + row.lost;
  }
  // The serial form of another build has to be replaced.
  globals_.each_value([&](const NamedValue& named) {
    saved_[std::string(named.name)] = {reader ? named.version : 0, named.read_version, !named.code.empty(),
                                       with_handles.contains(named.name)};
  });
  std::vector<std::string> listed;
  listed.reserve(lost.size());
  for (const auto& [name, why] : lost) {
    listed.push_back(fmt::format("{} ({})", name, why));
    unrestored_.push_back(key_of_name(name));  // Even if its row is gone, the index has to forget it.
  }
  return listed;
}

}  // namespace m31::runtime
