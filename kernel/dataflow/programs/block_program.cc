#include "kernel/dataflow/programs/block_program.h"

#include "kernel/data/codec.h"

namespace m31::dataflow {
namespace {

struct SentResult {
  std::string_view output, errors, failure, node;
  std::int64_t status = 0;  // It is 0 if the program has failed without running to its end.
  auto fields() { return std::tie(output, errors, failure, node, status); }
};

}  // namespace

std::string BlockProgram::Result::encode() const {
  if (!failure) return codec::encode(SentResult{output.view(), errors});
  const std::int64_t status = failure->kind == ErrorKind::shell_error ? failure->code : 0;
  return codec::encode(SentResult{.failure = failure->message, .node = failure->node, .status = status});
}

auto BlockProgram::Result::decode(std::string_view bytes) -> std::optional<Result> {
  const auto sent = codec::decode<SentResult>(bytes);
  if (!sent) return std::nullopt;
  if (sent->failure.empty()) return Result{data::Text(sent->output), std::string(sent->errors)};
  const ErrorKind kind = sent->status != 0 ? ErrorKind::shell_error : ErrorKind::io_error;
  return Result{.failure = Fault{std::string(sent->failure), kind, sent->status, std::string(sent->node)}};
}

}  // namespace m31::dataflow
