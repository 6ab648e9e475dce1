// TaskFiles: the steps of a task that work on files. Each waits in its native fibril while the pool does the work.
//
// Thread: the I/O thread.
#pragma once

#include <map>
#include <set>

#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/tasks/task_outputs.h"

namespace m31::runtime {

// This is `sh_tasks._File` of the library.
struct TaskFile {
  std::string name, place;  // The task calls it `name`, and it lies at the absolute path `place`.
  std::string stamp, hash;  // These are empty if it does not exist.
};

class TaskFiles {
 public:
  using Files = std::expected<std::vector<TaskFile>, Failure>;
  explicit TaskFiles(IoThread& io) : io_(io) {}

  // `known` has what an earlier run has found, so a large file with the same stamp is not read again.
  Files look_at(NativeFibril& self, std::span<const std::string> places, std::span<const TaskFile> known);
  Files tools(NativeFibril& self, std::string_view command, std::string_view search_path,
              std::span<const TaskFile> known);
  // Returns the names and hashes of what lies in those outputs that are folders. The hash of a folder is "folder".
  Files contents_of(NativeFibril& self, std::span<const std::string> names);
  // Returns the same for the new outputs in `folder`, and also those themselves, from the oldest to the newest.
  Files made_in(NativeFibril& self, const PrivateFolder& folder, std::span<const std::string> names);
  // Moves all outputs out of the folder, or none if one is missing: into place, or into the ContentCache of an agent.
  Files collect(NativeFibril& self, const PrivateFolder& folder, std::span<const std::string> names, bool is_on_agent,
                Replacement& replacement);
  // Returns the files with their places on this machine. A place is empty if the file has to be sent.
  Files find(NativeFibril& self, std::vector<TaskFile> files);

  // A huge input is not read again just because a task without a jail has used it.
  void expect_links_to(const TaskFile& input);

  // `job` returns a std::expected with a Failure.
  template <class Job>
  auto on_pool(NativeFibril& self, Job job) {
    decltype(job()) result = std::unexpected(node_is_stopping());
    self.run_blocking(io_.pool(), [&] { result = job(); });
    return result;
  }

 private:
  std::expected<std::string, Failure> hash_of(NativeFibril& self, const FileTree& tree);
  Files described(NativeFibril& self, std::span<const FileTree::Entry> entries, const std::filesystem::path& base,
                  std::span<const std::string> outputs);
  void remember(const std::string& stamp, const std::string& hash);

  IoThread& io_;
  std::map<std::string, std::string> hashes_;  // The keys are the stamps of large trees and of tools.
  std::set<std::string> being_hashed_;
};

}  // namespace m31::runtime
