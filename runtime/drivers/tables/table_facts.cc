#include "runtime/drivers/tables/table_facts.h"

#include <algorithm>

namespace m31::runtime {

auto TableFacts::find(std::size_t text) const -> const File* {
  const auto found = std::ranges::lower_bound(files, text, {}, &File::text);
  return found != files.end() && found->text == text && found->schema < schemas.size() ? &*found : nullptr;
}

void TableFacts::append(TableFacts later, std::size_t earlier_texts) {
  for (File& file : later.files)
    files.push_back({file.text + earlier_texts, file.schema + schemas.size(), std::move(file.keys)});
  std::ranges::move(later.schemas, std::back_inserter(schemas));
  if (refusal.empty()) refusal = std::move(later.refusal);
}

}  // namespace m31::runtime
