// IdleDecoders: keeps a session's decoders between two reads, because starting one takes longer than many queries do.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

namespace m31::runtime {

class IoThread;
class JailedDecoder;

class IdleDecoders : public std::enable_shared_from_this<IdleDecoders> {
 public:
  // It is ended if nobody takes it for some seconds.
  void keep(std::shared_ptr<JailedDecoder> decoder, IoThread& io);
  std::shared_ptr<JailedDecoder> take();  // Returns the latest one, or null if there is none.

 private:
  std::mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<JailedDecoder>> decoders_;
  std::uint64_t kept_count_ = 0;
};

}  // namespace m31::runtime
