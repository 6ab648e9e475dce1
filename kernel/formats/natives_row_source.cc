// What the reader behind a stream of rows knows: its columns and its file. It is found through the functions of the
// library that leave rows out but change none, so that `csv | filter(..)` has columns even if no row passes.
#include "kernel/code/flows/flow_roles.h"
#include "kernel/data/column_names.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/formats/derived_columns.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"

namespace m31::formats {
namespace {

// args: an empty list of Anys or of records.
NativeStatus columns_as_source(NativeCall& call) {
  const types::Type* const item = call.types[0]->args[0];
  auto* const columns = new DerivedColumns;
  columns->row = item->kind == types::TypeKind::record ? item : vm::row_type_of_empty(call.args[0]);
  return done(call, vm::make_handle(call.heap, columns));
}

// args: a Stream[Any] that has not been read. Returns the reader's stream, or another one if there is no reader.
// With a second argument, it also looks through stages that change columns, and may return a DerivedColumns.
NativeStatus row_source(NativeCall& call) {
  const bool may_change = call.arg_count > 1;
  Slot stream = call.args[0];
  code::RecordParts mapping;
  bool is_noted = false, may_stop = false, needs_note = false;
  for (vm::StreamStage stage; !words::native_object<words::RowStream>(stream); stream = stage.input) {
    stage = vm::stage_of(stream);
    const core::FnInstance* const function = may_change ? vm::unread_function_of(stream) : nullptr;
    const code::RecordParts parts = function ? code::parts_of_mapped_rows(*function) : code::RecordParts();
    if (!stage.input || (parts.empty() && !code::keeps_columns(stage.library_function, may_change))) break;
    // A stage that notes its columns has taken the earlier mappings into account.
    if (!is_noted) mapping = code::composed_parts(parts, mapping);
    is_noted |= parts.empty() && !code::keeps_columns(stage.library_function, false);
    may_stop |= stage.library_function.starts_with("take");
    needs_note |= is_noted && may_stop;
  }
  auto* const rows = words::native_object<words::RowStream>(stream);
  if (rows) rows->restore_fields(call.fibril);
  if (mapping.empty() && !needs_note && (rows || !is_noted)) {
    vm::share(stream);
    return done(call, stream);
  }
  auto* const columns = rows || !is_noted ? DerivedColumns::after(stream, mapping) : new DerivedColumns;
  columns->needs_note = needs_note;
  return done(call, vm::make_handle(call.heap, columns));
}

// args: a stream of which no item is wanted. If its stages only note their columns when they end, this makes their
// reader end at once, and returns True.
NativeStatus cut_off_reader(NativeCall& call) {
  Slot stream = call.args[0];
  bool is_noted = false;
  for (vm::StreamStage stage; !words::native_object<words::RowStream>(stream); stream = stage.input) {
    stage = vm::stage_of(stream);
    const core::FnInstance* const function = vm::unread_function_of(stream);
    if (!function) return done(call, 0);
    if (!code::parts_of_mapped_rows(*function).empty()) continue;
    if (!code::keeps_columns(stage.library_function, true)) return done(call, 0);
    is_noted |= !code::keeps_columns(stage.library_function, false);
  }
  auto* const rows = words::native_object<words::RowStream>(stream);
  rows->is_cut_off = is_noted && !rows->is_lent() && rows->use.taken == 0;
  // A collection may still hold a stage. Its next reader then gets an error, instead of no rows.
  for (Slot each = call.args[0]; rows->is_cut_off && each != stream; each = vm::stage_of(each).input) {
    vm::StreamUse& use = vm::as<vm::Handle>(each)->object->items()->use;
    use.taken = 1;
    use.is_continued = true;
  }
  return done(call, rows->is_cut_off);
}

// args: a source, and an empty list of tuples whose types are the code::RecordParts of a `map` after it.
NativeStatus mapped_source(NativeCall& call) {
  const code::RecordParts mapping(std::from_range, call.types[1]->args[0]->args);
  return done(call, vm::make_handle(call.heap, DerivedColumns::after(call.args[0], mapping)));
}

// args: a reader's stream. Returns an empty table with the columns that all of its rows have, which are read first
// if necessary, or None if they are not known.
NativeStatus source_columns(NativeCall& call) {
  auto* const rows = words::native_object<words::RowStream>(call.args[0]);
  const types::Type* row = nullptr;
  bool may_grow = true;
  if (rows)
    if (const NativeStatus status = rows->read_type(call, row, may_grow); status != NativeStatus::done) return status;
  if (!row || may_grow || rows->extended_type) return done(call, 0);
  const Slot empty = vm::make_empty_table(call.heap, row);
  return done(call, vm::make_box(call.heap, types::list_of(types::basic(types::TypeKind::any))->id, empty, true));
}

// Sets `row` to the type of the rows that a stream with this source has had, if that is known.
NativeStatus find_row_type(NativeCall& call, Slot source, const types::Type*& row) {
  const auto* const derived = words::native_object<DerivedColumns>(source);
  words::RowStream* const rows = DerivedColumns::reader_of(source);
  row = rows ? rows->extended_type : derived ? derived->row : nullptr;
  if (bool may_grow = true; rows && !row && !(derived && derived->needs_note))
    if (const NativeStatus status = rows->read_type(call, row, may_grow); status != NativeStatus::done) return status;
  if (derived) row = derived->mapped(row);
  return NativeStatus::done;
}

// args: a List[Any], and the source of the stream that it came from. Returns the list, with columns if it is empty.
NativeStatus rows_or_columns(NativeCall& call) {
  const types::Type* row = nullptr;
  if (vm::list_count(call.args[0]) == 0)
    if (const NativeStatus status = find_row_type(call, call.args[1], row); status != NativeStatus::done) return status;
  if (row) return done(call, vm::make_empty_table(call.heap, row));
  vm::share(call.args[0]);
  return done(call, call.args[0]);
}

// args: a reader's stream, and an Any with the columns that a later stage gives to its rows.
NativeStatus note_extended_row(NativeCall& call) {
  const types::Type* const row = vm::held(call.args[1]).type;
  if (words::RowStream* const rows = DerivedColumns::reader_of(call.args[0]);
      rows && row->kind == types::TypeKind::record)
    rows->extended_type = row;
  return done(call, 0);
}

// args: the source of a stage that has ended, after the mapping of that stage.
NativeStatus note_mapped_row(NativeCall& call) {
  const types::Type* row = nullptr;
  if (const NativeStatus status = find_row_type(call, call.args[0], row); status != NativeStatus::done) return status;
  if (words::RowStream* const rows = DerivedColumns::reader_of(call.args[0])) rows->extended_type = row;
  return done(call, 0);
}

// args: a reader's stream. Returns whether only a segment of its flow has ended, and not its input.
NativeStatus source_is_at_cut(NativeCall& call) {
  words::RowStream* const rows = DerivedColumns::reader_of(call.args[0]);
  const auto* const cuts = rows ? dynamic_cast<const words::CutSource*>(&rows->texts().source()) : nullptr;
  return done(call, cuts && cuts->cut() != words::CutSource::Cut::none);
}

// args: a reader's stream. Returns the file of the row that was read last, or "".
NativeStatus source_file(NativeCall& call) {
  if (const auto* const lines = words::native_object<words::TextStream>(call.args[0]))
    return done(call, vm::make_string(call.heap, lines->file_name()));
  auto* const rows = words::native_object<words::RowStream>(call.args[0]);
  return done(call, vm::make_string(call.heap, rows ? rows->file_name() : std::string_view()));
}

// args: the result of `files`. Returns the path and the size of each file.
NativeStatus inputs_of_lines(NativeCall& call) {
  const vm::InputSet& inputs = words::TextStream::behind(call.args[0])->source()->inputs();
  if (inputs.count() == 0) return call.raise(ErrorKind::io_error, "fs.import only stores regular files");
  std::vector<data::Datum> files(inputs.count());
  for (std::size_t i = 0; i < files.size(); ++i)
    files[i] = data::Datum::of_items(
        {data::Datum::of_text(inputs.name_of(i)), data::Datum::of_int(static_cast<std::int64_t>(inputs.bytes_of(i)))});
  return done(call, vm::build(call.heap, call.result_type, data::Datum::of_items(std::move(files))));
}

std::vector<std::string> fields_named_in(const NativeCall& call) {
  std::vector<std::string> names;
  for (std::uint32_t i = 1; i < call.arg_count; ++i) names.emplace_back(vm::text_of(call.args[i]));
  return names;
}

// args: a reader's stream, and the names of the fields that the program looks at (kernel/code/flows/used_fields.h).
template <void (words::RowStream::*read)(std::vector<std::string>)>
NativeStatus narrow_rows(NativeCall& call) {
  if (auto* const rows = words::native_object<words::RowStream>(call.args[0]); rows->begin_narrowing(call.fibril))
    (rows->*read)(fields_named_in(call));
  return done(call, call.args[0]);
}

// It has the same arguments, but the program also uses the rows as a whole.
NativeStatus expect_fields(NativeCall& call) {
  if (auto* const table = words::native_object<TableStream>(call.args[0])) table->expect_columns(fields_named_in(call));
  return done(call, call.args[0]);
}

// It has the same arguments, but the reader has to report what it would report for whole rows.
NativeStatus need_fields(NativeCall& call) {
  auto* const rows = words::native_object<words::RowStream>(call.args[0]);
  if (!rows->begin_narrowing(call.fibril)) return done(call, call.args[0]);
  std::vector<std::string> names = fields_named_in(call);
  if (!words::native_object<TableStream>(call.args[0])) names.emplace_back(data::columns_with_warnings);
  rows->read_sparse(std::move(names));
  return done(call, call.args[0]);
}

// args: any stream, and a list of names.
NativeStatus require_fields(NativeCall& call) {
  std::vector<std::string> names(vm::list_count(call.args[1]));
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = vm::text_of(vm::list_at(call.args[1], i));
  auto* const rows = words::native_object<words::RowStream>(call.args[0]);
  if (rows && !names.empty() && call.types[0]->args[0]->kind == types::TypeKind::any)
    rows->require_fields(std::move(names));
  return done(call, 0);
}

// args: a reader's stream. Returns the fields that the program looks at if its rows are sparse, and otherwise None.
NativeStatus used_fields(NativeCall& call) {
  const auto* const rows = words::native_object<words::RowStream>(call.args[0]);
  const std::vector<std::string>* const fields = rows ? rows->sparse_fields() : nullptr;
  if (!fields) return done(call, 0);
  vm::Root names(call.heap, vm::make_list(call.heap, true, fields->size()));
  for (const std::string& field : *fields) vm::list_append(call.heap, names, vm::make_string(call.heap, field));
  const types::Type* const type = types::list_of(types::basic(types::TypeKind::string));
  return done(call, vm::make_box(call.heap, type->id, names.get(), true));
}

// args: a List[Any]. Returns one without rows that has the same columns.
NativeStatus without_rows(NativeCall& call) { return done(call, vm::empty_table_like(call.heap, call.args[0])); }

// args: a List[Any]. Returns it as an Any. If it is empty, its type then says its columns, for those who write it.
NativeStatus with_column_type(NativeCall& call) {
  const types::Type* const row = vm::row_type_of_empty(call.args[0]);
  if (!row) return done(call, vm::boxed_part(call.heap, call.types[0], call.args[0]));
  const Slot empty = vm::make_list(call.heap, true, 0);
  return done(call, vm::make_box(call.heap, types::list_of(row)->id, empty, true));
}

constexpr vm::NativeEntry row_source_entries[] = {{"rows.source", row_source},
                                                  {"rows.asSource", columns_as_source},
                                                  {"rows.cutOff", cut_off_reader},
                                                  {"rows.mapped", mapped_source},
                                                  {"rows.columns", source_columns},
                                                  {"rows.orColumns", rows_or_columns},
                                                  {"rows.only", narrow_rows<&words::RowStream::read_only>, 1},
                                                  {"rows.sparse", narrow_rows<&words::RowStream::read_sparse>, 1},
                                                  {"rows.needed", need_fields, 1},
                                                  {"rows.expect", expect_fields, 1},
                                                  {"rows.require", require_fields},
                                                  {"rows.file", source_file},
                                                  {"lines.inputs", inputs_of_lines},
                                                  {"rows.extended", note_extended_row},
                                                  {"rows.note", note_mapped_row},
                                                  {"rows.used", used_fields},
                                                  {"rows.isAtCut", source_is_at_cut},
                                                  {"rows.none", without_rows},
                                                  {"rows.withColumnType", with_column_type}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable row_source_natives;
const NativeTable row_source_natives = formats::row_source_entries;
}  // namespace m31::vm
