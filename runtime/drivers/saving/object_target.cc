#include "runtime/drivers/saving/object_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "kernel/data/codec.h"
#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "runtime/drivers/saving/object_upload.h"

namespace m31::runtime {
namespace {

constexpr std::size_t s3_key_bytes_max = 1024;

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
  ObjectTarget(const std::string& address, bool has_parts, HttpClient& client, std::function<bool(const Url&)> allows)
      : SaveTarget(address, has_parts), client_(client), allows_(std::move(allows)) {}

  void check(const SaveContext& context) override {
    begin_upload(context, path_of("", 0)).begin_pieces();
    abandon(context);
  }

  void publish(const SaveContext& context, const DraftFile& draft) override {
    ObjectUpload& upload = begin_upload(context, draft.path());
    if (has_parts()) written_.push_back(upload.target());
    upload.write(draft);
  }

  void commit(const SaveContext& context) override {
    if (!has_parts()) return;
    ObjectUpload& upload = begin_upload(context, folder() + "_SUCCESS");
    written_.insert(written_.begin(), upload.target());  // It must not outlast a part.
    upload.write_empty();
    written_.clear();
    if (!permitted_.empty()) abandon(context);
  }

  // The names of all objects have to be known beforehand, and an agent does not know `http.only`.
  bool gives_permits(const SaveContext&, bool has_keys) override { return !has_keys && !allows_; }

  PartPermit::Place permit(const SaveContext& context, const std::string& file, std::uint64_t row_bytes) override {
    return PartPermit::Upload{
        permitted_.emplace(file, begin_upload(context, file)).first->second.urls_for_pieces(row_bytes)};
  }

  // The requests have a fibril of their own, because that of the save may have been cancelled.
  void abandon(const SaveContext& context) override {
    if (upload_ && !upload_->unfinished().empty()) written_.insert(written_.begin(), upload_->unfinished());
    for (const auto& [file, upload] : std::exchange(permitted_, {}))
      if (!upload.unfinished().empty()) written_.push_back(upload.unfinished());
    const auto is_done = std::make_shared<bool>();
    context.io.fibrils().start(
        [server = server_, targets = std::exchange(written_, {}), is_done, wake = context.waker()](NativeFibril& self) {
          for (const std::string& target : targets)
            if (const auto done = server->ask(self, {.target = target, .method = "DELETE"});
                !done && done.error().kind != ErrorKind::not_found)
              break;
          *is_done = true;
          wake();
        });
    while (!*is_done && context.self.park() != Wake::cancelled) continue;
  }

 private:
  void adopt_file(const SaveContext&, const std::string& file, const std::string& proof) override {
    const auto etags = codec::decode<std::vector<std::string>>(proof);
    if (!permitted_.contains(file) || !etags || !std::ranges::all_of(*etags, is_safe_etag)) refuse_report();
    written_.push_back(permitted_.at(file).target());
    permitted_.at(file).complete(*etags);
    permitted_.erase(file);
  }

  ObjectUpload& begin_upload(const SaveContext& context, const std::string& file) {
    const S3Address address = address_to_write(file);
    if (!server_) {
      or_throw(address.target("write"));
      AwsSettings settings;
      context.block([&] { settings = or_throw(find_aws_settings(context.sandbox.get())); });
      server_ = std::make_shared<ObjectServer>(client_, allows_,
                                               or_throw(S3Bucket::open(address.bucket, std::move(settings))));
      if (has_parts()) require_unused(context);
    }
    return upload_.emplace(context, server_, address);
  }

  // A console makes a folder by writing an object with its name, which start-after leaves out.
  void require_unused(const SaveContext& context) {
    const S3Address address = S3Address::of(folder()).value_or(S3Address());
    const std::string query =
        fmt::format("?list-type=2&max-keys=1&prefix={0}&start-after={0}", data::percent_encoded(address.key));
    const HttpResponse listing =
        or_throw(server_->ask(context.self, {.name = address.shown(), .target = query, .verb = "list"}));
    if (listing.body.view().contains("<Contents>"))
      throw Failure{ErrorKind::value_error,
                    fmt::format("cannot write {}, because it already has {}; S3 cannot replace a folder at once, so "
                                "choose a new name, or delete the objects first",
                                address.shown(), s3_field(listing, "Key"))};
  }

  HttpClient& client_;
  const std::function<bool(const Url&)> allows_;
  std::shared_ptr<ObjectServer> server_;
  std::optional<ObjectUpload> upload_;
  std::map<std::string, ObjectUpload> permitted_;
  std::vector<std::string> written_;  // These parts may exist.
};

}  // namespace

std::shared_ptr<SaveTarget> make_object_target(const std::string& address, bool has_parts, HttpClient& client,
                                               std::function<bool(const Url&)> allows) {
  return std::make_shared<ObjectTarget>(address, has_parts, client, std::move(allows));
}

}  // namespace m31::runtime
