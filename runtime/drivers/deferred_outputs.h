// DeferredOutputs: the outputs that tasks of this process have not made, although they are missing or out of date.
// These are deleted intermediate files, and those of a dry run. Each has a note for the tasks that read it.
//
// Thread: any.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace m31::runtime {

class DeferredOutputs {
 public:
  using Notes = std::map<std::string, std::string>;  // The keys are absolute paths.
  static DeferredOutputs& of_process();

  void set(const std::string& path, std::string note);  // An empty note removes the output.
  // Returns those that are this path, contain it, or lie in it.
  Notes overlapping(const std::string& path) const;

  // A deleted file is one that the script would see if its task had run. `set` forgets those at and below its path.
  void add_deleted(std::string path);
  bool forget_deleted(const std::string& path);  // Returns whether it was one.
  // These take a pattern of `list_files`, and spell the paths as that does. They can block.
  std::vector<std::string> deleted_matches(const std::string& pattern) const;
  // In a dry run, returns an output that would be made, and that the pattern may match or enter, or an empty string.
  std::string pending_match(const std::string& pattern) const;

  std::atomic<bool> is_dry_run{false};

 private:
  mutable std::mutex mutex_;
  Notes notes_;
  std::set<std::string> deleted_;
};

}  // namespace m31::runtime
