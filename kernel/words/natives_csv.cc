// csv and tsv: text as a stream of records (table_stream.h). The first row names the columns.
#include <cctype>
#include <optional>

#include "kernel/vm/held.h"
#include "kernel/words/csv/table_stream.h"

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

// The last four args: separator, decimal, header and skip, each None where it is to be found.
NativeStatus read_said(NativeCall& call, FormSaid& said) {
  const std::uint32_t first = call.arg_count - 4;
  const auto given = [&](std::uint32_t i) { return vm::held(call.types[first + i], call.args[first + i]); };
  if (!read_mark(given(0), can_separate, said.separator))
    return call.raise(ErrorKind::value_error, "separator: what stands between cells is one character, such as \";\" or \"\\t\"");
  if (!read_mark(
          given(1), [](char c) { return c == '.' || c == ','; }, said.decimal))
    return call.raise(ErrorKind::value_error, "decimal: the mark is \".\" or \",\"");
  if (const vm::Held header = given(2); header.type->kind == TypeKind::boolean) said.has_names = header.value != 0;
  if (const vm::Held skip = given(3); skip.type->kind == TypeKind::int_) {
    if (static_cast<std::int64_t>(skip.value) < 0)
      return call.raise(ErrorKind::value_error, "skip: so many lines stand above the table, and there are none less than 0");
    said.skipped_lines = skip.value;
  }
  return NativeStatus::done;
}

// args: the stream or text, the type of a row unless it is Any, and how the table stands there.
template <char separator, bool of_text>
NativeStatus table(NativeCall& call) {
  const Type* row = types::basic(TypeKind::any);
  if (call.arg_count > 5) {
    row = call.types[1]->args[0];
    if (row->kind != TypeKind::any)
      if (auto shape = RowShape::of(row); !shape) return call.raise(ErrorKind::type_error, shape.error());
  }
  FormSaid said;
  if (const NativeStatus status = read_said(call, said); status != NativeStatus::done) return status;
  if constexpr (of_text) {
    return done(call, vm::make_handle(call.heap, new TableStream(reader_of(counted_text(call.args[0])), separator, row,
                                                                 said, true)));
  } else {
    TextStream* const stream = untouched_stream(call, separator == ',' ? "csv" : "tsv");
    if (!stream) return NativeStatus::raised;
    return done(call, vm::make_stream_over(call.heap, call.args[0],
                                           new TableStream(stream->use(), separator, row, said, false)));
  }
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
