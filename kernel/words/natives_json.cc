// json: a text as an Any, and a stream of texts (mostly one a line: NDJSON) as a stream of them (json/json_lines.h).
#include "kernel/data/json_events.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/formats/json/heap_json.h"
#include "kernel/formats/json/json_lines.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/text/text_decoder.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

constexpr std::size_t json_bytes_max = std::size_t{256} << 20, short_json_bytes = 256 << 10;

struct LongJson final : NativeObject {
  explicit LongJson(std::string_view text) : parts(std::string(text)) {}
  data::JsonInParts parts;
  std::vector<std::size_t> begins;
};

NativeStatus read_long(NativeCall& call) {
  enum : std::uint32_t { argument, kept, stack, slot_count };
  if (!resumed(call)) {
    suspend_with(call, slot_count, 3);
    const Slot handle = vm::make_handle(call.heap, new LongJson(vm::text_of(first_argument(call))));
    state_slot(call, kept) = handle;
    const Slot list = vm::make_list(call.heap, true, 16);
    state_slot(call, stack) = list;
  }
  LongJson& json = *native_object<LongJson>(state_slot(call, kept));
  formats::HeapJson events(call.heap, state_slot(call, stack), json.begins);
  for (;;) {
    vm::make_room_to_keep(call.heap, 32 * quantum_bytes, 8 * vm::text_of(state_slot(call, argument)).size());
    const auto goes_on = json.parts.read_part(events);
    if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, formats::json_over_memory);
    if (!goes_on) return call.raise(ErrorKind::bad_data, formats::json_refusal(goes_on.error(), events.name(), vm::text_of(state_slot(call, argument))));
    if (!*goes_on) return done(call, events.value());
    if (!spent(call, quantum_bytes * 8)) continue;
    state_slot(call, stack) = events.stack();
    return NativeStatus::again;
  }
}

NativeStatus read_at_once(NativeCall& call) {
  const std::string_view text = vm::text_of(call.args[0]);
  call.fuel -= static_cast<std::int64_t>(text.size() / 4);
  std::string copy(text);
  std::vector<std::size_t> begins;
  formats::HeapJson events(call.heap, vm::make_list(call.heap, true, 16), begins);
  const auto read = data::read_json(copy.data(), copy.size(), events);
  if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, formats::json_over_memory);
  if (!read) return call.raise(ErrorKind::bad_data, formats::json_refusal(read.error(), events.name(), vm::text_of(call.args[0])));
  return done(call, events.value());
}

NativeStatus read(NativeCall& call) {
  if (resumed(call)) return read_long(call);
  if (is_encoded(vm::text_of(call.args[0]))) {
    const auto whole = whole_text(counted_text(call.args[0]), std::min(json_bytes_max, vm::room_bytes(call.heap) / 2));
    if (!whole) return call.raise(ErrorKind::bad_data, "json: " + whole.error());
    call.args[0] = vm::make_string(call.heap, whole->view());
  }
  const std::string_view text = vm::text_of(call.args[0]);
  if (text.size() > json_bytes_max || text.size() > vm::room_bytes(call.heap) / 2)
    return call.raise(ErrorKind::limit_exceeded, "a JSON text of " + std::to_string(text.size()) + " bytes is too long");
  return text.size() > short_json_bytes ? read_long(call) : read_at_once(call);
}

// args: the stream, and perhaps the type of an item, or True for the items of arrays.
NativeStatus lines(NativeCall& call) {
  TextStream* const stream = untouched_stream(call, "json");
  if (!stream) return NativeStatus::raised;
  const bool flattens = call.arg_count > 1 && call.types[1]->kind == TypeKind::boolean;
  const Type* const item = call.arg_count > 1 && !flattens ? call.types[1]->args[0] : types::basic(TypeKind::any);
  return done(call, vm::make_stream_over(call.heap, call.args[0], new formats::JsonLines(stream->use(), item, flattens)));
}

constexpr vm::NativeEntry json_entries[] = {{"json.read", read}, {"json.lines", lines}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable json_natives;
const NativeTable json_natives = words::json_entries;
}  // namespace m31::vm
