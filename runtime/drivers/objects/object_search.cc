#include "runtime/drivers/objects/object_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/data/rows.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/key_search.h"
#include "runtime/drivers/objects/side_by_side.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/drivers/tables/revoked_updates.h"

namespace m31::runtime {
namespace {

using Added = std::expected<void, Failure>;

constexpr std::size_t address_bytes_max = 16'384;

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

class BucketStorage final : public TableStorage {
 public:
  BucketStorage(NativeFibril& self, IoThread& io, BucketListing::Place place, S3Address address)
      : self_(self), io_(io), place_(std::move(place)), address_(std::move(address)) {}

  void add_to(ObjectSet& set) {
    ChosenFiles chosen = choose_files(*this);
    if (chosen.is_nothing()) throw search_->none_matches();
    for (ListedObject& listed : chosen.among(search_->take_matches())) {
      RemoteObject& object = set.objects.emplace_back(or_throw(object_in(address_.bucket, listed.key)));
      object.version = std::move(listed.version);
      object.has_ranges = object.version.size_bytes.has_value();
      set.total_bytes += object.version.size_bytes.value_or(0);
    }
    set.tables = std::move(chosen.tables);
    set.warnings = std::move(chosen.warnings);
  }

 private:
  TableListing list() override { return search({}); }
  TableListing list_after_update() override { return search(search_->take_plain_levels()); }

  TableListing search(KeySearch::Levels known) {
    search_ = std::make_unique<KeySearch>(place_, address_.key, std::move(known));
    return search_->run(self_, io_);
  }

  // A policy may allow listing only the prefix of the pattern.
  std::vector<Names> names_with(const Names& prefixes) override {
    std::vector<Names> all(prefixes.size());
    side_by_side(self_, io_, all.size(), [&](NativeFibril& worker, std::size_t i) {
      auto names = or_failure(
          [&] { return BucketListing(place_, prefixes[i], BucketListing::Depth::one_level).all_names(worker); });
      if (names || names.error().kind != ErrorKind::denied) all[i] = or_throw(std::move(names));
    });
    return all;
  }

  Names recent_names_in_log(const std::string& folder) override {
    const auto names = or_failure([&] {
      const std::string last = read({folder + "_last_checkpoint"})[0];
      // It is only a hint, so a wrong guess just causes a full listing.
      const std::size_t digits = last.find_first_of("0123456789", last.find("\"version\""));
      if (digits == std::string::npos) return Names();
      BucketListing pages(place_, folder, BucketListing::Depth::one_level);
      pages.restart_after(fmt::format("{}{:020}", folder, std::strtoull(last.c_str() + digits, nullptr, 10)));
      return pages.all_names(self_);
    });
    return names.value_or(Names());
  }

  std::vector<std::string> read(const Names& paths) override {
    std::vector<std::string> contents(paths.size());
    std::size_t total_bytes = 0;
    side_by_side(self_, io_, paths.size(), [&](NativeFibril& worker, std::size_t i) {
      const RemoteObject object = or_throw(object_in(address_.bucket, paths[i]));
      Added fits;
      const auto begin = [&] {
        total_bytes -= std::exchange(contents[i], {}).size();
        return HttpHeaders();
      };
      const auto keep = [&](const HttpResponse&, std::string_view bytes) {
        fits = or_failure([&] { count_read(total_bytes, bytes.size()); });
        if (fits) contents[i] += bytes;
        return fits ? BodyWish::more : BodyWish::stop;
      };
      or_throw(place_.server.ask(worker, {.name = object.name, .target = object.target, .begin = begin, .sink = keep}));
      or_throw(fits);
    });
    return contents;
  }

  Names writers_of(const std::vector<std::size_t>& numbers) override {
    Names writers(numbers.size());
    side_by_side(self_, io_, numbers.size(), [&](NativeFibril& worker, std::size_t i) {
      const RemoteObject object = or_throw(object_in(address_.bucket, search_->match(numbers[i]).key));
      const auto head = place_.server.ask(worker, {.name = object.name, .target = object.target, .method = "HEAD"});
      writers[i] = or_throw(head).header(upload_mark_header);
    });
    return writers;
  }

  std::string etag_of(std::size_t number) const override { return search_->match(number).version.etag; }
  bool replaces_folders_at_once() const override { return false; }
  std::string shown(const std::string& path) const override { return S3Address{address_.bucket, path}.shown(); }
  void run_blocking(const std::function<void()>& job) override { self_.run_blocking(io_.pool(), job); }
  void pause(std::chrono::milliseconds duration) override { self_.sleep_until(deadline_after(duration)); }

  NativeFibril& self_;
  IoThread& io_;
  const BucketListing::Place place_;
  const S3Address address_;
  std::unique_ptr<KeySearch> search_;
};

Added add_from_bucket(NativeFibril& self, IoThread& io, ObjectSet& set, ParseClient& parsers, S3Address address,
                      std::uint64_t fibril) {
  if (address.key.empty())
    return failure(ErrorKind::value_error,
                   fmt::format("s3://{0}/ is a folder: write s3://{0}/* for the objects in it", address.bucket));
  const auto add_listed = [&] {
    const std::string name = address.shown() + (address.key.ends_with('/') ? "**" : "");
    BucketStorage(self, io, {set.server, parsers, name, "read", fibril}, address).add_to(set);
  };
  if (const auto pattern = PathPattern::read(address.key);
      !pattern || !pattern->is_plain() || address.key.ends_with('/'))
    return or_failure(add_listed);
  auto object = object_in(address.bucket, address.key);
  Added as_object = object ? add_probed(self, set, std::move(*object)) : std::unexpected(object.error());
  // Some writers mark a folder with an empty object of its name.
  if (as_object ? set.total_bytes > 0 : as_object.error().kind != ErrorKind::not_found) return as_object;
  auto probed = std::exchange(set.objects, {});
  address.key += '/';
  Added as_folder = or_failure(add_listed);
  if (as_folder || (as_folder.error().kind != ErrorKind::not_found && as_folder.error().kind != ErrorKind::denied))
    return as_folder;
  set.objects = std::move(probed);
  return as_object;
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

std::expected<std::shared_ptr<ObjectSet>, Failure> find_objects(NativeFibril& self, IoThread& io,
                                                                const BucketAccess& access, ParseClient& parsers,
                                                                const Call& call) {
  const std::string_view address = call.args[0].text.view();
  if (address.size() > address_bytes_max) return failure(ErrorKind::value_error, "the address has more than 16 KiB");
  const std::optional<S3Address> in_bucket = S3Address::of(address);
  auto server = in_bucket ? access.open_bucket(self, io, in_bucket->bucket) : access.open_web();
  if (!server) return std::unexpected(server.error());
  auto set = std::make_shared<ObjectSet>(std::move(*server));
  const Added added =
      in_bucket ? add_from_bucket(self, io, *set, parsers, *in_bucket, call.fibril) : add_from_web(self, *set, address);
  if (!added) return std::unexpected(added.error());
  return set;
}

}  // namespace m31::runtime
