#include "runtime/drivers/saving/object_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "kernel/data/codec.h"
#include "kernel/data/rows.h"
#include "runtime/drivers/objects/side_by_side.h"
#include "runtime/drivers/saving/bucket_folder.h"
#include "runtime/drivers/saving/object_upload.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

constexpr std::size_t s3_key_bytes_max = 1024;
constexpr std::uint64_t small_object_bytes_max = std::uint64_t{8} << 20,
                        small_objects_bytes_max = std::uint64_t{32} << 20;

S3Address address_to_write(const std::string& path) {
  std::optional<S3Address> address = S3Address::of(path);
  if (!address || address->key.empty() || address->key.ends_with('/'))
    throw Failure{ErrorKind::value_error, fmt::format("http.save takes an address like s3://BUCKET/rows.csv, and `{}` "
                                                      "is none; `http.req` can send a PUT to a URL",
                                                      data::without_controls(without_secrets(path).substr(0, 200)))};
  if (address->key.size() > s3_key_bytes_max)
    throw Failure{ErrorKind::value_error, fmt::format("cannot write {}..: a key has {} bytes at most",
                                                      address->shown().substr(0, 200), s3_key_bytes_max)};
  return std::move(*address);
}

class ObjectTarget final : public SaveTarget {
 public:
  ObjectTarget(const std::string& address, SavedObjects kind, BucketAccess access, ParseClient& parsers,
               SaveAttempt attempt)
      : SaveTarget(address, kind != SavedObjects::files),
        kind_(kind),
        access_(std::move(access)),
        parsers_(parsers),
        attempt_(attempt) {}

  void check(const SaveContext& context) override {
    connect(context);
    if (kind_ == SavedObjects::new_parts && !attempt_.is_repeated) folder_->require_unused(context);
    if (kind_ == SavedObjects::replacing_parts)
      for (const std::string& name : folder_->list(context)) require_part(name);
    if (has_parts()) folder_->require_no_versions_above(context);
    // Its address would still lead to the old rows.
    if (has_parts() && folder_->is_also_an_object(context)) refuse_file_as_folder();
    upload_.emplace(context, server_, address_of(path_of("", 0))).begin_pieces();
    abandon(context);
  }

  void publish(const SaveContext& context, const DraftFile& draft) override {
    ObjectUpload& upload = upload_.emplace(context, server_, address_of(draft.path()), folder_->guard());
    if (has_parts()) written_.push_back(upload.target());
    upload.write(draft);
  }

  // The pieces of a large object overlap anyway.
  void publish_all(const SaveContext& context, std::span<const std::unique_ptr<DraftFile>> drafts) override {
    begin(context);
    std::vector<SmallObject> batch;
    std::uint64_t batch_bytes = 0;
    for (const auto& draft : drafts) {
      if (draft->file_bytes() > small_object_bytes_max || (!has_parts() && drafts.size() == 1)) {
        publish(context, *draft);
        continue;
      }
      batch.push_back({address_of(draft->path()), draft->bytes(0, draft->file_bytes())});
      batch_bytes += draft->file_bytes();
      if (batch_bytes < small_objects_bytes_max) continue;
      write_side_by_side(context, std::exchange(batch, {}));
      batch_bytes = 0;
    }
    write_side_by_side(context, std::move(batch));
  }

  void commit(const SaveContext& context) override {
    if (kind_ == SavedObjects::files) {
      if (other_keys() == OtherKeys::remove) folder_->remove(context, other_files(context));
      return folder_->end_update(context, path(), updated_keys());
    }
    if (kind_ == SavedObjects::new_parts) {
      has_success_ = true;
      folder_->write_success(context);
      std::ignore = or_failure([&] { folder_->remove_mark(context); });  // Beside _SUCCESS, it means nothing.
    }
    is_committed_ = true;
    if (kind_ == SavedObjects::replacing_parts) folder_->commit_version(context);
    if (!permitted_.empty()) abandon(context);
  }

  // The names of all objects have to be known beforehand, and an agent does not know `http.only`.
  bool gives_permits(const SaveContext&, bool has_keys) override { return !has_keys && !access_.allows; }

  PartPermit::Place permit(const SaveContext& context, const std::string& file, std::uint64_t row_bytes) override {
    begin(context);
    return permitted_.try_emplace(file, context, server_, address_of(file)).first->second.permit(row_bytes);
  }

