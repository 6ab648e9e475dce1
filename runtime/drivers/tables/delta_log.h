// The log of a Delta table. Its contents are foreign, so a confined m31-duck reads them. Each error says why the table
// cannot be read.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <vector>

#include "runtime/sidecars/plugins/duck/delta_messages.h"

namespace m31::runtime {

inline constexpr std::string_view delta_log_folder = "_delta_log/";

// Takes the names of the files in that folder. Returns the last complete checkpoint and all later commits, in order.
std::expected<std::vector<std::string>, std::string> files_to_replay(std::span<const std::string> names);

// It blocks.
std::expected<DeltaSnapshot, std::string> replay_log(std::span<const std::string> names,
                                                     std::span<const std::string> contents);

}  // namespace m31::runtime
