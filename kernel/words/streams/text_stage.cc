#include "kernel/words/streams/text_stage.h"

#include <utility>

#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"

namespace m31::words {

TextStage::TextStage(const vm::NativeCall& call, vm::NativeFunction function, TextStream& input)
    : function_(function),
      source_(retained(*input.source())),
      stages_(input.stages()),
      is_plain_text_(input.is_plain_text()),
      made_by_(input.made_by) {
  for (std::uint32_t i = 1; i < call.arg_count; ++i)
    if (!call.types[i]->is_ref)
      arguments_.emplace_back(call.args[i]);
    else if (call.types[i]->kind == types::TypeKind::string)
      arguments_.emplace_back(std::string(vm::text_of(call.args[i])));
    else
      arguments_.emplace_back(std::vector(items_in(call.args[i]).begin(), items_in(call.args[i]).end()));
}

bool TextStage::is_made_by(std::string_view native) const {
  const vm::NativeEntry* const entry = vm::find_native_entry(native);
  return entry && entry->function == function_;
}

vm::Slot TextStage::input(vm::Heap& heap, vm::Slot result) const {
  vm::ChunkSource* const source = retained(*source_).release();
  if (stages_.empty()) return vm::make_stream_over(heap, result, source);  // A function gives the items.
  auto* const stream = new TextStream(ChunkReader(source), stages_);
  stream->set_plain_text(is_plain_text_);
  stream->made_by = made_by_;
  return vm::make_stream_over(heap, result, stream);
}

vm::Slot TextStage::argument(vm::Heap& heap, std::size_t index) const {
  const Argument& given = arguments_[index];
  if (const auto* const number = std::get_if<vm::Slot>(&given)) return *number;
  if (const auto* const string = std::get_if<std::string>(&given)) return vm::make_string(heap, *string);
  vm::Root list(heap, vm::make_list(heap, false, 0));
  for (const vm::Slot number : std::get<std::vector<vm::Slot>>(given)) vm::list_append(heap, list, number);
  return list.get();
}

std::span<const vm::Slot> items_in(vm::Slot list) {
  return {vm::list_count(list) == 0 ? nullptr : vm::items_of(list), vm::list_count(list)};
}

vm::NativeStatus apply_recorded(vm::NativeCall& call, vm::NativeFunction stage, vm::NativeFunction entry) {
  TextStream* const input = TextStream::behind(call.args[0]);
  // The words of a single string pass through here too, and no flow is ever split over those.
  if (!input || !input->can_use() || !(input->made_by || input->source()->can_look() || input->source()->items()))
    return stage(call);
  auto record = std::make_shared<const TextStage>(call, entry, *input);
  const vm::NativeStatus status = stage(call);
  if (status == vm::NativeStatus::done) TextStream::behind(*call.result)->made_by = std::move(record);
  return status;
}

}  // namespace m31::words
