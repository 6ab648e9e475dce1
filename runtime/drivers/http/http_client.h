// HttpClient: requests over the HTTP plugin (runtime/sidecars/plugins/http), loaded at the first one, driven by the event
// loop. Connections are kept and used again.
//
// There is a time limit for the connection, which includes resolving the name, and one for silence. As long as bytes come, a request
// without a timeout may take any time. Only so many requests run at once, and only some of them to one host, so that those that get no
// answer leave room for others. libcurl takes a thread for each name that it resolves, so new names count as one host until then.
//
// Thread: fetch on the I/O thread, within a native fibril; made and destroyed anywhere (after the I/O thread
// has stopped).
#pragma once

#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "kernel/data/text.h"
#include "runtime/base/addresses/url.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/http/http_message.h"
#include "runtime/base/io/fd.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/sidecars/plugins/http/http_abi.h"
#include "runtime/session.h"

namespace m31::runtime {

struct HttpLimits {
  std::int64_t connect_timeout_ms = 0;
  std::int64_t silence_ms = 0;                 // until the first byte comes, and between any two
  std::int64_t body_bytes_max = 0;
  std::int32_t redirects_max = 0;
  unsigned at_once_max = 0, to_one_host_max = 0;
};

class HttpClient {
 public:
  HttpClient(IoThread& io, std::string plugin_path, HttpLimits limits)
      : io_(io), plugin_path_(std::move(plugin_path)), limits_(limits) {}
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Fetches what a program asked for ("//host/path" too); waits until it is there. `allows` (may be empty: all) is asked before each
  // request of where a server leads to.
  std::expected<HttpResponse, Failure> fetch(NativeFibril& self, std::string_view address, HttpRequest request, const std::function<bool(const Url&)>& allows);
  // Loads the plugin. `fetch` also does that, but within the timeout of its request.
  std::expected<void, Failure> load(NativeFibril& self);
  // Returns a value for HttpRequest::ca_bundle that makes it trust these PEM certificates.
  std::string bundle_of(const std::string& certificates);

 private:
  // A request on its way; lives on the stack of the fibril that waits for it.
  struct Transfer {
    NativeFibril* waiter = nullptr;
    bool is_finished = false;
    M31HttpOutcome outcome = M31_HTTP_FAILED;
    int system_error = 0;
    std::int64_t received_bytes = 0;             // when it was given up
    HttpResponse response;
    std::string reason, message, redirect;
    data::Buffer* buffer = nullptr;
    std::size_t body_bytes = 0;
    const BodySink* sink = nullptr;
    std::function<void()> on_resolved;
    BodyWish wish = BodyWish::more;              // The sink said this last.

    ~Transfer();
    bool append(std::string_view bytes, std::int64_t expected_bytes, std::int64_t limit_bytes);
    data::Text take_body();
  };

  // Room for a request to a host; given back when it goes. None: the wait was cancelled, or the deadline came.
  class Turn;
  struct Waiting {
    NativeFibril* fibril = nullptr;
    std::string_view host;
    bool is_next = false;
  };

  std::expected<HttpResponse, Failure> fetch_one(NativeFibril& self, const std::string& first, const Url& url, const HttpRequest& asked,
                                                SteadyTime deadline, std::string& redirect);
  bool take_turn(const std::string& host);
  void end_turn(const std::string& host);
  Wake wait_for_answer(NativeFibril& self, std::uint64_t request, Transfer& transfer, Turn& turn, SteadyTime deadline);
  void read_plugin();                                   // on the pool
  Failure explain(const std::string& where, const Transfer& transfer) const;

  static void watch(void* context, int fd, unsigned events);
  static void set_timer(void* context, std::int64_t after_ms);
  static int body(void* context, std::uint64_t request, const char* bytes, std::size_t size_bytes, std::int64_t expected_bytes);
  static void head(void* context, std::uint64_t request, std::int32_t status, const char* headers);
  static void resolved(void* context, std::uint64_t request);
  static void finished(void* context, std::uint64_t request, const M31HttpResult* result);

  IoThread& io_;
  const std::string plugin_path_;
  const HttpLimits limits_;
  std::unordered_set<std::string> reached_hosts_;
  std::unordered_map<std::string, Fd> bundles_;   // They stay open, because libcurl caches certificates by their path.
  enum class Loaded : std::uint8_t { no, loading, yes, failed } loaded_ = Loaded::no;
  std::string load_error_;
  std::vector<NativeFibril*> waiting_for_load_;
  const M31HttpPlugin* plugin_ = nullptr;
  M31Http* http_ = nullptr;
  EventLoop::TimerId timer_{};
  std::uint64_t next_request_ = 1;
  std::unordered_map<std::uint64_t, Transfer*> transfers_;
  std::unordered_map<std::string, unsigned> turns_;   // under way, by host
  unsigned turns_taken_ = 0;
  std::list<Waiting*> waiting_;                // for a turn, first come first
};

std::unique_ptr<HttpClient> make_http_client(IoThread& io, const NodeOptions& options);

}  // namespace m31::runtime
