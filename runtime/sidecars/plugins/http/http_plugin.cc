// m31_http.so: requests over libcurl's multi socket interface, behind http_abi.h.
#include <curl/curl.h>

#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <unordered_map>
#include <utility>

#include "runtime/sidecars/plugins/http/content_decoder.h"
#include "runtime/sidecars/plugins/http/http_abi.h"

struct Request {
  M31Http* owner = nullptr;
  CURL* easy = nullptr;
  curl_slist* headers = nullptr;
  std::size_t header_bytes = 0;         // that came
  std::uint64_t id = 0;
  bool refused = false;                 // the host wanted no more of the body
  bool has_told_head = false;
  std::string reason, answered_headers;
  std::optional<m31::runtime::ContentDecoder> decoder;   // It is made when the body begins.
  char error[CURL_ERROR_SIZE] = "";

  ~Request() {
    if (easy) curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
  }
};

struct M31Http {
  M31HttpHost host;
  M31HttpLimits limits;
  CURLM* multi = nullptr;
  std::unordered_map<std::uint64_t, std::unique_ptr<Request>> requests;
};

namespace {

int on_socket(CURL*, curl_socket_t fd, int what, void* context, void*) {
  auto* http = static_cast<M31Http*>(context);
  unsigned events = what == CURL_POLL_IN      ? unsigned{M31_HTTP_READ}
                    : what == CURL_POLL_OUT   ? unsigned{M31_HTTP_WRITE}
                    : what == CURL_POLL_INOUT ? unsigned{M31_HTTP_READ} | unsigned{M31_HTTP_WRITE}
                                              : 0u;
  http->host.watch(http->host.context, fd, events);
  return 0;
}

int on_timer_change(CURLM*, long after_ms, void* context) {
  auto* http = static_cast<M31Http*>(context);
  http->host.set_timer(http->host.context, after_ms);
  return 0;
}

size_t on_body(char* bytes, size_t, size_t size_bytes, void* context) {
  auto* request = static_cast<Request*>(context);
  curl_off_t expected_bytes = -1;
  curl_easy_getinfo(request->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &expected_bytes);
  const M31HttpHost& host = request->owner->host;
  if (!request->decoder) request->decoder.emplace(request->answered_headers);
  const bool is_taken = request->decoder->add({bytes, size_bytes}, [&](std::string_view part) {
    request->refused = !host.body(host.context, request->id, part.data(), part.size(), expected_bytes);
    return !request->refused;
  });
  return is_taken ? size_bytes : 0;
}

size_t on_raw_body(char* bytes, size_t, size_t size_bytes, void* context) {
  auto* request = static_cast<Request*>(context);
  const M31HttpHost& host = request->owner->host;
  if (!std::exchange(request->has_told_head, true)) {
    long status = 0;
    curl_easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status);
    host.head(host.context, request->id, static_cast<std::int32_t>(status), request->answered_headers.c_str());
  }
  const int wish = host.body(host.context, request->id, bytes, size_bytes, -1);
  request->refused = wish == M31_HTTP_STOP;
  return wish == M31_HTTP_MORE ? size_bytes : wish == M31_HTTP_PAUSE ? CURL_WRITEFUNC_PAUSE : 0;
}

// Keeps the headers, and the words after the status: "HTTP/1.1 404 Not Found".
size_t on_header(char* bytes, size_t, size_t size_bytes, void* context) {
  auto* request = static_cast<Request*>(context);
  constexpr std::size_t header_bytes_max = std::size_t{300} << 10;
  if ((request->header_bytes += size_bytes) > header_bytes_max) return 0;
  std::string_view line(bytes, size_bytes);
  if (!line.starts_with("HTTP/")) {
    std::string& all = request->answered_headers;
    line = line.substr(0, line.find_first_of(std::string_view("\r\n\0", 3)));
    if (!all.empty() && (line.starts_with(' ') || line.starts_with('\t'))) all.pop_back();      // folded
    if (!line.empty()) all.append(line).append("\n");
    return size_bytes;
  }
  request->answered_headers.clear();      // of a proxy, or of "100 Continue"
  request->reason.clear();
  std::size_t status = line.find(' ');
  std::size_t reason = status == std::string_view::npos ? status : line.find(' ', status + 1);
  if (reason == std::string_view::npos) return size_bytes;
  for (char c : line.substr(reason + 1, 80))
    if (static_cast<unsigned char>(c) >= ' ') request->reason += c;
  return size_bytes;
}

int on_resolved(void* context) {
  const auto* request = static_cast<Request*>(context);
  request->owner->host.resolved(request->owner->host.context, request->id);
  return 0;
}

