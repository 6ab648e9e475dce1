// FileTree: a file or a folder that a task reads or writes, with its stamp and the hash of its contents.
//
// These functions block.
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

struct FileTree {
  struct Entry {
    std::filesystem::path path;
    std::string link;  // It is empty unless this is a symbolic link, whose mode is that of its target.
    unsigned mode = 0;
    std::uint64_t modified_ns = 0;
  };
  enum class Links : std::uint8_t { followed, listed };  // This is about the links to folders outside of the tree.
  // The failure is NotFound if `root` does not exist.
  static std::expected<FileTree, Failure> at(const std::filesystem::path& root, Links links = Links::followed);

  // A change in the same tick of the clock leaves a stamp as it is. So small trees are always hashed, and the stamp of
  // a large one only counts if it was hashed after that tick.
  bool is_large() const;
  std::chrono::milliseconds time_until_settled() const;
  // A task without a jail gets hard links to such a tree, and not a copy. Making them sets the ctime of its files, so
  // its stamp has those times in a second part.
  bool is_huge() const;
  static std::string_view despite_links(std::string_view stamp) { return stamp.substr(0, 32); }
  // A stamp must not survive a power failure without its bytes.
  std::expected<void, Failure> sync_if_large() const;

  std::vector<Entry> entries;  // The first is the root.
  std::string stamp;           // It covers the inodes, sizes and times of all entries.
  std::uint64_t bytes = 0, changed_ns = 0;
};

// Returns only the paths and links, in sorted order. It follows no link below `root`.
std::expected<std::vector<FileTree::Entry>, Failure> entries_below(const std::filesystem::path& root);
bool lies_within(const std::filesystem::path& path, const std::filesystem::path& folder);

// The hash covers names, links, bytes and whether a file is executable. It is not meant to resist forgery.
class TreeHasher {
 public:
  explicit TreeHasher(const FileTree& tree);
  ~TreeHasher();
  // Works for some tens of milliseconds. Returns the hash at the end, and an empty string before.
  std::expected<std::string, Failure> step();
  std::expected<std::string, Failure> finish();  // It takes all remaining steps.

 private:
  struct State;
  const FileTree& tree_;
  const std::unique_ptr<State> state_;
  std::size_t next_ = 0;
  std::uint64_t hashed_bytes_ = 0;
  Fd file_;
};

}  // namespace m31::runtime
