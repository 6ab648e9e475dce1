#include "kernel/words/flows/node_sources.h"

#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::words {
namespace {

bool is_native_table(const types::Type* type) {
  return type->kind == types::TypeKind::list && type->args[0]->kind == types::TypeKind::stream;
}

// A part travels in a list, so that its static type survives in an Any.
const types::Type* travelling_type(const types::Type* type) {
  using types::TypeKind;
  return types::list_of(
      is_native_table(type) ? types::map_of(types::basic(TypeKind::string), types::basic(TypeKind::int_)) : type);
}

}  // namespace

NodeSource* NodeSource::under(Slot stream) {
  if (count_of_all.load(std::memory_order_relaxed) == 0) return nullptr;
  if (auto* const rows = native_object<RowStream>(stream)) return dynamic_cast<NodeSource*>(&rows->texts().source());
  if (auto* const lines = native_object<TextStream>(stream))
    return dynamic_cast<NodeSource*>(const_cast<vm::ChunkSource*>(lines->source()));
  return native_object<NodeSource>(stream);
}

NativeStatus ShareSource::hand_over(NativeCall& call, const types::Type* type, Slot part) {
  std::vector<data::Datum> list(1);
  list[0] = is_native_table(type) ? counts_in_table(part) : vm::read(type, part);
  parts_.push_back(data::Datum::of_box(travelling_type(type), data::Datum::of_items(std::move(list))));
  return call.raise(ErrorKind::value_error, "the partial result was handed over");
}

NativeStatus PartsSource::take_part(NativeCall& call) {
  const data::Datum boxed = std::move(parts_[next_++]);
  if (boxed.type != travelling_type(call.result_type) || boxed.items.at(0).items.size() != 1) return refuse(call);
  const data::Datum& part = boxed.items[0].items[0];
  return done(call, is_native_table(call.result_type) ? table_of_counts(call.heap, part)
                                                      : vm::build(call.heap, call.result_type, part));
}

NativeStatus PartsSource::refuse(NativeCall& call) {
  was_refused_ = true;
  return call.raise(ErrorKind::value_error, "the partial results cannot be merged");
}

}  // namespace m31::words
