// Puts writable layers over the folders where tools expect to write. Empty folders would not do, because the programs
// may also read inputs from /tmp, or downloaded models from the cache. A named pipe or a socket that is seen through a
// layer is not connected to the original.
#pragma once

#include <sys/types.h>

#include <map>

#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {

// Lets a task write to /tmp, and a task or a worker to the user's cache, without changing them for anybody else.
// Returns the folders for which that was possible. The others stay read-only.
std::vector<std::string> mount_private_layers(JailTask task);

// A layer remembers which names it has not found, so a program that waits for a file of the machine would wait for
// ever. The process outside of the jail, which still has its rights, makes the layers forget that now and then.
class LayerRefresher {
 public:
  explicit LayerRefresher(JailTask task);  // REQUIRES: the layers are not mounted yet.
  bool is_needed() const { return !original_devices_.empty(); }
  void refresh() const;

 private:
  std::map<std::string, dev_t> original_devices_;
};

}  // namespace m31::runtime
