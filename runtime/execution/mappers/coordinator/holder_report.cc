#include "runtime/execution/mappers/coordinator/holder_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/base/concurrency/progress_text.h"

namespace m31::runtime {
namespace {

constexpr std::size_t listed_parts_max = 20, listed_holders_max = 8;

bool is_whole_file(const HolderReport::Part& part) { return part.begin == 0 && part.end == part.file_bytes; }

}  // namespace

void HolderReport::add(Part part) {
  const std::uint64_t bytes = part.end - part.begin;
  if (part.readers.empty()) bytes_here_ += bytes;
  for (const std::string& reader : part.readers) bytes_by_reader_[reader] += bytes;
  if (lines_.empty() || !is_whole_file(part) || !is_whole_file(lines_.back().first) ||
      lines_.back().first.readers != part.readers)
    return lines_.push_back({.first = std::move(part), .bytes = bytes});
  Line& line = lines_.back();
  line.last_path = std::move(part.path);
  ++line.file_count;
  line.bytes += bytes;
}

std::string HolderReport::Line::text() const {
  const std::string place = first.readers.empty() ? "here" : fmt::format("on {}", fmt::join(first.readers, " or "));
  if (file_count > 1)
    return fmt::format("{} to {} ({} files, {}): {}", first.path, last_path, file_count, size_text(bytes), place);
  if (is_whole_file(first)) return fmt::format("{} ({}): {}", first.path, size_text(bytes), place);
  return fmt::format("{} ({} from byte {}): {}", first.path, size_text(bytes), first.begin, place);
}

std::string HolderReport::summary() const {
  std::vector<std::string> holders;
  holders.reserve(bytes_by_reader_.size());
  for (const auto& [name, bytes] : bytes_by_reader_)
    holders.push_back(fmt::format("{} {}{}", name, holders.empty() ? "holds " : "", size_text(bytes)));
  if (holders.size() > listed_holders_max) holders = {fmt::format("{} members hold the files", holders.size())};
  const std::string rest = bytes_here_ == 0 ? "only " + crossing_ + " cross the network"
                                            : size_text(bytes_here_) + " must be fetched by the shell";
  return holders.empty() ? rest : fmt::format("{}; {}", fmt::join(holders, ", "), rest);
}

std::string HolderReport::text() const {
  std::string text = summary();
  for (std::size_t i = 0; i < std::min(lines_.size(), listed_parts_max); ++i)
    text += fmt::format("\n{:9}{}", i == 0 ? "parts" : "", lines_[i].text());
  if (lines_.size() > listed_parts_max)
    text +=
        fmt::format("\n{:9}and {} more; `fs.where(path)` lists those of a file", "", lines_.size() - listed_parts_max);
  return text;
}

}  // namespace m31::runtime
