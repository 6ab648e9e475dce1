// m31-duck runs DuckDB in the jail. The library may bring its own libstdc++, so this program links that statically.
//
//   m31-duck --read, m31-duck --write    read and write Parquet files (parquet_files.h)
//   m31-duck --delta                     replays the log of a Delta table (delta_messages.h)
//   m31-duck --JOB-confined PID BYTES    does such a job outside the jail, and confines itself instead
//   m31-duck STATEMENT...                runs the statements, for share/m31/duck.m31
//
// The argument --rows reads a table (kernel/data/batch_table.h) from standard input, and names it `rows`.
// After the argument --shape, the next statement prints a line of JSON that says which strings in its rows stand for
// other types: null, "date", "time", "duration", "bytes", ["list", shape] or ["record", shape, ..].
#include <malloc.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "runtime/sidecars/plugins/duck/arrow_table.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/parquet_files.h"

namespace m31::duck {
namespace {

std::string shape_of(void* type);

// `part` returns the type of each. The result is null if no part needs converting.
template <class Part>
std::string shape_of_parts(const char* kind, std::uint64_t count, Part part) {
  std::string parts;
  bool is_needed = false;
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string shape = shape_of(part(i).get());
    is_needed = is_needed || shape != "null";
    parts += "," + shape;
  }
  return is_needed ? std::string("[\"") + kind + "\"" + parts + "]" : "null";
}

std::string shape_of(void* type) {
  using enum TypeId;
  const TypeId id = id_of(type);
  switch (id) {
    case date:
      return "\"date\"";
    case timestamp:
    case timestamp_s:
    case timestamp_ms:
    case timestamp_ns:
    case timestamp_tz:
    case timestamp_tz_ns:
      return "\"time\"";
    case interval:
      return "\"duration\"";
    case blob:
      return "\"bytes\"";
    case list:
    case array:
      return shape_of_parts("list", 1, [&](std::uint64_t) {
        return owned_type(
            call<void*>(id == list ? "duckdb_list_type_child_type" : "duckdb_array_type_child_type", type));
      });
    case structure:
      return shape_of_parts(
          "record", call<std::uint64_t>("duckdb_struct_type_child_count", type),
          [&](std::uint64_t i) { return owned_type(call<void*>("duckdb_struct_type_child_type", type, i)); });
    default:
      return "null";
  }
}

std::optional<std::string> next_input() {
  std::string piece(std::size_t{1} << 20, '\0');
  piece.resize(std::fread(piece.data(), 1, piece.size(), stdin));
  return piece.empty() ? std::nullopt : std::optional(std::move(piece));
}

// A query may read the rows several times, so they are copied. `rows` is a view of that copy, because a table of
// DuckDB 1.5 would turn a column of nulls into integers, which cannot be compared with strings.
void load_rows(void* connection) {
  ArrowTable table(next_input);
  table.create_view(connection);
  const std::string sent = ArrowTable::view_name;
  const Result loaded(connection, "create schema m31; create table m31.copied as from " + sent + "; drop view " + sent +
                                      "; create view rows as " + table.query_of("m31.copied"));
}

void run_statements(const std::vector<std::string>& statements) {
  void* const connection = connect();
  for (std::size_t i = 0; i < statements.size(); ++i) {
    if (statements[i] == "--rows") {
      load_rows(connection);
      continue;
    }
    const bool wants_shape = statements[i] == "--shape" && i + 1 < statements.size();
    i += wants_shape ? 1 : 0;
    Result result(connection, statements[i]);
    if (!wants_shape) continue;
    std::puts(shape_of_parts("record", result.column_count(), [&](std::uint64_t k) { return result.type(k); }).c_str());
    std::fflush(stdout);
  }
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
    constexpr std::string_view confined = "-confined";
    std::optional<SelfConfinement> confinement;
    std::string job = arguments.size() == 1 ? arguments[0] : "";
    if (arguments.size() == 3 && arguments[0].starts_with("--") && arguments[0].ends_with(confined)) {
      job = arguments[0].substr(0, arguments[0].size() - confined.size());
      confinement = {std::stoi(arguments[1]), std::stoull(arguments[2])};
    }
    if (job == "--read")
      read_parquet_files(confinement);
    else if (job == "--write")
      write_parquet_files(confinement);
    else if (job == "--delta")
      replay_delta_log(confinement);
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
