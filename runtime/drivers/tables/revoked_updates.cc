#include "runtime/drivers/tables/revoked_updates.h"

#include <algorithm>
#include <ranges>

namespace m31::runtime {

// A line has either a writer, or a folder, a tab and an ETag.
void RevokedUpdates::merge(std::string_view text) {
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    if (const std::size_t tab = line.rfind('\t'); tab != line.npos)
      set_etag(line.substr(0, tab), line.substr(tab + 1));
    else
      add_writer(line);
  }
}

std::string RevokedUpdates::text() const {
  std::string lines;
  for (const std::string& writer : writers_) lines.append(writer).append("\n");
  for (const auto& [keys, etag] : etags_) lines.append(keys).append("\t").append(etag).append("\n");
  return lines;
}

void RevokedUpdates::add_writer(std::string_view writer) {
  constexpr std::size_t writers_max = 1000;
  if (writer.empty() || has_writer(writer)) return;
  if (writers_.size() == writers_max) writers_.erase(writers_.begin());
  writers_.emplace_back(writer);
}

bool RevokedUpdates::has_writer(std::string_view writer) const { return std::ranges::count(writers_, writer) > 0; }

bool RevokedUpdates::may_have_written(std::string_view keys, std::string_view etag) const {
  const auto valid = etags_.find(keys);
  return valid != etags_.end() && (etag.empty() || valid->second != etag);
}

}  // namespace m31::runtime
