// DuckDB's C interface, as m31-duck uses it. The library comes without a header, and is not needed to build this.
#pragma once

#include <dlfcn.h>

#include <cstdint>
#include <cstring>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace m31::duck {

// These are values of duckdb_type.
enum class TypeId : int {  // NOLINT(performance-enum-size): the library returns an int
  boolean = 1,
  int8 = 2,
  int16 = 3,
  int32 = 4,
  int64 = 5,
  uint8 = 6,
  uint16 = 7,
  uint32 = 8,
  uint64 = 9,
  float32 = 10,
  float64 = 11,
  timestamp = 12,
  date = 13,
  time = 14,
  interval = 15,
  int128 = 16,
  varchar = 17,
  blob = 18,
  decimal = 19,
  timestamp_s = 20,
  timestamp_ms = 21,
  timestamp_ns = 22,
  enumeration = 23,
  list = 24,
  structure = 25,
  map = 26,
  uuid = 27,
  timestamp_tz = 31,
  array = 33,
  any = 34,
  null = 36,
  time_ns = 39,
  variant = 41,
  timestamp_tz_ns = 42,
};

// This is duckdb_string_t.
struct DuckString {
  std::uint32_t size;
  char bytes[12];  // A longer string has its first four bytes here, and then a pointer to all of them.

  std::string_view view() const {
    const char* elsewhere = nullptr;
    std::memcpy(static_cast<void*>(&elsewhere), bytes + 4, sizeof elsewhere);
    return {size > sizeof bytes ? elsewhere : bytes, size};
  }
};

struct Error : std::runtime_error {
  using runtime_error::runtime_error;
};

inline void* library = nullptr;  // `connect` sets this.

void* find_function(const char* name);  // The name must be a literal. Returns null if the library lacks it.

template <class Result = void, class... Args>
Result call(const char* name, Args... args) {
  void* const function = find_function(name);
  if (!function) throw Error(std::string("this version of DuckDB has no ") + name);
  return reinterpret_cast<Result (*)(Args...)>(function)(args...);
}

// Owns a pointer that the function `destroy` of the library frees.
class Owned {
 public:
  Owned(void* pointer, const char* destroy) : pointer_(pointer), destroy_(destroy) {}
  Owned(const Owned&) = delete;
  ~Owned() { reinterpret_cast<void (*)(void**)>(find_function(destroy_))(&pointer_); }
  void* get() const { return pointer_; }

 private:
  void* pointer_;
  const char* destroy_;
};
inline Owned owned_type(void* type) { return {type, "duckdb_destroy_logical_type"}; }
inline TypeId id_of(void* type) { return call<TypeId>("duckdb_get_type_id", type); }

// The result of a statement. The constructor throws Error if that fails.
class Result {
 public:
  enum class Rows : std::uint8_t { at_once, streamed };
  Result(void* connection, const std::string& statement, Rows rows = Rows::at_once);
  Result(const Result&) = delete;
  ~Result();

  std::uint64_t column_count() { return call<std::uint64_t>("duckdb_column_count", &raw_); }
  std::string name(std::uint64_t column) { return call<const char*>("duckdb_column_name", &raw_, column); }
  Owned type(std::uint64_t column) { return owned_type(call<void*>("duckdb_column_logical_type", &raw_, column)); }
  void* next_chunk();  // It is null at the end. Throws Error.
  Owned empty_chunk();

 private:
  struct Raw {
    std::uint64_t words[6];
  } raw_{};
  void* prepared_ = nullptr;
};

// A process that confines itself can open no file and start no thread, so it needs no jail.
struct SelfConfinement {
  int parent_pid = 0;
  std::size_t memory_bytes_max = 0;
};

// Loads the library, and returns a connection to a database in memory. `~` is $TMPDIR there. Throws Error.
void* connect(const std::optional<SelfConfinement>& confinement = std::nullopt);

// A statement would end the streamed result of the same connection. REQUIRES: `connect` has been called.
void* another_connection();

}  // namespace m31::duck
