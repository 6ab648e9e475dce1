#include "runtime/drivers/http/http_client.h"

#include <dlfcn.h>
#include <sys/epoll.h>
#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <system_error>

#include "runtime/base/processes/beside.h"
#include "runtime/drivers/bundled_libraries.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/environment_variables.h"

namespace m31::runtime {
namespace {

std::string first_variable_of(std::initializer_list<const char*> names) {
  for (const char* const name : names)
    if (std::string value = environment_variable(name).value_or(""); !value.empty()) return value;
  return {};
}

constexpr unsigned requests_at_once_max = 64, to_one_host_max = 16;
constexpr std::int64_t connect_timeout_ms_max = 15'000;
constexpr std::int32_t redirects_max = 10;
constexpr std::size_t reached_hosts_max = 1000;

bool has_name(const Url& url) {
  return !is_loopback(url.host) && !url.host.starts_with('[') && url.host.find_first_not_of("0123456789.") != std::string::npos;
}

Failure too_late(const std::string& where, const HttpRequest& request) {
  return {ErrorKind::timeout, where + " was not fetched within the timeout of " + std::to_string(request.timeout_ms) + " ms"};
}

// The program curl reads this variable, but libcurl does not. A name without a file would make every request fail.
const char* trusted_file() {
  const char* const path = std::getenv("SSL_CERT_FILE");
  return path && ::access(path, R_OK) == 0 ? path : nullptr;
}

std::string about_trusted_file() {
  const char* const path = std::getenv("SSL_CERT_FILE");
  return path && *path && !trusted_file() ? "; SSL_CERT_FILE names " + std::string(path) + ", which cannot be read" : "";
}

}  // namespace

std::unique_ptr<HttpClient> make_http_client(IoThread& io, const NodeOptions& options) {
  HttpLimits limits{.at_once_max = requests_at_once_max, .to_one_host_max = to_one_host_max};
  limits.silence_ms = options.http_silence_ms;
  limits.connect_timeout_ms = std::min<std::int64_t>(limits.silence_ms, connect_timeout_ms_max);
  limits.body_bytes_max = static_cast<std::int64_t>(options.http_body_bytes_max);
  limits.redirects_max = redirects_max;
  const std::string& folder = options.plugin_directory;
  return std::make_unique<HttpClient>(io, folder.empty() ? beside_executable("m31_http.so") : folder + "/m31_http.so", limits);
}

HttpClient::Transfer::~Transfer() {
  if (buffer) buffer->drop();
}

// The limit is looked at before memory is taken, and what the answer says of its size is believed up to 16 MiB.
bool HttpClient::Transfer::append(std::string_view bytes, std::int64_t expected_bytes, std::int64_t limit_bytes) {
  std::size_t needed = body_bytes + bytes.size();
  if (needed > static_cast<std::size_t>(limit_bytes) || expected_bytes > limit_bytes) return false;
  if (!buffer || needed > buffer->size_bytes) {
    std::size_t capacity = buffer ? buffer->size_bytes * 2 : std::size_t{16} << 10;
    if (!buffer && expected_bytes > 0) capacity = std::min<std::size_t>(expected_bytes, std::size_t{16} << 20);
    data::Buffer* larger = data::Buffer::make(std::max(capacity, needed));
    if (buffer) {
      std::memcpy(larger->bytes, buffer->bytes, body_bytes);
      buffer->drop();
    }
    buffer = larger;
  }
  std::memcpy(buffer->bytes + body_bytes, bytes.data(), bytes.size());
  body_bytes = needed;
  return true;
}

data::Text HttpClient::Transfer::take_body() {
  if (body_bytes == 0) return {};
  data::Buffer* whole = std::exchange(buffer, nullptr);
  return data::Text(whole, std::string_view(whole->bytes, body_bytes));
}

HttpClient::~HttpClient() {
  io_.stop();
  if (http_) plugin_->close(http_);
}

// dlopen reads a dozen libraries: milliseconds that the I/O thread has not. The threads that they may
// start inherit the pool's mask: signals are not for them.
void HttpClient::read_plugin() {
  void* library = open_plugin_of_system(plugin_path_);
  if (!library) {
    load_error_ = dlerror();
    if (load_error_.starts_with("libcurl.so"))
      load_error_ = "libcurl is missing on this machine; install the package libcurl4 (Debian, Ubuntu) or libcurl (Fedora)";
    return;
  }
  auto entry = reinterpret_cast<decltype(&m31_http_plugin)>(dlsym(library, "m31_http_plugin"));
  if (entry) plugin_ = entry(M31_HTTP_ABI);
  if (!plugin_) load_error_ = plugin_path_ + " is from a different version than this program";
}

std::expected<void, Failure> HttpClient::load(NativeFibril& self) {
  if (loaded_ == Loaded::no) {
    loaded_ = Loaded::loading;
    bool ran = self.run_blocking(io_.pool(), [this] { read_plugin(); });
    if (ran && plugin_) {
      M31HttpHost host{this, &watch, &set_timer, &body, &head, &resolved, &finished};
      const M31HttpLimits limits{limits_.connect_timeout_ms, limits_.body_bytes_max};
      http_ = plugin_->open(&host, &limits);
      if (!http_) load_error_ = "out of memory";
    }
    loaded_ = http_ ? Loaded::yes : Loaded::failed;
    for (NativeFibril* waiting : std::exchange(waiting_for_load_, {})) waiting->wake();
  }
  while (loaded_ == Loaded::loading) {
    waiting_for_load_.push_back(&self);
    Wake wake = self.park();
    std::erase(waiting_for_load_, &self);
    if (wake == Wake::cancelled) return std::unexpected(call_was_cancelled());
  }
  if (loaded_ == Loaded::failed)
    return std::unexpected(Failure{ErrorKind::io_error, "cannot load the HTTP plugin: " + load_error_});
  return {};
}

std::expected<HttpResponse, Failure> HttpClient::fetch(NativeFibril& self, std::string_view written, HttpRequest request,
                                                       const std::function<bool(const Url&)>& allows) {
  auto url = parse_request_url(written);
  if (!url)
    return std::unexpected(Failure{ErrorKind::http_error, "'" + without_secrets(written).substr(0, 200) + "' cannot be fetched: " + why_invalid(written)});
  if (const std::string fault = request.fault(!allows); !fault.empty())
    return std::unexpected(Failure{ErrorKind::value_error, "the request for " + without_secrets(*url) + " cannot be sent: " + fault});
  const SteadyTime deadline = request.timeout_ms ? deadline_after(std::chrono::milliseconds(request.timeout_ms)) : SteadyTime::max();
  if (auto loaded = load(self); !loaded) return std::unexpected(loaded.error());
  const Url origin = *url;
  const std::string first = without_secrets(*url);
  for (std::int32_t hops = 0;; ++hops) {
    std::string redirect;
    auto response = fetch_one(self, first, *url, request, deadline, redirect);
    if (!response && std::chrono::steady_clock::now() >= deadline) return std::unexpected(too_late(first, request));
    if (!response || redirect.empty() || !request.follows_redirects) return response;
    auto next = parse_url(redirect, nullptr);
    if (!next) return std::unexpected(Failure{ErrorKind::http_error, first + " redirects to an address that cannot be fetched, " + without_secrets(redirect).substr(0, 300) + ": " + next.error()});
    if (allows && !allows(*next)) return std::unexpected(Failure{ErrorKind::denied, first + " leads to " + without_secrets(*next).substr(0, 300) + ", which the sandbox does not grant"});
    if (hops == limits_.redirects_max)
      return std::unexpected(Failure{ErrorKind::http_error, first + " redirects too often (at most " + std::to_string(limits_.redirects_max) + " times)"});
    // A name and password are for the server that they were written for.
    const bool is_same_origin = next->scheme == origin.scheme && next->host == origin.host && next->port == origin.port;
    if (is_same_origin) next->user = origin.user;
    request.redirect(response->status, is_same_origin);
    request.keep_secrets_for(*next);
    url = std::move(*next);
  }
}

std::string HttpClient::bundle_of(const std::string& certificates) {
  if (certificates.empty()) return {};
  Fd& file = bundles_[certificates];
  if (!file.is_open()) {
    file.reset(::memfd_create("certificates", MFD_CLOEXEC));
    if (!write_all(file.get(), certificates)) file.reset();
  }
  return "/proc/self/fd/" + std::to_string(file.get());
}

bool HttpClient::take_turn(const std::string& host) {
  if (turns_taken_ == limits_.at_once_max) return false;
  unsigned& of_host = turns_[host];
  if (of_host == limits_.to_one_host_max) return false;
  ++of_host;
  ++turns_taken_;
  return true;
}

void HttpClient::end_turn(const std::string& host) {
  --turns_taken_;
  if (const auto at = turns_.find(host); --at->second == 0) turns_.erase(at);
  for (auto each = waiting_.begin(); each != waiting_.end(); ++each) {
    if (!take_turn(std::string((*each)->host))) continue;
    (*each)->is_next = true;
    (*each)->fibril->wake();
    waiting_.erase(each);
    return;
  }
}

class HttpClient::Turn {
 public:
  Turn(HttpClient& client, NativeFibril& self, std::string host, SteadyTime deadline) : client_(client), host_(std::move(host)) {
    has_it_ = client.take_turn(host_);
    if (has_it_) return;
    Waiting waiting{&self, host_};
    client.waiting_.push_back(&waiting);
    while (!waiting.is_next && self.park(deadline) == Wake::ready) {
    }
    has_it_ = waiting.is_next;
    if (!has_it_) client.waiting_.remove(&waiting);
  }
  ~Turn() { end(); }
  void end() {
    if (std::exchange(has_it_, false)) client_.end_turn(host_);
  }
  Turn(const Turn&) = delete;
  explicit operator bool() const { return has_it_; }

