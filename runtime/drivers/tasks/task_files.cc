#include "runtime/drivers/tasks/task_files.h"

#include <sys/stat.h>

#include <algorithm>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/tasks/content_cache.h"
#include "runtime/drivers/tasks/task_tools.h"

namespace m31::runtime {
namespace {

constexpr std::size_t remembered_hashes_max = 100'000;
constexpr std::chrono::milliseconds look_for_hash_every{20};

std::expected<std::string, Failure> move_to_cache(const std::filesystem::path& output, const std::string& hash) {
  const auto cache = ContentCache::open();
  if (!cache) return std::unexpected(cache.error());
  auto room = cache->make_room();
  if (!room) return room;
  if (::rename(output.c_str(), room->c_str()) != 0) return std::unexpected(file_failure("write", *room, errno));
  return cache->admit(*room, hash);
}

// Adds some of the files, which saves a change of threads for each. It stops at a large one, which has no hash yet, and
// returns its tree. Otherwise the result has no entries.
std::expected<FileTree, Failure> add_until_large(std::span<const std::string> places, std::vector<TaskFile>& files) {
  constexpr std::size_t files_per_step = 128;
  for (const std::string& place : places.first(std::min(places.size(), files_per_step))) {
    TaskFile& file = files.emplace_back(TaskFile{.place = place});
    auto tree = FileTree::at(place);
    if (!tree && tree.error().kind == ErrorKind::not_found) continue;
    if (tree) file.stamp = tree->stamp;
    if (!tree || tree->is_large()) return tree;
    const auto hash = TreeHasher(*tree).finish();
    if (!hash) return std::unexpected(hash.error());
    file.hash = *hash;
  }
  return {};
}

}  // namespace

void TaskFiles::remember(const std::string& stamp, const std::string& hash) {
  if (hashes_.size() == remembered_hashes_max) hashes_.clear();
  hashes_[stamp] = hash;
}

void TaskFiles::expect_links_to(const TaskFile& input) {
  if (const std::string linked(FileTree::despite_links(input.stamp)); linked != input.stamp)
    remember(linked, input.hash);
}

// Many tasks may begin at once with the same large input, which only one of them reads.
std::expected<std::string, Failure> TaskFiles::hash_of(NativeFibril& self, const FileTree& tree) {
  if (tree.is_large()) {
    while (being_hashed_.contains(tree.stamp) && !self.cancelled()) self.pause(look_for_hash_every);
    if (hashes_.contains(tree.stamp)) return hashes_[tree.stamp];
    if (const std::string linked(FileTree::despite_links(tree.stamp)); hashes_.contains(linked)) return hashes_[linked];
    being_hashed_.insert(tree.stamp);
    self.pause(tree.time_until_settled());
  }
  TreeHasher hasher(tree);
  std::expected<std::string, Failure> hash;
  while (hash && hash->empty())
    hash = self.cancelled() ? std::unexpected(call_was_cancelled()) : on_pool(self, [&] { return hasher.step(); });
  being_hashed_.erase(tree.stamp);
  if (hash && tree.is_large()) remember(tree.stamp, *hash);
  return hash;
}

auto TaskFiles::look_at(NativeFibril& self, std::span<const std::string> places, std::span<const TaskFile> known)
    -> Files {
  std::map<std::string_view, std::string> earlier;
  for (const TaskFile& file : known) earlier[file.stamp] = file.hash;
  std::vector<TaskFile> files;
  while (files.size() < places.size()) {
    if (self.cancelled()) return std::unexpected(call_was_cancelled());
    const auto large = on_pool(self, [&] { return add_until_large(places.subspan(files.size()), files); });
    if (!large) return std::unexpected(large.error());
    if (large->entries.empty()) continue;
    const auto hash = earlier.contains(large->stamp) ? earlier[large->stamp] : hash_of(self, *large);
    if (!hash) return std::unexpected(hash.error());
    files.back().hash = *hash;
  }
  return files;
}

// Most tasks of a run have the same few tools, so the hashes of small ones are remembered too.
auto TaskFiles::tools(NativeFibril& self, std::string_view command, std::string_view search_path,
                      std::span<const TaskFile> known) -> Files {
  std::vector<TaskFile> files;
  std::set<std::string> settled;
  self.run_blocking(io_.pool(), [&] {
    for (const TaskInput& tool : tools_of(command, search_path)) {
      const auto tree = FileTree::at(tool.place);
      if (tree) files.push_back({tool.name, tool.place, tree->stamp});
      if (tree && tree->time_until_settled().count() == 0) settled.insert(tree->stamp);
    }
  });
  for (TaskFile& file : files) {
    if (const auto hash = hashes_.find(file.stamp); hash != hashes_.end()) {
      file.hash = hash->second;
      continue;
    }
    auto found = look_at(self, {&file.place, 1}, known);
    if (!found) return found;
    file = {file.name, file.place, found->front().stamp, found->front().hash};
    if (settled.contains(file.stamp)) remember(file.stamp, file.hash);
  }
  for (const auto& [name, hash] : variables_of(command)) files.push_back({.name = name, .place = name, .hash = hash});
  return files;
}

auto TaskFiles::described(NativeFibril& self, std::span<const FileTree::Entry> entries,
                          const std::filesystem::path& base, std::span<const std::string> outputs) -> Files {
  const std::set<std::string_view> wholes(outputs.begin(), outputs.end());
  std::vector<TaskFile> files;
  for (const FileTree::Entry& entry : entries) {
    TaskFile& file = files.emplace_back(TaskFile{.name = entry.path.lexically_relative(base)});
    if (!entry.link.empty() || S_ISDIR(entry.mode)) {
      file.hash = entry.link.empty() ? "folder" : "link to " + entry.link;
    } else if (!wholes.contains(file.name)) {
      auto found = look_at(self, {&entry.path.native(), 1}, {});
      if (!found) return found;
      file.hash = found->front().hash;
    }
  }
  return files;
}

auto TaskFiles::contents_of(NativeFibril& self, std::span<const std::string> names) -> Files {
  const std::filesystem::path base = working_folder().value_or("/");
  std::vector<FileTree::Entry> entries;
  for (const std::string& name : names) {
    const auto tree = on_pool(self, [&] { return FileTree::at(base / name, FileTree::Links::listed); });
    if (!tree && tree.error().kind != ErrorKind::not_found) return std::unexpected(tree.error());
    if (tree) entries.insert(entries.end(), tree->entries.begin() + 1, tree->entries.end());
  }
  return described(self, entries, base, names);
}

auto TaskFiles::made_in(NativeFibril& self, const PrivateFolder& folder, std::span<const std::string> names) -> Files {
  std::vector<FileTree::Entry> entries;
  for (const std::string& name : names) {
    const auto tree = on_pool(self, [&] { return finished_output(folder, name); });
    if (!tree) return std::unexpected(tree.error());
    entries.insert(entries.end(), tree->entries.begin(), tree->entries.end());
  }
  std::ranges::stable_sort(entries, {}, &FileTree::Entry::modified_ns);
  return described(self, entries, work_folder_of(folder), names);
}

auto TaskFiles::collect(NativeFibril& self, const PrivateFolder& folder, std::span<const std::string> names,
                        bool is_on_agent, Replacement& replacement) -> Files {
  std::map<std::string_view, std::size_t> entry_counts;
  std::vector<TaskFile> files;
  for (const std::string& name : names) {
    std::expected<std::string, Failure> hash;
    const auto tree = on_pool(self, [&] {
      auto output = finished_output(folder, name);
      if (output && !output->is_large()) hash = TreeHasher(*output).finish();
      const auto synced = output ? output->sync_if_large() : std::unexpected(output.error());
      return synced ? std::move(output) : std::unexpected(synced.error());
    });
    if (!tree) return std::unexpected(tree.error());
    if (self.cancelled()) return std::unexpected(call_was_cancelled());
    if (tree->is_large()) hash = hash_of(self, *tree);
    if (!hash) return std::unexpected(hash.error());
    files.push_back({.name = name, .hash = *hash});
    entry_counts[name] = tree->entries.size();
  }
  for (TaskFile& file : files) {
    const auto tree = on_pool(self, [&] {
      const auto place = is_on_agent ? move_to_cache(work_folder_of(folder) / file.name, file.hash)
                                     : publish_output(folder, file.name, replacement);
      return place ? FileTree::at(*place) : std::unexpected(place.error());
    });
    if (!tree) return std::unexpected(tree.error());
    const bool has_other_files = tree->entries.size() != entry_counts[file.name];
    const auto hash = has_other_files ? hash_of(self, *tree) : file.hash;
    if (!hash) return std::unexpected(hash.error());
    file.hash = *hash;
    file.place = tree->entries[0].path;
    file.stamp = tree->stamp;
    // Its modification time is at least a tick old, since it has been hashed. So any later write changes the stamp.
    if (tree->is_large()) remember(file.stamp, file.hash);
  }
  return files;
}

auto TaskFiles::find(NativeFibril& self, std::vector<TaskFile> files) -> Files {
  return on_pool(self, [&]() -> Files {
    const auto cache = ContentCache::open();
    if (!cache) return std::unexpected(cache.error());
    for (TaskFile& file : files)
      if (const auto same = FileTree::at(file.place);
          !same || FileTree::despite_links(same->stamp) != FileTree::despite_links(file.stamp))
        file.place = cache->find(file.hash);
    return std::move(files);
  });
}

}  // namespace m31::runtime
