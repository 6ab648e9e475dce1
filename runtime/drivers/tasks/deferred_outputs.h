// DeferredOutputs: the outputs that tasks of this process have not made, although they are missing or out of date.
// These are deleted intermediate files, and those of a dry run. Each has a note for the tasks that read it.
//
// Thread: any.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>

namespace m31::runtime {

class DeferredOutputs {
 public:
  using Notes = std::map<std::string, std::string>;  // The keys are absolute paths.
  static DeferredOutputs& of_process();

  void set(const std::string& path, std::string note);  // An empty note removes the output.
  // Returns those that are this path, contain it, or lie in it.
  Notes overlapping(const std::string& path) const;

  std::atomic<bool> is_dry_run{false};

 private:
  mutable std::mutex mutex_;
  Notes notes_;
};

}  // namespace m31::runtime
