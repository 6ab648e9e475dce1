// HostStreams: saves and reopens the streams whose input is the runtime's: local, followed and stored files, and
// records.
#pragma once

#include "kernel/dataflow/splits/saved_streams.h"

namespace m31::runtime {

class Sandbox;
struct SessionState;

class HostStreams final : public dataflow::StreamOrigins {
 public:
  // Local files are only reopened on the same machine.
  HostStreams(SessionState& session, std::uint64_t machine) : session_(session), machine_(machine) {}

  std::optional<std::string> describe(const vm::ChunkSource& source, bool is_unread) override;
  std::expected<words::Counted<vm::ChunkSource>, std::string> reopen(std::string_view description,
                                                                     const words::StreamMark& from) override;
  words::Counted<vm::ColumnSource> open_parquet(vm::ChunkSource& reopened) override;
  void set_sandbox(Sandbox* sandbox) { sandbox_ = sandbox; }  // It limits and pays for what is opened next.

  // Returns nothing unless it is a stream of the store that only its own fibril reads.
  static std::optional<std::string> save_records(vm::HostObject& stream);
  words::Counted<vm::HostObject> restore_records(std::string_view bytes);  // Returns null if they are malformed.

 private:
  std::expected<words::Counted<vm::ChunkSource>, std::string> resume_following(std::string_view position);

  SessionState& session_;
  const std::uint64_t machine_;
  Sandbox* sandbox_ = nullptr;
};

}  // namespace m31::runtime
