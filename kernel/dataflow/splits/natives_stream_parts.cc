// The native functions with which a consumer takes over the stages of its stream
// (kernel/code/flows/followed_streams.h).
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/dataflow/splits/stream_parts.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {
namespace {

// args: a stream and a pattern.
NativeStatus parts_match(NativeCall& call) {
  return done(call, matches_pattern(call.heap, call.args[0], std::string(vm::text_of(call.args[1]))));
}

// args: the same, and the Loan.
NativeStatus parts_take(NativeCall& call) {
  const Slot parts = take_apart(call.fibril, call.args[0], std::string(vm::text_of(call.args[1])), call.result_type,
                                static_cast<Loan>(call.args[2]));
  if (parts) return done(call, parts);
  return call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
}

// args: the parts, and whether the consumer has read all items.
NativeStatus parts_return(NativeCall& call) {
  end_loan(call.fibril, call.args[0], call.types[0], call.args[1] != 0);
  return done(call, 0);
}

// args: the handle that counts the items of a stage, or the Mapper, and the number of that handle in its flow.
NativeStatus parts_count(NativeCall& call) {
  if (vm::ItemSource* const stage = vm::as<vm::Handle>(call.args[0])->object->items())
    ++stage->use.taken;
  else if (auto* const mapper = words::native_object<Mapper>(call.args[0]))
    mapper->count_item(call.args[1]);
  return done(call, 0);
}

// These calls only tell the compiler's later rules what kind of source their argument is.
NativeStatus opened_source(NativeCall& call) { return done(call, call.args[0]); }

constexpr vm::NativeEntry stream_parts_entries[] = {
    {"parts.match", parts_match},     {"parts.take", parts_take},         {"parts.return", parts_return},
    {"parts.count", parts_count},     {"files.opened", opened_source, 1}, {"csv.opened", opened_source, 1},
    {"tsv.opened", opened_source, 1}, {"json.opened", opened_source, 1},  {"parquet.opened", opened_source, 1}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable stream_parts_natives;
const NativeTable stream_parts_natives = dataflow::stream_parts_entries;
}  // namespace m31::vm
