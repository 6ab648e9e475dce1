// `parquet`: the files of a source as a stream of rows (kernel/words/parquet/parquet_stream.h).
#include "kernel/vm/layout.h"
#include "kernel/words/parquet/parquet_stream.h"

namespace m31::words {
namespace {

// args: the stream of the files, and a List[(time.Date, time.Time)] that the checker adds for its type.
NativeStatus parquet_stream(NativeCall& call) {
  TextStream* const stream = untouched_stream(call, "parquet");
  if (!stream) return NativeStatus::raised;
  const bool has_bytes = stream->is_plain_text() && stream->source()->gives_bytes();
  const ChunkReader files = stream->hand_on();
  vm::ColumnSource* const columns =
      has_bytes && call.fibril.host ? call.fibril.host->open_parquet(call.fibril, *files.source()) : nullptr;
  if (!columns)
    return call.raise(
        ErrorKind::value_error,
        "parquet reads whole files: put it directly after `files`, `fs.files`, `http.files` or `stdin`, without `on:`");
  const auto moments = call.types[1]->args[0]->args;
  return done(call,
              vm::make_handle(call.heap, new ParquetStream(ChunkReader(columns), columns, {moments[0], moments[1]})));
}

constexpr vm::NativeEntry parquet_entries[] = {{"parquet.stream", parquet_stream}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable parquet_natives;
const NativeTable parquet_natives = words::parquet_entries;
}  // namespace m31::vm
