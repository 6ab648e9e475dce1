// MachineReader: reads the facts of this machine from /proc and /sys, within the limits of the process's control groups
// and its processor affinity.
//
// Thread: any.
#pragma once

#include <memory>
#include <mutex>

#include "runtime/base/machine/control_groups.h"
#include "runtime/base/machine/facts.h"

namespace m31::runtime {

class MachineReader {
 public:
  // The disks are the file systems of the home directory and of the store. `root` is as for ControlGroups.
  explicit MachineReader(std::string store_directory, std::string root = {});

  // A network file system may hang, so the disks are read on another thread. Only the first call waits for that, for a
  // moment. Later calls return the previous reading, unless `waits_for_disks`.
  MachineFacts read(bool waits_for_disks = false);

 private:
  struct Disks;
  void read_processors();
  std::vector<DiskFacts> disks(bool waits);

  const std::string root_;
  const ControlGroups groups_;
  const std::shared_ptr<Disks> disks_;
  std::once_flag has_read_processors_;
  MachineFacts processors_;
};

}  // namespace m31::runtime
