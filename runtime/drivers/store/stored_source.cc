#include "runtime/drivers/store/stored_source.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <ctime>
#include <ranges>
#include <set>

#include "kernel/data/query_text.h"
#include "kernel/vm/text_holders.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/store/stored_texts.h"

namespace m31::runtime {
namespace {

// A flow that moves to the holders has read less than this, and nothing beyond it should have crossed the network.
constexpr std::uint64_t unhurried_held_bytes = std::uint64_t{1} << 20;

// Without a layout the flow is only slower, and if the store is in trouble, reading reports that.
std::shared_ptr<const StoredLayout> layout_of(store::FileStore& store, const std::vector<store::FileRecord>& files) {
  auto extents = store.extents(files);
  const auto is_held = [](const std::vector<store::Extent>& file) { return !file.empty() && !file[0].holders.empty(); };
  if (!extents || std::ranges::none_of(*extents, is_held)) return nullptr;
  auto layout = std::make_shared<StoredLayout>(StoredLayout{{}, std::move(*extents)});
  for (const store::FileRecord& file : files) layout->texts.push_back({file.upload, file.size_bytes});
  return layout;
}

// The last rule that matches a file counts.
std::optional<std::vector<std::string>> places_of(store::FileStore& store, const std::vector<store::FileRecord>& files) {
  const auto rules = store.placements();
  if (!rules) return std::nullopt;
  std::set<std::string_view> unruled;
  for (const store::FileRecord& file : files) unruled.insert(file.path());
  std::vector<std::string> places;
  for (const store::Placement& rule : std::views::reverse(*rules)) {
    const auto pattern = PathPattern::read(rule.pattern);
    auto labeled = rule.conditions.empty() ? std::vector<std::string>() : store.labeled(rule.conditions);
    if (!labeled) return std::nullopt;
    std::ranges::sort(*labeled);
    const auto matches = [&](std::string_view path) {
      return (rule.pattern.empty() || (pattern && pattern->matches(path))) &&
             (rule.conditions.empty() || std::ranges::binary_search(*labeled, path));
    };
    if (std::erase_if(unruled, matches) > 0 && !rule.on.empty()) places.push_back(rule.on);
  }
  return places;
}

// Of one file all that its record says; of several that they are stored.
vm::About about_files(const std::vector<store::FileRecord>& files) {
  vm::About about;
  about.uri = "/fs";
  if (files.size() != 1) return about;
  const store::FileRecord& file = files[0];
  about.uri += data::as_uri_path(file.path());
  about.labels = file.labels;
  const auto seconds = static_cast<std::time_t>(file.stamp / 1'000'000'000);
  about.provenance.emplace_back("stored", fmt::format("{:%FT%TZ}", fmt::gmtime(seconds)));
  about.provenance.emplace_back("by", fmt::format("/fibril/{:016x}", file.provenance.fibril));
  if (!file.provenance.origin.empty()) about.provenance.emplace_back("origin", file.provenance.origin);
  about.provenance.emplace_back("version", std::to_string(file.version));
  return about;
}

}  // namespace

FileStamp stamp_of(const store::FileRecord& file) { return {file.size_bytes, file.version, file.stamp}; }

OpenedFlow make_stored_flow(IoThread& io, store::FileStore& store, std::vector<store::FileRecord> files, store::FileReader reader) {
  for (store::FileRecord& file : files) file.set_lineage({});   // It is no label of the program's.
  auto flow = std::make_shared<Flow>();
  flow->from = Flow::From::stored;
  flow->about = about_files(files);
  for (const store::FileRecord& file : files) {
    flow->paths.emplace_back(file.path());
    flow->sizes.push_back(file.size_bytes);
    flow->stamps.push_back(stamp_of(file));
    flow->total += file.size_bytes;
  }
  if (flow->total >= vm::held_bytes_min) flow->layout = layout_of(store, files);
  flow->places = places_of(store, files);
  auto read = [files = std::move(files), reader = std::make_shared<store::FileReader>(std::move(reader))](
                  std::size_t text, std::uint64_t at, std::span<char> to) { return reader->read(files[text], at, to); };
  auto texts = std::make_shared<const StoredTexts>(StoredTexts{flow->sizes, std::move(read)});
  auto producer = make_stored_producer(&io, std::move(texts), flow->layout ? unhurried_held_bytes : 0);
  return {std::move(producer), std::move(flow)};
}

}  // namespace m31::runtime
