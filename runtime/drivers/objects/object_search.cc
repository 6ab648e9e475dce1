#include "runtime/drivers/objects/object_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_set>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/payload_items.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

using Added = std::expected<void, Failure>;

constexpr std::size_t objects_max = 1'000'000, address_bytes_max = 16'384;

std::unexpected<Failure> failure(ErrorKind kind, std::string message) {
  return std::unexpected(Failure{kind, std::move(message)});
}

// Asks for the first byte. HEAD would be refused for a URL that is signed for GET, and says nothing about ranges.
Added add_probed(NativeFibril& self, ObjectSet& set, RemoteObject object) {
  const auto response = set.server.ask(
      self, {.name = object.name,
             .target = object.target,
             .begin =
                 [] {
                   return HttpHeaders{{"Range", "bytes=0-0"}};
                 },
             .sink =
                 [](const HttpResponse& head, std::string_view) {
                   return head.status == 206 && whole_number(head.header("content-length")) == 1 ? BodyWish::more
                                                                                                 : BodyWish::stop;
                 }});
  if (!response) return std::unexpected(response.error());
  const ObjectVersion version = response->status < 300 ? ObjectVersion::of(*response) : ObjectVersion();
  object.has_ranges = response->status == 206 && version.size_bytes;
  // Without ranges it is read in one request, which may well get a newer version than this one.
  if (object.has_ranges) object.version = version;
  set.total_bytes = version.size_bytes.value_or(0);
  set.objects.push_back(std::move(object));
  return {};
}

std::expected<RemoteObject, Failure> object_in(const std::string& bucket, std::string_view key) {
  const S3Address address{bucket, std::string(key)};
  auto target = address.target("read");
  if (!target) return std::unexpected(target.error());
  return RemoteObject{address.shown(), std::move(*target)};
}

class BucketListing {
 public:
  BucketListing(ObjectSet& set, ParseClient& parsers, std::string bucket, std::string written, PathPattern pattern,
                bool is_folder)
      : set_(set),
        parsers_(parsers),
        bucket_(std::move(bucket)),
        written_(std::move(written)),
        pattern_(std::move(pattern)),
        is_folder_(is_folder),
        name_(fmt::format("s3://{}/{}", bucket_, data::without_controls(written_))) {}

  Added add_matches(NativeFibril& self, std::uint64_t fibril) {
    std::unordered_set<std::string> tokens;
    for (std::string token; tokens.insert(token).second;) {
      const auto page = read_page(self, token, fibril);
      if (!page) return std::unexpected(page.error());
      if (Added added = add_page(*page); !added) return added;
      token = page->front().text.view();
      if (token.empty()) return finish();
    }
    return failure(ErrorKind::bad_data, "cannot list " + name_ + ": the server sends the same pages again and again");
  }

 private:
  using Page = std::expected<std::vector<data::Datum>, Failure>;  // See runtime/sidecars/parse/s3_listing.h.

  std::string query(const std::string& token) const {
    const std::size_t wildcard = written_.find_first_of("*?[{\\");
    const bool is_one_level = written_.find('/', wildcard) == std::string::npos && !written_.contains("**");
    return fmt::format("?list-type=2&encoding-type=url&prefix={}{}{}",
                       data::percent_encoded(written_.substr(0, wildcard)), is_one_level ? "&delimiter=%2F" : "",
                       token.empty() ? "" : "&continuation-token=" + data::percent_encoded(token));
  }

  Page read_page(NativeFibril& self, const std::string& token, std::uint64_t fibril) {
    auto response = set_.server.ask(self, {.name = name_, .target = query(token)});
    if (!response) return std::unexpected(response.error());
    const auto page = std::make_shared<std::optional<Page>>();
    parsers_.submit({ParseTask::s3_listing,
                     {},
                     std::move(response->body),
                     fibril,
                     [page, waiter = self.weak_from_this()](const std::expected<data::Text, Failure>& payload) {
                       *page = payload ? items_of(*payload) : std::unexpected(payload.error());
                       if (const auto waiting = waiter.lock(); waiting && !waiting->cancelled()) waiting->wake();
                     }});
    for (;;) {
      std::optional<Page>& parsed = *page;
      if (parsed && *parsed && (*parsed)->size() % 3 == 1) return std::move(*parsed);
      if (parsed)
        return failure(ErrorKind::bad_data,
                       fmt::format("cannot list {}: {}", name_, *parsed ? "it is damaged" : parsed->error().message));
      if (self.park() == Wake::cancelled) return std::unexpected(call_was_cancelled());
    }
  }

