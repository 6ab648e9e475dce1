#include "kernel/formats/segments/segment.h"

#include "kernel/data/codec.h"
#include "kernel/data/moment.h"
#include "kernel/vm/held.h"

namespace m31::formats {
namespace {

using vm::CellForm;

struct SegmentForm {
  std::uint8_t kind = 0;
  bool has_note = false;
  data::CellFormat format = 0;
  std::string moment_type;
  auto fields() { return std::tie(kind, has_note, format, moment_type); }
};

struct SegmentColumn {
  std::uint64_t field = 0;
  std::vector<SegmentForm> forms;
  std::string_view form_numbers, words, texts, codes;
  auto fields() { return std::tie(field, forms, form_numbers, words, texts, codes); }
};

template <class T>
std::string_view bytes_of_array(const GrowingArray<T>& array) {
  return {reinterpret_cast<const char*>(array.begin()), array.bytes()};
}

template <class T>
GrowingArray<T> array_of_bytes(std::string_view bytes) {
  GrowingArray<T> array(bytes.size() / sizeof(T));
  bytes.copy(reinterpret_cast<char*>(array.begin()), array.bytes());
  return array;
}

std::optional<CellForm> checked_form(const SegmentForm& sent, const types::Type* field) {
  using enum CellForm::Kind;
  if (sent.kind > std::to_underlying(time)) return std::nullopt;
  CellForm form{static_cast<CellForm::Kind>(sent.kind), sent.has_note, sent.format};
  if (form.kind > text) {
    std::string_view bytes = sent.moment_type;
    const types::Type* const type = types::decode_type(bytes).value_or(nullptr);
    if (!type || !data::is_moment(type) || data::is_time(type) != (form.kind == time)) return std::nullopt;
    form.moment_type = type->id;
  }
  return !field || vm::is_boxed(field) || field == form.type() ? std::optional(form) : std::nullopt;
}

bool is_valid_cell(const vm::CellStore& store, CellForm form, vm::Slot word) {
  constexpr unsigned bits = vm::FlatCell::text_size_bits;
  constexpr std::int64_t days_max = 3'000'000;
  const auto is_text = [&] { return (word >> bits) + word % (vm::Slot{1} << bits) <= store.texts.size(); };
  if (form.has_note) {
    if (!is_text() || store.text_at(word).size() < sizeof word) return false;
    std::memcpy(&word, store.text_at(word).data(), sizeof word);
  }
  if (form.kind == CellForm::Kind::date) return word + days_max <= 2 * days_max;
  return form.kind == CellForm::Kind::text ? is_text() : form.kind != CellForm::Kind::boolean || word <= 1;
}

bool are_all_below(std::span<const std::uint16_t> numbers, std::size_t limit) {
  std::uint16_t largest = 0;
  for (const std::uint16_t each : numbers) largest = std::max(largest, each);
  return largest < limit;
}

// Its values are null if it is malformed.
vm::TableColumn checked_column(const SegmentColumn& sent, const types::Type* field) {
  vm::CellStore store{.form_numbers = array_of_bytes<std::uint16_t>(sent.form_numbers),
                      .words = array_of_bytes<vm::Slot>(sent.words),
                      .texts = array_of_bytes<char>(sent.texts)};
  bool has_limited_words = false;
  for (const SegmentForm& each : sent.forms) {
    const std::optional<CellForm> form = checked_form(each, field);
    if (!form || std::ranges::count(store.forms, *form) > 0) return {};
    has_limited_words |= form->has_note || (!form->is_number() && form->kind != CellForm::Kind::none);
    store.forms.push_back(*form);
  }
  auto codes = std::make_shared<const vm::ValueCodes>(array_of_bytes<std::uint16_t>(sent.codes));
  if (store.form_numbers.size() != (store.forms.size() > 1 ? store.size() : 0) ||
      !are_all_below(store.form_numbers, store.forms.size()) || !are_all_below(*codes, store.size()))
    return {};
  for (std::size_t i = 0; has_limited_words && i < store.size(); ++i)
    if (!is_valid_cell(store, store.forms[store.form_number(i)], store.words[i])) return {};
  return {std::make_shared<const vm::CellStore>(std::move(store)), codes->empty() ? nullptr : codes};
}

vm::TableColumn column_of_nones(std::size_t rows) {
  vm::CellStore store{.forms = {{}}};
  store.words.push_back(0);
  vm::ValueCodes codes(rows);
  std::ranges::fill(codes, 0);
  return {std::make_shared<const vm::CellStore>(std::move(store)),
          std::make_shared<const vm::ValueCodes>(std::move(codes))};
}

}  // namespace

unsigned key_kinds_of(const vm::CellStore& store) {
  unsigned kinds = 0;
  for (const CellForm& form : store.forms)
    if (form.format == data::label_cell || (form.kind == CellForm::Kind::text && !form.is_missing_number()))
      kinds |= keys_by_text;
    else if (form.is_number())
      kinds |= keys_by_value;
  return kinds;
}

void write_segment_column(const vm::TableColumn& column, std::size_t field, std::string& to) {
  ENSURE(!column.rows && column.first == 0, field);
  const vm::CellStore& store = *column.values;
  SegmentColumn sent{.field = field,
                     .form_numbers = bytes_of_array(store.form_numbers),
                     .words = bytes_of_array(store.words),
                     .texts = bytes_of_array(store.texts),
                     .codes = column.codes ? bytes_of_array(*column.codes) : ""};
  for (const CellForm& form : store.forms)
    sent.forms.push_back({std::to_underlying(form.kind), form.has_note, form.format,
                          form.kind > CellForm::Kind::text ? types::encode_type(form.type()) : ""});
  codec::write(sent, to);
}

std::optional<vm::ColumnTable> read_segment(std::string_view bytes, const vm::ColumnTable& shape,
                                            std::span<const std::uint32_t> fields) {
  vm::ColumnTable table{shape.row_type, shape.is_boxed};
  for (const std::uint32_t field : fields) {
    SegmentColumn sent;
    if (!codec::read(bytes, sent) || sent.field != field || field >= shape.columns.size()) return std::nullopt;
    const vm::TableColumn column = checked_column(sent, shape.row_type ? shape.row_type->args[field] : nullptr);
    const std::size_t rows = column.codes ? column.codes->size() : sent.words.size() / sizeof(vm::Slot);
    if (!column.values || (table.row_count > 0 && table.row_count != rows)) return std::nullopt;
    if (std::exchange(table.row_count, rows) == 0) table.columns.assign(shape.columns.size(), column_of_nones(rows));
    table.columns[field] = column;
  }
  return bytes.empty() && table.row_count > 0 ? std::optional(std::move(table)) : std::nullopt;
}

std::string encode_shape(const vm::ColumnTable& table) {
  return table.row_type ? codec::encode(table.is_boxed) + types::encode_type(table.row_type) : "";
}

std::optional<vm::ColumnTable> decode_shape(std::string_view bytes) {
  vm::ColumnTable shape;
  if (!bytes.empty()) {
    const types::Type* const row =
        codec::read(bytes, shape.is_boxed) ? types::decode_type(bytes).value_or(nullptr) : nullptr;
    if (!row || (row->kind != types::TypeKind::record && row->kind != types::TypeKind::tuple) || row->args.empty())
      return std::nullopt;
    shape.row_type = row;
  }
  shape.columns.assign(shape.row_type ? shape.row_type->args.size() : 1, column_of_nones(0));
  return shape;
}

}  // namespace m31::formats
