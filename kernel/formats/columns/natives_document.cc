// Builds the value of a YAML, TOML or XML document from the parse helper's reply (kernel/data/packed_document.h). The
// helper has read untrusted input, so its reply is checked.

#include "kernel/data/packed_document.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/columns/unpacked_cell.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {
namespace {

class DocumentBuilder {
 public:
  DocumentBuilder(NativeCall& call, std::string_view bytes) : call_(call), rest_(bytes) {}

  // Returns nothing if the reply is malformed.
  std::optional<Slot> value(unsigned level) {
    vm::note_cancellable_work(cell_work);
    data::PackedCell packed;
    if (level > data::packed_levels_max) return std::nullopt;
    if (take(Mark::list)) return list(level);
    if (take(Mark::map)) return map(level);
    if (take(Mark::scalar)) return packed.read(rest_) ? std::optional(unpacked_cell(call_, packed)) : std::nullopt;
    return take(Mark::cell) && data::read_sized(rest_, packed.text) ? std::optional(cell(packed.text)) : std::nullopt;
  }

 private:
  using Mark = data::DocumentMark;

  bool take(Mark mark) {
    if (!rest_.starts_with(static_cast<char>(mark))) return false;
    rest_.remove_prefix(1);
    return true;
  }

  Slot cell(std::string_view text) const {
    data::CellNumber number;
    if (!data::read_number(text, number))
      return vm::make_cell(call_.heap, string_, vm::make_string(call_.heap, text),
                           data::is_code(text) ? data::numeral_cell : data::plain_cell);
    return vm::make_cell(call_.heap, types::basic(number.is_float ? types::TypeKind::float_ : types::TypeKind::int_),
                         number.is_float ? vm::slot_of_float(number.real) : static_cast<Slot>(number.integer),
                         number.format, text);
  }

  std::optional<Slot> list(unsigned level) {
    vm::Root items(call_.heap, vm::make_list(call_.heap, true, 0));
    while (!take(Mark::end)) {
      const std::optional<Slot> item = value(level + 1);
      if (!item) return std::nullopt;
      vm::list_append(call_.heap, items, *item);
    }
    return vm::make_box(call_.heap, list_->id, items.get(), true);
  }

  std::optional<Slot> map(unsigned level) {
    vm::Root entries(call_.heap, vm::make_map(call_.heap, true, true, 0));
    while (!take(Mark::end)) {
      std::string_view name;
      if (!take(Mark::key) || !data::read_sized(rest_, name)) return std::nullopt;
      const vm::Root key(call_.heap, vm::make_string(call_.heap, name));
      const std::optional<Slot> item = value(level + 1);
      if (!item) return std::nullopt;
      vm::map_set(call_.heap, entries, string_, key.get(), *item);
    }
    return vm::make_box(call_.heap, map_->id, entries.get(), true);
  }

  NativeCall& call_;
  std::string_view rest_;
  const types::Type* const string_ = types::basic(types::TypeKind::string);
  const types::Type* const list_ = types::list_of(types::basic(types::TypeKind::any));
  const types::Type* const map_ = types::map_of(string_, types::basic(types::TypeKind::any));
};

// args: the reply, Type[time.Date], Type[time.Time].
NativeStatus unpack_document(NativeCall& call) {
  const data::Text kept = words::counted_text(call.args[0]);
  std::string_view bytes = kept.view(), warning;
  const bool has_head = data::read_sized(bytes, warning);
  if (has_head && !warning.empty()) vm::warn(call.fibril, warning);
  const std::optional<Slot> value = has_head ? DocumentBuilder(call, bytes).value(0) : std::nullopt;
  return value ? done(call, *value) : call.raise(ErrorKind::bad_data, "the parser's reply is malformed");
}

constexpr vm::NativeEntry document_entries[] = {{"document.unpack", unpack_document}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable document_natives;
const NativeTable document_natives = formats::document_entries;
}  // namespace m31::vm
