#include "runtime/drivers/saving/part_writer.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/formats/saving/row_widener.h"

namespace m31::runtime {
namespace {

using formats::SaveFormat;

constexpr std::size_t key_folders_max = 10'000;
// So many files are complete before the first of them is published. A full disk then usually changes none.
constexpr std::size_t open_drafts_max = 256;

// With `parts: True`, a file ends once it has so much of the spool. Parquet is several times smaller than its batches.
std::uint64_t spooled_bytes_per_file(SaveFormat format) {
  static const char* const for_tests = std::getenv("M31_PART_BYTES");
  return for_tests ? std::strtoull(for_tests, nullptr, 10) : (format == SaveFormat::parquet ? 256U : 128U) << 20;
}

// Writes the rows of a file between its beginning and its end.
void write_rows(DraftFile& file, SaveFormat format, std::string_view rows) {
  const bool is_first_item = format == SaveFormat::json && file.text_bytes() == 1 && !rows.empty();
  file.write(rows.substr(is_first_item ? 1 : 0));
}

void begin_text(DraftFile& file, const formats::SavedPart& part) {
  file.write(part.format == SaveFormat::json ? "[" : part.header);
}

void end_text(DraftFile& file, SaveFormat format) {
  if (format == SaveFormat::json) file.write(file.text_bytes() == 1 ? "]\n" : "\n]\n");
  file.finish();
}

// Returns a function that writes rows with a cell for each column of `last`.
DraftFile::Use widening_writer(const SaveContext& context, DraftFile& file, const formats::SavedPart& last) {
  auto widener = std::make_shared<formats::RowWidener>(formats::table_form_of(last.format), last.columns.size());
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

std::unique_ptr<DraftFile> PartWriter::new_draft(const std::string& path, bool is_final) const {
  Fd file;
  context_.block([&] { file = target_->open_draft(); });
  return std::make_unique<DraftFile>(context_, std::move(file), path,
                                     is_final ? formats::FileKind::of(path).compression : data::FileCompression::none);
}

void PartWriter::begin() {
  first_header_ = last_.header;
  is_spooled_ = last_.has_keys || target_->has_parts() || last_.format == SaveFormat::parquet;
  if (last_.format == SaveFormat::parquet) parquet_.emplace(context_, programs_, target_->path());
  if (!last_.has_keys) files_[""].emplace_back();  // The file is written even without rows.
  draft_ = new_draft(target_->path(), !is_spooled_);
  if (!is_spooled_) begin_text(*draft_, last_);
}

void PartWriter::add(formats::SavedPart part) {
  const std::vector<formats::SavedPart::Section> sections = std::exchange(part.sections, {});
  last_ = std::move(part);
  if (!draft_) begin();
  if (parquet_) parquet_->check_start();
  for (const auto& [keys, text] : sections) is_spooled_ ? spool(keys, text) : write_rows(*draft_, last_.format, text);
}

auto PartWriter::files_with(const std::string& keys) -> std::vector<SpooledFile>& {
  std::vector<SpooledFile>& files = files_[keys];
  if (files_.size() > key_folders_max)
    throw Failure{ErrorKind::limit_exceeded,
                  fmt::format("cannot write {}: `by:` makes more than {} folders; choose keys with fewer values",
                              target_->path(), key_folders_max)};
  return files;
}

void PartWriter::spool(const std::string& keys, std::string_view rows) {
  std::vector<SpooledFile>& files = files_with(keys);
  const bool may_add_part = target_->has_parts() && !rows.empty() && files.size() < SaveTarget::parts_max;
  if (files.empty() || (may_add_part && files.back().size > spooled_bytes_per_file(last_.format))) files.emplace_back();
  files.back().extents.push_back({draft_->text_bytes(), rows.size()});
  files.back().size += rows.size();
  draft_->write(rows);
}

std::unique_ptr<DraftFile> PartWriter::with_last_header() {
  std::unique_ptr<DraftFile> file = new_draft(target_->path(), true);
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

std::unique_ptr<DraftFile> PartWriter::from_spool(const std::string& path, const std::vector<Extent>& extents) {
  std::unique_ptr<DraftFile> file = new_draft(path, true);
  DraftFile::Use write = [&](std::string_view rows) {
    parquet_ ? parquet_->add(rows) : write_rows(*file, last_.format, rows);
  };
  if (last_.header != first_header_) write = widening_writer(context_, *file, last_);
  if (parquet_)
    parquet_->begin(formats::parquet_table(last_.columns, last_.types), *file);
  else
    begin_text(*file, last_);
  for (const Extent& extent : extents) draft_->read(extent.offset, extent.size, write);
  if (parquet_) parquet_->end();
  end_text(*file, last_.format);
  return file;
}

std::uint64_t PartWriter::bytes_per_part_elsewhere() {
  return target_->has_parts() && target_->gives_permits(context_, last_.has_keys) ? spooled_bytes_per_file(last_.format)
                                                                                  : 0;
}

std::size_t PartWriter::own_part_count() const {
  std::size_t count = 0;
  for (const auto& [keys, files] : files_) count = std::max(count, files.size());
  return draft_->text_bytes() > 0 ? count : 0;
}

std::vector<std::string> PartWriter::permit(const std::vector<std::uint64_t>& sizes, std::string& terms) {
  const std::size_t first = own_part_count();
  std::vector<std::string> permits(first + sizes.size() <= SaveTarget::parts_max ? sizes.size() : 0);
  for (std::size_t i = 0; i < permits.size(); ++i) {
    const std::string path = target_->path_of("", first + i);
    PartPermit made{path, target_->permit(context_, path, sizes[i])};
    if (auto* const upload = std::get_if<PartPermit::Upload>(&made.place); upload && i == 0)
      terms = codec::encode(upload->terms);
    permits[i] = codec::encode(made);
  }
  return permits;
}

void PartWriter::adopt(const std::vector<std::string>& written_elsewhere) {
  const std::size_t first = own_part_count();
  if (first == 0) files_.clear();
  for (std::size_t i = 0; i < written_elsewhere.size(); ++i) {
    const auto files = codec::decode<std::vector<WrittenFile>>(written_elsewhere[i]);
    if (!files) target_->refuse_report();
    for (const WrittenFile& file : *files) {
      files_with(file.keys);
      target_->adopt(context_, first + i, file);
    }
  }
}

void PartWriter::finish(const std::vector<std::string>& written_elsewhere) {
  if (!written_elsewhere.empty()) adopt(written_elsewhere);
  for (const auto& [keys, files] : files_) target_->announce(keys);
  const auto publish = [&] {
    target_->publish_all(context_, finished_);
    context_.block([&] { finished_.clear(); });
  };
  is_spooled_ ? draft_->finish() : end_text(*draft_, last_.format);
  for (const auto& [keys, files] : files_)
    for (std::size_t number = 0; number < files.size(); ++number) {
      if (finished_.size() == open_drafts_max) publish();
      finished_.push_back(is_spooled_ ? from_spool(target_->path_of(keys, number), files[number].extents)
                          : last_.header != first_header_ ? with_last_header()
                                                          : std::move(draft_));
    }
  publish();
  target_->commit(context_);
}

}  // namespace m31::runtime
