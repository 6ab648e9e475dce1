// Words on streams of text: those that add a stage, those that make a stream of one text, and the loop's own (stream.next).
#include <ranges>

#include "kernel/vm/fibril.h"
#include "kernel/dataflow/splits/stream_parts.h"
#include "kernel/words/streams/file_tail.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/one_text.h"
#include "kernel/words/streams/program_output.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/streams/stream_pass.h"
#include "kernel/words/streams/text_stage.h"
#include "kernel/words/text/text_source.h"

namespace m31::words {
namespace {

ChunkReader reader_of_lines(data::Text text) { return ChunkReader(new OneText(with_line_ends(std::move(text)))); }

NativeStatus used_twice(NativeCall& call) {
  return call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
}

NativeStatus not_text(NativeCall& call) { return call.raise(ErrorKind::type_error, "this is not a stream of lines of text: apply the function to each item with `map(x => ..)`"); }

NativeStatus add_stage(NativeCall& call, Stage stage) {
  TextStream* const stream = TextStream::behind(call.args[0]);
  if (!stream) return not_text(call);
  if (!stream->can_use()) return used_twice(call);
  auto* const longer = new TextStream(stream->hand_on(), with_stage(stream->stages(), stage));
  return done(call, vm::make_stream_over(call.heap, call.args[0], longer));
}

NativeStatus stream_of_text(NativeCall& call, Stage stage) {
  if (!check_not_encoded(call.fibril, vm::text_of(call.args[0]))) return NativeStatus::raised;
  auto* const stream = new TextStream(reader_of_lines(counted_text(call.args[0])), {stage});
  return done(call, vm::make_handle(call.heap, stream));
}

template <Stage stage>
NativeStatus staged(NativeCall& call) {
  return add_stage(call, stage);
}
template <Stage stage>
NativeStatus of_text(NativeCall& call) {
  return stream_of_text(call, stage);
}

void continue_reading(Slot stream) {
  if (vm::ItemSource* const items = vm::as<vm::Handle>(stream)->object->items()) items->use.is_continued = true;
  else if (auto* const text = native_object<TextStream>(stream)) text->loop_use().is_continued = true;
}

// args: a stream or a String, and the name of its encoding.
NativeStatus decoded_lines(NativeCall& call) {
  std::optional<ChunkReader> text = decoded_text(call, "`encoding:`", std::string(vm::text_of(call.args[1])));
  if (!text) return NativeStatus::raised;
  auto* const lines = new TextStream(std::move(*text), {Stage::lines});
  return done(call, call.types[0]->kind == types::TypeKind::string ? vm::make_handle(call.heap, lines) : vm::make_stream_over(call.heap, call.args[0], lines));
}

// args: the stream that a loop is about to read.
NativeStatus begin_loop(NativeCall& call) {
  if (vm::is_used_up(call.args[0])) return done(call, 0);
  // Its function only begins now, but goes on with the work of an earlier consumer.
  if (const Slot input = vm::stage_of(call.args[0]).input; input && native_object<vm::LazyStream>(call.args[0])->is_lent()) continue_reading(input);
  const vm::StreamUse* use = nullptr;
  if (vm::ItemSource* const items = vm::as<vm::Handle>(call.args[0])->object->items()) {
    items->begin_reading(call.fibril);
    use = &items->use;
  } else if (auto* const text = native_object<TextStream>(call.args[0]); text && text->can_pull()) {
    text->loop_use().begin(call.fibril, {}, "item");
    use = &text->loop_use();
  }
  return use && !use->refusal.empty() ? call.raise(ErrorKind::value_error, use->refusal) : done(call, 0);
}

NativeStatus read_on(NativeCall& call) {
  continue_reading(call.args[0]);
  return done(call, 0);
}

NativeStatus next_item(NativeCall& call, vm::ItemSource& items) {
  items.use.is_at_item = false;
  if (auto* const rows = items.use.taken == 0 ? dynamic_cast<RowStream*>(&items) : nullptr; rows && rows->is_cut_off) {
    rows->is_cut_off = false;
    return done(call, call.args[1] = 0);
  }
  const NativeStatus status = items.next(call);
  if (status == NativeStatus::done) items.use.note(call.args[1] != 0);
  return status;
}

// args[0] the stream; args[1] is set to 1 and the result to the next item, or args[1] to 0 at the end.
NativeStatus next(NativeCall& call) {
  if (vm::ItemSource* const items = vm::as<vm::Handle>(call.args[0])->object->items()) return next_item(call, *items);
  TextStream* const stream = TextStream::behind(call.args[0]);
  if (!stream) return not_text(call);
  if (!stream->can_pull()) return used_twice(call);
  switch (stream->pull(call.fibril, call.fuel)) {
    case TextStream::Pull::item: {
      call.fuel -= 1;
      stream->loop_use().note(true);
      *call.result = vm::make_string(call.heap, stream->item());
      call.args[1] = 1;
      return NativeStatus::done;
    }
    case TextStream::Pull::wait: return NativeStatus::blocked;
    case TextStream::Pull::again: return NativeStatus::again;
    case TextStream::Pull::failed: return call.raise(stream->failure());
    case TextStream::Pull::end: break;
  }
  stream->loop_use().note(false);
  call.args[1] = 0;
  return done(call, 0);
}

// Whether no word was put on a stream and nothing taken from it, so that next_bytes may read it.
NativeStatus is_plain(NativeCall& call) {
  const TextStream* const stream = vm::as<vm::Handle>(call.args[0])->object->items() ? nullptr : TextStream::behind(call.args[0]);
  return done(call, stream && stream->is_plain_text() && stream->can_use());
}

// Returns whether it is such a plain stream, and an external program writes it.
NativeStatus is_output_of_program(NativeCall& call) {
  const auto* const stream = native_object<TextStream>(call.args[0]);
  if (!stream) return done(call, native_object<ProgramOutput>(call.args[0]) != nullptr);
  return done(call, stream->is_plain_text() && stream->can_use() && dynamic_cast<const ProgramOutput*>(stream->source()));
}

// Returns whether reading the stream runs a function, such as `filter`.
NativeStatus has_lazy_stage(NativeCall& call) { return done(call, (vm::object(call.args[0])->header & vm::flag_ref_items) != 0); }

// args: a stream of a function that yields the parts.
NativeStatus output_of_parts(NativeCall& call) {
  auto* const parts = native_object<vm::LazyStream>(call.args[0]);
  if (!parts) return not_text(call);
  return done(call, vm::make_stream_over(call.heap, call.args[0], new RelayedOutput(*parts)));
}

NativeStatus stream_of_bytes(NativeCall& call) { return done(call, vm::make_handle(call.heap, new OneText(counted_text(call.args[0])))); }

NativeStatus is_binary_string(NativeCall& call) { return done(call, is_binary_data(vm::text_of(call.args[0]))); }

// The next bytes of its source; none at the end.
template <TextStream::Pull (TextStream::*pull)(vm::Fibril&, data::Text&)>
NativeStatus next_bytes(NativeCall& call) {
  TextStream* const stream = TextStream::behind(call.args[0]);
  if (!stream) return not_text(call);
  if (!stream->can_pull()) return used_twice(call);
  data::Text part;
  switch ((stream->*pull)(call.fibril, part)) {
    case TextStream::Pull::wait: return NativeStatus::blocked;
    case TextStream::Pull::again: return NativeStatus::again;
    case TextStream::Pull::failed: return call.raise(stream->failure());
    case TextStream::Pull::item:
    case TextStream::Pull::end: break;
  }
  spent(call, part.view().size());
  return done(call, vm::make_string(call.heap, std::move(part)));
}

// ---- counting, which runs the whole pipeline ----
class CountJob final : public NativeObject {
 public:
  explicit CountJob(TextStream& stream) : pass_(stream, count_) {}
  NativeStatus run(NativeCall& call) {
    const NativeStatus status = pass_.run(call);
    return status == NativeStatus::done ? done(call, static_cast<Slot>(count_)) : status;
  }

