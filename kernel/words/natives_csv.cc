// csv and tsv: text as a stream of records (table_stream.h). The first row names the columns.
#include <cctype>
#include <optional>

#include "kernel/vm/held.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/formats/csv/table_spacing.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/words/streams/one_text.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

// One character of those that can stand between cells, or mark decimals; or None.
bool read_mark(const vm::Held& given, bool (*is_allowed)(char), std::optional<char>& mark) {
  if (given.type->kind == TypeKind::none) return true;
  const std::string_view text = vm::text_of(given.value);
  if (text.size() != 1 || !is_allowed(text[0])) return false;
  mark = text[0];
  return true;
}

bool can_separate(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte > 0 && byte < 0x80 && std::isalnum(byte) == 0 && c != '"' && c != '\n' && c != '\r';
}

// Other programs write such a separator as \s+ or as several blanks.
bool means_blanks(std::string_view separator) { return separator.find_first_not_of(" \t\\s+") == std::string_view::npos; }

// A backslash suggests a regular expression, or an escape that was not decoded.
bool is_long_separator(std::string_view separator) {
  const auto fits = [](char c) { return c != '\\' && (can_separate(c) || static_cast<unsigned char>(c) >= 0x80); };
  return separator.size() > 1 && separator.size() <= 16 && !means_blanks(separator) && std::ranges::all_of(separator, fits);
}

constexpr std::uint32_t csv_options = 12, tsv_options = 14;
constexpr std::uint64_t footer_rows_max = 1000;

// The args from `first` on: separator, decimal, header, skip and dayFirst are None where they are to be found; then missing, formatted, encoding,
// ragged, footer, units and continued; and for TSV, escapes and quotes.
NativeStatus read_said(NativeCall& call, std::uint32_t first, std::uint32_t option_count, formats::FormSaid& said, std::optional<std::string>& encoding) {
  const auto given = [&](std::uint32_t i) { return vm::held(call.types[first + i], call.args[first + i]); };
  said.has_blank_runs = given(0).type->kind == TypeKind::string && vm::text_of(given(0).value) == "blanks";
  const std::string_view separator = given(0).type->kind == TypeKind::string ? vm::text_of(given(0).value) : "";
  if (said.has_blank_runs) said.separator = ' ';
  else if (is_long_separator(separator)) said.long_separator = separator, said.separator = formats::SeparatorShortener::stand_in;
  else if (!read_mark(given(0), can_separate, said.separator))
    return call.raise(ErrorKind::value_error, "separator must be punctuation, such as \";\", \"\\t\" or \"::\"" +
                                                  std::string(means_blanks(vm::text_of(given(0).value)) ? "; \"blanks\" matches any run of blanks" : ""));
  if (!read_mark(
          given(1), [](char c) { return c == '.' || c == ','; }, said.decimal))
    return call.raise(ErrorKind::value_error, "decimal must be \".\" or \",\"");
  if (const vm::Held header = given(2); header.type->kind == TypeKind::boolean) said.has_names = header.value != 0;
  if (const vm::Held skip = given(3); skip.type->kind == TypeKind::int_) {
    if (static_cast<std::int64_t>(skip.value) < 0)
      return call.raise(ErrorKind::value_error, "skip must be 0 or greater");
    said.skipped_lines = skip.value;
  }
  if (const vm::Held first_is_day = given(4); first_is_day.type->kind == TypeKind::boolean)
    said.order = first_is_day.value ? data::DayOrder::day_first : data::DayOrder::month_first;
  for (std::size_t i = 0; i < vm::list_count(given(5).value); ++i) said.missing.emplace_back(vm::text_of(vm::list_at(given(5).value, i)));
  said.is_formatted = given(6).value != 0;
  if (given(7).type->kind == TypeKind::string) encoding = vm::text_of(given(7).value);
  said.rows.is_ragged = given(8).value != 0;
  if (const vm::Held footer = given(9); footer.type->kind == TypeKind::int_) {
    if (footer.value > footer_rows_max) return call.raise(ErrorKind::value_error, "footer must be from 0 to " + std::to_string(footer_rows_max));
    said.rows.footer = footer.value;
  }
  if (const vm::Held units = given(10); units.type->kind == TypeKind::boolean) said.rows.has_units = units.value != 0;
  said.rows.is_continued = given(11).value != 0;
  if (option_count == csv_options) return NativeStatus::done;
  if (const vm::Held escapes = given(12); escapes.type->kind == TypeKind::boolean) said.rows.has_escapes = escapes.value != 0;
  if (const vm::Held quotes = given(13); quotes.type->kind == TypeKind::boolean) said.rows.has_quotes = quotes.value != 0;
  return NativeStatus::done;
}

