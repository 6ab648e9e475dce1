#include "runtime/sidecars/plugins/duck/chunk_scan.h"

#include <cstring>
#include <exception>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {
namespace {

struct Scan {
  const std::function<void(void* chunk)>* take = nullptr;
  std::exception_ptr failure;
};
Scan running_scan;

// No exception may pass through the library, which has its own C++ runtime.
void take_chunk(void* info, void* chunk, void* result) noexcept {
  try {
    (*running_scan.take)(chunk);
    std::memset(call<void*>("duckdb_vector_get_data", result), 0,
                call<std::uint64_t>("duckdb_data_chunk_get_size", chunk));
  } catch (...) {
    running_scan.failure = std::current_exception();
    call("duckdb_scalar_function_set_error", info, "the rows cannot be sent");
  }
}

void define_function(void* connection) {
  const Owned function(call<void*>("duckdb_create_scalar_function"), "duckdb_destroy_scalar_function");
  const auto type_of = [](TypeId id) { return owned_type(call<void*>("duckdb_create_logical_type", id)); };
  call("duckdb_scalar_function_set_name", function.get(), "m31_take");
  call("duckdb_scalar_function_set_varargs", function.get(), type_of(TypeId::any).get());
  call("duckdb_scalar_function_set_return_type", function.get(), type_of(TypeId::boolean).get());
  // It has to see rows with nulls too, and constant arguments must not be folded into one call.
  call("duckdb_scalar_function_set_special_handling", function.get());
  call("duckdb_scalar_function_set_volatile", function.get());
  call("duckdb_scalar_function_set_function", function.get(), take_chunk);
  if (call<int>("duckdb_register_scalar_function", connection, function.get()) != 0)
    throw Error("DuckDB refuses the function that receives its rows");
}

}  // namespace

void scan_chunks(void* connection, const std::string& expressions, const std::string& source,
                 const std::function<void(void* chunk)>& take) {
  if (!running_scan.take) define_function(connection);
  running_scan = {&take};
  try {
    Result rows(connection, "select m31_take(" + expressions + ")" + source, Result::Rows::streamed);
    while (void* const next = rows.next_chunk()) const Owned chunk(next, "duckdb_destroy_data_chunk");
  } catch (const Error&) {
    if (running_scan.failure) std::rethrow_exception(running_scan.failure);
    throw;
  }
}

}  // namespace m31::duck
