#include "runtime/sidecars/plugins/duck/changed_columns.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "kernel/formats/parquet/file/footer.h"
#include "runtime/base/io/fd.h"

namespace m31::duck {
namespace {

using parquet::Field;

class OpenedFile final : public parquet::FileBytes {
 public:
  // `open` would note the path again.
  explicit OpenedFile(const std::string& path) : fd_(::openat(AT_FDCWD, path.c_str(), O_RDONLY | O_NONBLOCK)) {}
  std::uint64_t size() const override { return std::max<off_t>(::lseek(fd_.get(), 0, SEEK_END), 0); }
  std::size_t read(std::uint64_t offset, std::span<char> to) override {
    return std::max<ssize_t>(::pread(fd_.get(), to.data(), to.size(), static_cast<off_t>(offset)), 0);
  }

 private:
  const runtime::Fd fd_;
};

// Returns null for any other file.
std::shared_ptr<const parquet::Footer> footer_of(const std::string& path) try {
  OpenedFile file(path);
  parquet::Budget budget;
  parquet::ByteWindow window(file, budget);
  return parquet::read_footer(window);
} catch (const parquet::Unreadable&) {
  return nullptr;
}

const Field* find_leaf(const Field& field, bool (*test)(const Field&)) {
  if (field.is_primitive()) return test(field) ? &field : nullptr;
  for (const Field& part : field.parts)
    if (const Field* const found = find_leaf(part, test)) return found;
  return nullptr;
}

bool is_int96(const Field& leaf) { return leaf.physical == parquet::Physical::int96; }
bool is_wide_decimal(const Field& leaf) { return leaf.kind == Field::Kind::decimal && leaf.precision > 38; }
bool is_duration(const Field& leaf) { return leaf.kind == Field::Kind::duration; }

std::string quoted(std::string_view text, char quote) {
  std::string result(1, quote);
  for (const char each : text) result.append(each == quote ? 2 : 1, each);
  return result + quote;
}

// Spark writes INT96 times by default, and those end at microseconds.
bool has_nanoseconds(const std::string& path, const std::string& column) {
  Result found(another_connection(), fmt::format(R"(select 1 from read_parquet({}, int96_as = 'struct')
                                                    where regexp_matches({}::varchar, ':\d\d\.\d{{7}}') limit 1)",
                                                 quoted(path, '\''), quoted(column, '"')));
  return Owned(found.next_chunk(), "duckdb_destroy_data_chunk").get() != nullptr;
}

}  // namespace

void refuse_changed_columns(const std::string& path, const ColumnTypes& result) {
  const auto footer = footer_of(path);
  if (!footer) return;
  for (const Field& column : footer->root.parts) {
    const auto found = result.find(column.name);
    if (found == result.end()) continue;
    const auto leaf_read_as = [&](TypeId type, bool (*test)(const Field&)) {
      return found->second.contains(type) ? find_leaf(column, test) : nullptr;
    };
    const auto refuse = [&](std::string_view change, std::string_view remedy) {
      throw Error(fmt::format("DuckDB would {} in the column `{}` of {}; read the file with `parquet`, or {}", change,
                              column.name, path, remedy));
    };
    if (leaf_read_as(TypeId::float64, is_wide_decimal))
      refuse("round the decimals of over 38 digits", "give the column another name to accept Floats");
    if (const Field* const leaf = leaf_read_as(TypeId::int64, is_duration))
      refuse("turn the durations into integers",
             fmt::format("write `to_microseconds({0}{1}) as {0}`", quoted(column.name, '"'),
                         leaf->units_per_second > 1'000'000   ? " // 1000"
                         : leaf->units_per_second < 1'000'000 ? fmt::format(" * {}", 1'000'000 / leaf->units_per_second)
                                                              : ""));
    if (leaf_read_as(TypeId::timestamp, is_int96) && has_nanoseconds(path, column.name))
      refuse("drop the nanoseconds", "with `read_parquet(.., int96_as = 'timestamp_ns')`");
  }
}

}  // namespace m31::duck
