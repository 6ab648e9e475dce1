// Client: gets one question answered by the shared store, however often it has to ask, and whomever. It is pure: time
// and frames go in, and what to send comes out. So the simulator runs it as it is.
#pragma once

#include "runtime/shared_store/protocol/protocol.h"
#include "store/store.h"

namespace m31::runtime::replication {

inline constexpr std::uint64_t usual_patience_ns = 9 * second_ns;

class Client {
 public:
  // A Write gets its client and number here. If `is_bound`, the question depends on what was read from the present
  // generation, and fails as `outdated` when there is another.
  void begin(Question question, std::uint64_t now_ns, std::uint64_t patience_ns = usual_patience_ns,
             bool is_bound = false);

  struct Sending {
    bool reconnects = false;  // to `preferred` if that is possible, and otherwise to the next replica
    std::string preferred, frame;
  };
  std::optional<Sending> next_sending(std::uint64_t now_ns);  // It also notices timeouts.
  std::uint64_t due_ns() const;                               // when to call that again

  void came(std::string_view frame, std::uint64_t now_ns);
  void made_progress(std::uint64_t now_ns);                         // A part of a large frame was sent or received.
  enum class Loss : std::uint8_t { unreachable, refused, broken };  // Only the last may have delivered the request.
  void lost(Loss loss, std::string why, std::uint64_t now_ns);

  std::optional<store::Result<std::string>> take_answer() { return std::exchange(answer_, std::nullopt); }
  GenerationId generation() const { return generation_; }
  std::uint64_t catalogue_version() const { return catalogue_version_; }
  bool has_written() const { return client_ != 0; }

 private:
  bool is_write() const { return std::holds_alternative<Write>(request_.question); }
  bool is_opening() const { return is_write() && client_ == 0; }
  void take(Response response, std::uint64_t now_ns);
  void start_over(const char* event, std::uint64_t now_ns);
  void retry(std::string why, std::uint64_t now_ns);
  void refused(std::string why, std::uint64_t now_ns);
  void give_up(const std::string& why);

  GenerationId generation_ = 0;
  std::vector<GenerationId> replaced_;
  std::uint64_t catalogue_version_ = 0;
  ClientId client_ = 0;
  std::uint64_t last_number_ = 0;
  bool reconnects_ = true;
  std::string preferred_;

  Request request_;
  bool is_active_ = false, is_sent_ = false, is_bound_ = false;
  bool is_in_doubt_ = false;  // An earlier attempt may take effect.
  bool has_only_refusals_ = true, has_diagnosis_ = false;
  std::uint64_t began_ns_ = 0, deadline_ns_ = 0, next_ns_ = 0, pause_ns_ = 0, silence_ns_max_ = 0;
  std::string why_;
  std::optional<store::Result<std::string>> answer_;
};

}  // namespace m31::runtime::replication
