#include "runtime/drivers/saving/part_writer.h"

#include <fmt/format.h>

#include <utility>

#include "kernel/words/saving/row_widener.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {
namespace {

using words::SaveFormat;

constexpr std::size_t key_folders_max = 10'000;
// So many files are complete before the first of them is published. A full disk then usually changes none.
constexpr std::size_t open_drafts_max = 256;

// Writes the rows of a file between its beginning and its end.
void write_rows(DraftFile& file, SaveFormat format, std::string_view rows) {
  const bool is_first_item = format == SaveFormat::json && file.text_bytes() == 1 && !rows.empty();
  file.write(rows.substr(is_first_item ? 1 : 0));
}

void begin_text(DraftFile& file, const words::SavedPart& part) {
  file.write(part.format == SaveFormat::json ? "[" : part.header);
}

void end_text(DraftFile& file, SaveFormat format) {
  if (format == SaveFormat::json) file.write(file.text_bytes() == 1 ? "]\n" : "\n]\n");
  file.finish();
}

// Returns a function that writes rows with a cell for each column of `last`.
DraftFile::Use widening_writer(const SaveContext& context, DraftFile& file, const words::SavedPart& last) {
  auto widener = std::make_shared<words::RowWidener>(words::table_form_of(last.format), last.columns.size());
  return [&context, &file, widener](std::string_view rows) {
    for (constexpr std::size_t step_bytes = 16 << 10; !rows.empty();
         rows.remove_prefix(std::min(rows.size(), step_bytes))) {
      std::string wider;
      context.block([&] { widener->add(rows.substr(0, step_bytes), wider); });
      file.write(wider);
    }
  };
}

}  // namespace

std::unique_ptr<DraftFile> PartWriter::new_draft(const std::string& keys, bool is_final) const {
  Fd file;
  context_.block([&] { file = target_->open_draft(); });
  const std::string path = target_->path_in(keys);
  return std::make_unique<DraftFile>(context_, std::move(file), path,
                                     is_final ? words::FileKind::of(path).compression : data::FileCompression::none);
}

void PartWriter::begin() {
  first_header_ = last_.header;
  is_spooled_ = last_.has_keys || last_.format == SaveFormat::parquet;
  if (last_.format == SaveFormat::parquet) parquet_.emplace(context_, programs_, target_->path_in(""));
  if (!last_.has_keys) extents_[""];  // The file is written even without rows.
  draft_ = new_draft("", !is_spooled_);
  if (!is_spooled_) begin_text(*draft_, last_);
}

void PartWriter::add(words::SavedPart part) {
  const std::vector<words::SavedPart::Section> sections = std::exchange(part.sections, {});
  last_ = std::move(part);
  if (!draft_) begin();
  for (const auto& [keys, text] : sections) {
    if (!is_spooled_) {
      write_rows(*draft_, last_.format, text);
      continue;
    }
    extents_[keys].push_back({draft_->text_bytes(), text.size()});
    if (extents_.size() > key_folders_max)
      throw Failure{ErrorKind::limit_exceeded,
                    fmt::format("cannot write {}: `by:` makes more than {} folders; choose keys with fewer values",
                                target_->path_in(""), key_folders_max)};
    draft_->write(text);
  }
}

std::unique_ptr<DraftFile> PartWriter::with_last_header() {
  std::unique_ptr<DraftFile> file = new_draft("", true);
  begin_text(*file, last_);
  const DraftFile::Use write = widening_writer(context_, *file, last_);
  std::size_t header_left = first_header_.size();
  draft_->read_all([&](std::string_view text) {
    const std::size_t skipped = std::min(header_left, text.size());
    header_left -= skipped;
    write(text.substr(skipped));
  });
  file->finish();
  return file;
}

std::unique_ptr<DraftFile> PartWriter::from_spool(const std::string& keys, const std::vector<Extent>& extents) {
  std::unique_ptr<DraftFile> file = new_draft(keys, true);
  DraftFile::Use write = [&](std::string_view rows) {
    parquet_ ? parquet_->add(rows) : write_rows(*file, last_.format, rows);
  };
  if (last_.header != first_header_) write = widening_writer(context_, *file, last_);
  if (parquet_)
    parquet_->begin(words::parquet_query(last_.columns, last_.types, duck_input_path), *file);
  else
    begin_text(*file, last_);
  for (const Extent& extent : extents) draft_->read(extent.offset, extent.size, write);
  if (parquet_) parquet_->end();
  end_text(*file, last_.format);
  return file;
}

void PartWriter::finish() {
  const auto publish = [&] {
    for (const auto& [keys, file] : finished_) target_->publish(context_, keys, *file);
    context_.block([&] { finished_.clear(); });
  };
  is_spooled_ ? draft_->finish() : end_text(*draft_, last_.format);
  for (const auto& [keys, extents] : extents_) {
    if (finished_.size() == open_drafts_max) publish();
    finished_.emplace_back(keys, is_spooled_                     ? from_spool(keys, extents)
                                 : last_.header != first_header_ ? with_last_header()
                                                                 : std::move(draft_));
  }
  publish();
}

}  // namespace m31::runtime
