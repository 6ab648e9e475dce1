#include "runtime/sessions/session/saved_cells.h"

#include <xxhash.h>

#include "kernel/data/codec.h"

namespace m31::runtime {
namespace {

// This is a stored format.
struct SourceRow {
  struct Defined {
    std::string name;
    std::uint64_t type_hash = 0;
    bool operator==(const Defined&) const = default;
    auto fields() { return std::tie(name, type_hash); }
  };
  std::string exported;
  std::vector<Defined> defined;
  std::uint32_t generation = 0;
  auto fields() { return std::tie(exported, defined, generation); }
};

struct CellRow {
  struct Global {
    std::string name;
    const types::Type* type = nullptr;
    auto fields() { return std::tie(name, type); }
  };
  std::string name;
  std::vector<Global> globals;  // Only release 0.4.0 fills this.
  std::string id;
  auto fields() { return std::tie(name, globals, id); }
};

// The rows of release 0.6.0 end before the id.
CellRow decode_cell(const std::string& bytes) {
  return codec::decode<CellRow>(bytes)
      .or_else([&] { return codec::decode<CellRow>(bytes + codec::encode(std::string())); })
      .value_or(CellRow());
}

std::vector<SourceRow::Defined> defined_by(const types::Checked& checked) {
  std::vector<SourceRow::Defined> all;
  for (const auto& [symbol, type, has_mark] : checked.defined) {
    const std::string encoded = types::encode_type(type);
    all.push_back({std::string(symbol), XXH3_64bits(encoded.data(), encoded.size())});
  }
  return all;
}

}  // namespace

// `add` appends the last field.
std::string SavedCells::row_of(std::string exported, const types::Checked& checked) {
  exported = codec::encode(exported);
  return exported += codec::encode(defined_by(checked));
}

void SavedCells::add(std::string row, std::uint32_t generation) {
  codec::write(generation, row);
  added_[{RowKind::source, sources_++}] = std::move(row);
}

void SavedCells::note_unfinished(const types::Unfinished& unfinished) {
  added_[{RowKind::unfinished, sources_ - 1}] = codec::encode(unfinished);
}

void SavedCells::write_changes(Rows& rows) {
  rows.merge(added_);
  for (; saved_cells_ < session_.cells.size(); ++saved_cells_) {
    const Cell& cell = *session_.cells[saved_cells_];
    rows[{RowKind::cell, cell.generation}] = codec::encode(CellRow{.name = cell.name, .id = cell.id});
  }
}

std::expected<SavedCells::Restored, std::string> SavedCells::restore(const Rows& rows, SessionCode& code,
                                                                     bool is_last_running) {
  Restored restored;
  std::map<std::string, const types::Type*> types_now, types_before;
  std::uint32_t generation = 0;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::source)) {
    const auto row = codec::decode<SourceRow>(bytes);
    if (!row) return std::unexpected("cell " + std::to_string(key.id + 1) + " is malformed");
    auto checked = code.import_cell(row->exported);
    if (!checked) return std::unexpected("cell " + std::to_string(key.id + 1) + " is refused: " + checked.error());
    const std::vector<SourceRow::Defined> now = defined_by(*checked);
    for (const SourceRow::Defined& before : row->defined)
      if (std::ranges::find(now, before) == now.end()) restored.retyped[before.name];
    types::Unfinished unfinished;
    if (const auto end = rows.find({RowKind::unfinished, key.id}); end != rows.end()) {
      unfinished = codec::decode<types::Unfinished>(end->second).value_or(unfinished);
      code.take_back(unfinished);
    }
    types_before.clear();
    if (checked->undoes) types_now.clear();
    for (const auto& [symbol, type, has_mark] : checked->defined)
      if (const std::string name(symbol); !std::ranges::count(unfinished.unassigned, name))
        types_before[name] = std::exchange(types_now[name], type);
    if (row->generation > 0) restored.that_ran[row->generation] = checked->cell;
    generation = std::max(generation, row->generation);
    restored.last = std::move(*checked);
    sources_ = key.id + 1;
  }
  // The values are saved when a cell ends.
  for (auto& [name, type] : restored.retyped)
    type = is_last_running && types_before.contains(name) ? types_before[name] : types_now[name];
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::cell)) {
    const CellRow row = decode_cell(bytes);
    Cell& cell = *session_.cells.emplace_back(std::make_unique<Cell>());
    cell.generation = static_cast<std::uint32_t>(key.id);
    cell.name = row.name;
    cell.id = row.id;
    generation = std::max(generation, cell.generation);
  }
  session_.generation = generation;
  saved_cells_ = session_.cells.size();
  return restored;
}

}  // namespace m31::runtime