M31HttpOutcome outcome_of(CURLcode code, const Request& request) {
  if (request.refused) return M31_HTTP_TOO_LARGE;
  switch (code) {
    case CURLE_OK: return M31_HTTP_OK;
    case CURLE_OPERATION_TIMEDOUT: return M31_HTTP_TIMEOUT;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY: return M31_HTTP_NO_HOST;
    case CURLE_COULDNT_CONNECT:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR: return M31_HTTP_NO_CONNECTION;
    case CURLE_FILESIZE_EXCEEDED: return M31_HTTP_TOO_LARGE;
    case CURLE_URL_MALFORMAT: return M31_HTTP_BAD_ADDRESS;
    case CURLE_UNSUPPORTED_PROTOCOL:             // an answer that says "HTTP/7.0"
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_BAD_CONTENT_ENCODING:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM: return M31_HTTP_BAD_ANSWER;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM: return M31_HTTP_TLS;
    default: return M31_HTTP_FAILED;
  }
}

void drop(M31Http* http, std::uint64_t id) {
  auto found = http->requests.find(id);
  if (found == http->requests.end()) return;
  curl_multi_remove_handle(http->multi, found->second->easy);
  http->requests.erase(found);
}

// Tells of the transfers that have ended. Outside curl's own calls.
void report(M31Http* http) {
  int left = 0;
  while (CURLMsg* message = curl_multi_info_read(http->multi, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    CURL* easy = message->easy_handle;
    CURLcode code = message->data.result;
    Request* request = nullptr;
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &request);
    long status = 0, system_error = 0;
    char* redirect = nullptr;
    char* content_type = nullptr;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &system_error);
    curl_easy_getinfo(easy, CURLINFO_REDIRECT_URL, &redirect);
    curl_easy_getinfo(easy, CURLINFO_CONTENT_TYPE, &content_type);
    M31HttpResult result{};
    // No redirect is followed here: libcurl calls each one too many, says where it leads, and has left out its body.
    result.outcome = code == CURLE_TOO_MANY_REDIRECTS && redirect ? M31_HTTP_OK : outcome_of(code, *request);
    result.status = static_cast<std::int32_t>(status);
    result.system_error = static_cast<std::int32_t>(system_error);
    const bool is_redirect = redirect && (status < 304 || status > 306);   // 304 is "Not Modified".
    result.redirect = is_redirect ? redirect : "";
    result.content_type = content_type ? content_type : "";
    result.headers = request->answered_headers.c_str();
    result.reason = request->reason.c_str();
    result.message = request->error[0] ? request->error : curl_easy_strerror(code);
    if (request->decoder && code == CURLE_OK) request->decoder->end();
    if (request->decoder && !request->decoder->fault().empty()) {
      result.outcome = M31_HTTP_BAD_ANSWER;
      result.message = request->decoder->fault().c_str();
    }
    std::uint64_t id = request->id;
    http->host.finished(http->host.context, id, &result);
    drop(http, id);
  }
}

M31Http* open(const M31HttpHost* host, const M31HttpLimits* limits) {
  auto http = std::make_unique<M31Http>();
  http->host = *host;
  http->limits = *limits;
  http->multi = curl_multi_init();
  if (!http->multi) return nullptr;
  curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
  curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http.get());
  curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, on_timer_change);
  curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http.get());
  curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, 32L);
  return http.release();
}

bool set_message(Request& request, const M31HttpRequest& what) {
  CURL* easy = request.easy;
  const std::string_view method = what.method;
  if (method == "HEAD") {
    curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
  } else if (what.body_bytes > 0 || method == "POST" || method == "PUT" || method == "PATCH") {
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(what.body_bytes));
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, what.body_bytes ? what.body : "");
  }
  curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, what.method);
  // Where a kept connection dies before an answer, libcurl sends the request again: not what may only be done once.
  if (method != "GET" && method != "HEAD" && method != "PUT" && method != "DELETE") curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
  // To libcurl "name:" takes a header of its own away, and "name;" is an empty one.
  std::istringstream lines(std::string(what.headers) + "Expect:\nContent-Type:\n");
  for (std::string line; std::getline(lines, line);) {
    if (line.size() == line.find(':') + 2) line.replace(line.size() - 2, 2, ";");
    curl_slist* longer = curl_slist_append(request.headers, line.c_str());
    if (!longer) return false;
    request.headers = longer;
  }
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, request.headers);
  return true;
}

