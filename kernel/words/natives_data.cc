// data(text), which is one step, and values as texts: show, display, toJson, toCsv, toTsv. They write long lists, maps and texts in parts.
#include <algorithm>
#include <charconv>

#include "kernel/base/utf8.h"
#include "kernel/data/conformance.h"
#include "kernel/data/exchange.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/data/read_text.h"
#include "kernel/data/secret_text.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/short_text.h"
#include "kernel/formats/json/direct_json.h"
#include "kernel/words/streams/row_columns.h"
#include "kernel/words/streams/text_job.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

// args: the text, the declared types that may be constructed (a tuple of types), the type that is wanted.
NativeStatus read_data(NativeCall& call) {
  const std::string_view text = vm::text_of(call.args[0]);
  // A byte of text becomes a node of the tree and a value.
  if (text.size() > vm::room_bytes(call.heap) / 64) return call.raise(ErrorKind::limit_exceeded, "the memory limit is too low to read a string of " + std::to_string(text.size()) + " bytes");
  call.fuel -= static_cast<std::int64_t>(text.size());
  const Type* const known = call.types[1]->args[0];
  const Type* const wanted = call.types[2]->args[0];
  auto found = data::read_text(text, known->args, wanted);
  if (!found) return call.raise(ErrorKind::bad_data, found.error());
  return done(call, vm::build(call.heap, wanted, found->value));
}

// An encoded value begins with its type between two NUL bytes.
std::string encoding_head(const Type* type) { return '\0' + types::show(type) + '\0'; }

// Returns no bytes for a value that holds a function or a handle.
NativeStatus encode_data(NativeCall& call) {
  const data::Datum value = vm::read(call.types[0], call.args[0]);
  std::string bytes;
  if (data::conforms(call.types[0], value)) data::encode(call.types[0], value, bytes = encoding_head(call.types[0]));
  spent(call, bytes.size());
  return done(call, vm::make_string(call.heap, bytes));
}

// args: the bytes, and a value of the expected type.
NativeStatus decode_data(NativeCall& call) {
  std::string_view bytes = vm::text_of(call.args[0]);
  const std::string head = encoding_head(call.types[1]);
  if (!bytes.starts_with(head)) return call.raise(ErrorKind::bad_data, "it has another type");
  bytes.remove_prefix(head.size());
  spent(call, bytes.size());
  const auto value = data::decode(call.types[1], bytes, vm::room_bytes(call.heap));
  if (!value || !bytes.empty()) return call.raise(ErrorKind::bad_data, value ? "its type has changed" : value.error());
  return done(call, vm::build(call.heap, call.types[1], *value));
}

using Written = std::expected<std::string, std::string>;

NativeStatus raise_unwritable(NativeCall& call, const std::string& fault) {
  return call.raise(fault.starts_with(data::secret_prefix) ? ErrorKind::denied : ErrorKind::value_error, fault);
}

NativeStatus wrote(NativeCall& call, const Written& text) {
  if (!text) return raise_unwritable(call, text.error());
  call.fuel -= static_cast<std::int64_t>(text->size() / 16);
  return done(call, vm::make_string(call.heap, *text));
}

constexpr std::size_t items_each_step = 128;
constexpr std::size_t bytes_each_step = quantum_bytes / 3 * 3;   // base64 writes three at a time

// How many items or bytes a value has that can be written in parts; 0 for others.
std::size_t parts_of(vm::Held value) {
  switch (value.type->kind) {
    case TypeKind::list: return vm::list_count(value.value);
    case TypeKind::map: return vm::entries_of(value.value).size();
    case TypeKind::string:
    case TypeKind::bytes: return vm::text_of(value.value).size();
    default: return 0;
  }
}

// Those from `at` on, as a value of the same type; `at` is then behind them.
data::Datum next_part(vm::Held value, std::size_t& at) {
  const std::size_t from = at, whole = parts_of(value);
  if (value.type->kind == TypeKind::string || value.type->kind == TypeKind::bytes) {
    const std::string_view text = vm::text_of(value.value);
    at = std::min(whole, from + bytes_each_step);
    if (value.type->kind == TypeKind::string && at < whole) at = boundary_before(text, at);
    return data::Datum::of_text(text.substr(from, at - from));
  }
  std::vector<data::Datum> items;
  at = std::min(whole, from + items_each_step);
  if (value.type->kind == TypeKind::list) {
    for (std::size_t i = from; i < at; ++i) items.push_back(vm::read(value.type->args[0], vm::list_at(value.value, i)));
    return data::Datum::of_items(std::move(items));
  }
  for (const vm::MapEntry& entry : vm::entries_of(value.value).subspan(from, at - from)) {
    if (!entry.hash) continue;
    items.push_back(vm::read(value.type->args[0], entry.key));
    items.push_back(vm::read(value.type->args[1], entry.value));
  }
  return data::Datum::of_pairs(std::move(items));
}

bool is_text(const Type* type) { return type->kind == TypeKind::string || type->kind == TypeKind::bytes; }

