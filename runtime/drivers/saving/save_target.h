// SaveTarget: where the files of one save go. Its functions throw a Failure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/drivers/saving/draft_file.h"
#include "runtime/drivers/saving/part_permit.h"
#include "runtime/drivers/tables/save_marks.h"

namespace m31::runtime {

// What a save with keys does about files of its name in the folders of other keys (table_saving.m31).
enum class OtherKeys : std::uint8_t { refuse, remove, keep };

class SaveTarget {
 public:
  static constexpr std::size_t parts_max = 1'000'000;

  // With parts, the path ends like /part-*.csv, and the whole of its folder is replaced.
  SaveTarget(std::string path, bool has_parts) : path_(std::move(path)), has_parts_(has_parts) {}
  virtual ~SaveTarget() = default;  // It may wait for the disk.

  const std::string& path() const { return path_; }
  bool has_parts() const { return has_parts_; }
  // Returns the path of a file that has rows with these keys, such as "year=2026/". They may be empty.
  std::string path_of(const std::string& keys, std::size_t part) const;

  void set_other_keys(OtherKeys rule) { other_keys_ = rule; }
  void announce(const std::string& keys) { keys_.add(keys); }  // All keys are announced before a file is published.

  virtual void check(const SaveContext& context) = 0;  // Fails if it is clear already that nothing can be written.
  virtual Fd open_draft();                             // It waits for the disk.
  // Makes the draft appear at its path, or replace what is there, at once. A part only has to appear with `commit`.
  virtual void publish(const SaveContext& context, const DraftFile& draft) = 0;
  virtual void publish_all(const SaveContext& context, std::span<const std::unique_ptr<DraftFile>> drafts);
  virtual void describe(const std::shared_ptr<const lineage::Origin>&) {}  // It comes before `commit`.
  virtual void commit(const SaveContext&) {}
  virtual void abandon(const SaveContext&) {}  // The save has failed. It does not throw.

  // ---- for parts that other processes write
  virtual bool gives_permits(const SaveContext&, bool /*has_keys*/) { return false; }
  virtual PartPermit::Place permit(const SaveContext&, const std::string& /*file*/, std::uint64_t /*row_bytes*/) {
    return {};
  }
  void adopt(const SaveContext& context, std::size_t part, const WrittenFile& file);  // It stands for `publish`.
  [[noreturn]] void refuse_report() const;

 protected:
  const UpdatedKeys& updated_keys() const { return keys_; }
  std::string folder() const { return path_.substr(0, path_.rfind('/') + 1); }  // It is empty, or ends in a slash.
  // Fails unless a save with parts could have written this file. Its path is relative to the folder.
  void require_part(std::string_view file) const;
  [[noreturn]] void refuse_file_as_folder() const;
  OtherKeys other_keys() const { return other_keys_; }
  // An interrupted replacement of a whole table leaves a mixture, even if it has only one key.
  bool needs_update_mark() const { return keys_.need_mark() || other_keys_ == OtherKeys::remove; }
  // Returns those of the files, which are relative to the folder, that belong to other keys of this table. Fails if
  // there are any and they may not be removed. REQUIRES: they are not to be kept, and all keys have been announced.
  std::vector<std::string> files_to_remove(std::vector<std::string> files) const;

 private:
  virtual void adopt_file(const SaveContext&, const std::string& /*file*/, const std::string& /*proof*/) {}

  const std::string path_;
  const bool has_parts_;
  UpdatedKeys keys_;
  OtherKeys other_keys_ = OtherKeys::keep;
};

}  // namespace m31::runtime
