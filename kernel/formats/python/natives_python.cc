// Values on their way to and from Python (share/m31/python_calls.m31). Any number of them travel as one column.
#include "kernel/data/varint.h"
#include "kernel/formats/parquet/batch_column.h"
#include "kernel/formats/python/value_encoder.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::formats {
namespace {

// args: the bytes that are to come first, a list of values, whether to make tables, and whether to show handles.
NativeStatus python_encode(NativeCall& call) {
  ValueEncoder encoder(call.args[3] != 0);
  ColumnBuilder column;
  try {
    each_item({call.types[1], call.args[1]}, [&](vm::Held each) { encoder.add(column, each, {call.args[2] != 0}); });
  } catch (const ValueEncoder::Refusal& refusal) {
    return call.raise(refusal.kind, refusal.message);
  }
  words::GrowingBytes bytes;
  bytes.reserve(encoder.bytes() + encoder.bytes() / 2);
  bytes.append(vm::text_of(call.args[0]));
  append_count(column.rows(), bytes);
  column.write(bytes);
  const std::size_t size = bytes.size();
  return done(call, vm::make_string(call.heap, words::text_of_storage(bytes.release(), size), true));
}

// args: the bytes, and an empty list of the type (time.Date, time.Time, Set[Any]). Returns a List[Any].
NativeStatus python_decode(NativeCall& call) {
  constexpr unsigned first_level = 2;  // From here on, every row has to take some of the bytes.
  constexpr std::size_t heap_bytes_per_byte = 6, large_value_bytes = std::size_t{1} << 20;
  const data::Text kept = vm::read(call.types[0], call.args[0]).text;  // A collection may move the argument.
  std::string_view bytes = kept.view();
  vm::note_work(bytes.size());
  std::uint64_t count = 0;
  BatchColumn column;
  if (!data::read_varint(bytes, count) || !column.read(bytes, count, first_level) || !bytes.empty())
    return call.raise(ErrorKind::bad_data, "Python has sent a value that cannot be decoded");
  // Otherwise the heap would be copied several times while it grows.
  if (const std::size_t room = heap_bytes_per_byte * kept.view().size();
      room > large_value_bytes && room < vm::room_bytes(call.heap) / 4)
    vm::make_room(call.heap, room);
  const auto types = call.types[1]->args[0]->args;
  vm::Root values(call.heap, vm::make_list(call.heap, true, count));
  for (std::size_t row = 0; row < count; ++row) {
    cancellable_work(sizeof(vm::Box));
    vm::list_append(call.heap, values, column.make(call.heap, row, {types[0], types[1], types[2]}));
  }
  return done(call, values.get());
}

constexpr vm::NativeEntry python_entries[] = {{"python.encode", python_encode}, {"python.decode", python_decode}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable python_natives;
const NativeTable python_natives = formats::python_entries;
}  // namespace m31::vm
