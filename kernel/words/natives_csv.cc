// csv and tsv: text as a stream of records (table_stream.h). The first row names the columns.
#include <cctype>
#include <optional>

#include "kernel/vm/held.h"
#include "kernel/formats/csv/table_stream.h"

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

constexpr std::uint32_t csv_options = 12, tsv_options = 14;
constexpr std::uint64_t footer_rows_max = 1000;

// The last args: separator, decimal, header, skip and dayFirst are None where they are to be found; then missing, formatted, encoding,
// ragged, footer, units and continued; and for TSV, escapes and quotes.
NativeStatus read_said(NativeCall& call, std::uint32_t option_count, FormSaid& said, std::optional<std::string>& encoding) {
  const std::uint32_t first = call.arg_count - option_count;
  const auto given = [&](std::uint32_t i) { return vm::held(call.types[first + i], call.args[first + i]); };
  said.has_blank_runs = given(0).type->kind == TypeKind::string && vm::text_of(given(0).value) == "blanks";
  if (said.has_blank_runs) said.separator = ' ';
  else if (!read_mark(given(0), can_separate, said.separator))
    return call.raise(ErrorKind::value_error, "separator must be a single character, such as \";\" or \"\\t\"" +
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

// args: the stream or text, the type of a row unless it is Any, and how the table stands there.
template <char separator, bool of_text>
NativeStatus table(NativeCall& call) {
  constexpr std::uint32_t option_count = separator == ',' ? csv_options : tsv_options;
  const Type* row = types::basic(TypeKind::any);
  if (call.arg_count > option_count + 1) {
    row = call.types[1]->args[0];
    if (row->kind != TypeKind::any)
      if (auto shape = RowShape::of(row); !shape) return call.raise(ErrorKind::type_error, shape.error());
  }
  FormSaid said;
  std::optional<std::string> encoding;
  if (const NativeStatus status = read_said(call, option_count, said, encoding); status != NativeStatus::done) return status;
  constexpr std::string_view word = separator == ',' ? "csv" : "tsv";
  const auto plain_text = [&]() -> std::optional<ChunkReader> {
    if (of_text) return reader_of(counted_text(call.args[0]));
    TextStream* const stream = untouched_stream(call, word);
    return stream ? std::optional(stream->use()) : std::nullopt;
  };
  std::optional<ChunkReader> text = encoding ? decoded_text(call, word, *encoding) : plain_text();
  if (!text) return NativeStatus::raised;
  auto* const rows = new TableStream(std::move(*text), {separator, row, said, of_text});
  return done(call, of_text ? vm::make_handle(call.heap, rows) : vm::make_stream_over(call.heap, call.args[0], rows));
}

constexpr vm::NativeEntry csv_entries[] = {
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
