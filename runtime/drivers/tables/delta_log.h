// The log of a Delta table. Each error says why the table cannot be read.
#pragma once

#include <expected>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "runtime/drivers/tables/deletion_vector.h"
#include "runtime/drivers/tables/table_facts.h"

namespace m31::runtime {

inline constexpr std::string_view delta_log_folder = "_delta_log/";

struct DeltaSnapshot {
  struct File {
    std::string path;  // It is relative to the table's folder.
    KeyValues keys;
    std::optional<DeletionVector> deletions;
    std::string deleted_rows;  // `read_deletions` sets it.
  };
  std::vector<TableColumn> columns;
  std::vector<File> files;  // They are sorted by path.
};

// Takes the names of the files in that folder. Returns the last complete checkpoint and all later commits, in order.
std::expected<std::vector<std::string>, std::string> files_to_replay(std::span<const std::string> names);

// It may take long.
std::expected<DeltaSnapshot, std::string> replay_log(std::span<const std::string> names,
                                                     std::span<const std::string> contents);

// `read` returns the contents of some files, whose paths are relative to the table's folder.
using ReadTableFiles = std::function<std::vector<std::string>(std::vector<std::string> paths)>;
std::expected<DeltaSnapshot, std::string> read_deletions(DeltaSnapshot snapshot, const ReadTableFiles& read);

}  // namespace m31::runtime
