// The native words with which share/m31/remote_flows.m31 uses the sources of kernel/dataflow/splits/node_sources.h.
#include "kernel/dataflow/splits/node_sources.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {
namespace {

// args: an unread stream of files.
NativeStatus share_make(NativeCall& call) {
  const words::ChunkReader reader = words::TextStream::behind(call.args[0])->use();
  return done(call, vm::make_handle(call.heap, new ShareSource(words::retained(*reader.source()))));
}

NativeStatus share_offer(NativeCall& call) {
  return done(call, vm::make_handle(call.heap, new PartsSource(vm::read(call.types[0], call.args[0]).items)));
}

// The stream needs a handle of its own, because reading it replaces the handle's object.
NativeStatus share_text(NativeCall& call) {
  return done(call,
              vm::make_handle(call.heap, words::retained(*words::native_object<NodeSource>(call.args[0])).release()));
}

NativeStatus share_is_reduced(NativeCall& call) {
  return done(call, words::native_object<NodeSource>(call.args[0])->is_reduced);
}

NativeStatus share_parts(NativeCall& call) {
  const auto parts = data::Datum::of_items(words::native_object<ShareSource>(call.args[0])->take_parts());
  return done(call, vm::build(call.heap, call.result_type, parts));
}

NativeStatus share_was_refused(NativeCall& call) {
  return done(call, words::native_object<PartsSource>(call.args[0])->was_refused());
}

constexpr vm::NativeEntry share_entries[] = {
    {"share.make", share_make},   {"share.offer", share_offer},          {"share.text", share_text},
    {"share.parts", share_parts}, {"share.isReduced", share_is_reduced}, {"share.wasRefused", share_was_refused}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable share_natives;
const NativeTable share_natives = dataflow::share_entries;
}  // namespace m31::vm
