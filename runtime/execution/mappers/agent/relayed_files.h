// RelayedFiles: gives a mapper the bytes of Parquet files that it cannot read by itself, by asking its depot or the
// shell.
//
// It wakes nobody: the mapper's process has to wait for the tunnel, and pass on each answer.
#pragma once

#include <map>

#include "runtime/execution/mappers/split_messages.h"
#include "runtime/shared_store/client/held_files.h"

namespace m31::runtime {

class RelayedFiles {
 public:
  using AskDepot = std::function<std::string(std::string_view stored_range)>;
  // Unless `held` is null, the blocks of this member are read first.
  RelayedFiles(int tunnel, replication::HeldFiles* held, AskDepot ask_depot)
      : tunnel_(tunnel), held_(held), ask_depot_(std::move(ask_depot)) {}

  // Returns a source whose inputs are the files of the split. Each range of them needs its expected_end.
  words::Counted<vm::ChunkSource> open(const ReadSplit& split);
  void take(const FetchedBytes& answer);
  bool is_waiting() const { return !awaited_.empty(); }

 private:
  class Files;
  class Fetch;

  const int tunnel_;
  replication::HeldFiles* const held_;
  const AskDepot ask_depot_;
  bool asks_depot_ = false;
  std::map<std::uint64_t, Fetch*> awaited_;
  std::uint64_t last_number_ = 0;
};

}  // namespace m31::runtime
