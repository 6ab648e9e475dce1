#include "runtime/drivers/tables/table_facts.h"

#include <algorithm>
#include <ranges>

#include "kernel/data/codec.h"

namespace m31::runtime {

auto TableFacts::find(std::size_t text) const -> const File* {
  const auto found = std::ranges::lower_bound(files, text, {}, &File::text);
  return found != files.end() && found->text == text && found->schema < schemas.size() ? &*found : nullptr;
}

void TableFacts::append(TableFacts later, std::size_t earlier_texts) {
  for (File& file : later.files)
    files.push_back(
        {file.text + earlier_texts, file.schema + schemas.size(), std::move(file.keys), std::move(file.deleted_rows)});
  std::ranges::move(later.schemas, std::back_inserter(schemas));
  if (refusal.empty()) refusal = std::move(later.refusal);
}

bool TableFacts::needs_log() const {
  return std::ranges::any_of(files, [](const File& file) { return !file.deleted_rows.empty(); }) ||
         std::ranges::any_of(schemas | std::views::join, &TableColumn::is_mapped);
}

std::string TableFacts::encode() const {
  std::string bytes;
  if (empty()) return bytes;
  codec::write(schemas, bytes);
  codec::write(files.size(), bytes);
  for (const File& file : files) {
    codec::write(file.text, bytes);
    codec::write(file.schema, bytes);
    codec::write(file.keys, bytes);
  }
  codec::write(refusal, bytes);
  if (needs_log())
    for (const File& file : files) codec::write(file.deleted_rows, bytes);
  return bytes;
}

bool TableFacts::decode(std::string_view bytes) {
  if (bytes.empty()) return true;
  std::size_t count = 0;
  if (!codec::read(bytes, schemas) || !codec::read(bytes, count) || count > bytes.size()) return false;
  files.resize(count);
  const auto read_place = [&](File& file) {
    return codec::read(bytes, file.text) && codec::read(bytes, file.schema) && codec::read(bytes, file.keys);
  };
  const auto read_deletions = [&](File& file) { return codec::read(bytes, file.deleted_rows); };
  return std::ranges::all_of(files, read_place) && codec::read(bytes, refusal) &&
         (bytes.empty() || (std::ranges::all_of(files, read_deletions) && bytes.empty()));
}

}  // namespace m31::runtime
