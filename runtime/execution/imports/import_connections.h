// The coordinator's side of an import on agents. Each agent that allows logins gets one process, and one batch of files
// after another. The batch of a lost agent goes to the others.
#pragma once

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/drivers/store/import_agents.h"

namespace m31::runtime {

struct ImportSharing {
  std::shared_ptr<ChunkProducer>
      files;  // It has the address of each item. If it is null, agents import their own files.
  std::shared_ptr<Slice> slice;
  bool uses_this_machine = false;
};

std::unique_ptr<ImportAgents> connect_importers(IoThread& io, Constellation& constellation, ImportSharing sharing);

}  // namespace m31::runtime
