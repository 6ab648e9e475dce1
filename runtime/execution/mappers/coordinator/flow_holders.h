// FlowHolders: the members that hold the stored files of one flow, by name. It does not change, so any thread may use
// it.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/vm/mapper_proxies.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/drivers/store/stored_texts.h"

namespace m31::runtime {

class FlowHolders {
 public:
  // Returns null unless one of the working agents can read a part of the source.
  static std::shared_ptr<const FlowHolders> find(const FlowSource& source,
                                                 std::span<const Constellation::Working> working);

  const vm::MapperProxies::Holding& holding() const { return holding_; }
  std::optional<vm::HolderId> id_of(std::string_view name) const;
  std::vector<StoredText> texts(const vm::TextRange& range) const;
  std::string describe(bool is_parquet) const;  // Returns what `explain` says about where each part is read.

 private:
  explicit FlowHolders(std::shared_ptr<const Flow> flow);
  vm::HolderSet ids_of(std::span<const std::string> names) const;
  std::shared_ptr<const vm::TextHolders> runs_of(const FlowSource& source) const;

  const std::shared_ptr<const Flow> flow_;
  std::vector<std::string> names_;  // They are sorted, and a holder's id is its index.
  std::vector<bool> is_working_;    // This is about the moment at which the flow began.
  vm::MapperProxies::Holding holding_;
};

}  // namespace m31::runtime
