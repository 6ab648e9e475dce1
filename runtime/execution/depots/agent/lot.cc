#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

void append_to_run(dataflow::BlockStore& store, std::string_view bytes, Run& run) {
  for (std::size_t at = 0; at < bytes.size(); at += store.wanted_block_bytes())
    run.push_back(store.put(bytes.substr(at, store.wanted_block_bytes())));
}

std::string take_block(dataflow::BlockStore& store, dataflow::BlockStore::Block& block) {
  std::string bytes;
  if (const std::string_view held = store.get(block, bytes); bytes.empty()) bytes = held;
  store.discard(std::move(block));
  return bytes;
}

void discard_run(dataflow::BlockStore& store, Run run) {
  for (dataflow::BlockStore::Block& block : run) store.discard(std::move(block));
}

std::uint64_t bytes_in(const Run& run) {
  std::uint64_t bytes = 0;
  for (const dataflow::BlockStore::Block& block : run) bytes += block.size;
  return bytes;
}

std::string take_run(dataflow::BlockStore& store, Run run) {
  std::string bytes, buffer;
  bytes.reserve(run.empty() ? 0 : run.size() * run.front().size);
  for (dataflow::BlockStore::Block& block : run) {
    bytes += store.get(block, buffer);
    store.discard(std::move(block));
  }
  return bytes;
}

}  // namespace m31::runtime::depot
