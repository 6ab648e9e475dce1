// PartWriter: makes the files of one save from its SavedParts. Nothing is published before the last of them.
//
// A single file of text is written as its parts come. It is only copied if a late row has changed the header. Rows with
// keys, and rows for Parquet, wait in one spool, because there may be more folders than files can be open, and because
// Parquet needs the types of all rows first. So do those for `parts: True`, whose files all get the same columns.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/formats/saving/saved_part.h"
#include "runtime/drivers/saving/parquet_writer.h"
#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

class PartWriter {
 public:
  PartWriter(const SaveContext& context, std::shared_ptr<SaveTarget> target, ShDriver& programs)
      : context_(context), target_(std::move(target)), programs_(programs) {}

  void add(formats::SavedPart part);
  // These require that a part was added. See formats::PartsElsewhere for their values.
  std::uint64_t bytes_per_part_elsewhere();
  std::vector<std::string> permit(const std::vector<std::uint64_t>& sizes, std::string& terms);
  void finish(const std::vector<std::string>& written_elsewhere);
  void end_program() { parquet_.reset(); }  // Unlike the rest, that cannot be destroyed on another thread.

 private:
  struct Extent {
    std::uint64_t offset, size;
  };
  struct SpooledFile {
    std::vector<Extent> extents;
    std::uint64_t size = 0;
  };
  std::vector<SpooledFile>& files_with(const std::string& keys);
  std::size_t own_part_count() const;
  void adopt(const std::vector<std::string>& written_elsewhere);
  void spool(const std::string& keys, std::string_view rows);
  std::unique_ptr<DraftFile> new_draft(const std::string& path, bool is_final) const;
  void begin();
  std::unique_ptr<DraftFile> with_last_header();
  std::unique_ptr<DraftFile> from_spool(const std::string& path, const std::vector<Extent>& extents);

  const SaveContext& context_;
  const std::shared_ptr<SaveTarget> target_;
  ShDriver& programs_;
  formats::SavedPart last_;  // It has no sections.
  std::string first_header_;
  bool is_spooled_ = false;
  std::unique_ptr<DraftFile> draft_;                       // This is the spool or the only file.
  std::map<std::string, std::vector<SpooledFile>> files_;  // They are by their keys.
  std::optional<ParquetWriter> parquet_;
  std::vector<std::unique_ptr<DraftFile>> finished_;
};

}  // namespace m31::runtime
