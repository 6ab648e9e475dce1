#include "runtime/sidecars/plugins/duck/duck_library.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <unordered_map>
#include <vector>

#include "runtime/base/processes/confine.h"

namespace m31::duck {
namespace {

void* database = nullptr;

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value ? value : "";
}

void* load_library() {
  utsname system{};
  ::uname(&system);
  const std::string package =
      std::string("@duckdb/node-bindings-linux-") + (std::string(system.machine) == "aarch64" ? "arm64" : "x64");
  std::vector<std::string> paths = {variable("M31_DUCKDB")};
  if (paths[0].empty())
    paths = {std::filesystem::read_symlink("/proc/self/exe").replace_filename("libduckdb.so"),
             variable("HOME") + "/.local/lib/m31/node_modules/" + package + "/libduckdb.so", "libduckdb.so"};
  std::string reasons;
  for (const std::string& path : paths) {
    void* const loaded = ::dlopen(path.c_str(), RTLD_LAZY);
    if (loaded && ::dlsym(loaded, "duckdb_library_version")) return loaded;
    const char* const reason = ::dlerror();
    if (paths.size() == 1 || ::access(path.c_str(), F_OK) == 0)
      reasons += path + " cannot be loaded: " + (reason ? reason : "it is not DuckDB") + "\n";
  }
  throw Error(reasons + "DuckDB is not installed: run `npm install --prefix ~/.local/lib/m31 " + package +
              "@2.0.1-r.2`, or set M31_DUCKDB to the path of libduckdb.so");
}

// Older versions round some decimals and times wrongly.
void require_version() {
  const std::string version = call<const char*>("duckdb_library_version");
  if (std::strtol(version.c_str() + version.starts_with('v'), nullptr, 10) < 2)
    throw Error("DuckDB " + version + " is too old, because M31 needs 2.0 or later; " +
                (variable("M31_DUCKDB").empty() ? "set M31_DUCKDB to such a libduckdb.so"
                                                : "unset M31_DUCKDB to use the DuckDB that comes with M31"));
}

// The filter for system calls would not apply to a thread that is already running.
void confine_self(const SelfConfinement& confinement) {
  if (std::ranges::distance(std::filesystem::directory_iterator("/proc/self/task")) != 1 ||
      runtime::confine_process(confinement.parent_pid, {confinement.memory_bytes_max}) != runtime::Confined::wholly)
    throw Error("DuckDB cannot be confined, because this machine has no seccomp");
}

}  // namespace

void* find_function(const char* name) {
  static std::unordered_map<const char*, void*> found;
  void*& function = found[name];
  return function ? function : function = ::dlsym(library, name);
}

// DuckDB calls its streaming function deprecated, but has no other that avoids holding the whole result.
Result::Result(void* connection, const std::string& statement, Rows rows) {
  if (rows == Rows::streamed && call<int>("duckdb_prepare", connection, statement.c_str(), &prepared_) != 0)
    throw Error(call<const char*>("duckdb_prepare_error", prepared_));
  const int status = rows == Rows::streamed ? call<int>("duckdb_execute_prepared_streaming", prepared_, &raw_)
                                            : call<int>("duckdb_query", connection, statement.c_str(), &raw_);
  if (status != 0) throw Error(call<const char*>("duckdb_result_error", &raw_));
}

Result::~Result() {
  reinterpret_cast<void (*)(Raw*)>(::dlsym(library, "duckdb_destroy_result"))(&raw_);
  const Owned prepared(prepared_, "duckdb_destroy_prepare");
}

void* Result::next_chunk() {
  void* const chunk = call<void*>("duckdb_fetch_chunk", raw_);
  if (const char* const error = chunk ? nullptr : call<const char*>("duckdb_result_error", &raw_)) throw Error(error);
  return chunk;
}

Owned Result::empty_chunk() {
  std::vector<void*> types(column_count());
  for (std::uint64_t i = 0; i < types.size(); ++i) types[i] = call<void*>("duckdb_column_logical_type", &raw_, i);
  void* const chunk = call<void*>("duckdb_create_data_chunk", types.data(), types.size());
  for (void*& type : types) call("duckdb_destroy_logical_type", &type);
  if (!chunk) throw Error("a column has an unknown type");
  return {chunk, "duckdb_destroy_data_chunk"};
}

void* connect(const std::optional<SelfConfinement>& confinement) {
  library = load_library();
  require_version();
  ::setenv("HOME", variable("TMPDIR").c_str(), 1);
  void *connection = nullptr, *config = nullptr;
  if (confinement && call<int>("duckdb_create_config", &config) == 0) {
    call<int>("duckdb_set_config", config, "threads", "1");
    call<int>("duckdb_set_config", config, "async_threads", "0");
  }
  if (call<int>("duckdb_open_ext", ":memory:", &database, config, nullptr) != 0 ||
      call<int>("duckdb_connect", database, &connection) != 0)
    throw Error("DuckDB cannot start");
  // Else it would download extensions, and take more memory than the jail gives.
  const Result settings(connection,
                        "set autoinstall_known_extensions = false; set autoload_known_extensions = false; "
                        "set memory_limit = '2GB'; set temp_directory = '~/spill'");
  if (confinement) confine_self(*confinement);
  return connection;
}

void* another_connection() {
  static void* connection = nullptr;
  if (!connection && call<int>("duckdb_connect", database, &connection) != 0) throw Error("DuckDB cannot start");
  return connection;
}

}  // namespace m31::duck