 private:
  std::int64_t count_ = 0;
  StreamPass pass_;
};

NativeStatus count_stream(NativeCall& call) {
  if (!resumed(call)) {
    TextStream* const stream = TextStream::behind(call.args[0]);
    if (!stream) return not_text(call);
    if (!stream->can_use()) return used_twice(call);
  }
  return job_of<CountJob>(call, [&] { return new CountJob(*TextStream::behind(first_argument(call))); }).run(call);
}

// What a stream reads, without reading it: text for explain.
NativeStatus plan_of_stream(NativeCall& call) {
  vm::HostObject* const object = vm::as<vm::Handle>(call.args[0])->object;
  std::string plan = object->plan();
  if (const auto* const stream = dynamic_cast<const TextStream*>(object)) {
    if (!stream->can_use()) return used_twice(call);
    plan = stream->source()->plan();
    // A stream of lines is what every source is.
    for (std::size_t i = 0; i < stream->stages().size(); ++i)
      if (i > 0 || stream->stages()[i] != Stage::lines) (plan += i ? " | " : ", as ") += name_of(stream->stages()[i]);
  }
  if (const dataflow::StreamRoot root = dataflow::root_of(call.heap, call.args[0]); root.has_stages || root.has_rows)
    plan = root.source->host_source().plan() + (root.has_stages ? ", through stages that were added earlier" : ", as rows");
  if (plan.empty()) plan = "a stream";
  return done(call, vm::make_string(call.heap, plan));
}

// args: the lines of files, a count. Returns a stream that ends with as many of the same lines.
NativeStatus tail_of_files(NativeCall& call) {
  constexpr std::uint64_t bytes_min = 256 << 10, lines_max = 100'000;
  TextStream* const stream = TextStream::behind(call.args[0]);
  const vm::ChunkSource& files = *stream->source();
  const bool can_reopen = std::ranges::all_of(std::views::iota(0UZ, files.inputs().count()),
                                              [&](std::size_t text) { return files.inputs().can_seek(text); });
  if (files.inputs().count() == 0 || !can_reopen || files.size_bytes() < bytes_min || call.args[1] > lines_max)
    return done(call, call.args[0]);
  return done(call, vm::make_stream_over(call.heap, call.args[0], new FileTail(stream->use(), call.args[1])));
}

constexpr vm::NativeEntry stream_entries[] = {
    {"stream.tail", tail_of_files, 1},
    {"explain.stream", plan_of_stream},     {"stream.isPlain", is_plain},           {"stream.bytes", next_bytes<&TextStream::pull_text>},
    {"stream.isOutput", is_output_of_program}, {"text.isBinary", is_binary_string}, {"stream.isLazy", has_lazy_stage},
    {"stream.asOutput", output_of_parts},   {"stream.ofBytes", stream_of_bytes},
    {"words.stream", recorded<staged<Stage::words>>}, {"split.stream", recorded<staged<Stage::split>>}, {"lines.stream", recorded<staged<Stage::lines>>},
    {"lower.stream", recorded<staged<Stage::lower>>}, {"upper.stream", recorded<staged<Stage::upper>>}, {"trim.stream", recorded<staged<Stage::trim>>},
    {"words.text", of_text<Stage::words>},  {"split.text", of_text<Stage::split>},  {"lines.text", of_text<Stage::lines>},
    {"text.decoded", decoded_lines},
    {"stream.next", next},                  {"count.stream", count_stream},
    {"stream.begin", begin_loop},           {"stream.readOn", read_on},           {"stream.lines", next_bytes<&TextStream::pull_lines>},
};

}  // namespace

std::optional<ChunkReader> decoded_text(NativeCall& call, std::string_view word, std::string encoding) {
  if (!Transcoder::open(encoding)) {
    call.raise(ErrorKind::value_error, "the encoding `" + encoding + "` is not known: `iconv -l` lists the names, such as windows-1252, cp932 or gbk");
    return std::nullopt;
  }
  if (call.types[0]->kind == types::TypeKind::string) return ChunkReader(new TextSource(new OneText(counted_text(call.args[0])), std::move(encoding)));
  TextStream* const stream = untouched_stream(call, word);
  if (!stream) return std::nullopt;
  if (!stream->source()->gives_bytes()) {
    call.raise(ErrorKind::value_error, "these lines are already text: pass `encoding:` once, directly after the function that reads them");
    return std::nullopt;
  }
  const ChunkReader bytes = stream->hand_on();
  return ChunkReader(new TextSource(retained(*bytes.source()).release(), std::move(encoding)));
}

ChunkReader reader_of(data::Text text) {
  // What host.read gave of such a file are its bytes, which a program may as well copy or give to another.
  if (is_encoded(text.view())) return ChunkReader(new TextSource(new OneText(std::move(text))));
  return reader_of_lines(std::move(text));
}

data::Text counted_text(vm::Slot string) {
  const vm::Object* const object = vm::object(string);
  if (object->kind() != vm::ObjectKind::str_ext) return data::Text(vm::text_of(string));
  data::Buffer* const buffer = static_cast<const vm::StrExt*>(object)->buffer;
  buffer->retain();
  return data::Text(buffer, vm::text_of(string));
}

}  // namespace m31::words

namespace m31::vm {
extern const NativeTable stream_natives;
const NativeTable stream_natives = words::stream_entries;
}  // namespace m31::vm
