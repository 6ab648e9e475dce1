// m31-duck STATEMENT...: runs them in DuckDB, for share/m31/duck.m31. `~` is $TMPDIR there. The library comes without a
// header, and is not needed to build this. It may bring its own libstdc++, so this program links that statically.
//
// After the argument --shape, the next statement prints a line of JSON that says which strings in its rows stand for
// other types: null, "date", "time", "duration", "bytes", ["list", shape] or ["record", shape, ..].
#include <dlfcn.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

namespace {

struct DuckResult {
  std::uint64_t words[6];
};

std::string variable(const char* name) { return std::getenv(name) ? std::getenv(name) : ""; }

void* load_duckdb() {
  utsname system{};
  ::uname(&system);
  const std::string package =
      std::string("@duckdb/node-bindings-linux-") + (std::string(system.machine) == "aarch64" ? "arm64" : "x64");
  std::vector<std::string> paths = {variable("M31_DUCKDB")};
  if (paths[0].empty())
    paths = {variable("HOME") + "/.local/lib/m31/node_modules/" + package + "/libduckdb.so", "libduckdb.so"};
  for (const std::string& path : paths) {
    void* const library = ::dlopen(path.c_str(), RTLD_NOW);
    if (library && ::dlsym(library, "duckdb_result_error")) return library;
    const char* const reason = ::dlerror();
    if (paths.size() == 1 || ::access(path.c_str(), F_OK) == 0)
      std::fprintf(stderr, "%s cannot be loaded: %s\n", path.c_str(), reason ? reason : "it is not DuckDB");
  }
  std::fprintf(stderr,
               "DuckDB is not installed: run `npm install --prefix ~/.local/lib/m31 %s`, or set M31_DUCKDB to the path "
               "of libduckdb.so\n",
               package.c_str());
  return nullptr;
}

template <class Result, class... Args>
Result call(void* library, const char* name, Args... args) {
  return reinterpret_cast<Result (*)(Args...)>(::dlsym(library, name))(args...);
}

// These are values of DuckDB's duckdb_type.
enum DuckTypeId : std::uint8_t {
  timestamp = 12,
  date = 13,
  interval = 15,
  blob = 18,
  timestamp_s = 20,
  timestamp_ms = 21,
  timestamp_ns = 22,
  list = 24,
  structure = 25,
  timestamp_tz = 31,
  array = 33,
};

std::string shape_of(void* library, void* type);

// `part` returns the type of each. The result is null if no part needs converting.
template <class Part>
std::string shape_of_parts(void* library, const char* kind, std::uint64_t count, Part part) {
  std::string parts;
  bool is_needed = false;
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string shape = shape_of(library, part(i));
    is_needed = is_needed || shape != "null";
    parts += "," + shape;
  }
  return is_needed ? std::string("[\"") + kind + "\"" + parts + "]" : "null";
}

std::string shape_of(void* library, void* type) {
  const int id = call<int>(library, "duckdb_get_type_id", type);
  switch (id) {
    case date:
      return "\"date\"";
    case timestamp:
    case timestamp_s:
    case timestamp_ms:
    case timestamp_ns:
    case timestamp_tz:
      return "\"time\"";
    case interval:
      return "\"duration\"";
    case blob:
      return "\"bytes\"";
    case list:
    case array:
      return shape_of_parts(library, "list", 1, [&](std::uint64_t) {
        return call<void*>(library, id == list ? "duckdb_list_type_child_type" : "duckdb_array_type_child_type", type);
      });
    case structure:
      return shape_of_parts(
          library, "record", call<std::uint64_t>(library, "duckdb_struct_type_child_count", type),
          [&](std::uint64_t i) { return call<void*>(library, "duckdb_struct_type_child_type", type, i); });
    default:
      return "null";
  }
}

void print_shape(void* library, DuckResult* result) {
  const std::string shape =
      shape_of_parts(library, "record", call<std::uint64_t>(library, "duckdb_column_count", result),
                     [&](std::uint64_t i) { return call<void*>(library, "duckdb_column_logical_type", result, i); });
  std::puts(shape.c_str());
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) {
  void *const library = load_duckdb(), *database = nullptr, *connection = nullptr;
  ::setenv("HOME", variable("TMPDIR").c_str(), 1);
  if (!library || call<int>(library, "duckdb_open", ":memory:", &database) != 0 ||
      call<int>(library, "duckdb_connect", database, &connection) != 0)
    return 1;
  // Else it would download extensions, and take more memory than the jail gives.
  std::vector<std::string> statements = {
      "set autoinstall_known_extensions = false; set autoload_known_extensions = false",
      "set memory_limit = '2GB'; set temp_directory = '~/spill'"};
  statements.insert(statements.end(), argv + 1, argv + argc);
  for (std::size_t i = 0; i < statements.size(); ++i) {
    const bool wants_shape = statements[i] == "--shape" && i + 1 < statements.size();
    i += wants_shape ? 1 : 0;
    DuckResult result{};
    if (call<int>(library, "duckdb_query", connection, statements[i].c_str(), &result) != 0) {
      std::fprintf(stderr, "%s\n", call<const char*>(library, "duckdb_result_error", &result));
      return 1;
    }
    if (wants_shape) print_shape(library, &result);
  }
  return 0;
}