  Added add_page(const std::vector<data::Datum>& page) {
    for (std::size_t i = 1; i < page.size(); i += 3) {
      const std::string_view key = page[i].text.view();
      const bool is_match = pattern_.matches_visibly(key);
      has_hidden_match_ = has_hidden_match_ || (!is_match && pattern_.matches(key));
      // A key that ends in a slash stands for a folder.
      if (key.ends_with('/') || (!is_match && key != written_)) continue;
      if (is_folder_ && !is_data_of_folder(key.substr(std::min(key.size(), written_.find_first_of("*?[{\\")))))
        continue;
      auto object = object_in(bucket_, key);
      if (!object) return std::unexpected(object.error());
      object->version = {.etag = std::string(page[i + 2].text.view()),
                         .size_bytes = whole_number(page[i + 1].text.view())};
      object->has_ranges = object->version.size_bytes.has_value();
      (is_match ? matches_ : literal_).emplace_back(key, std::move(*object));
      if (matches_.size() + literal_.size() > objects_max)
        return failure(ErrorKind::limit_exceeded,
                       fmt::format("more than {} objects match {}: use a narrower pattern", objects_max, name_));
    }
    return {};
  }

  // As for files, brackets and braces are taken literally if nothing matches.
  Added finish() {
    if (matches_.empty()) matches_ = std::move(literal_);
    const char* const hint = has_hidden_match_ ? "a wildcard does not match the dot that starts a name, but `.*` does"
                                               : "`*` does not match a slash, but `**/` does";
    if (matches_.empty()) return failure(ErrorKind::not_found, fmt::format("no object matches {} ({})", name_, hint));
    std::ranges::sort(matches_, {}, &Keyed::first);
    for (auto& [key, object] : matches_) {
      set_.total_bytes += object.version.size_bytes.value_or(0);
      set_.objects.push_back(std::move(object));
    }
    return {};
  }

  using Keyed = std::pair<std::string, RemoteObject>;
  ObjectSet& set_;
  ParseClient& parsers_;
  const std::string bucket_, written_;
  const PathPattern pattern_;
  const bool is_folder_;  // The program has named a folder, and `**` was appended to that.
  const std::string name_;
  std::vector<Keyed> matches_, literal_;
  bool has_hidden_match_ = false;
};

Added add_from_bucket(NativeFibril& self, ObjectSet& set, ParseClient& parsers, const std::string& bucket,
                      const std::string& key, std::uint64_t fibril) {
  if (key.empty())
    return failure(ErrorKind::value_error,
                   fmt::format("s3://{0}/ is a folder: write s3://{0}/* for the objects in it", bucket));
  const std::string written = key.ends_with('/') ? key + "**" : key;
  auto pattern = PathPattern::read(written);
  if (!pattern) return failure(ErrorKind::value_error, pattern.error());
  if (!pattern->is_plain())
    return BucketListing(set, parsers, bucket, written, std::move(*pattern), key.ends_with('/'))
        .add_matches(self, fibril);
  auto object = object_in(bucket, key);
  return object ? add_probed(self, set, std::move(*object)) : std::unexpected(object.error());
}

Added add_from_web(NativeFibril& self, ObjectSet& set, std::string_view address) {
  auto url = parse_request_url(address);
  if (!url)
    return failure(ErrorKind::value_error,
                   fmt::format("http.files takes a URL or s3://BUCKET/KEY, and `{}` is neither: {}",
                               data::without_controls(without_secrets(address).substr(0, 200)), why_invalid(address)));
  return add_probed(self, set, {without_secrets(*url), url->text()});
}

}  // namespace

std::expected<std::shared_ptr<ObjectSet>, Failure> find_objects(NativeFibril& self, IoThread& io, HttpClient& client,
                                                                ParseClient& parsers, const Call& call) {
  const std::string_view address = call.args[0].text.view();
  if (address.size() > address_bytes_max) return failure(ErrorKind::value_error, "the address has more than 16 KiB");
  const std::optional<S3Address> in_bucket = S3Address::of(address);
  if (!in_bucket) {
    auto set = std::make_shared<ObjectSet>(ObjectServer(client, call.allows, std::nullopt));
    if (const Added added = add_from_web(self, *set, address); !added) return std::unexpected(added.error());
    return set;
  }
  const auto& [name, key] = *in_bucket;
  std::expected<AwsSettings, Failure> settings = std::unexpected(node_is_stopping());
  self.run_blocking(io.pool(), [&] { settings = find_aws_settings(call.sandbox.get()); });
  if (!settings) return std::unexpected(settings.error());
  auto bucket = S3Bucket::open(name, std::move(*settings));
  if (!bucket) return std::unexpected(bucket.error());
  auto set = std::make_shared<ObjectSet>(ObjectServer(client, call.allows, std::move(*bucket)));
  if (const Added added = add_from_bucket(self, *set, parsers, name, key, call.fibril); !added)
    return std::unexpected(added.error());
  return set;
}

}  // namespace m31::runtime
