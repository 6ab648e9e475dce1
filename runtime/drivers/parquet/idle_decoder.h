// IdleDecoder: keeps a session's Decoder between two reads, because starting one takes longer than many queries do.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

namespace m31::runtime {

class Decoder;
class IoThread;

class IdleDecoder : public std::enable_shared_from_this<IdleDecoder> {
 public:
  // It replaces an earlier one, and is ended if nobody takes it for some seconds.
  void keep(std::shared_ptr<Decoder> decoder, IoThread& io);
  std::shared_ptr<Decoder> take();  // Returns null if there is none.

 private:
  std::mutex mutex_;
  std::shared_ptr<Decoder> decoder_;
  std::uint64_t kept_count_ = 0;
};

}  // namespace m31::runtime
