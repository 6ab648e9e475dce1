// PartWriter: makes the files of one `host.save` or `fs.save` from its parts. Nothing is published before the last
// part.
//
// A single file of text is written as its parts come. It is only copied if a late row has changed the header. Rows with
// keys, and rows for Parquet, wait in one spool, because there may be more folders than files can be open, and because
// Parquet needs the types of all rows first.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/words/saving/saved_part.h"
#include "runtime/drivers/saving/parquet_writer.h"
#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

class PartWriter {
 public:
  PartWriter(const SaveContext& context, std::shared_ptr<SaveTarget> target, ShDriver& programs)
      : context_(context), target_(std::move(target)), programs_(programs) {}

  void add(words::SavedPart part);
  void finish();                            // REQUIRES: a part was added.
  void end_program() { parquet_.reset(); }  // Unlike the rest, that cannot be destroyed on another thread.

 private:
  struct Extent {
    std::uint64_t offset, size;
  };
  std::unique_ptr<DraftFile> new_draft(const std::string& keys, bool is_final) const;
  void begin();
  std::unique_ptr<DraftFile> with_last_header();
  std::unique_ptr<DraftFile> from_spool(const std::string& keys, const std::vector<Extent>& extents);

  const SaveContext& context_;
  const std::shared_ptr<SaveTarget> target_;
  ShDriver& programs_;
  words::SavedPart last_;  // It has no sections.
  std::string first_header_;
  bool is_spooled_ = false;
  std::unique_ptr<DraftFile> draft_;  // This is the spool or the only file.
  std::map<std::string, std::vector<Extent>> extents_;
  std::optional<ParquetWriter> parquet_;
  std::vector<std::pair<std::string, std::unique_ptr<DraftFile>>> finished_;
};

}  // namespace m31::runtime
