#include "runtime/execution/fibrils/host_databases.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "kernel/data/codec.h"
#include "kernel/vm/held.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/beside.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/host_secrets.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/sidecars/plugins/db/request.h"

namespace m31::runtime {
namespace {

// They count from the end.
enum DatabaseArgument : std::uint8_t { address_argument = 1, password_argument, details_argument, job_argument };

vm::Held database_argument(const vm::HostCall& call, DatabaseArgument which) {
  return vm::held(call.types[call.arg_count - which], call.args[call.arg_count - which]);
}

std::expected<std::string, Failure> revealed_argument(const vm::HostCall& call, DatabaseArgument which) {
  const vm::Held value = database_argument(call, which);
  if (value.type->kind == types::TypeKind::secret) return secret_variable_of(call, "m31db", secret_behind(value.value));
  return std::string(value.type->kind == types::TypeKind::string ? vm::text_of(value.value) : "");
}

// Only the outermost sandbox was made by the user's own code.
bool may_choose_address(const Sandbox* sandbox) {
  const Attenuation* restriction = nullptr;
  if (!is_guarded(sandbox)) return false;
  while (is_guarded(sandbox->parent())) sandbox = sandbox->parent();
  sandbox->own_refusal("db", &restriction);
  return !restriction || !restriction->has_only();
}

// Such code must not reach the machine's files through a database, or create one that is run as a script.
std::string refusal_of_chosen(const DatabaseAddress& address) {
  constexpr std::string_view options[] = {"application_name", "charset", "connect_timeout", "host",
                                          "options",          "port",    "socket",          "sslmode"};
  constexpr std::string_view endings[] = {".db", ".sqlite", ".sqlite3"};
  for (const auto& [name, value] : address.options)
    if (!std::ranges::contains(options, name)) return "the option `" + name + "`";
  const bool is_file = address.system == DatabaseAddress::System::sqlite && address.name != ":memory:";
  const bool has_ending = std::ranges::contains(endings, std::filesystem::path(address.name).extension().native());
  return is_file && !has_ending ? "a file that does not end in .db, .sqlite or .sqlite3" : "";
}

}  // namespace

std::optional<DatabaseAddress> plain_address_of(const vm::HostCall& call) {
  const vm::Held given = database_argument(call, address_argument);
  if (given.type->kind != types::TypeKind::string) return std::nullopt;
  auto address = DatabaseAddress::parse(vm::text_of(given.value));
  return address ? std::optional(std::move(*address)) : std::nullopt;
}

std::expected<ShCommand, Failure> database_command_of(const vm::HostCall& call) {
  const FibrilRecord& fibril = record_of(call.fibril);
  const std::string job(vm::text_of(database_argument(call, job_argument).value));
  const std::string function = "db." + (job == "check" ? "save" : job);
  const auto refused = [&](ErrorKind kind, const std::string& why) {
    return std::unexpected(Failure{kind, function + ": " + why});
  };
  const auto text = revealed_argument(call, address_argument), password = revealed_argument(call, password_argument);
  if (!text || !password) return std::unexpected(text ? password.error() : text.error());
  auto address = DatabaseAddress::parse(*text);
  if (!address) return refused(ErrorKind::value_error, address.error());
  if (!password->empty()) address->password = *password;

  db::Request request{std::move(*address), is_guarded(fibril.sandbox), !may_choose_address(fibril.sandbox), job};
  if (const std::string what = request.has_credentials ? "" : refusal_of_chosen(request.address); !what.empty())
    return refused(ErrorKind::denied, "a sandbox can only use " + what + " if `db.only` grants it that address");
  if (request.is_in_sandbox && request.address.system == DatabaseAddress::System::sqlite &&
      is_private_path(request.address.name))
    return refused(ErrorKind::denied, "no sandbox can use the private files of M31, ssh or AWS");
  const vm::Slot details = database_argument(call, details_argument).value;
  for (std::size_t i = 0; i < vm::list_count(details); ++i)
    request.arguments.emplace_back(vm::text_of(vm::list_at(details, i)));
  if (request.arguments.size() > codec::items_max)
    return refused(ErrorKind::limit_exceeded,
                   "a query can have at most 500,000 values; save them as a table, and join that");

  ShCommand command{.text = function, .in_jail = false, .words = {beside_executable("m31-db")}};
  if (::access(command.words[0].c_str(), X_OK) != 0)
    return refused(
        ErrorKind::not_found,
        "this M31 was built without m31-db; install libpq-dev, libmariadb-dev and libsqlite3-dev, and build it again");
  command.options = {.owner = as_job_owner(fibril), .may_clean_up = true, .is_stream = true, .needs_shell = false};
  command.is_database = true;
  command.has_credentials = request.has_credentials;
  append_frame(codec::encode(request), command.first_input);
  return command;
}

}  // namespace m31::runtime
