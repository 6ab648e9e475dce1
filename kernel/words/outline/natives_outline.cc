// The parts of `help(x)` and `reflect(x)` that look at the value (kernel/checker/calls/reflect.cc). They accept a
// packed list.
#include "kernel/vm/fibril.h"
#include "kernel/vm/map_ops.h"
#include "kernel/words/outline/outline.h"

namespace m31::words {
namespace {

// args: a value, and whether its columns or its shape are read. Returns its rows, memory, columns and shape.
vm::NativeStatus outline_as_tuple(vm::NativeCall& call) {
  using data::Datum;
  const auto text = [](std::string_view from) { return Datum::of_text(from); };
  const auto number = [](std::size_t from) { return Datum::of_int(static_cast<std::int64_t>(from)); };
  const Outline outline = Outline::of(call.types[0], call.args[0], call.args[1] != 0);
  Datum columns = Datum::of_items({});
  for (const Outline::Column& column : outline.columns) {
    if (column.is_nested) continue;
    Datum examples = Datum::of_items({});
    for (const auto& example : column.examples) examples.items.push_back(text(example.text));
    columns.items.push_back(Datum::of_items({text(column.name), text(column.type), number(column.missing), examples}));
  }
  const Datum all = Datum::of_items({number(outline.rows), number(outline.memory_bytes), columns, text(outline.shape)});
  return done(call, vm::build(call.heap, call.result_type, all));
}

// args: a value, its details, the first line, the list of its methods, and what replaces that list for a table.
vm::NativeStatus outline_as_text(vm::NativeCall& call) {
  const Outline outline = Outline::of(call.types[0], call.args[0]);
  std::string page = std::string(vm::text_of(call.args[2])) + outline.text();
  for (const vm::MapEntry& detail : vm::entries_of(call.args[1]))
    page += detail_line(vm::text_of(detail.key), vm::text_of(detail.value));
  return done(call, vm::make_string(call.heap, page.append(vm::text_of(call.args[outline.is_table ? 4 : 3]))));
}

constexpr vm::NativeEntry outline_entries[] = {{"reflect.outline", outline_as_tuple},
                                               {"reflect.page", outline_as_text}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable outline_natives;
const NativeTable outline_natives = words::outline_entries;
}  // namespace m31::vm