  // The requests have a fibril of their own, because that of the save may have been cancelled.
  void abandon(const SaveContext& context) override {
    const auto is_done = std::make_shared<bool>();
    context.io.fibrils().start([&io = context.io, server = server_, stages = take_leftovers(), is_done,
                                wake = context.waker()](NativeFibril& self) {
      std::ignore = or_failure([&] {
        for (const Targets& targets : stages)
          side_by_side(self, io, targets.size(), [&](NativeFibril& worker, std::size_t i) {
            const auto done = server->ask(worker, {.target = targets[i], .method = "DELETE"});
            if (!done && done.error().kind != ErrorKind::not_found) throw Failure(done.error());
          });
      });
      *is_done = true;
      wake();
    });
    while (!*is_done && context.self.park() != Wake::cancelled) continue;
  }

 private:
  using Targets = std::vector<std::string>;
  struct SmallObject {
    S3Address address;
    std::string bytes;
  };

  void adopt_file(const SaveContext&, const std::string& file, const std::string& proof) override {
    const auto etags = codec::decode<std::vector<std::string>>(proof);
    if (!permitted_.contains(file) || !etags || !std::ranges::all_of(*etags, is_safe_etag)) refuse_report();
    written_.push_back(permitted_.at(file).target());
    permitted_.at(file).complete(*etags);
    permitted_.erase(file);
  }

  void connect(const SaveContext& context) {
    S3Address address = address_to_write(path_of("", 0));
    or_throw(address.target("write"));
    server_ = std::make_shared<ObjectServer>(or_throw(access_.open_bucket(context.self, context.io, address.bucket)));
    address.key.resize(folder_in(address.key).size());
    folder_ = std::make_unique<BucketFolder>(server_, parsers_, std::move(address), attempt_.writer);
  }

  void begin(const SaveContext& context) {
    if (folder_) return;
    connect(context);
    if (kind_ == SavedObjects::new_parts && attempt_.is_repeated) folder_->remove_earlier_attempt(context);
    if (kind_ == SavedObjects::new_parts) folder_->begin_first_version(context);
    if (kind_ == SavedObjects::replacing_parts) folder_->begin_next_version(context);
    if (has_parts()) return;
    if (other_keys() != OtherKeys::keep) other_files(context);
    if (needs_update_mark()) folder_->begin_update(context, path(), updated_keys());
  }

  // A policy that only allows writing hides the other keys, so that such a writer can only add to a table.
  BucketFolder::Names other_files(const SaveContext& context) const {
    auto names = or_failure([&] { return folder_->list_key_folders(context); });
    if (!names && names.error().kind == ErrorKind::denied && other_keys() == OtherKeys::refuse) return {};
    return files_to_remove(or_throw(std::move(names)));
  }

  S3Address address_of(std::string file) const {
    if (!folder_->version().empty()) file.insert(file.find('.', file.rfind('/')), "-" + folder_->version());
    return address_to_write(file);
  }

  void write_side_by_side(const SaveContext& context, std::vector<SmallObject> objects) {
    const auto write = [&](NativeFibril& worker, std::size_t i) {
      const SaveContext own{worker, context.io, context.threads, context.sandbox};
      ObjectUpload upload(own, server_, objects[i].address, folder_->guard());
      if (has_parts()) written_.push_back(upload.target());
      upload.write_bytes(std::move(objects[i].bytes));
    };
    side_by_side(context.self, context.io, objects.size(), write, OnCancel::finish_steps);
  }

  // Each stage is only deleted after the one before it: _SUCCESS must not outlast a part, nor a part the mark.
  std::vector<Targets> take_leftovers() {
    Targets first;
    if (upload_ && !upload_->unfinished().empty()) first.push_back(upload_->unfinished());
    for (const auto& [file, upload] : std::exchange(permitted_, {}))
      if (!upload.unfinished().empty()) first.push_back(upload.unfinished());
    if (!has_parts() || is_committed_ || !folder_ || folder_->target_of_mark().empty()) return {first};
    if (has_success_) first.push_back(folder_->target_of_success());
    return {first, std::exchange(written_, {}), {folder_->target_of_mark()}};
  }

  const SavedObjects kind_;
  const BucketAccess access_;
  ParseClient& parsers_;
  const SaveAttempt attempt_;
  std::shared_ptr<ObjectServer> server_;
  std::unique_ptr<BucketFolder> folder_;
  std::optional<ObjectUpload> upload_;
  std::map<std::string, ObjectUpload> permitted_;
  Targets written_;  // These parts may exist.
  bool has_success_ = false, is_committed_ = false;
};

}  // namespace

std::shared_ptr<SaveTarget> make_object_target(const std::string& address, SavedObjects kind, BucketAccess access,
                                               ParseClient& parsers, SaveAttempt attempt) {
  return std::make_shared<ObjectTarget>(address, kind, std::move(access), parsers, attempt);
}

}  // namespace m31::runtime
