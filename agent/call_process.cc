#include "agent/call_process.h"

#include <sys/prctl.h>

#include <algorithm>
#include <array>
#include <mutex>

#include "kernel/data/codec.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/base/addresses/url.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/base/processes/beside.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/parse_client.h"
#include "runtime/shared_store/client/remote_store.h"

namespace m31::agent {

using namespace runtime;

namespace {

constexpr int call_socket_fd = 3;

class TurnCalls {
 public:
  TurnCalls(std::string agent_name, unsigned cores, unsigned rights)
      : agent_name_(std::move(agent_name)),
        rights_(rights),
        parsers_(std::make_shared<ParseClient>(io_, beside_executable("m31-parse"), ParseLimits{.helpers_max = cores})),
        jam_(make_jam_driver(io_, parsers_)),
        http_(make_http_driver(io_, {}, parsers_)) {}

  [[noreturn]] void serve() {
    for (FrameReader reader(turn_message_bytes_max);;) {
      const auto frame = await_frame(call_socket_fd, reader);
      const auto message = frame ? codec::decode<NumberedCall>(*frame) : std::nullopt;
      if (!message) ::_exit(0);
      if (message->bytes.empty()) {
        for (Driver* driver : {jam_.get(), http_.get()}) driver->cancel(message->number);
      } else if (auto call = codec::decode<TurnCall>(message->bytes); !call || !start(message->number, *call)) {
        send(message->number, std::unexpected(Failure()));
      }
      if (reader.empty()) reader.drop_used();
    }
  }

 private:
  void send(std::uint64_t number, const Reply& reply) {
    std::string value = reply ? encode_value(*reply) : "";
    if (value.size() > state_bytes_max) value.clear();
    const std::lock_guard lock(sending_);
    write_frame(call_socket_fd, codec::encode(NumberedCall{number, value}));
  }

  // Returns false if the call is left to the coordinator.
  bool start(std::uint64_t number, TurnCall& asked) {
    NodeCalls granted = asked.terms;
    granted.reads_store = (rights_ & may_read_store) != 0;
    granted.fetches = (rights_ & may_fetch) != 0;
    if (kind_of_turn_call(asked.operation, granted) != asked.kind || asked.texts.empty()) return false;
    Call call{.operation = asked.operation, .fibril = number};
    for (std::string& text : asked.texts) {
      data::Buffer* const buffer = data::Buffer::adopt(std::move(text));
      call.args.push_back(data::Datum::of_text(data::Text(buffer, {buffer->bytes, buffer->size_bytes})));
    }
    if (asked.kind == TurnCall::Kind::read_file)
      return start_reading(number, call.args[0].text.view(), asked.terms.reads_stale);
    if (asked.kind == TurnCall::Kind::find_links) call.args = {data::Datum::of_items(std::move(call.args))};
    if (asked.kind == TurnCall::Kind::fetch && !complete_request(asked, call)) return false;
    Driver& driver = asked.kind == TurnCall::Kind::parse ? *jam_ : *http_;
    driver.call(std::move(call), [this, number](const Reply& reply) { send(number, reply); });
    return true;
  }

  // These are the rules by which agents fetch the URLs of `http.files`.
  static bool complete_request(const TurnCall& asked, Call& call) {
    call.allows = [is_beside_shell = asked.terms.is_beside_shell](const Url& url) {
      return is_beside_shell || !is_loopback(url.host);
    };
    const auto url = parse_request_url(call.args[0].text.view());
    if (call.args.size() != 1 || !url || !url->user.empty() || !url->query.empty() || !call.allows(*url)) return false;
    using data::Datum;
    if (asked.operation == "http.send")
      call.args.push_back(Datum::of_items({Datum::of_text("GET"), Datum::of_pairs({}), Datum::of_text(""),
                                           Datum::of_int(asked.timeout_ns), Datum::of_bool(asked.checks_status)}));
    return true;
  }

  // The shell warns of a path that looks like an address.
  bool start_reading(std::uint64_t number, std::string_view written, bool may_be_stale) {
    if (written.size() >= store::path_bytes_max || written.contains("://") || written.contains('\0')) return false;
    store::FileStore& files = member_files(may_be_stale);
    return io_.pool().submit([this, number, &files, path = stored_path(written)] { send(number, read(files, path)); });
  }

  // Several agents may share a machine, and only this one is likely to hold the blocks.
  store::FileStore& member_files(bool may_be_stale) {
    if (!routes_) {
      const bool has_socket = std::ranges::count(local_agent_names(), agent_name_) > 0;
      routes_ = std::make_unique<replication::Routes>(
          has_socket ? std::optional(Address{.kind = Address::Kind::local, .host = agent_name_}) : std::nullopt);
    }
    std::unique_ptr<store::FileStore>& files = files_[may_be_stale ? 1 : 0];
    if (!files) files = replication::open_remote_files(*routes_, may_be_stale);
    return *files;
  }

  static Reply read(store::FileStore& files, const std::string& path) {
    store::FileReader reader(files);
    const std::optional<store::FileRecord> file = files.find(path).value_or(std::nullopt);
    if (!file || file->size_bytes >= state_bytes_max) return std::unexpected(Failure());
    data::Buffer* const buffer = data::Buffer::make(file->size_bytes);
    data::Text text(buffer, {buffer->bytes, file->size_bytes});
    if (!reader.read_all(*file, {buffer->bytes, file->size_bytes})) return std::unexpected(Failure());
    return data::Datum::of_text(std::move(text));
  }

  const std::string agent_name_;
  const unsigned rights_;
  std::mutex sending_;
  IoThread io_;
  const std::shared_ptr<ParseClient> parsers_;
  const std::unique_ptr<Driver> jam_, http_;
  std::unique_ptr<replication::Routes> routes_;
  std::array<std::unique_ptr<store::FileStore>, 2> files_;  // for linearizable and for stale reads
};

}  // namespace

HelperCommand call_command(const std::string& agent_name, unsigned cores, unsigned rights) {
  return {{.path = "/proc/self/exe",
           .arguments = {"m31d", call_process_flag, agent_name, std::to_string(cores), std::to_string(rights)},
           .environment = own_environment()},
          call_socket_fd};
}

void call_process_main(char** arguments) {
  ::prctl(PR_SET_NAME, "m31d-turn-calls");
  be_first_victim_of_oom_killer();
  const auto number = [&](int i) { return static_cast<unsigned>(std::strtoul(arguments[i], nullptr, 10)); };
  TurnCalls(arguments[0], number(1), number(2)).serve();
}

}  // namespace m31::agent