// Is args[0] written as a whole? It is short, or of a kind that is not cut.
bool is_one_part(NativeCall& call, bool cuts_texts) {
  const Type* const type = call.types[0];
  const auto is_cut = [&](const Type* each) { return each->kind == TypeKind::list || each->kind == TypeKind::map || (cuts_texts && is_text(each)); };
  if (!is_cut(type) && !vm::is_boxed(type)) return true;
  if (call.args[0] && resumed(call)) return false;
  const vm::Held value = vm::held(type, call.args[0]);
  return !is_cut(value.type) || parts_of(value) <= (is_text(value.type) ? bytes_each_step : items_each_step);
}

// As `write` writes args[0]: a long value part by part, each without the brackets or quotes around it, and with `between` between them.
template <class Write>
NativeStatus write_value(NativeCall& call, std::string_view between, Write write, bool is_json = false) {
  const Type* const type = call.types[0];
  std::string direct;
  if (is_json && is_one_part(call, true) && (direct.reserve(256), formats::write_json_directly({type, call.args[0]}, direct))) return wrote(call, std::move(direct));
  if (is_one_part(call, true)) return wrote(call, write(type, vm::read(type, call.args[0])));
  std::string fault;
  const NativeStatus status = run_text_job(call, [&](TextJob& job) {
    const vm::Held value = vm::held(type, first_argument(call));
    const bool is_of_text = is_text(value.type);
    const std::size_t whole = parts_of(value);
    for (const std::size_t before = job.out.size(); job.at < whole && job.out.size() - before < quantum_bytes;) {
      direct = job.out.empty() ? '[' : ',';
      if (is_json && value.type->kind == TypeKind::list && formats::write_json_directly({value.type->args[0], vm::list_at(value.value, job.at)}, direct)) {
        job.out.append(direct);
        job.part = ']';
        ++job.at;
        continue;
      }
      const data::Datum part = next_part(value, job.at);
      if (part.items.empty() && !is_of_text) continue;                 // removed from a map
      const Written written = write(value.type, part);
      if (!written) {
        fault = written.error();
        return false;
      }
      const std::string_view text = *written;
      const std::size_t begin = is_of_text ? text.find('"') + 1 : 1;
      if (job.out.empty()) job.out.append(text.substr(0, begin));
      else if (!is_of_text) job.out.append(between);
      job.out.append(text.substr(begin, text.size() - 1 - begin));
      job.part = static_cast<unsigned char>(text.back());
    }
    if (job.at < whole) return true;
    if (job.out.empty()) job.out.append(*write(value.type, data::Datum::of_pairs({})));   // a map from which all was removed
    else job.out.append(static_cast<char>(job.part));
    return false;
  });
  return fault.empty() ? status : raise_unwritable(call, fault);
}

// Eight digits at once: two halves of four, then of each two of two, then single ones, side by side in one word. REQUIRES: below 10^8.
[[gnu::always_inline]] inline vm::ShortText digits_of(std::uint64_t number) {
  std::uint64_t lanes = number / 10'000 | number % 10'000 << 32, tops = lanes * 10'486 >> 20 & 0x7f'0000'007f;
  lanes = tops | (lanes - 100 * tops) << 16;
  tops = lanes * 103 >> 10 & 0xf'000f'000f'000f;
  lanes = tops | (lanes - 10 * tops) << 8;
  const std::size_t zeros = static_cast<std::size_t>(__builtin_ctzll(lanes | std::uint64_t{1} << 56)) / 8;
  return {(lanes + '0' * vm::ShortText::each_byte) >> 8 * zeros, 0, 8 - zeros};
}

// Short literals and Ints in turn, which the checker has counted: the digits are written straight into the text.
NativeStatus interpolate(NativeCall& call) {
  constexpr std::size_t digits_max = 24;
  const std::span parts(call.args, call.arg_count);
  std::size_t room = sizeof(vm::Str);
  for (std::size_t i = 0; i < parts.size(); ++i) room += call.types[i]->is_ref ? vm::round8(vm::text_of(parts[i]).size()) : digits_max;
  auto* const made = static_cast<vm::Str*>(vm::allocate(call.heap, room));
  std::uint64_t ascii = vm::flag_ascii;
  char* to = made->bytes;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (call.types[i]->is_ref) {
      const std::string_view text = vm::text_of(parts[i]);
      ascii &= vm::object(parts[i])->header;
      if (text.size() <= 8 && vm::ShortText::is_one(parts[i])) std::memcpy(to, text.data(), 8);
      else text.copy(to, text.size());
      to += text.size();
    } else if (parts[i] < 100'000'000) {
      const vm::ShortText digits = digits_of(parts[i]);
      std::memcpy(to, &digits.low, 8);
      to += digits.size;
    } else {
      to = std::to_chars(to, to + digits_max, static_cast<std::int64_t>(parts[i])).ptr;
    }
  }
  made->header = vm::header_of(vm::ObjectKind::str, ascii, 0, static_cast<std::size_t>(to - made->bytes));
  call.heap.bump = made->bytes + vm::round8(made->high());
  return done(call, vm::slot_of(made));
}

