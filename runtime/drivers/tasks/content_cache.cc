#include "runtime/drivers/tasks/content_cache.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <fstream>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sh/private_folder.h"
#include "runtime/drivers/tasks/file_tree.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::minutes unused_time_max{3 * 24 * 60}, unused_time_on_full_disk{60}, sweep_cache_every{1};

bool is_content_hash(const std::string& hash) {
  return hash.size() == 32 && hash.find_first_not_of("0123456789abcdef") == hash.npos;
}

// A link is copied as a link, so it may lead to other data here.
bool has_same_links(const FileTree& tree, const std::string& hash) {
  const auto may_leave = [](const FileTree::Entry& entry) { return !entry.link.empty() && !stays_inside(entry.link); };
  return std::ranges::none_of(tree.entries, may_leave) || TreeHasher(tree).finish() == hash;
}

}  // namespace

std::expected<ContentCache, Failure> ContentCache::open() {
  const auto folder = folder_for_sent_files();
  if (!folder) return std::unexpected(folder.error());
  ContentCache cache(*folder);
  static std::atomic<std::chrono::steady_clock::time_point> next_sweep{};
  if (const auto now = std::chrono::steady_clock::now(); next_sweep.load() <= now) {
    next_sweep = now + sweep_cache_every;
    cache.remove_old_entries();
  }
  return cache;
}

// The folders of running tasks begin with a dot.
void ContentCache::remove_old_entries() const {
  std::error_code error, unknown;
  const fs::space_info disk = fs::space(folder_, unknown);
  const auto oldest = fs::file_time_type::clock::now() -
                      (disk.available < disk.capacity / 10 ? unused_time_on_full_disk : unused_time_max);
  for (fs::directory_iterator entry(folder_, error), end; !error && entry != end; entry.increment(error))
    if (!entry->path().filename().native().starts_with('.') && entry->last_write_time(unknown) < oldest && !unknown)
      remove_whole(entry->path());
}

std::string ContentCache::find(const std::string& hash) const {
  const fs::path entry = folder_ / hash;
  std::string stamp;
  if (!is_content_hash(hash) || !(std::ifstream(entry / "stamp") >> stamp)) return {};
  const auto tree = FileTree::at(entry / "data");
  if (!tree || FileTree::despite_links(tree->stamp) != FileTree::despite_links(stamp)) return {};
  // A small tree is neither synchronised with the disk, nor safe from a change that leaves its stamp as it is.
  if (!tree->is_large() && TreeHasher(*tree).step().value_or("") != hash) return {};
  ::utimensat(AT_FDCWD, entry.c_str(), nullptr, 0);
  return entry / "data";
}

std::expected<std::string, Failure> ContentCache::make_room() const {
  std::string entry = folder_ / "incoming-XXXXXX";
  if (!::mkdtemp(entry.data())) return std::unexpected(file_failure("make a folder in", folder_.native(), errno));
  return entry + "/data";
}

std::expected<std::string, Failure> ContentCache::admit(const fs::path& data, const std::string& hash) const {
  const fs::path incoming = data.parent_path(), entry = folder_ / hash;
  if (!is_content_hash(hash) || incoming.parent_path() != folder_)
    return std::unexpected(file_failure("keep", data.native(), EINVAL));
  const auto tree = FileTree::at(data);
  if (!tree) return std::unexpected(tree.error());
  if (!has_same_links(*tree, hash))
    return std::unexpected(Failure{ErrorKind::not_found, "an input has a symbolic link to files that this node lacks"});
  if (const auto synced = tree->sync_if_large(); !synced) return std::unexpected(synced.error());
  std::ofstream(incoming / "stamp") << tree->stamp;
  if (::rename(incoming.c_str(), entry.c_str()) == 0) return entry / "data";
  const bool has_sound_entry = !find(hash).empty();
  remove_whole(has_sound_entry ? incoming : entry);
  if (has_sound_entry || ::rename(incoming.c_str(), entry.c_str()) == 0) return entry / "data";
  return std::unexpected(file_failure("write", entry.native(), errno));
}

}  // namespace m31::runtime
