#include "kernel/dataflow/splits/node_sources.h"

#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/counted_texts.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {
namespace {

// A part travels in a list, so that its static type survives in an Any.
const types::Type* travelling_type(const types::Type* type) {
  return types::list_of(words::is_count_table(type) ? types::basic(types::TypeKind::bytes) : type);
}

}  // namespace

NodeSource* NodeSource::under(Slot stream) {
  if (count_of_all.load(std::memory_order_relaxed) == 0) return nullptr;
  if (auto* const rows = words::native_object<words::RowStream>(stream))
    return dynamic_cast<NodeSource*>(&rows->texts().source());
  if (auto* const lines = words::native_object<words::TextStream>(stream))
    return dynamic_cast<NodeSource*>(const_cast<vm::ChunkSource*>(lines->source()));
  return words::native_object<NodeSource>(stream);
}

NativeStatus ShareSource::hand_over(NativeCall& call, const types::Type* type, Slot part) {
  std::vector<data::Datum> list(1);
  list[0] = words::is_count_table(type) ? data::Datum::of_text(std::string_view(words::encode_counts(part)))
                                        : vm::read(type, part);
  parts_.push_back(data::Datum::of_box(travelling_type(type), data::Datum::of_items(std::move(list))));
  return call.raise(ErrorKind::value_error, "the partial result was handed over");
}

NativeStatus PartsSource::take_part(NativeCall& call) {
  const data::Datum boxed = std::move(parts_[next_++]);
  if (boxed.type != travelling_type(call.result_type) || boxed.items.at(0).items.size() != 1) return refuse(call);
  const data::Datum& part = boxed.items[0].items[0];
  if (!words::is_count_table(call.result_type)) return done(call, vm::build(call.heap, call.result_type, part));
  const Slot table = words::decode_counts(call.heap, part.text.view());
  return table ? done(call, table) : refuse(call);
}

NativeStatus PartsSource::refuse(NativeCall& call) {
  was_refused_ = true;
  return call.raise(ErrorKind::value_error, "the partial results cannot be merged");
}

}  // namespace m31::dataflow
