// ImportAgents: the agents that may write the files of one import (runtime/execution/imports). Their work is
// speculative, and stays invisible until the shell publishes it. They stop when this is destroyed.
#pragma once

#include "runtime/drivers/store/file_import.h"

namespace m31::runtime {

struct ImportItem {
  std::string source;  // This is a path or an address, as the program has listed it.
  std::string node;    // Unless it is empty, only this agent has the file.
  std::string target;
  std::uint64_t size_bytes = 0;
};

class ImportAgents {
 public:
  struct Plan {
    std::vector<ImportItem> items;
    std::uint64_t generation = 0;  // This names the shared store.
    data::Datum labels;
    std::vector<std::string> places;  // An agent has to have each of these as its name or as a label.
  };
  struct Progress {
    std::vector<std::pair<std::size_t, FileImport::Row>>
        rows;  // These are new, and come with the numbers of their items.
    std::uint64_t done_bytes = 0;
    bool is_over = false;            // The other items are left to the shell.
    std::optional<Failure> failure;  // It is about a file that the shell cannot read.
  };

  virtual ~ImportAgents() = default;
  virtual void start(Plan plan) = 0;
  virtual Progress await() = 0;  // It blocks for a moment at most.
};

}  // namespace m31::runtime
