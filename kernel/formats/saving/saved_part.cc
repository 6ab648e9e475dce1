#include "kernel/formats/saving/saved_part.h"

#include <utility>

#include "kernel/base/utf8.h"

namespace m31::formats {

FileKind FileKind::of(std::string_view path) {
  using enum data::FileCompression;
  constexpr std::pair<std::string_view, data::FileCompression> compressions[] = {
      {".gz", gzip}, {".zst", zstd}, {".xz", xz}, {".bz2", bzip2}};
  constexpr std::pair<std::string_view, SaveFormat> formats[] = {
      {".csv", SaveFormat::csv},           {".tsv", SaveFormat::tsv},   {".jsonl", SaveFormat::json_lines},
      {".ndjson", SaveFormat::json_lines}, {".json", SaveFormat::json}, {".parquet", SaveFormat::parquet}};
  std::string name = words::lower(path);
  FileKind kind;
  for (const auto& [ending, compression] : compressions) {
    if (!name.ends_with(ending)) continue;
    kind.compression = compression;
    name.resize(name.size() - ending.size());
    break;
  }
  for (const auto& [ending, format] : formats)
    if (name.ends_with(ending)) kind.format = format;
  return kind;
}

}  // namespace m31::formats
