// TableStream: how it finds the kinds of its columns. A row that does not fit them is held back, while a second reader
// surveys the text ahead, and perhaps all of the input. The kinds are only widened, so no earlier cell changes its
// meaning. If the row still does not fit, that is a contradiction.
#include "kernel/formats/csv/table_stream.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/one_text.h"
#include "kernel/words/text/text_source.h"

namespace m31::formats {
namespace {

// A survey costs about as much as counting the rows, so larger input is only surveyed when a guess has failed.
constexpr std::uint64_t always_surveyed_bytes = std::uint64_t{16} << 20;
constexpr std::uint64_t bytes_between_checks = std::uint64_t{1} << 20;

// Text in another encoding has no inputs of its own, because it cannot be read in parts.
const words::TextSource* transcoded(const vm::ChunkSource& source) {
  const auto* const text = dynamic_cast<const words::TextSource*>(&source);
  return text && !text->encoding().empty() ? text : nullptr;
}
const vm::InputSet& rereadable_inputs(const vm::ChunkSource& source) {
  return transcoded(source) ? source.host_source().inputs() : source.inputs();
}

const words::OneText* string_behind(const vm::ChunkSource& source) {
  return dynamic_cast<const words::OneText*>(&source.host_source());
}

words::ChunkReader reopened(const vm::ChunkSource& source) {
  const std::string encoding = transcoded(source) ? transcoded(source)->encoding() : "";
  if (const words::OneText* const string = string_behind(source))
    return words::ChunkReader(string == &source ? static_cast<vm::ChunkSource*>(string->copy())
                                                : new words::TextSource(string->copy(), encoding));
  const vm::InputSet& inputs = rereadable_inputs(source);
  vm::ChunkSource* const again = inputs.open({0, inputs.count()}, nullptr);
  return words::ChunkReader(encoding.empty() ? again : new words::TextSource(again, encoding));
}

}  // namespace

bool TableStream::can_reopen() const {
  return origin_ && (string_behind(*origin_) || rereadable_inputs(*origin_).count() > 0);
}

TableStream* TableStream::read_again() {
  TableOptions options = options_;
  options.kinds = {};
  options.surveys_all = true;
  auto* const again = new TableStream(reopened(*origin_), std::move(options));
  again->required_ = required_;
  if (header_survey_) again->expect_columns(header_survey_->found());
  use.has_ended = true;
  source_.reset();
  places_ = {};
  return again;
}

std::string TableStream::sample() const {
  std::string text = std::string(held_record_) + '\n';
  for (const std::string& row : footer_) text += row;
  return text.append(has_all_ahead_ ? ahead_ : ahead_.substr(0, ahead_.rfind('\n') + 1));
}

bool TableStream::has_undecided_column() const {
  return std::ranges::any_of(surveying_->survey.kinds(), [&](const TableKinds::Entry& entry) {
    const int place = header_.shape().find(entry.column);
    return entry.kind.is_undecided() && place >= 0 && scanner_.is_used(header_.shape().columns()[place]) &&
           options_.kinds.find(entry.column, static_cast<char>(entry.separator)).of != data::KindOfColumn::Of::text;
  });
}

// Returns how many bytes to survey from the start of the input, before it may stop at columns that are all decided.
std::optional<std::uint64_t> TableStream::bytes_to_survey() const {
  if (!can_reopen() || options_.kinds.is_complete) return std::nullopt;
  if (options_.surveys_all || string_behind(*origin_)) return UINT64_MAX;
  if (options_.kinds.is_empty() && origin_->size_bytes() <= always_surveyed_bytes) return always_surveyed_bytes;
  return has_undecided_column() ? std::optional(0) : std::nullopt;
}

// An error ends the survey, and is left for this reader to meet in its place.
NativeStatus TableStream::run_survey(NativeCall& call) {
  TableStream& reader = *surveying_->reader;
  for (bool found = true; found;) {
    if (call.fuel < 0) return NativeStatus::again;
    found = false;
    const NativeStatus status = reader.read_next(call, found);
    if (status == NativeStatus::raised) {
      call.fibril.error = 0;
      return NativeStatus::done;
    }
    if (status != NativeStatus::done) return status;
    if (reader.scanner_.surveyed_bytes() <= surveying_->next_check) continue;
    if (!has_undecided_column()) return NativeStatus::done;
    surveying_->next_check += std::max(bytes_between_checks, surveying_->next_check / 8);
  }
  options_.kinds.is_complete |= surveying_->is_of_all;
  return NativeStatus::done;
}

void TableStream::begin_survey(words::ChunkReader input) {
  surveying_->reader.reset(new TableStream(std::move(input), options_));
  surveying_->reader->report_.mute();
  surveying_->reader->scanner_.survey_into(surveying_->survey);
}

NativeStatus TableStream::find_kinds(NativeCall& call) {
  if (!surveying_) {
    if (const NativeStatus status = look_ahead(call); status != NativeStatus::done) return status;
    surveying_ = std::make_unique<Surveying>(options_.said);
    surveying_->is_of_all = has_all_ahead_ && texts_->is_single() && options_.kinds.is_empty() && origin_;
    begin_survey(words::reader_of(data::Text(sample())));
    surveying_->reader->start_in(*state());
    surveying_->reader->scanner_.expect_blank_runs(scanner_.has_blank_runs());
  }
  if (const NativeStatus status = run_survey(call); status != NativeStatus::done) return status;
  if (const auto bytes = surveying_->is_of_all ? std::nullopt : bytes_to_survey()) {
    surveying_->is_of_all = true;
    surveying_->next_check = *bytes;
    surveying_->survey.forget_counts();
    begin_survey(reopened(*origin_));
    return find_kinds(call);
  }
  options_.kinds.widen(std::exchange(surveying_, nullptr)->survey.kinds());
  scanner_.bind_columns();
  kinds_have_changed_ = true;
  return NativeStatus::done;
}

}  // namespace m31::formats