 private:
  HttpClient& client_;
  const std::string host_;
  bool has_it_ = false;
};

std::expected<HttpResponse, Failure> HttpClient::fetch_one(NativeFibril& self, const std::string& first, const Url& url, const HttpRequest& asked,
                                                SteadyTime deadline, std::string& redirect) {
  const std::string address = url.text(), here = without_secrets(url);
  const std::string where = here == first ? first : first + " (redirected to " + here.substr(0, 300) + ")";
  std::optional<Turn> resolving;
  if (has_name(url) && !reached_hosts_.contains(url.host) && !resolving.emplace(*this, self, "", deadline)) return std::unexpected(call_was_cancelled());
  Turn turn(*this, self, url.host + ":" + url.port, deadline);
  if (!turn) return std::unexpected(call_was_cancelled());
  Transfer transfer;
  transfer.on_resolved = [&] {
    if (reached_hosts_.size() == reached_hosts_max) reached_hosts_.clear();
    reached_hosts_.insert(url.host);
    resolving.reset();
  };
  transfer.waiter = &self;
  if (asked.sink) transfer.sink = &asked.sink;
  std::uint64_t request = next_request_++;
  transfers_[request] = &transfer;
  const std::string headers = asked.header_lines();
  // These are the variables that libcurl would read, but the session may have changed them.
  const std::string proxy = asked.avoids_proxy || is_loopback(url.host) ? ""
                            : address.starts_with("https:")             ? first_variable_of({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
                                                                        : first_variable_of({"http_proxy", "all_proxy", "ALL_PROXY"});
  const std::string no_proxy = first_variable_of({"no_proxy", "NO_PROXY"});
  const M31HttpRequest what{address.c_str(), asked.method.c_str(), headers.c_str(), asked.body.view().data(), asked.body.view().size(),
                            proxy.c_str(), no_proxy.c_str(), transfer.sink != nullptr,
                            asked.ca_bundle.empty() ? trusted_file() : asked.ca_bundle.c_str()};
  const bool started = plugin_->start(http_, request, &what);
  const Wake wake = started ? wait_for_answer(self, request, transfer, turn, deadline) : Wake::ready;
  transfers_.erase(request);
  if (!started) return std::unexpected(Failure{ErrorKind::io_error, where + " could not be requested: out of memory"});
  if (!transfer.is_finished) plugin_->cancel(http_, request);
  if (!transfer.is_finished && transfer.wish != BodyWish::stop) {
    if (wake == Wake::cancelled) return std::unexpected(call_was_cancelled());
    const std::string limit = std::to_string(limits_.silence_ms) + " ms";
    if (transfer.received_bytes == 0) return std::unexpected(Failure{ErrorKind::timeout, where + " did not answer within " + limit});
    return std::unexpected(Failure{ErrorKind::timeout, where + " stopped responding: after " + std::to_string(transfer.sink ? transfer.received_bytes : transfer.body_bytes) +
                                                   " bytes of its response, nothing arrived for " + limit});
  }
  if (transfer.wish == BodyWish::stop) transfer.outcome = M31_HTTP_OK;
  if (transfer.outcome != M31_HTTP_OK || (asked.checks_status && transfer.response.status >= 400)) {
    Failure failure = explain(where, transfer);
    failure.http_reply = transfer.response.attachment(transfer.take_body().view());
    return std::unexpected(std::move(failure));
  }
  redirect = std::move(transfer.redirect);
  transfer.response.url = address;
  transfer.response.body = transfer.take_body();
  return std::move(transfer.response);
}

// Until it is finished, or nothing has come for too long. That is looked at now and then: a byte is worth no timer of its own.
Wake HttpClient::wait_for_answer(NativeFibril& self, std::uint64_t request, Transfer& transfer, Turn& turn, SteadyTime deadline) {
  const std::chrono::milliseconds silence(limits_.silence_ms), look_every = std::max(silence / 10, std::chrono::milliseconds(1));
  SteadyTime heard_at = std::chrono::steady_clock::now(), look_at = heard_at + look_every;
  while (!transfer.is_finished && transfer.wish != BodyWish::stop) {
    const Wake wake = self.park(deadline == SteadyTime::max() ? look_at : deadline);
    if (wake == Wake::cancelled) return wake;
    if (transfer.wish == BodyWish::pause) {
      turn.end();                                // Nobody knows for how long, so it must not keep others waiting.
      heard_at = std::chrono::steady_clock::now();
      io_.post([this, request] { plugin_->resume(http_, request); });   // libcurl needs a larger stack than this one.
    }
    if (transfer.is_finished || wake == Wake::ready) continue;
    if (deadline != SteadyTime::max()) return Wake::timed_out;
    look_at = std::chrono::steady_clock::now() + look_every;
    const std::int64_t received_bytes = plugin_->received(http_, request);
    if (received_bytes != transfer.received_bytes) heard_at = std::chrono::steady_clock::now();
    transfer.received_bytes = received_bytes;
    if (std::chrono::steady_clock::now() - heard_at >= silence) return Wake::timed_out;
  }
  return Wake::ready;
}

// What, where, and what to try.
Failure HttpClient::explain(const std::string& where, const Transfer& transfer) const {
  const HttpResponse& response = transfer.response;
  std::string details = transfer.message.empty() ? "" : " (" + transfer.message + ")";
  switch (transfer.outcome) {
    case M31_HTTP_OK:
      return {ErrorKind::http_error, where + " answered " + std::to_string(response.status) +
                               (transfer.reason.empty() ? "" : " " + transfer.reason), response.status};
    case M31_HTTP_TIMEOUT:
      return {ErrorKind::timeout, where + " cannot be reached: there was no connection within " + std::to_string(limits_.connect_timeout_ms) + " ms" + details};
    case M31_HTTP_NO_HOST:
      return {ErrorKind::io_error, where + " cannot be reached: its host has no address; is the name right, and is there a network?" + details,
              transfer.system_error};
    case M31_HTTP_NO_CONNECTION: {
      std::string why = transfer.system_error
                            ? ": " + std::error_code(transfer.system_error, std::generic_category()).message()
                            : "";
      return {ErrorKind::io_error, where + " cannot be reached" + why + "; is a server running there?" + details, transfer.system_error};
    }
    case M31_HTTP_TOO_LARGE:
      return {ErrorKind::http_error, where + " sends more than " + std::to_string(limits_.body_bytes_max) +
                               " bytes, which is the limit for a response held in memory", response.status};
    case M31_HTTP_BAD_ADDRESS: return {ErrorKind::http_error, where + " is not an address that can be fetched" + details};
    case M31_HTTP_BAD_ANSWER:
      return {ErrorKind::http_error, where + " sent a response that is truncated or is not valid HTTP" + details, response.status};
    case M31_HTTP_TLS: return {ErrorKind::io_error, where + " cannot be reached securely" + details + about_trusted_file()};
    case M31_HTTP_FAILED: break;
  }
  return {ErrorKind::io_error, where + " could not be fetched" + details, transfer.system_error};
}

void HttpClient::watch(void* context, int fd, unsigned events) {
  auto* self = static_cast<HttpClient*>(context);
  EventLoop& loop = self->io_.loop();
  if (events == 0) return loop.unwatch(fd);
  std::uint32_t wanted = (events & M31_HTTP_READ ? EPOLLIN : 0u) | (events & M31_HTTP_WRITE ? EPOLLOUT : 0u);
  loop.watch(fd, wanted, [self, fd](std::uint32_t ready) {
    unsigned happened = (ready & (EPOLLIN | EPOLLHUP) ? unsigned{M31_HTTP_READ} : 0u) |
                        (ready & EPOLLOUT ? unsigned{M31_HTTP_WRITE} : 0u) |
                        (ready & EPOLLERR ? unsigned{M31_HTTP_ERROR} : 0u);
    self->plugin_->on_fd(self->http_, fd, happened);
  });
}

void HttpClient::set_timer(void* context, std::int64_t after_ms) {
  auto* self = static_cast<HttpClient*>(context);
  EventLoop& loop = self->io_.loop();
  if (self->timer_.second) loop.cancel_timer(self->timer_);
  self->timer_ = {};
  if (after_ms < 0) return;
  self->timer_ = loop.add_timer(deadline_after(std::chrono::milliseconds(after_ms)), [self] {
    self->timer_ = {};
    self->plugin_->on_timer(self->http_);
  });
}

int HttpClient::body(void* context, std::uint64_t request, const char* bytes, std::size_t size_bytes,
                     std::int64_t expected_bytes) {
  auto* self = static_cast<HttpClient*>(context);
  auto found = self->transfers_.find(request);
  if (found == self->transfers_.end()) return M31_HTTP_STOP;
  Transfer& transfer = *found->second;
  if (!transfer.sink || transfer.response.status >= 300)
    return transfer.append({bytes, size_bytes}, expected_bytes, self->limits_.body_bytes_max) ? M31_HTTP_MORE : M31_HTTP_STOP;
  if (transfer.wish != BodyWish::stop) transfer.wish = (*transfer.sink)(transfer.response, {bytes, size_bytes});
  if (transfer.wish == BodyWish::stop) transfer.waiter->wake();
  return transfer.wish == BodyWish::more ? M31_HTTP_MORE : transfer.wish == BodyWish::pause ? M31_HTTP_PAUSE : M31_HTTP_STOP;
}

void HttpClient::head(void* context, std::uint64_t request, std::int32_t status, const char* headers) {
  auto* self = static_cast<HttpClient*>(context);
  const auto found = self->transfers_.find(request);
  if (found == self->transfers_.end()) return;
  found->second->response.status = status;
  found->second->response.header_lines = headers;
}

void HttpClient::resolved(void* context, std::uint64_t request) {
  auto* self = static_cast<HttpClient*>(context);
  if (const auto found = self->transfers_.find(request); found != self->transfers_.end()) found->second->on_resolved();
}

void HttpClient::finished(void* context, std::uint64_t request, const M31HttpResult* result) {
  auto* self = static_cast<HttpClient*>(context);
  auto found = self->transfers_.find(request);
  if (found == self->transfers_.end()) return;
  Transfer& transfer = *found->second;
  transfer.is_finished = true;
  transfer.outcome = static_cast<M31HttpOutcome>(result->outcome);
  transfer.system_error = result->system_error;
  transfer.response.status = result->status;
  transfer.response.content_type = media_type(result->content_type);
  transfer.response.header_lines = result->headers;
  transfer.reason = result->reason;
  transfer.redirect = result->redirect;
  if (transfer.outcome != M31_HTTP_OK) transfer.message = result->message;
  transfer.waiter->wake();
}

}  // namespace m31::runtime
