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

bool has_leaf(const Field& field, bool (*test)(const Field&)) {
  return field.is_primitive()
             ? test(field)
             : std::ranges::any_of(field.parts, [&](const Field& part) { return has_leaf(part, test); });
}

bool is_int96(const Field& leaf) { return leaf.physical == parquet::Physical::int96; }
bool is_wide_decimal(const Field& leaf) { return leaf.kind == Field::Kind::decimal && leaf.precision > 38; }
bool is_duration(const Field& leaf) { return leaf.kind == Field::Kind::duration; }

std::string quoted(std::string_view text, char quote) {
  std::string result(1, quote);
  for (const char each : text) result.append(each == quote ? 2 : 1, each);
  return result + quote;
}

// An INTERVAL ends at microseconds.
std::string remedy_for_durations(const Field& column) {
  constexpr std::int64_t microseconds = 1'000'000;
  if (!column.is_primitive() || column.units_per_second > microseconds)
    return "give the column another name to accept integers";
  return fmt::format("write `to_microseconds({0} * {1}) as {0}`", quoted(column.name, '"'),
                     microseconds / column.units_per_second);
}

// Spark writes INT96 times by default, and those end at microseconds.
bool has_nanoseconds(const std::string& path, const std::string& column) {
  Result found(another_connection(), fmt::format(R"(select 1 from read_parquet({}, int96_as = 'struct')
                                                    where regexp_matches({}::varchar, ':\d\d\.\d{{7}}') limit 1)",
                                                 quoted(path, '\''), quoted(column, '"')));
  return Owned(found.next_chunk(), "duckdb_destroy_data_chunk").get() != nullptr;
}

}  // namespace

void refuse_changed_columns(const std::string& path, std::string_view query, const ColumnTypes& result) {
  const auto footer = footer_of(path);
  if (!footer) return;
  const bool may_cut_times = !query.contains("int96_as") && std::ranges::any_of(result, [](const auto& column) {
    return column.second.contains(TypeId::timestamp);
  });
  for (const Field& column : footer->root.parts) {
    const auto is_returned_as = [&](TypeId type) {
      return result.contains(column.name) && result.at(column.name).contains(type);
    };
    const auto refuse = [&](std::string_view change, std::string_view remedy) {
      throw Error(fmt::format("DuckDB would {} in the column `{}` of {}; read the file with `parquet`, or {}", change,
                              column.name, path, remedy));
    };
    if (is_returned_as(TypeId::float64) && has_leaf(column, is_wide_decimal))
      refuse("round the decimals of over 38 digits", "give the column another name to accept Floats");
    if (is_returned_as(TypeId::int64) && has_leaf(column, is_duration))
      refuse("turn the durations into integers", remedy_for_durations(column));
    const bool may_be_cut = is_returned_as(TypeId::timestamp) || (may_cut_times && query.contains(column.name));
    if (may_be_cut && has_leaf(column, is_int96) && has_nanoseconds(path, column.name))
      refuse("drop the nanoseconds", "with `read_parquet(.., int96_as = 'timestamp_ns')`");
  }
}

}  // namespace m31::duck
