// How fibrils speak to drivers: in messages only. A Call leaves a processor, is served on the I/O
// thread (by a native fibril) or the store thread, and its Reply comes back to the processor on
// which the caller is parked. A driver that fails answers with an error value; nothing else stops.
//
// Operations are named "http.req", "host.read", "fs.search"; arguments and results are Datums of
// the types the standard library (share/m31) declares for `host("...")` functions.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/error_kind.h"
#include "kernel/data/datum.h"
#include "runtime/drivers/program_options.h"
#include "runtime/isolation/secrets/secret_header.h"
#include "store/store.h"

namespace m31::runtime {

// An error value in the making: its type in the module `errors`, and its message.
struct Failure {
  ErrorKind kind = ErrorKind::unknown;
  std::string message;
  std::int64_t code = 0;      // HTTP status, errno; 0 when there is none
  bool ends_caller = false;   // a limit of its sandbox, which the fibril that asked cannot catch
  data::Text http_reply;      // the headers and body of an HttpError (kernel/data/http_reply.h)
};

using Reply = std::expected<data::Datum, Failure>;

class Sandbox;
class StoreTransaction;
struct Url;
namespace lineage {
struct Origin;
struct Read;
struct Rights;
}  // namespace lineage

struct Call {
  std::string operation;
  std::vector<data::Datum> args;
  std::vector<const types::Type*> types;        // static types of args
  const types::Type* result_type = nullptr;     // static type expected
  std::function<bool(const Url&)> allows;       // of an address: whether the sandbox around the caller grants it; empty: all
  std::shared_ptr<Sandbox> sandbox;             // to which programs of this machine are charged; null: none
  std::uint64_t fibril = 0;                     // who asks: tokens, traces
  std::uint64_t session_high = 0, session_low = 0;   // and the incarnation of whose it is: provenance
  store::View view;                             // of the store, as the sandbox around the caller grants it
  std::shared_ptr<StoreTransaction> transaction;   // the fs.atomic that the caller is in; null: none
  std::function<void(std::string)> show_errors;    // for what a program that succeeded wrote to standard error; any thread
  std::shared_ptr<const store::Author> author;  // of a write to the store
  std::vector<SecretHeader> secret_headers;     // of http.sendSecret
  ProgramOptions program;                       // of calls of `sh`
  std::function<void(lineage::Read)> note_read;    // It may be null. Any thread may report a file that the call reads.
  std::shared_ptr<const lineage::Origin> origin;   // It is null unless the call stores a file that gets a lineage.
  std::shared_ptr<const lineage::Rights> rights;   // Only `fs.lineage` has them.
};

// Ends a sandbox, and with it all that runs there, whose processor time is used up. From any thread.
using EndSandbox = std::function<void(Sandbox& used_up)>;

// Called once, from any thread.
using Answer = std::function<void(Reply)>;

class Driver {
 public:
  virtual ~Driver() = default;
  virtual std::string_view name() const = 0;    // the part before the dot
  // Must not block. Runs on the thread the driver was registered for.
  virtual void call(Call call, Answer answer) = 0;
  // Asks calls of a cancelled fibril to end early (Ctrl-C); their answers are ignored.
  virtual void cancel(std::uint64_t fibril) = 0;
  // Something in it threw. Whoever asked has an error value; what else is under way goes on here, and the next call is for a new driver.
  virtual bool has_failed() const { return false; }
};

}  // namespace m31::runtime
