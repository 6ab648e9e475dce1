// m31-db does one job of share/m31/db.m31 (request.h). It is a process of its own because the client libraries block,
// and must not slow the start of a program that does not use them.
#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/codec.h"
#include "kernel/quoting/code.h"
#include "runtime/sidecars/plugins/db/connection.h"
#include "runtime/sidecars/plugins/db/result_writer.h"
#include "runtime/sidecars/plugins/db/save_plan.h"

namespace m31::db {
namespace {

using System = runtime::DatabaseAddress::System;

// A server goes on with a query whose client is gone. So when this process gets a signal, or nobody reads its output
// any more, a thread cancels the query and ends the process.
class Canceller {
 public:
  Canceller() {
    sigset_t signals{};
    for (const int each : {SIGHUP, SIGINT, SIGTERM}) ::sigaddset(&signals, each);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    std::thread(&Canceller::watch, this, ::signalfd(-1, &signals, 0)).detach();
  }

  void set(std::function<void()> cancel) {
    const std::lock_guard lock(mutex_);
    cancel_ = std::move(cancel);
  }

 private:
  void watch(int signals) {
    constexpr unsigned patience_s = 3;
    pollfd ends[] = {{signals, POLLIN, 0}, {STDOUT_FILENO, 0, 0}};
    while (::poll(ends, std::size(ends), -1) <= 0) {
    }
    ::alarm(patience_s);
    const std::lock_guard lock(mutex_);
    try {
      if (cancel_) cancel_();
    } catch (const Error& error) {
      std::fprintf(stderr, "cannot cancel the query: %s\n", error.message.c_str());
    }
    ::_exit(1);
  }

  std::mutex mutex_;
  std::function<void()> cancel_;
};

std::string read_frame() {
  std::uint32_t size = 0;
  std::cin.read(reinterpret_cast<char*>(&size), sizeof size);
  std::string frame(std::cin ? size : 0, '\0');
  if (!std::cin.read(frame.data(), std::ssize(frame))) throw Error{ErrorKind::io_error, "the input ended early"};
  return frame;
}

template <class Message>
Message decoded(std::string_view frame) {
  auto message = codec::decode<Message>(frame);
  if (!message) throw Error{ErrorKind::io_error, "m31-db is from another release; install M31 again"};
  return std::move(*message);
}

std::optional<Strings> read_used_columns() {
  if (std::cin.get() != '+') return std::nullopt;
  Strings names;
  for (std::string name; std::getline(std::cin, name, '\0');) names.push_back(name);
  return names;
}

// The library has converted the times to UTC. Only PostgreSQL reads their ISO form.
std::string statement_of(const Request& request) {
  constexpr quoting::Language dialects[] = {quoting::Language::postgres, quoting::Language::mysql,
                                            quoting::Language::sqlite};
  Strings arguments = request.arguments;
  std::vector<quoting::Part> parts;
  for (std::size_t i = 0; i + 1 < arguments.size(); i += 2) {
    const auto kind = static_cast<quoting::Part::Kind>(arguments[i][0]);
    std::string& text = arguments[i + 1];
    if (kind == quoting::Part::Kind::time && request.address.system != System::postgres) {
      std::ranges::replace(text, 'T', ' ');
      text.erase(text.find_last_not_of(text.contains('.') ? "Z0" : "Z") + 1);
    }
    parts.push_back({kind, text});
  }
  const auto statement = quoting::render(dialects[std::to_underlying(request.address.system)], parts);
  if (!statement) throw Error{ErrorKind::value_error, statement.error().message + ": " + statement.error().advice};
  if (statement->contains('\0')) throw Error{ErrorKind::value_error, "a query cannot contain a NUL character"};
  return *statement;
}

std::string query_for_table(Connection& connection, const Strings& arguments, const ResultWriter& result) {
  const std::string &schema = arguments.at(0), &table = arguments.at(1),
                    source = " from " + quoted_table(schema, table);
  if (source.contains('\0')) throw Error{ErrorKind::value_error, "a name cannot contain a NUL character"};
  std::string selected;
  try {
    for (const Column& column : connection.describe("select *" + source + " limit 0"))
      selected += (selected.empty() ? "" : ", ") + std::string(result.is_used(column.name) ? "" : "null as ") +
                  quoted_name(column.name);
  } catch (Error& error) {
    if (error.kind == ErrorKind::not_found && table.contains('.')) error.message += "; name a schema with `schema:`";
    throw;
  }
  return "select " + selected + source;
}

// Without the server's answer, nobody knows whether it has carried out the statement.
void run_decisive(Connection& connection, const std::string& statement, const Request& request) try {
  connection.run(statement);
} catch (const Error& error) {
  if (error.kind != ErrorKind::io_error || request.address.system == System::sqlite) throw;
  throw Error{ErrorKind::unknown, error.message + "; the change may or may not have been made"};
}

void do_job(const Request& request, Canceller& canceller) {
  const auto connect = [&] {
    constexpr decltype(&open_sqlite) connectors[] = {connect_to_postgres, connect_to_mysql, open_sqlite};
    std::unique_ptr<Connection> connection = connectors[std::to_underlying(request.address.system)](request);
    canceller.set(connection->canceller());
    return connection;
  };
  if (request.job == "run") return run_decisive(*connect(), statement_of(request), request);
  if (request.job == "check") return void(SavePlan(*connect(), request.arguments));
  if (request.job == "save") {
    SpooledRows rows;
    for (std::string frame; !(frame = read_frame()).empty();) rows.add(decoded<formats::SavedPart>(frame));
    const auto connection = connect();
    SavePlan plan(*connection, request.arguments);
    plan.fit_to(*connection, rows);
    return run_decisive(*connection, connection->prepare_save(plan, rows), request);
  }
  ResultWriter result(read_used_columns());  // This waits until the first row is wanted.
  const auto connection = connect();
  connection->read(request.job == "query"   ? statement_of(request)
                   : request.job == "table" ? query_for_table(*connection, request.arguments, result)
                                            : connection->query_for_names(),
                   result);
  result.finish();
}

int run_helper() {
  constexpr std::size_t message_bytes_max = 1500;
  std::ios::sync_with_stdio(false);
  // Each time that a pipe runs full, both processes have to be woken.
  for (const int pipe : {STDIN_FILENO, STDOUT_FILENO}) ::fcntl(pipe, F_SETPIPE_SZ, 1 << 20);
  static Canceller canceller;
  try {
    do_job(decoded<Request>(read_frame()), canceller);
    return 0;
  } catch (const Error& error) {
    const std::size_t size = std::min(error.message.size(), message_bytes_max);
    std::cerr << std::string_view(error.message).substr(0, words::boundary_before(error.message, size));
    return first_error_status + std::to_underlying(error.kind);
  }
}

}  // namespace
}  // namespace m31::db

// It does not wait for the canceller's thread.
int main() { ::_exit(m31::db::run_helper()); }
