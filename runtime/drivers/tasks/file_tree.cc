#include "runtime/drivers/tasks/file_tree.h"

#include <fcntl.h>
#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <set>

#include "kernel/data/codec.h"
#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sources/file_list.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t tree_entries_max = 1'000'000, small_tree_entries_max = 16,
                      small_tree_bytes_max = std::size_t{256} << 10;
constexpr std::size_t hashed_piece_bytes = std::size_t{64} << 10, hashed_pieces_per_step = 512;
constexpr std::uint64_t copied_tree_bytes_max = std::uint64_t{64} << 20;

std::unexpected<Failure> too_many_entries(const fs::path& root) {
  return std::unexpected(
      Failure{ErrorKind::limit_exceeded,
              "sh.task: " + root.native() + " has over a million files: name only those that the task needs"});
}

// Each folder is listed once. A link to a parent of the tree is a cycle, and is not followed.
std::expected<std::vector<FileTree::Entry>, Failure> entries_through_links(const fs::path& root) {
  auto entries = entries_below(root);
  std::error_code error;
  std::set<fs::path> listed;
  for (std::size_t i = 0; entries && i < entries->size(); ++i) {
    if ((*entries)[i].link.empty() || !fs::is_directory((*entries)[i].path, error)) continue;
    const fs::path target = fs::canonical((*entries)[i].path, error), real_root = fs::canonical(root, error);
    if (lies_within(target, real_root) || lies_within(real_root, target) || !listed.insert(target).second) continue;
    auto more = entries_below((*entries)[i].path);
    if (!more) return more;
    if (entries->size() + more->size() > tree_entries_max) return too_many_entries(root);
    entries->insert(entries->end(), more->begin() + 1, more->end());
  }
  return entries;
}

}  // namespace

std::expected<std::vector<FileTree::Entry>, Failure> entries_below(const fs::path& root) {
  std::vector<FileTree::Entry> entries{{root}};
  std::error_code error;
  if (!fs::is_directory(root, error)) return entries;
  for (fs::recursive_directory_iterator entry(root, error), end; !error && entry != end; entry.increment(error)) {
    if (entries.size() == tree_entries_max) return too_many_entries(root);
    entries.push_back({entry->path(), entry->is_symlink(error) ? fs::read_symlink(entry->path(), error) : ""});
  }
  if (error) return std::unexpected(file_failure("list", root.native(), error.value()));
  std::ranges::sort(entries, {}, &FileTree::Entry::path);
  return entries;
}

bool lies_within(const fs::path& path, const fs::path& folder) {
  return std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

std::expected<FileTree, Failure> FileTree::at(const fs::path& root, Links links) {
  auto entries = links == Links::followed ? entries_through_links(root) : entries_below(root);
  if (!entries) return std::unexpected(entries.error());
  FileTree tree{std::move(*entries)};
  std::string stamps, without_ctimes;
  for (Entry& entry : tree.entries) {
    struct stat status {};
    if (::stat(entry.path.c_str(), &status) != 0 && entry.link.empty())
      return std::unexpected(file_failure("read", entry.path.native(), errno));
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode) && entry.link.empty())
      return std::unexpected(
          Failure{ErrorKind::value_error,
                  "sh.task: " + entry.path.native() + " is neither a file nor a folder: save its data in a file"});
    entry.mode = status.st_mode;
    const FileStamp stamp = FileStamp::of(status);
    entry.modified_ns = stamp.modified_ns;
    codec::write(stamp, stamps);
    codec::write(FileStamp{stamp.size_bytes, stamp.inode, stamp.modified_ns, 0}, without_ctimes);
    tree.bytes += stamp.size_bytes;
    tree.changed_ns = std::max(tree.changed_ns, stamp.changed_ns);
  }
  tree.stamp = (tree.is_huge() ? syntax::hash_bytes(without_ctimes).hex() : "") + syntax::hash_bytes(stamps).hex();
  return tree;
}

bool FileTree::is_huge() const { return bytes > copied_tree_bytes_max; }

bool FileTree::is_large() const { return bytes > small_tree_bytes_max || entries.size() > small_tree_entries_max; }

// Some file systems only keep whole seconds, or even pairs of them.
std::chrono::milliseconds FileTree::time_until_settled() const {
  const std::chrono::milliseconds tick(changed_ns % 1'000'000'000 == 0 ? 2010 : 11);
  const auto age = std::chrono::system_clock::now().time_since_epoch() - std::chrono::nanoseconds(changed_ns);
  return std::clamp(tick - std::chrono::floor<std::chrono::milliseconds>(age), {}, tick);
}

std::expected<void, Failure> FileTree::sync_if_large() const {
  for (const Entry& entry : entries) {
    if (!is_large() || !S_ISREG(entry.mode) || !entry.link.empty()) continue;
    const Fd file(::open(entry.path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open() || ::fdatasync(file.get()) != 0)
      return std::unexpected(file_failure("write", entry.path.native(), errno));
  }
  return {};
}

struct TreeHasher::State {
  XXH3_state_t hash;
  char piece[hashed_piece_bytes];
  void add(std::string_view bytes) { XXH3_128bits_update(&hash, bytes.data(), bytes.size()); }
};

TreeHasher::TreeHasher(const FileTree& tree) : tree_(tree), state_(std::make_unique_for_overwrite<State>()) {
  XXH3_INITSTATE(&state_->hash);
  XXH3_128bits_reset(&state_->hash);
}
TreeHasher::~TreeHasher() = default;

std::expected<std::string, Failure> TreeHasher::finish() {
  std::expected<std::string, Failure> hash;
  while (hash && hash->empty()) hash = step();
  return hash;
}

std::expected<std::string, Failure> TreeHasher::step() {
  for (std::size_t i = 0; i < hashed_pieces_per_step; ++i) {
    if (next_ == tree_.entries.size()) {
      const XXH128_hash_t hash = XXH3_128bits_digest(&state_->hash);
      return syntax::Fingerprint{hash.high64, hash.low64}.hex();
    }
    const FileTree::Entry& entry = tree_.entries[next_];
    if (S_ISREG(entry.mode)) {
      if (!file_.is_open()) file_.reset(::open(entry.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
      const ssize_t got = file_.is_open() ? ::read(file_.get(), state_->piece, sizeof state_->piece) : -1;
      if (got < 0) return std::unexpected(file_failure("read", entry.path.native(), errno));
      state_->add({state_->piece, static_cast<std::size_t>(got)});
      hashed_bytes_ += got;
      if (got > 0) continue;
      file_.reset();
    }
    const std::string name = entry.path.lexically_relative(tree_.entries[0].path);
    state_->add(fmt::format("{1}{0}{2}{0}{3}{0}{4}{0}", '\0', name, entry.link, entry.mode & (S_IFMT | S_IXUSR),
                            hashed_bytes_));
    ++next_;
  }
  return "";
}

}  // namespace m31::runtime
