#include "runtime/drivers/objects/object_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/s3_checksum.h"
#include "runtime/drivers/objects/s3_headers.h"
#include "runtime/drivers/objects/s3_signature.h"

namespace m31::runtime {
namespace {

// The pauses between so many tries add up to about ten seconds.
constexpr unsigned tries_max = 8;
constexpr std::chrono::milliseconds first_pause{100};
constexpr std::uint64_t asked_pause_s_max = 30;
// A timeout has taken half a minute already, so it counts as several tries.
constexpr unsigned tries_per_timeout = 3;
constexpr unsigned key_changes_per_try_max = 4;

// The random part keeps requests that failed together from coming back together.
std::chrono::milliseconds pause_after(unsigned failures, const std::expected<HttpResponse, Failure>& outcome) {
  const auto usual = std::chrono::duration_cast<std::chrono::milliseconds>(first_pause * (1U << (failures - 1)) *
                                                                           (1 + random_fraction()) / 2);
  const std::uint64_t asked_s = outcome ? retry_after_s(*outcome, std::time(nullptr)) : 0;
  return std::max<std::chrono::milliseconds>(usual, std::chrono::seconds(std::min(asked_s, asked_pause_s_max)));
}

// 202 Accepted means that the file is still being prepared. Its body is only a note about that.
constexpr int status_accepted = 202;

bool delivers_object(int status) { return status < 300 && status != status_accepted; }

}  // namespace

std::expected<HttpResponse, Failure> ObjectServer::ask(NativeFibril& self, const Request& what) {
  for (unsigned failures = 0, tries = 1;; ++tries) {
    const std::uint64_t progress = what.progress ? *what.progress : 0;
    auto outcome = try_with_valid_keys(self, what);
    if (self.cancelled()) return std::unexpected(call_was_cancelled());
    has_answered_ |= outcome.has_value();
    if (outcome && (delivers_object(outcome->status) || outcome->status == 412 || outcome->status == 416))
      return outcome;
    if (outcome && bucket_ && bucket_->follows_region(*outcome)) continue;
    if (what.progress && *what.progress > progress) failures = 0;
    failures += !outcome && outcome.error().kind == ErrorKind::timeout ? tries_per_timeout : 1;
    if (!may_pass(outcome) || failures >= tries_max) {
      has_met_expiry_ |= outcome && S3Bucket::reports_expiry(what.method, *outcome);
      Failure failure = explain(what, outcome);
      if (failures >= tries_max) failure.message += fmt::format(", and it was tried {} times", tries);
      return std::unexpected(std::move(failure));
    }
    if (self.sleep_until(deadline_after(pause_after(failures, outcome))) == Wake::cancelled)
      return std::unexpected(call_was_cancelled());
  }
}

// A password or a query may be a secret that opens more than this object. On another machine, a loopback address would
// lead to another server.
std::optional<std::string> ObjectServer::url_for_agent(const std::string& target, bool is_on_this_machine) const {
  const auto url = bucket_ ? bucket_->url_of(target) : parse_url(target, nullptr);
  if (!url || !url->user.empty() || !url->query.empty() || (is_loopback(url->host) && !is_on_this_machine))
    return std::nullopt;
  const HttpHeaders headers = headers_for_content();
  if (!may_go_to_agents(headers)) return std::nullopt;
  return bucket_ ? bucket_->presigned("GET", *url, std::chrono::minutes(15), headers).text() : url->text();
}

std::optional<std::string> ObjectServer::url_for_upload(const std::string& target) const {
  const HttpHeaders headers = headers_for_content();
  if (!bucket_ || !may_go_to_agents(headers)) return std::nullopt;
  return bucket_->presigned("PUT", bucket_->url_of(target), std::chrono::days(1), headers).text();
}

// Reading an object and uploading a piece take the same headers.
HttpHeaders ObjectServer::headers_for_content() const {
  return bucket_ ? s3_headers_for(terms_.headers, "GET", "key") : terms_.headers;
}

UrlTerms ObjectServer::terms_for_agents() const {
  if (!may_go_to_agents(headers_for_content())) return {};
  return {headers_for_content(), bucket_ ? bucket_->certificates() : ""};
}

std::expected<HttpResponse, Failure> ObjectServer::try_with_valid_keys(NativeFibril& self, const Request& what) {
  AwsKeys* const source = keys();
  if (!source) return try_once(self, what);
  for (unsigned changes = 0;; ++changes) {
    if (const auto valid = source->await_valid(self); !valid) return std::unexpected(valid.error());
    const std::uint64_t generation = source->generation();
    auto outcome = try_once(self, what);
    if (!outcome || outcome->status < 400 || !S3Bucket::reports_expiry(what.method, *outcome) ||
        changes == key_changes_per_try_max)
      return outcome;
    const auto has_changed = source->replace(self, generation);
    if (!has_changed) return std::unexpected(has_changed.error());
    if (!*has_changed) return outcome;
  }
}

std::expected<HttpResponse, Failure> ObjectServer::try_once(NativeFibril& self, const Request& what) {
  HttpRequest request{.method = what.method, .body = what.body, .checks_status = false};
  if (what.sink)
    request.sink = [&what](const HttpResponse& head, std::string_view bytes) {
      return delivers_object(head.status) ? what.sink(head, bytes) : BodyWish::stop;
    };
  if (what.begin) request.headers = what.begin();
  const HttpHeaders added = bucket_ ? s3_headers_for(terms_.headers, what.method, what.target) : terms_.headers;
  request.headers.insert(request.headers.end(), added.begin(), added.end());
  if (what.method == "PUT")
    request.headers.emplace_back("content-md5", what.checksum.empty() ? content_md5(what.body.view()) : what.checksum);
  request.ca_bundle = bucket_ ? bucket_->ca_bundle() : client_.bundle_of(terms_.certificates);
  if (!bucket_) return client_.fetch(self, what.target, std::move(request), allows_);
  const Url url = bucket_->url_of(what.target);
  if (allows_ && !allows_(url))
    return std::unexpected(Failure{ErrorKind::denied, "the sandbox does not grant " + without_secrets(url)});
  bucket_->authorise(request, url, what.body_hash.empty() ? s3_body_hash(what.body.view()) : what.body_hash);
  if (what.method != "GET") return try_to_write(self, url, std::move(request));
  return client_.fetch(self, url.text(), std::move(request), allows_);
}

// A redirect could turn the request into a GET, whose success would say nothing.
std::expected<HttpResponse, Failure> ObjectServer::try_to_write(NativeFibril& self, const Url& url,
                                                                HttpRequest request) {
  std::string redirect;
  auto outcome = client_.fetch(self, url.text(), std::move(request), [&](const Url& next) {
    redirect = without_secrets(next).substr(0, 300);
    return false;
  });
  if (!redirect.empty())
    return std::unexpected(
        Failure{ErrorKind::denied,
                fmt::format("{} redirects to {}; set AWS_ENDPOINT_URL or AWS_REGION to reach that server directly",
                            url.host, redirect)});
  // S3 sends the status before it joins the pieces of an object, and reports a failure of that in the body.
  if (outcome && outcome->status == 200 && outcome->body.view().contains("<Error>")) outcome->status = 500;
  return outcome;
}

bool ObjectServer::may_pass(const std::expected<HttpResponse, Failure>& outcome) const {
  if (outcome) {
    const int status = outcome->status;
    return (status >= 500 && status != 501 && status != 505) || status == 429 || status == 408 ||
           (bucket_ && S3Bucket::asks_for_patience(*outcome));
  }
  const Failure& failure = outcome.error();
  // A server that has never answered is more likely mistyped than restarting, and the user should hear that at once.
  if (failure.kind == ErrorKind::io_error || failure.kind == ErrorKind::timeout)
    return has_answered_ || failure.code == ECONNRESET || failure.code == EPIPE;
  return failure.kind == ErrorKind::http_error;
}

Failure ObjectServer::explain(const Request& what, const std::expected<HttpResponse, Failure>& outcome) const {
  if (outcome && outcome->status == status_accepted)
    return {ErrorKind::http_error, what.name + " answered 202 Accepted: the file is not ready yet; try again later",
            status_accepted};
  if (outcome && bucket_) return bucket_->explain("cannot " + what.verb + " " + what.name, what.target, *outcome);
  if (outcome)
    return {ErrorKind::http_error, fmt::format("{} answered {}", what.name, outcome->status), outcome->status};
  Failure failure = outcome.error();
  if (bucket_) failure.message = fmt::format("cannot {} {}: {}", what.verb, what.name, failure.message);
  if (bucket_ && !has_answered_ && !bucket_->ca_bundle_fault().empty())
    failure.message += "; " + bucket_->ca_bundle_fault();
  return failure;
}

}  // namespace m31::runtime
