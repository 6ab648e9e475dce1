// FlowSharing: how the text of a flow gets to an agent. The agent receives its location or its bytes, or holds
// it as a stored file.
//
// It is used on the I/O thread.
#pragma once

#include <functional>
#include <memory>

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/mappers/coordinator/flow_holders.h"
#include "runtime/execution/mappers/split_messages.h"

namespace m31::runtime {

class FlowSharing : public std::enable_shared_from_this<FlowSharing> {
 public:
  // The owner's sandbox sets these.
  struct Bounds {
    std::shared_ptr<Slice> slice;
    bool hides_addresses = false;  // An agent does not know `http.only`, and would follow any redirection.
  };
  FlowSharing(IoThread& io, std::shared_ptr<Flow> flow, std::shared_ptr<ChunkProducer> files,
              std::shared_ptr<const FlowHolders> holders, Bounds bounds)
      : io_(io),
        flow_(std::move(flow)),
        files_(std::move(files)),
        holders_(std::move(holders)),
        bounds_(std::move(bounds)) {}

  void require_logins() { needs_logins_ = true; }  // REQUIRES: the I/O thread has not used it yet.
  bool needs_logins() const { return needs_logins_; }
  void require_parquet() { reads_parquet_ = true; }  // It has the same condition.
  bool reads_parquet() const { return reads_parquet_; }
  bool is_in_depots() const { return flow_->from == Flow::From::depots; }
  // Returns itself, or for a flow over depots one that knows which of its holders are working now. Any thread.
  std::shared_ptr<FlowSharing> renewed(Constellation& constellation);
  Flow& flow() const { return *flow_; }
  const std::shared_ptr<Slice>& slice() const { return bounds_.slice; }
  const FlowHolders* holders() const {
    return holders_.get();
  }  // It is null unless the flow runs at its holders. Any thread.
  // Returns whether the agent may get records that were made of any of the files. Any thread.
  bool may_keep_data(const Constellation::Working& agent) const;
  // Reads the sample by which agents recognise the files, and then calls `done`. That may be at once.
  void take_sample(std::function<void()> done);
  // Returns a request that asks the agent about the sample, unless it cannot share the files anyway.
  StartMapper request_for(const Constellation::Working& agent) const;
  std::optional<std::vector<TextAddress>> addresses(const vm::TextRange& texts, bool is_on_this_machine) const;
  std::uint64_t key_generation() const;  // See key_generation_of.
  // Reads one byte, which renews the credentials if they have expired.
  void check_keys(std::function<void()> done) const;
  void read(const vm::TextRange& texts, std::function<void(std::optional<SentRange>)> done) const;
  // `done` gets an empty string if the bytes cannot be read.
  void fetch(const WantedBytes& wanted, std::function<void(std::string)> done) const;

 private:
  IoThread& io_;
  const std::shared_ptr<Flow> flow_;
  const std::shared_ptr<ChunkProducer> files_;
  const std::shared_ptr<const FlowHolders> holders_;
  const Bounds bounds_;
  bool needs_logins_ = false, reads_parquet_ = false;
  std::size_t sample_text_ = 0;
  std::string sample_hash_;  // It is empty if there is no sample.
};

}  // namespace m31::runtime
