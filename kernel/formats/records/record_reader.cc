#include "kernel/formats/records/record_reader.h"

#include <cstddef>
#include <memory>

#include "kernel/data/codec.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/heap.h"

namespace m31::formats {
namespace {

struct BetweenRecords final : words::ReaderState {
  bool equals(const words::ReaderState&, bool) const override { return true; }
  words::RowStream* open(words::ChunkReader input) const override { return new RecordReader(std::move(input)); }
  words::RowStream* open_at_start(words::ChunkReader input) const override { return open(std::move(input)); }
  std::size_t guess_begin(std::string_view) const override { return 0; }
  std::string encode() const override { return {RecordReader::state_tag}; }
};

}  // namespace

words::SharedState RecordReader::only_state() {
  static const words::SharedState state = std::make_shared<BetweenRecords>();
  return state;
}

std::string RecordReader::rest_of_batch() const { return batch_.count > 0 ? codec::encode(batch_) : ""; }

bool RecordReader::take_batch() {
  data::Text chunk = texts_->take();
  const auto batch = codec::decode<RecordBatch>(chunk.view());
  if (!batch || batch->count == 0) return false;
  std::string_view encoded = batch->type;
  const types::Type* const type = encoded == batch_.type ? type_ : types::decode_type(encoded).value_or(nullptr);
  if (!type) return false;
  chunk_ = std::move(chunk);
  batch_ = *batch;
  type_ = type;
  return true;
}

NativeStatus RecordReader::next(NativeCall& call) {
  using Source = vm::ChunkSource::State;
  if (batch_.count == 0) {
    const Source state = texts_->begin(call.fibril);
    if (state == Source::wait) return NativeStatus::blocked;
    if (state == Source::failed) return call.raise(texts_->failure());
    if (state == Source::again && !texts_->stops_at_cut(true)) return NativeStatus::again;
    if (state != Source::ready) {
      call.args[1] = 0;
      return done(call, 0);
    }
    if (!take_batch()) return call.raise(ErrorKind::io_error, "a batch of records cannot be decoded");
  }
  std::string_view rest = batch_.bodies;  // The batch must stay whole if the heap has no room.
  Slot record = vm::build_compact(call.heap, type_, rest);
  if (batch_.is_boxed) record = vm::make_box(call.heap, type_->id, record, true);
  call.fuel -= 16;
  batch_.bodies = rest;
  --batch_.count;
  call.args[1] = 1;
  return done(call, record);
}

}  // namespace m31::formats
