// BucketFolder: the folder in a bucket to which one save writes, and the writer's side of the protocol of SaveMarks
// (runtime/drivers/tables/README.md). Names are relative to the folder. Its functions throw a Failure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/drivers/objects/bucket_listing.h"
#include "runtime/drivers/saving/object_upload.h"
#include "runtime/drivers/saving/save_context.h"
#include "runtime/drivers/tables/save_marks.h"

namespace m31::runtime {

class BucketFolder {
 public:
  using Names = std::vector<std::string>;

  // `save` is the writer of a SaveAttempt.
  BucketFolder(std::shared_ptr<ObjectServer> server, ParseClient& parsers, S3Address address, std::uint32_t save)
      : server_(std::move(server)), parsers_(parsers), address_(std::move(address)), save_(save) {}

  Names list(const SaveContext& context) const;
  Names list_key_folders(const SaveContext& context) const;  // It leaves out all other folders, which may be large.
  bool is_also_an_object(const SaveContext& context) const;
  void require_no_versions_above(const SaveContext& context) const;
  void require_unused(const SaveContext& context) const;
  // Removes the first version, finished or not, if this very save has written it and no other has touched it since.
  void remove_earlier_attempt(const SaveContext& context) const;

  // A save calls one of these three before it writes its first file.
  void begin_first_version(const SaveContext& context);
  void begin_next_version(const SaveContext& context);
  void begin_update(const SaveContext& context, std::string_view file, const UpdatedKeys& keys);
  ObjectUpload::Guard guard() const;                       // It is empty unless an update has written its mark.
  const std::string& version() const { return version_; }  // The names of the parts include it, unless it is empty.
  std::string target_of_mark() const;                      // It is empty if no mark may have been written.

  void write_success(const SaveContext& context) const;
  std::string target_of_success() const;
  void commit_version(const SaveContext& context) const;  // Once this is called, the parts must stay, even if it fails.
  void end_update(const SaveContext& context, std::string_view file, const UpdatedKeys& keys) const;
  void remove_mark(const SaveContext& context) const;
  void remove(const SaveContext& context, const Names& names) const;

 private:
  S3Address address_of(std::string_view name) const { return {address_.bucket, address_.key + std::string(name)}; }
  BucketListing listing(std::string_view prefix, BucketListing::Depth depth) const;
  std::string first_mark() const;
  bool has_own_success(const SaveContext& context) const;
  SaveMarks marks(const SaveContext& context) const;
  Names first_names(const SaveContext& context) const;
  [[noreturn]] void refuse_as_used(const Names& names) const;
  bool write_update_mark(const SaveContext& context, const std::string& name, std::string_view keys) const;
  void revoke_if_overlapping(const SaveContext& context, const std::string& rival, const UpdatedKeys& keys);
  std::optional<std::string> read_mark(const SaveContext& context, const std::string& name) const;
  Names record_revoked(const SaveContext& context, std::string_view file, const UpdatedKeys& keys) const;
  void require_own_mark(const SaveContext& context) const;
  void touch(const SaveContext& context, std::string_view name) const;

  const std::shared_ptr<ObjectServer> server_;
  ParseClient& parsers_;
  const S3Address address_;
  const std::uint32_t save_;
  std::string mark_, version_;
  std::string writer_, keys_text_, mark_prefix_;  // Only an update has these.
  Names superseded_;                              // These are the marks of updates whose files it replaces completely.
  Names revocations_;                             // These marks contain the RevokedUpdates of earlier updates.
};

}  // namespace m31::runtime
