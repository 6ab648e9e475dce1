#include "kernel/formats/parquet/file/footer.h"

#include <algorithm>
#include <array>

#include "kernel/formats/parquet/file/geometry.h"
#include "kernel/formats/parquet/file/schema.h"

namespace m31::parquet {
namespace {

constexpr std::uint64_t footer_bytes_max = std::uint64_t{128} << 20, trailer_bytes = 8, magic_bytes = 4;
// `count` only reads the footer. Even a page of nothing but nulls stays below this.
constexpr std::uint64_t rows_per_byte_max = std::uint64_t{1} << 22;

void collect_leaves(const Field& field, std::vector<Field>& leaves) {
  if (field.is_primitive() && field.leaf) leaves.push_back(field);
  for (const Field& part : field.parts) collect_leaves(part, leaves);
}

// Old writers compared all values as signed numbers or signed bytes, and put those bounds in the fields 1 and 2.
void read_statistics(Thrift& in, const Field& leaf, Chunk& chunk) {
  std::array<std::optional<std::string_view>, 7> bounds;
  in.fields([&](std::int64_t id) {
    if (id == 1 || id == 2 || id == 5 || id == 6) bounds[id] = in.binary();
    if (id == 3) chunk.nulls = static_cast<std::uint64_t>(in.integer());
  });
  const bool uses_old = !bounds[5] && !bounds[6] && !leaf.is_stored_as_bytes() && !leaf.is_unsigned;
  const std::optional<std::string_view> greatest = bounds[uses_old ? 1 : 5], least = bounds[uses_old ? 2 : 6];
  if (!least || !greatest || leaf.physical == Physical::int96) return;
  chunk.has_bounds = leaf.width == 0 || (least->size() == leaf.width && greatest->size() == leaf.width);
  chunk.least = *least;
  chunk.greatest = *greatest;
}

Chunk read_chunk(Thrift& in, const Field& leaf) {
  Chunk chunk;
  bool is_described = false;
  in.fields([&](std::int64_t outer) {
    chunk.is_encrypted |= outer == 8 || outer == 9;
    if (outer != 3) return;
    in.fields([&](std::int64_t id) {
      is_described |= id == 7;
      if (id == 4) chunk.codec = in.integer();
      if (id == 5) chunk.entries = in.natural();
      if (id == 7) chunk.size = in.natural();
      if (id == 12) read_statistics(in, leaf, chunk);
      if (id != 9 && id != 11) return;
      // Some writers give the offset 0 to a dictionary or a data page that does not exist.
      const auto offset = static_cast<std::uint64_t>(in.integer());
      if (offset >= magic_bytes && (chunk.offset == 0 || offset < chunk.offset)) chunk.offset = offset;
    });
  });
  if (!is_described && !chunk.is_encrypted) fail_damaged("its footer does not describe a column");
  return chunk;
}

void read_group(Thrift& in, std::uint64_t file_bytes, Footer& footer) {
  RowGroup group{.first_row = footer.row_count()};
  if (!footer.groups.empty()) group.earlier_bytes = footer.groups.back().earlier_bytes + footer.groups.back().bytes;
  in.fields([&](std::int64_t id) {
    if (id == 3) group.rows = in.natural(UINT32_MAX);
    if (id != 1) return;
    in.items([&] {
      if (group.chunks.size() == footer.leaves.size()) fail_damaged("a row group has more columns than the schema");
      group.chunks.push_back(read_chunk(in, footer.leaves[group.chunks.size()]));
      // In a damaged footer, the chunks may add up to more than the file.
      Chunk& chunk = group.chunks.back();
      chunk.size = std::min(chunk.size, file_bytes - std::min(file_bytes, chunk.offset));
      group.bytes += std::min(chunk.size, file_bytes - group.earlier_bytes - group.bytes);
    });
  });
  if (group.rows == 0) return;
  if (group.chunks.size() != footer.leaves.size()) fail_damaged("a row group has fewer columns than the schema");
  if (group.rows / rows_per_byte_max > group.bytes ||
      std::ranges::none_of(group.chunks, [&](const Chunk& chunk) { return chunk.entries >= group.rows; }))
    fail_damaged("a row group has more rows than its columns");
  footer.groups.push_back(std::move(group));
}

// Before version 4, Arrow ordered the decimals that are stored as bytes wrongly (PARQUET-1655).
void drop_wrong_bounds(std::string_view writer, Footer& footer) {
  if (!writer.starts_with("parquet-cpp version 1.")) return;
  for (RowGroup& group : footer.groups)
    for (std::size_t i = 0; i < footer.leaves.size(); ++i)
      if (footer.leaves[i].kind == Field::Kind::decimal && footer.leaves[i].is_stored_as_bytes())
        group.chunks[i].has_bounds = false;
}

Footer parse_footer(std::string_view bytes, std::uint64_t file_bytes) {
  Footer footer;
  std::string_view writer, arrow_schema, geo_metadata;
  Thrift in(bytes);
  const auto has_schema = [&] { return footer.root.kind == Field::Kind::record; };
  const auto read_pair = [&] {
    std::string_view key, value;
    in.fields([&](std::int64_t id) {
      if (id == 1 || id == 2) (id == 1 ? key : value) = in.binary();
    });
    if (key == "ARROW:schema") arrow_schema = value;
    if (key == "geo") geo_metadata = value;
  };
  in.fields([&](std::int64_t id) {
    if (id == 2 && !has_schema()) {
      footer.root = read_schema(in);
      collect_leaves(footer.root, footer.leaves);
    }
    if (id == 4 && !has_schema()) fail_damaged("its row groups come before its schema");
    // A table without columns has no rows either.
    if (id == 4 && !footer.leaves.empty()) in.items([&] { read_group(in, file_bytes, footer); });
    if (id == 5) in.items(read_pair);
    if (id == 6) writer = in.binary();
  });
  if (!has_schema()) fail_damaged("its footer has no schema");
  if (!arrow_schema.empty()) apply_arrow_schema(arrow_schema, footer.root);
  if (!geo_metadata.empty()) mark_geometries(geo_metadata, footer.root);
  drop_wrong_bounds(writer, footer);
  return footer;
}

}  // namespace

std::uint64_t Footer::largest_group_bytes() const {
  return groups.empty() ? 0 : std::ranges::max_element(groups, {}, &RowGroup::bytes)->bytes;
}

std::uint64_t Footer::row_after(std::uint64_t from, std::uint64_t to) const {
  const auto end_of = [](const RowGroup& group) { return group.earlier_bytes + group.bytes; };
  const auto group = std::ranges::upper_bound(groups, to, {}, end_of);
  if (group == groups.end()) return row_count();
  if (group->earlier_bytes > from) return group->first_row;
  return group->first_row +
         static_cast<std::uint64_t>(__uint128_t{group->rows} * (to - group->earlier_bytes) / group->bytes);
}

std::shared_ptr<const Footer> read_footer(ByteWindow& window) {
  const std::uint64_t file_bytes = window.file_bytes();
  const auto refuse = [] { throw Unreadable{"it is not a Parquet file, or its end is missing"}; };
  if (file_bytes < magic_bytes + trailer_bytes) refuse();
  const std::uint64_t end = file_bytes - trailer_bytes;
  if (window.offset() == 0) window.move_to(end);
  if (window.offset() == end) {
    if (!window.hold(trailer_bytes)) return nullptr;
    Cursor trailer(window.view());
    const auto size = trailer.fixed<std::uint32_t>();
    if (trailer.rest() == "PARE") throw Unreadable{"it is encrypted; decrypt it with the program that wrote it"};
    if (trailer.rest() != "PAR1") refuse();
    if (size == 0 || size > end - magic_bytes) fail_damaged("the size of its footer is wrong");
    if (size > footer_bytes_max)
      throw Unreadable{"its footer is larger than 128 MiB; save its rows in several files",
                       Unreadable::Reason::over_limit};
    window.move_to(end - size);
  }
  if (!window.hold(end - window.offset())) return nullptr;
  return std::make_shared<const Footer>(parse_footer(window.view(), file_bytes));
}

}  // namespace m31::parquet
