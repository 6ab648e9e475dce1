// The BlockSink of a shared store. It cuts files into blocks, and places a few of them at a time, each on a thread of
// its own. So its memory is bounded, and the disks and the network work side by side.
#pragma once

#include "runtime/shared_store/client/connection_pool.h"

namespace m31::runtime::replication {

std::unique_ptr<store::BlockSink> make_block_uploader(ConnectionPool& connections,
                                                      std::span<const store::Label> labels);

}  // namespace m31::runtime::replication
