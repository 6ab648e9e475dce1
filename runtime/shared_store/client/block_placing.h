// BlockPlacing: gets one block onto enough disks, and recorded. It is pure: it says what to ask next, and takes the
// answer. So the simulator runs it as it is.
//
// The first holder is sent the block piece by piece, and each other one fetches it from the one before. A holder that
// fails is replaced.
#pragma once

#include "runtime/shared_store/queries/queries.h"

namespace m31::runtime::replication {

struct NewBlock {
  std::string path;
  std::vector<store::Label> labels;
  store::BlockId id;
  std::uint32_t chunks = 0;  // without the one of the next block
  std::string bytes;
};

class BlockPlacing {
 public:
  // REQUIRES: the block's upload is open.
  BlockPlacing(NewBlock block, std::uint64_t seed) : block_(std::move(block)), seed_(seed) {}

  struct Step {
    Question question;
    std::uint64_t pause_ns = 0;  // before it is asked
  };
  Step next();
  // `generation` is the one that has answered.
  void came(const store::Result<std::string>& answer, GenerationId generation, std::uint64_t now_ns);
  // It is set when there is nothing more to ask.
  const std::optional<store::Result<void>>& outcome() const { return outcome_; }

 private:
  enum class Stage : std::uint8_t { choosing, reclaiming, sending, pulling, recording };
  void take_choice(store::Result<Choice> choice, std::uint64_t now_ns);
  void take_copy(const store::Result<std::string>& answer, std::uint64_t now_ns);
  void go_on(std::uint64_t now_ns);
  void choose_again(std::uint64_t now_ns);

  const NewBlock block_;
  std::uint64_t seed_;
  Stage stage_ = Stage::choosing;
  GenerationId generation_ = 0;
  Choice choice_;  // Its first holder is the one that is being tried.
  std::vector<Holder> having_;
  std::uint64_t sent_bytes_ = 0, pause_ns_ = 0, troubled_since_ns_ = 0;
  bool has_reclaimed_ = false;
  store::Error trouble_;
  std::optional<store::Result<void>> outcome_;
};

}  // namespace m31::runtime::replication
