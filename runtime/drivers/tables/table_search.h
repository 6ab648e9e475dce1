// Chooses, among the files that a pattern or a folder names, those that make up one version of each table. It is the
// same for local files, the store and S3. All functions here throw a Failure, and each folder is empty or ends in a
// slash.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/drivers/tables/table_facts.h"

namespace m31::runtime {

// Returns whether the sandbox around the program grants all files below a folder.
using MayEnter = std::function<bool(const std::string& folder)>;

struct TableListing {
  using Folders = std::set<std::string, std::less<>>;

  std::vector<std::string> paths;  // These files match.
  std::string folder;              // The program has named this folder, or a pattern that begins with it.
  bool is_whole_folder = false;
  bool is_single_file = false;  // A file that is named without a pattern is always read as it is.
  // For the folders that begin with one of these prefixes and have a match, `note` has seen all entries. So nobody has
  // to ask about them again. No prefix begins with another.
  Folders searched;

  void note(std::string_view path);                 // It takes any file or folder that the search has come across.
  Folders marked;                                   // These have a Delta log or SaveMarks.
  std::map<std::string, std::string_view> foreign;  // These are the folders of Iceberg and Hudi tables, with that name.
};

class TableStorage {
 public:
  using Names = std::vector<std::string>;
  static constexpr std::size_t read_bytes_max = std::size_t{1} << 30;

  virtual TableListing list() = 0;
  // It only has to find what an update may have added since the last listing, which are files in the folders of keys.
  virtual TableListing list_after_update() { return list(); }
  // Returns for each prefix the entries of its folder that begin with it, or none if that may not be listed.
  virtual std::vector<Names> names_with(const Names& prefixes) = 0;
  // Returns the entries of a Delta log from its last checkpoint on, or none if listing all of them is as quick.
  virtual Names recent_names_in_log(const std::string& /*folder*/) { return {}; }
  virtual std::vector<std::string> read(const Names& paths) = 0;  // It calls `count_read` before it keeps any bytes.
  virtual bool replaces_folders_at_once() const { return true; }
  // Only a bucket has these two. The numbers refer to the paths of the last listing.
  virtual std::string etag_of(std::size_t /*number*/) const { return {}; }
  virtual Names writers_of(const std::vector<std::size_t>& numbers) { return Names(numbers.size()); }
  virtual std::string shown(const std::string& path) const { return path.empty() ? "./" : path; }
  // The defaults of these two are for a thread that may block.
  virtual void run_blocking(const std::function<void()>& job) { job(); }
  virtual void pause(std::chrono::milliseconds duration);

 protected:
  ~TableStorage() = default;
  static void require_grant(const MayEnter& may_enter, const std::string& file_of_log);
  static void count_read(std::size_t& total_bytes, std::size_t more_bytes);
};

struct ChosenFiles {
  std::vector<std::size_t> numbers;  // These refer to the paths of the last listing.
  TableFacts tables;
  std::vector<std::string> warnings;

  bool is_nothing() const { return numbers.empty() && tables.empty(); }  // A Delta table may have no files.
  template <class Item>
  std::vector<Item> among(std::vector<Item> listed) const {
    std::vector<Item> chosen;
    chosen.reserve(numbers.size());
    for (const std::size_t number : numbers) chosen.push_back(std::move(listed[number]));
    return chosen;
  }
};

ChosenFiles choose_files(TableStorage& storage);

}  // namespace m31::runtime
