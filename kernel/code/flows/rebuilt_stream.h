// RebuiltStream: the code that takes one stream apart (kernel/dataflow/splits/stream_parts.h), and applies its stages
// again.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/followed_streams.h"

namespace m31::code {

std::string pattern_of(const OriginPtr& origin);

class RebuiltStream {
 public:
  // The stream is in this local.
  RebuiltStream(const ExprBuilder& build, std::uint32_t stream, const OriginPtr& origin, FollowedStreams& functions,
                Arena& arena);

  const core::Expr* test() const;
  const core::Expr* pipeline() const { return pipeline_; }
  // Returns the code that takes the stream apart, and then evaluates `use`, which has the pipeline in it.
  const core::Expr* around(const core::Expr* use) const;

 private:
  void add_part_types(const OriginPtr& origin, const types::Type* stream);
  const core::Expr* next_part(const core::Expr* written = nullptr);
  const core::Expr* rebuilt(const OriginPtr& origin, std::int64_t& counters);
  const core::Expr* reshaping(const Origin& stage, const ExprBuilder::Kids& parts);

  ExprBuilder build_;
  FollowedStreams& functions_;
  OriginPtr origin_;
  std::string_view pattern_;
  std::vector<const types::Type*> part_types_;
  std::uint32_t stream_, parts_ = 0, used_parts_ = 0;
  const core::Expr* pipeline_ = nullptr;
  std::vector<std::int64_t> path_;  // These arguments lead to the stage at hand. It has -1 for that of a native stage.
  ExprBuilder::Kids further_tests_;
};

}  // namespace m31::code
