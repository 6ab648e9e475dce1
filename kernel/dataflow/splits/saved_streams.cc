#include "kernel/dataflow/splits/saved_streams.h"

#include "kernel/data/codec.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/formats/derived_columns.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/words/streams/one_text.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/text/text_source.h"

namespace m31::dataflow {
namespace {

constexpr std::string_view input_is_lost = "it was not reading files, stored files, records or a string";

std::string lost_stream_message(std::string_view why) {
  return "the session was restarted, and this stream cannot go on: " + std::string(why);
}

class LostSource final : public vm::ChunkSource {
 public:
  explicit LostSource(std::string_view why) : message_(lost_stream_message(why)) {}
  void retain() override { ++count_; }
  void drop() override {
    if (--count_ == 0) delete this;
  }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }
  State poll(vm::Fibril&) override { return State::failed; }
  data::Text take() override { return {}; }
  vm::SourceFailure failure() const override { return {message_, ErrorKind::unknown}; }

 private:
  std::atomic<std::uint32_t> count_{1};
  const std::string message_;
};

class LostItems final : public words::ItemStream {
 public:
  NativeStatus next(NativeCall& call) override {
    return call.raise(ErrorKind::unknown, lost_stream_message(input_is_lost));
  }
};

struct StreamRecord {
  enum class Reader : std::uint8_t { lazy, source, texts, used_texts, rows, items, last = items } reader{};
  enum class Input : std::uint8_t { lost, ended, text, encoded_text, host, last = host } input{};
  std::string content;  // This is the text, the host's description, or the fields of a LazyStream.
  std::optional<words::StreamMark> mark;
  std::vector<std::uint8_t> stages;
  std::string state;  // The options of a reader of rows are part of it.
  std::string parquet_position;
  bool is_plain_text = false, is_pulled = false;
  std::uint64_t pulled = 0;
  vm::StreamUse use;
  std::string encoding;  // It is an optional ending, since records without it are stored in checkpoints.
  auto fields() {
    return std::tie(reader, input, content, mark, stages, state, parquet_position, is_plain_text, is_pulled, pulled,
                    use.taken, use.is_at_item, use.has_ended, use.is_continued, use.reported_in, use.was_reported);
  }
};
using SavedReader = StreamRecord::Reader;
using SavedInput = StreamRecord::Input;

std::string encoded_record(const StreamRecord& record) {
  return codec::encode(record) + (record.encoding.empty() ? "" : codec::encode(record.encoding));
}

std::optional<StreamRecord> decoded_record(std::string_view bytes) {
  StreamRecord record;
  const bool is_read = codec::read(bytes, record) && (bytes.empty() || codec::read(bytes, record.encoding));
  return is_read && bytes.empty() ? std::optional(std::move(record)) : std::nullopt;
}

void describe_input(const vm::ChunkSource& source, bool is_unread, StreamOrigins& origins, StreamRecord& record) {
  const auto* const marked = dynamic_cast<const words::MarkedSource*>(&source);
  if (!marked && dynamic_cast<const words::CutSource*>(&source)) return;  // Mappers may have read some of it.
  if (const auto* const decoded = dynamic_cast<const words::TextSource*>(marked ? &marked->whole() : &source))
    record.encoding = decoded->encoding();
  if (const auto* const text = dynamic_cast<const words::OneText*>(&source.host_source())) {
    record.input = text == &source ? SavedInput::text : SavedInput::encoded_text;
    record.content = text->text();
  } else if (auto description = origins.describe(source.host_source(), is_unread)) {
    record.input = SavedInput::host;
    record.content = std::move(*description);
    if (marked) record.mark = marked->last_mark();
  }
}

StreamRecord record_of_texts(words::TextStream& texts, StreamOrigins& origins) {
  if (!texts.can_pull()) return {SavedReader::used_texts, SavedInput::ended};
  StreamRecord record{.reader = SavedReader::texts,
                      .is_plain_text = texts.is_plain_text(),
                      .is_pulled = !texts.can_use(),
                      .pulled = texts.pulled(),
                      .use = texts.loop_use()};
  for (const words::Stage stage : texts.stages()) record.stages.push_back(std::to_underlying(stage));
  if (texts.has_ended())
    record.input = SavedInput::ended;
  else if (!texts.was_pulled_as_text())
    describe_input(*texts.source(), false, origins, record);
  return record;
}

StreamRecord record_of_rows(words::RowStream& rows, StreamOrigins& origins) {
  StreamRecord record{.reader = SavedReader::rows, .state = rows.state()->encode(), .use = rows.use};
  if (rows.texts().has_ended()) record.input = SavedInput::ended;
  if (rows.texts().has_ended() || rows.was_read_as_columns || rows.is_narrowed_for_loan()) return record;
  const auto* const parquet = dynamic_cast<const formats::ParquetStream*>(&rows);
  if (parquet) record.parquet_position = parquet->position().value_or("");
  describe_input(record.parquet_position.empty() ? rows.texts().source() : parquet->files(), false, origins, record);
  return record;
}

std::optional<StreamRecord> record_of_stream(vm::HostObject& object, StreamOrigins& origins) {
  if (auto* const lazy = dynamic_cast<vm::LazyStream*>(&object))
    return StreamRecord{
        .reader = SavedReader::lazy, .input = SavedInput::ended, .content = codec::encode(*lazy), .use = lazy->use};
  if (auto* const texts = dynamic_cast<words::TextStream*>(&object)) return record_of_texts(*texts, origins);
  if (auto* const rows = dynamic_cast<words::RowStream*>(&object)) return record_of_rows(*rows, origins);
  // Nothing reads from this, so it does not count as a lost input.
  if (dynamic_cast<formats::DerivedColumns*>(&object)) return StreamRecord{SavedReader::items, SavedInput::ended};
  if (object.items()) return StreamRecord{SavedReader::items};
  const auto* const source = dynamic_cast<const vm::ChunkSource*>(&object);
  if (!source) return std::nullopt;
  StreamRecord record{SavedReader::source};
  describe_input(*source, true, origins, record);
  return record;
}

// Afterwards the record only has a mark if the source begins there, and its input is `lost` if it could not be opened.
words::Counted<vm::ChunkSource> open_input(StreamRecord& record, StreamOrigins& origins) {
  using Source = words::Counted<vm::ChunkSource>;
  if (record.input == SavedInput::lost) return Source(new LostSource(input_is_lost));
  if (record.input != SavedInput::host) {
    auto* const text = new words::OneText(data::Text(std::string_view(record.content)));
    return record.input == SavedInput::encoded_text ? Source(new words::TextSource(text, record.encoding))
                                                    : Source(text);
  }
  auto source = origins.reopen(record.content, record.mark.value_or(words::StreamMark()));
  if (!source) {
    record.input = SavedInput::lost;
    record.mark.reset();
    return Source(new LostSource(source.error()));
  }
  if (!record.mark && record.encoding.empty()) return std::move(*source);
  Source text(new words::TextSource(source->release(), record.encoding));
  return record.mark ? Source(new words::MarkedSource(std::move(text), *record.mark)) : std::move(text);
}

// Returns whether the items that were taken have to be read again.
bool is_read_again(const StreamRecord& record) {
  return record.input != SavedInput::lost && record.input != SavedInput::ended;
}

words::TextStream* restore_texts(const StreamRecord& record, words::ChunkReader input) {
  std::vector<words::Stage> stages(record.stages.size());
  std::ranges::transform(record.stages, stages.begin(), [](std::uint8_t stage) { return words::Stage{stage}; });
  auto* const texts = new words::TextStream(std::move(input), std::move(stages));
  texts->set_plain_text(record.is_plain_text);
  texts->loop_use() = record.use;
  if (record.reader == SavedReader::used_texts) texts->hand_on();
  const std::uint64_t before = record.mark ? record.mark->taken : is_read_again(record) ? 0 : record.pulled;
  if (record.is_pulled) texts->resume(before, record.pulled);
  return texts;
}

words::RowStream* restore_rows(const StreamRecord& record, words::ChunkReader input) {
  const words::SharedState state = decode_state(record.mark ? record.mark->state : record.state);
  if (!state) return nullptr;
  input.read_text();
  vm::ChunkSource& source = *input.source();
  words::RowStream* const rows = record.mark ? state->open(std::move(input)) : state->open_at_start(std::move(input));
  rows->use = record.use;
  if (is_read_again(record)) rows->skip(record.use.taken - (record.mark ? record.mark->taken : 0));
  if (record.mark) {
    words::ReadCounts counts = record.mark->counts;
    counts.are_absolute = true;
    rows->take_over(*state, counts);
    rows->texts().stand_in(record.mark->text, record.mark->offset > 0);
    rows->mark_positions_in(static_cast<words::MarkedSource&>(source));
  } else if (words::is_saved(source) && record.use.taken > 0) {
    rows->mark_positions_in(*words::Counted<words::MarkedSource>(new words::MarkedSource(words::retained(source), 0)));
  }
  return rows;
}

}  // namespace

