// The native functions behind `host.save`, `fs.save` and `withKeys` (share/m31/table_saving.m31).
#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "kernel/base/utf8.h"
#include "kernel/data/codec.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/dataflow/part_files/exchanged_save.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/formats/derived_columns.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/formats/saving/saver.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/ops.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/folder_keys.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {
namespace {

// The fields of rows._Saving.
enum SavingField : std::uint8_t {
  function_field,
  path_field,
  format_field,
  spreadsheet_field,
  keys_field,
  parts_field,
  is_map_field
};

data::FormulaGuard guard_of_saving(vm::Slot saving) {
  const vm::Held given = vm::held(vm::field_slot(saving, spreadsheet_field));
  return data::formula_guard_of(given.type->kind == types::TypeKind::boolean, given.value != 0);
}

formats::SaveFormat format_for(std::string_view path, std::string_view named, bool is_for_spreadsheet,
                               const types::Type* row) {
  const formats::FileKind kind = formats::FileKind::of(named.empty() ? path : "." + std::string(named));
  if (!named.empty() && named != "lines" && (kind.format == formats::SaveFormat::lines || named.contains('.')))
    throw formats::UnsavableRow{
        fmt::format(R"(there is no format `{}`; use "lines", "csv", "tsv", "jsonl", "json" or "parquet")", named)};
  if (named.empty() && words::lower(path).ends_with(".xlsx"))
    throw formats::UnsavableRow{"a workbook cannot be written row by row; use `host.write(path, toXlsx(rows))`"};
  if (kind.format == formats::SaveFormat::parquet &&
      formats::FileKind::of(path).compression != data::FileCompression::none)
    throw formats::UnsavableRow{
        "a Parquet file is compressed inside, and could not be read in another wrapping; end its name in .parquet"};
  if (is_for_spreadsheet && !formats::is_table_format(kind.format))
    throw formats::UnsavableRow{
        "`spreadsheet: True` only applies to CSV and TSV; end the name of the file in .csv or .tsv"};
  // Strings are usually the lines of another file in that format.
  const bool are_lines = row->kind == types::TypeKind::string && named.empty() && !is_for_spreadsheet;
  return are_lines && kind.format != formats::SaveFormat::parquet ? formats::SaveFormat::lines : kind.format;
}

// args: a rows._Saving, an empty list of rows, and an empty list of keys.
NativeStatus start_saving(NativeCall& call) {
  const auto field = [&](SavingField which) { return vm::field_slot(call.args[0], which); };
  const std::string_view path = vm::text_of(field(path_field));
  const std::string name = fmt::format("{}{}{}", vm::text_of(field(function_field)), path.empty() ? "" : ": ", path);
  std::vector<std::string> names(vm::list_count(field(keys_field)));
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = vm::text_of(vm::list_at(field(keys_field), i));
  try {
    const data::FormulaGuard guard = guard_of_saving(call.args[0]);
    const bool is_for_spreadsheet = guard == data::FormulaGuard::wide;
    const formats::SaveFormat format =
        vm::text_of(field(function_field)) == "db.save"
            ? formats::SaveFormat::database
            : format_for(path, vm::text_of(field(format_field)), is_for_spreadsheet, call.types[1]->args[0]);
    formats::RowEncoder encoder(format, guard, formats::RowKeys(std::move(names), call.types[2]->args[0]));
    if (field(is_map_field) != 0) encoder.name_entries();
    const bool is_in_mapper = dynamic_cast<Mapper*>(call.fibril.host) != nullptr;
    auto* const saver = new formats::Saver(name, is_in_mapper, std::move(encoder));
    saver->expects_json_lines = format == formats::SaveFormat::lines && vm::text_of(field(format_field)).empty() &&
                                formats::is_json_format(formats::FileKind::of(path).format);
    return done(call, vm::make_handle(call.heap, saver));
  } catch (const formats::UnsavableRow& refusal) {
    return call.raise(ErrorKind::value_error, name + ": " + refusal.reason);
  }
}

// The first argument is a list of one Saver. The result says whether it is time to write a part.
template <class Change>
NativeStatus change_saver(NativeCall& call, Change change) {
  formats::Saver& saver = *words::native_object<formats::Saver>(call.args[0]);
  const std::size_t before = saver.encoder.size_bytes();
  try {
    change(saver.encoder);
  } catch (const formats::UnsavableRow& refusal) {
    return call.raise(ErrorKind::value_error, saver.name + ": " + refusal.reason);
  }
  words::spent(call, saver.encoder.size_bytes() - before);
  if (saver.is_in_mapper && saver.encoder.size_bytes() > Mapper::items_bytes_max)
    return call.raise(ErrorKind::limit_exceeded, "only the owner can write this split");
  return done(call, !saver.is_in_mapper && saver.encoder.is_full());
}

constexpr char array_as_row[] =
    "an item is a whole list of objects, such as a JSON array, so it is not a row of a table; add `| flatten` to get a "
    "row for each object";

// args: an Any that is written as a row.
NativeStatus check_written_row(NativeCall& call) {
  return formats::is_array_of_objects(call.args[0]) ? call.raise(ErrorKind::value_error, array_as_row) : done(call, 0);
}

// The line may come from the middle of an indented document, so only its start can be checked.
void check_line_of_json(std::string_view line) {
  constexpr std::string_view starts[] = {"true", "false", "null", "NaN", "Infinity"};
  line.remove_prefix(std::min(line.find_first_not_of(" \t\r\n{}[],:"), line.size()));
  if (line.empty() || std::string_view("\"-0123456789").contains(line[0])) return;
  if (std::ranges::any_of(starts, [&](std::string_view start) { return line.starts_with(start); })) return;
  throw formats::UnsavableRow{R"(strings are saved as lines, but these are not JSON; pass `format: "json"` or )"
                              R"(`format: "jsonl"` to encode them, or `format: "lines"` to keep them as they are)"};
}

// args: the saver, a row, and its key.
NativeStatus save_row(NativeCall& call) {
  const bool expects_json = words::native_object<formats::Saver>(call.args[0])->expects_json_lines;
  return change_saver(call, [&](formats::RowEncoder& encoder) {
    if (expects_json) check_line_of_json(vm::text_of(call.args[1]));
    if (encoder.has_columns() && vm::is_boxed(call.types[1]) && formats::is_array_of_objects(call.args[1]))
      throw formats::UnsavableRow{array_as_row};
    encoder.add({call.types[1], call.args[1]}, {call.types[2], call.args[2]});
  });
}

// The next three are for a typed loop (kernel/code/typed/packing_operator.cc). args: the saver, and the first row.
NativeStatus expect_saved_columns(NativeCall& call) {
  bool takes_columns = false;
  const NativeStatus status = change_saver(call, [&](formats::RowEncoder& encoder) {
    takes_columns = encoder.expect_columns({call.types[1], call.args[1]});
  });
  return status == NativeStatus::done ? done(call, takes_columns) : status;
}

// args: the saver, a field, its values (var), and the boxes for those that are odd (var). It empties both lists.
NativeStatus save_computed_values(NativeCall& call) {
  const types::Type* const type = call.types[2]->args[0];
  return change_saver(call, [&](formats::RowEncoder& encoder) {
    std::span<const Slot> boxes = take_all(call.args[3]);
    for (std::size_t row = 0; const Slot value : take_all(call.args[2])) {
      const bool is_odd = !boxes.empty() && code::is_odd_word(value, type);
      encoder.add_cell(call.args[1], row++,
                       is_odd ? vm::Held{call.types[3]->args[0], boxes[0]} : vm::Held{type, value});
      boxes = boxes.subspan(is_odd ? 1 : 0);
    }
  });
}

// args: the saver, a block, the rows that it has taken from that (var), and for each field its number in the block, or
// -1.
NativeStatus save_block(NativeCall& call) {
  const words::ColumnBlock& block = *std::bit_cast<const words::ColumnBlock*>(call.args[1]);
  const std::span<const Slot> taken = take_all(call.args[2]);
  const std::vector<Slot> rows(taken.begin(), taken.end());
  return change_saver(call, [&](formats::RowEncoder& encoder) {
    for (std::size_t field = 0; field < vm::list_count(call.args[3]); ++field)
      if (const Slot source = vm::list_at(call.args[3], field); source != SIZE_MAX)
        encoder.add_cells(field, block, source, rows, call.heap);
    encoder.end_rows(rows.size());
  });
}

// args: the saver, and what `save.take` has returned in a mapper.
NativeStatus save_mapped_part(NativeCall& call) {
  const auto part = codec::decode<formats::SavedPart>(vm::text_of(call.args[1]));
  if (!part) return call.raise(ErrorKind::io_error, "an agent returned rows that cannot be decoded");
  return change_saver(call, [&](formats::RowEncoder& encoder) { encoder.add(*part); });
}

// args: the saver, and a list whose type or whose mark may say the columns.
NativeStatus save_columns(NativeCall& call) {
  const types::Type* row = call.types[1]->args[0];
  if (row->kind == types::TypeKind::any) row = vm::row_type_of_empty(call.args[1]);
  return change_saver(call, [&](formats::RowEncoder& encoder) {
    if (row) encoder.add_columns(row);
    if (const std::string renamed = encoder.about_renamed_column(); !renamed.empty()) vm::warn(call.fibril, renamed);
  });
}

// args: the saver, and the Type of a record or the stream of a reader.
NativeStatus declare_saved_types(NativeCall& call) {
  const types::Type* record = call.types[1]->args[0];
  if (call.types[1]->kind == types::TypeKind::stream) {
    const words::RowStream* const reader = formats::DerivedColumns::reader_of(call.args[1]);
    record = reader ? reader->declared_type() : nullptr;
    if (const auto* const derived = words::native_object<formats::DerivedColumns>(call.args[1]))
      record = derived->mapped(record);
  }
  return record ? change_saver(call, [&](formats::RowEncoder& encoder) { encoder.declare_types(record); })
                : done(call, 0);
}

NativeStatus take_saved_part(NativeCall& call) {
  formats::RowEncoder& encoder = words::native_object<formats::Saver>(call.args[0])->encoder;
  if (auto* const mapper = dynamic_cast<Mapper*>(call.fibril.host); mapper && mapper->leaves_parcel()) {
    const std::string left = mapper->leave_parcel(take_parcel_of_rows(encoder));
    if (std::string_view parcel = parcel_of_part(left), part; data::read_sized(parcel, part))
      return words::done_with_bytes(call, std::string(part));
  }
  return words::done_with_bytes(call, encoder.take_part());
}

NativeStatus take_saved_text(NativeCall& call) {
  return done(call,
              vm::make_string(call.heap, words::native_object<formats::Saver>(call.args[0])->encoder.take_text()));
}

// args: a rows._Saving. Returns whether it saves strings as the lines of one file.
NativeStatus saves_lines(NativeCall& call) {
  const auto field = [&](SavingField which) { return vm::field_slot(call.args[0], which); };
  const std::string_view named = vm::text_of(field(format_field));
  const bool is_parquet = formats::FileKind::of(vm::text_of(field(path_field))).format == formats::SaveFormat::parquet;
  return done(call, named.empty() && !is_parquet && guard_of_saving(call.args[0]) != data::FormulaGuard::wide &&
                        !field(parts_field) && vm::list_count(field(keys_field)) == 0);
}

// args: a string. Returns a part that has exactly these bytes.
NativeStatus part_of_bytes(NativeCall& call) {
  return words::done_with_bytes(call,
                                codec::encode(formats::SavedPart{.sections = {{.text = vm::text_of(call.args[0])}}}));
}

// args: a reader's stream, and a row in an Any. Returns a record of the keys in the path of its file for which the row
// has no column.
NativeStatus keys_in_path(NativeCall& call) {
  auto* const reader = words::native_object<words::RowStream>(call.args[0]);
  std::vector<data::FolderKey> keys = data::folder_keys_of(reader ? reader->file_name() : "");
  const data::FolderKinds* const kinds = reader ? reader->texts().source().folder_kinds() : nullptr;
  if (const vm::Held row = vm::held(call.args[1]); formats::has_named_fields(row))
    formats::each_field(row, [&](std::string_view name, vm::Held) {
      std::erase_if(keys, [&](const data::FolderKey& key) { return key.name == name; });
    });
  std::vector<std::string> names;
  std::vector<words::Cell> cells;
  for (const data::FolderKey& key : keys) {
    names.push_back(key.name);
    cells.push_back(words::cell_of_key(key, kinds));
  }
  const words::RowShape shape = words::RowShape::of_cells(names);
  return done(call, vm::make_box(call.heap, shape.type()->id, shape.make(call.heap, cells), true));
}

constexpr vm::NativeEntry saving_entries[] = {{"save.start", start_saving},
                                              {"save.row", save_row},
                                              {"save.expect", expect_saved_columns},
                                              {"save.addValues", save_computed_values, 0, 0b1100},
                                              {"save.addBlock", save_block, 0, 0b100},
                                              {"save.part", save_mapped_part},
                                              {"save.columns", save_columns},
                                              {"save.take", take_saved_part},
                                              {"save.text", take_saved_text},
                                              {"rows.folderKeys", keys_in_path},
                                              {"save.isLines", saves_lines},
                                              {"save.bytes", part_of_bytes},
                                              {"save.types", declare_saved_types},
                                              {"rows.check", check_written_row}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable saving_natives;
const NativeTable saving_natives = dataflow::saving_entries;
}  // namespace m31::vm