int start(M31Http* http, std::uint64_t id, const M31HttpRequest* what) {
  auto request = std::make_unique<Request>();
  request->owner = http;
  request->id = id;
  CURL* easy = request->easy = curl_easy_init();
  if (!easy || !set_message(*request, *what)) return 0;
  curl_easy_setopt(easy, CURLOPT_PRIVATE, request.get());
  curl_easy_setopt(easy, CURLOPT_URL, what->url);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, request->error);
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
  curl_easy_setopt(easy, CURLOPT_MAXREDIRS, 0L);
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);            // a thread of its that looks for a host is not waited for
  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(http->limits.connect_timeout_ms));
  // libcurl would apply the limit to the Content-Length of a response to HEAD, which has no body.
  if (std::string_view(what->method) != "HEAD" && !what->is_raw) curl_easy_setopt(easy, CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(http->limits.body_bytes_max));
  curl_easy_setopt(easy, CURLOPT_ACCEPT_ENCODING, what->is_raw ? "identity" : m31::runtime::ContentDecoder::accepted);
  curl_easy_setopt(easy, CURLOPT_HTTP_CONTENT_DECODING, 0L);
  // HTTP/2 would put all ranges on one connection, and buffer what comes for a paused one.
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(what->is_raw ? CURL_HTTP_VERSION_1_1 : CURL_HTTP_VERSION_2TLS));
  if (what->is_raw) curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, 256L << 10);
  curl_easy_setopt(easy, CURLOPT_USERAGENT, "m31/" M31_VERSION);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, what->is_raw ? on_raw_body : on_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, request.get());
  curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
  curl_easy_setopt(easy, CURLOPT_HEADERDATA, request.get());
  if (what->ca_bundle) curl_easy_setopt(easy, CURLOPT_CAINFO, what->ca_bundle);
  curl_easy_setopt(easy, CURLOPT_PROXY, what->proxy);
  curl_easy_setopt(easy, CURLOPT_NOPROXY, what->no_proxy);
  // The first is called for a new connection, and the second also for one that is used again.
  curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, +[](void* request, curl_socket_t, curlsocktype) { return on_resolved(request); });
  curl_easy_setopt(easy, CURLOPT_SOCKOPTDATA, request.get());
  curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, +[](void* request, char*, char*, int, int) { return on_resolved(request); });
  curl_easy_setopt(easy, CURLOPT_PREREQDATA, request.get());
  http->requests[id] = std::move(request);
  if (curl_multi_add_handle(http->multi, easy) == CURLM_OK) return 1;
  http->requests.erase(id);
  return 0;
}

std::int64_t received(M31Http* http, std::uint64_t id) {
  const auto found = http->requests.find(id);
  if (found == http->requests.end()) return 0;
  curl_off_t body_bytes = 0, sent_bytes = 0;
  long header_bytes = 0;
  curl_easy_getinfo(found->second->easy, CURLINFO_SIZE_DOWNLOAD_T, &body_bytes);
  curl_easy_getinfo(found->second->easy, CURLINFO_HEADER_SIZE, &header_bytes);
  curl_easy_getinfo(found->second->easy, CURLINFO_SIZE_UPLOAD_T, &sent_bytes);
  return body_bytes + header_bytes + sent_bytes;
}

void resume(M31Http* http, std::uint64_t id) {
  if (const auto found = http->requests.find(id); found != http->requests.end()) curl_easy_pause(found->second->easy, CURLPAUSE_CONT);
}

void on_fd(M31Http* http, int fd, unsigned events) {
  int running = 0;
  int mask = (events & M31_HTTP_READ ? CURL_CSELECT_IN : 0) | (events & M31_HTTP_WRITE ? CURL_CSELECT_OUT : 0) |
             (events & M31_HTTP_ERROR ? CURL_CSELECT_ERR : 0);
  curl_multi_socket_action(http->multi, fd, mask, &running);
  report(http);
}

void on_timer(M31Http* http) {
  int running = 0;
  curl_multi_socket_action(http->multi, CURL_SOCKET_TIMEOUT, 0, &running);
  report(http);
}

void close(M31Http* http) {
  while (!http->requests.empty()) drop(http, http->requests.begin()->first);
  curl_multi_cleanup(http->multi);
  delete http;
}

constexpr M31HttpPlugin plugin{open, start, received, resume, drop, on_fd, on_timer, close};

}  // namespace

extern "C" const M31HttpPlugin* m31_http_plugin(std::uint32_t abi) {
  if (abi != M31_HTTP_ABI || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return nullptr;
  return &plugin;
}