bool is_savable_stream(vm::HostObject& object) {
  return object.items() || dynamic_cast<words::TextStream*>(&object) || dynamic_cast<vm::ChunkSource*>(&object);
}

std::optional<SavedStream> save_stream(vm::HostObject& object, StreamOrigins& origins) {
  const std::optional<StreamRecord> record = record_of_stream(object, origins);
  if (!record) return std::nullopt;
  return SavedStream{encoded_record(*record), record->input != SavedInput::lost};
}

words::Counted<vm::HostObject> restore_stream(std::string_view bytes, StreamOrigins& origins) {
  using Object = words::Counted<vm::HostObject>;
  auto record = decoded_record(bytes);
  if (!record) return nullptr;
  if (record->reader == SavedReader::items) return Object(new LostItems);
  if (record->reader == SavedReader::lazy) {
    words::Counted<vm::LazyStream> lazy(new vm::LazyStream);
    lazy->use = record->use;
    std::string_view fields = record->content;
    return codec::read(fields, *lazy) ? Object(std::move(lazy)) : nullptr;
  }
  words::Counted<vm::ChunkSource> source = open_input(*record, origins);
  if (record->reader == SavedReader::source) return source;
  if (record->input == SavedInput::host && !record->parquet_position.empty()) {
    formats::ParquetStream* const rows =
        formats::ParquetStream::resume(origins.open_parquet(*source), record->parquet_position);
    if (rows) rows->use = record->use;
    return Object(rows);
  }
  words::ChunkReader input(source.release());
  if (record->reader == SavedReader::rows) return Object(restore_rows(*record, std::move(input)));
  return Object(restore_texts(*record, std::move(input)));
}

words::Counted<vm::HostObject> copy_of_unread_stream(vm::HostObject& object, StreamOrigins& origins) {
  const auto* const lazy = dynamic_cast<const vm::LazyStream*>(&object);
  if (lazy && lazy->has_begun()) return nullptr;
  const std::optional<StreamRecord> record = record_of_stream(object, origins);
  if (!record || record->use.taken > 0 || record->mark || record->is_pulled || (!lazy && !is_read_again(*record)))
    return nullptr;
  return restore_stream(encoded_record(*record), origins);
}

}  // namespace m31::dataflow
