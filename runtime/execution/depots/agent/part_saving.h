// PartSaving: writes one part of a save in a depot, with the SaveJob that the shell would use. Its functions wait.
#pragma once

#include <memory>
#include <optional>

#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

class PartSaving {
 public:
  // `encoded_job` is a formats::WritingJob.
  PartSaving(const Means& means, const Setup& setup, std::string_view permit, std::string_view encoded_job);
  ~PartSaving();
  PartSaving(const PartSaving&) = delete;

  // These two do nothing after a failure.
  void add(std::string_view part);
  std::string finish();  // Returns the encoded WrittenFiles, or an empty string if the permit has expired.
  const std::optional<std::string>& failure() const { return failure_; }

 private:
  struct Work;
  std::unique_ptr<Work> work_;
  std::optional<std::string> failure_;
};

}  // namespace m31::runtime::depot
