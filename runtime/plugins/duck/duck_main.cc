// m31-duck STATEMENT...: runs them in DuckDB, for share/m31/duck.m31. `~` is $TMPDIR there. The library comes without a
// header, and is not needed to build this.
#include <dlfcn.h>
#include <sys/utsname.h>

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
  for (const std::string& path : paths)
    if (void* library = ::dlopen(path.c_str(), RTLD_NOW); library && ::dlsym(library, "duckdb_result_error"))
      return library;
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
  for (const std::string& statement : statements)
    if (DuckResult result{}; call<int>(library, "duckdb_query", connection, statement.c_str(), &result) != 0) {
      std::fprintf(stderr, "%s\n", call<const char*>(library, "duckdb_result_error", &result));
      return 1;
    }
  return 0;
}