template <vm::NativeFunction other>
NativeStatus small_int_or(NativeCall& call) {
  return call.types[0]->kind == TypeKind::int_ && call.args[0] < 100'000'000 ? done(call, digits_of(call.args[0]).make(call.heap)) : other(call);
}

[[gnu::noinline]] NativeStatus show(NativeCall& call) {
  if (call.types[0]->kind == TypeKind::int_) {
    char digits[24];
    const char* const end = std::to_chars(digits, digits + sizeof digits, static_cast<std::int64_t>(call.args[0])).ptr;
    return done(call, vm::make_string(call.heap, std::string_view(digits, static_cast<std::size_t>(end - digits))));
  }
  return write_value(call, ", ", [](const Type* type, const data::Datum& value) { return Written(data::show(type, value)); });
}

NativeStatus iso(NativeCall& call) { return done(call, vm::make_string(call.heap, data::iso_of(call.types[0], vm::read(call.types[0], call.args[0])))); }

NativeStatus layout_of(NativeCall& call) { return done(call, vm::make_string(call.heap, data::guess_layout(vm::text_of(call.args[0])))); }

// args: a string, and the decimal mark.
NativeStatus parse_formatted(NativeCall& call) {
  data::CellNumber number;
  const std::string_view text = vm::text_of(call.args[0]);
  if (text.size() > data::number_bytes_max || !data::read_formatted(text, vm::text_of(call.args[1]) == "," ? ',' : '.', number))
    return call.raise(ErrorKind::value_error, data::show(call.types[0], data::Datum::of_text(text.substr(0, 60))) + " is not a number such as 1,250.40, $5 or 12%");
  return done(call, vm::slot_of_float(number.is_float ? number.real : static_cast<double>(number.integer)));
}

// Text as it is, days and times as people read them, also inside a box.
[[gnu::noinline]] NativeStatus display(NativeCall& call) {
  if (call.types[0]->kind == TypeKind::string) return done(call, call.args[0]);
  if (vm::is_boxed(call.types[0]) && call.args[0] && !resumed(call)) {
    const vm::Held value = vm::held(call.args[0]);
    if (value.type->kind == TypeKind::string) return done(call, value.value);
    if (vm::cell_format(call.args[0])) {
      vm::CellText room;
      return done(call, vm::make_string(call.heap, std::string(vm::text_of_cell(call.args[0], room))));
    }
  }
  if (call.types[0]->kind == TypeKind::int_) return show(call);
  return write_value(call, ", ", [](const Type* type, const data::Datum& value) { return Written(data::display(type, value)); });
}

NativeStatus write_json(NativeCall& call) { return write_value(call, ",", data::to_json, true); }

template <data::Table form>
NativeStatus write_table(NativeCall& call) {
  const Type* const type = call.types[0];
  const vm::Held spreadsheet = vm::held(call.types[1], call.args[1]);
  const data::FormulaGuard guard = data::formula_guard_of(spreadsheet.type->kind == TypeKind::boolean, spreadsheet.value != 0);
  if (is_one_part(call, false)) {
    const vm::Held rows = vm::held(type, call.args[0]);
    const Type* const row = rows.type->kind == TypeKind::list && rows.type->args[0]->kind == TypeKind::any ? vm::row_type_of_empty(rows.value) : nullptr;
    return wrote(call, data::to_table(row ? types::list_of(row) : type, row ? data::Datum::of_items({}) : vm::read(type, call.args[0]), form, guard));
  }
  std::string fault;
  const NativeStatus status = run_text_job(call, [&](TextJob& job) {
    const vm::Held value = vm::held(type, first_argument(call));
    if (!job.more) job.more = std::make_shared<data::TableHead>();
    auto& head = *static_cast<data::TableHead*>(job.more.get());
    head.guard = guard;
    if (job.part == 0) {                         // the names of all rows come first
      if (value.type->kind == TypeKind::list && !add_all_names(head.columns, value, job.at, quantum_bytes)) return true;
      job.part = 1;
      job.at = 0;
    }
    for (const std::size_t before = job.out.size(); job.at < parts_of(value) && job.out.size() - before < quantum_bytes;) {
      const data::Datum part = next_part(value, job.at);
      const Written written = data::to_table(value.type, part, form, head);
      if (!written) {
        fault = written.error();
        return false;
      }
      job.out.append(*written);
    }
    return job.at < parts_of(value);
  });
  return fault.empty() ? status : raise_unwritable(call, fault);
}

constexpr vm::NativeEntry data_entries[] = {
    {"show", small_int_or<show>}, {"display", small_int_or<display>}, {"text.interpolate", interpolate},
    {"data.encode", encode_data}, {"data.decode", decode_data},
    {"time.iso", iso}, {"time.layout", layout_of}, {"parse.formatted", parse_formatted}, {"data.read", read_data}, {"json.write", write_json},
    {"csv.write", write_table<data::Table::csv>}, {"tsv.write", write_table<data::Table::tsv>},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable data_natives;
const NativeTable data_natives = words::data_entries;
}  // namespace m31::vm