// `{zip: String}` is either the Type of a record, or a record of Types.
const Type* record_of_types(const Type* given) {
  if (given->kind == TypeKind::type_value) return given->args[0];
  std::vector<const Type*> fields;
  for (const Type* const field : given->kind == TypeKind::record ? given->args : std::span<const Type* const>())
    if (field->kind == TypeKind::type_value) fields.push_back(field->args[0]);
  return !fields.empty() && fields.size() == given->args.size() ? types::record_of(given->names, fields) : nullptr;
}

// Returns a test of whether the source behind the stages of a computed stream has more, without waiting for it.
std::function<bool()> test_for_items_at_hand(vm::Slot stream) {
  while (const vm::Slot input = vm::stage_of(stream).input) stream = input;
  const auto is_finite = [](const vm::ChunkSource& source) {
    return source.host_source().inputs().count() > 0 || dynamic_cast<const OneText*>(&source.host_source());
  };
  if (auto* const rows = native_object<RowStream>(stream)) return [has = is_finite(rows->texts().source())] { return has; };
  const bool is_of_remote_files = vm::stage_of(stream).library_function.starts_with("_streamed");
  if (vm::as<vm::Handle>(stream)->object->items())
    return [has = is_of_remote_files || !native_object<vm::LazyStream>(stream)] { return has; };
  TextStream* const lines = TextStream::behind(stream);
  if (!lines || !lines->source() || lines->source()->items()) return nullptr;
  return [has = is_finite(*lines->source()), lines = std::shared_ptr<TextStream>(retained(*lines))] { return has || lines->has_more_at_hand(); };
}

// args: the stream or text, the type of a row, and how the table stands there. Rows that are Anys have no such type, and one more arg: the
// types of some columns.
template <char separator, bool of_text>
NativeStatus table(NativeCall& call) {
  constexpr std::uint32_t option_count = separator == ',' ? csv_options : tsv_options;
  const bool has_row = call.types[1]->kind == TypeKind::type_value;
  formats::TableOptions options{.usual = separator, .row = has_row ? call.types[1]->args[0] : types::basic(TypeKind::any), .is_of_text = of_text};
  if (const vm::Slot listed = has_row ? 0 : call.args[option_count + 1]) {
    options.types = record_of_types(vm::held(listed).type);
    if (!options.types || options.types->kind != TypeKind::record)
      return call.raise(ErrorKind::type_error, "types must be a record of column types, such as {zip: String}");
  }
  if (const Type* const declared = options.types ? options.types : options.row; declared->kind != TypeKind::any)
    if (auto shape = RowShape::of(declared); !shape) return call.raise(ErrorKind::type_error, shape.error());
  std::optional<std::string> encoding;
  if (const NativeStatus status = read_said(call, has_row ? 2 : 1, option_count, options.said, encoding); status != NativeStatus::done) return status;
  const bool is_computed = !of_text && native_object<vm::LazyStream>(call.args[0]);
  std::function<bool()> has_item_at_hand = is_computed ? test_for_items_at_hand(call.args[0]) : nullptr;
  constexpr std::string_view word = separator == ',' ? "csv" : "tsv";
  const auto plain_text = [&]() -> std::optional<ChunkReader> {
    if (of_text) return reader_of(counted_text(call.args[0]));
    TextStream* const stream = untouched_stream(call, word);
    return stream ? std::optional(stream->use()) : std::nullopt;
  };
  std::optional<ChunkReader> text = encoding ? decoded_text(call, word, *encoding) : plain_text();
  if (!text) return NativeStatus::raised;
  auto* const rows = new formats::TableStream(std::move(*text), std::move(options));
  rows->texts().has_item_at_hand = std::move(has_item_at_hand);
  return done(call, of_text ? vm::make_handle(call.heap, rows) : vm::make_stream_over(call.heap, call.args[0], rows));
}

// These get the head of a flow, which may be any stream (kernel/code/flows/second_attempt.h).
template <bool (formats::TableStream::*test)() const>
NativeStatus test_table(NativeCall& call) {
  const auto* const rows = native_object<formats::TableStream>(call.args[0]);
  return done(call, rows && (rows->*test)());
}
NativeStatus can_reopen_stream(NativeCall& call) {
  const auto* const source = native_object<vm::ChunkSource>(call.args[0]);
  return done(call, source && source->inputs().count() > 0);
}
NativeStatus read_table_again(NativeCall& call) {
  return done(call, vm::make_handle(call.heap, native_object<formats::TableStream>(call.args[0])->read_again()));
}

constexpr vm::NativeEntry csv_entries[] = {
    {"table.isUnread", test_table<&formats::TableStream::is_unread>},
    {"table.canReadAgain", test_table<&formats::TableStream::can_read_again>},
    {"table.canReopen", test_table<&formats::TableStream::can_reopen>},
    {"stream.canReopen", can_reopen_stream},
    {"table.readAgain", read_table_again},
    {"csv.stream", table<',', false>},
    {"csv.text", table<',', true>},
    {"tsv.stream", table<'\t', false>},
    {"tsv.text", table<'\t', true>},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable csv_natives;
const NativeTable csv_natives = words::csv_entries;
}  // namespace m31::vm
