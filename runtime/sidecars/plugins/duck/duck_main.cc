// m31-duck runs DuckDB in the jail. The library may bring its own libstdc++, so this program links that statically.
//
//   m31-duck --write                     writes Parquet files (file_writer.h)
//   m31-duck --write-confined PID BYTES  does that outside the jail, and confines itself instead
//   m31-duck [--rows] --query SQL        runs a query (query.h)
//   m31-duck --rows                      turns a table into a Parquet file (query.h)
//   m31-duck STATEMENT...                runs the statements, for tests and benchmarks
#include <malloc.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <vector>

#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/file_writer.h"
#include "runtime/sidecars/plugins/duck/query.h"

namespace m31::duck {
namespace {

void run_statements(const std::vector<std::string>& statements) {
  void* const connection = connect();
  for (const std::string& statement : statements) const Result result(connection, statement);
}

// DuckDB frees and allocates buffers for each page. By default, malloc returns those to the kernel, which has to clear
// them again.
void keep_freed_memory() {
  ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 64 << 20);
  ::mallopt(M_TOP_PAD, 4 << 20);
}

int run(const std::vector<std::string>& arguments) {
  keep_freed_memory();
  try {
    const std::string job = arguments.size() == 1 ? arguments[0] : "";
    if (job == "--write")
      write_parquet_files(std::nullopt);
    else if (arguments.size() == 3 && arguments[0] == "--write-confined")
      write_parquet_files(SelfConfinement{std::stoi(arguments[1]), std::stoull(arguments[2])});
    else if (job == "--rows")
      run_query(std::nullopt, true);
    else if (arguments.size() >= 2 && arguments[arguments.size() - 2] == "--query")
      run_query(arguments.back(), arguments[0] == "--rows");
    else
      run_statements(arguments);
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}

}  // namespace
}  // namespace m31::duck

// It does not wait for DuckDB's threads.
int main(int argc, char** argv) { ::_exit(m31::duck::run({argv + 1, argv + argc})); }
