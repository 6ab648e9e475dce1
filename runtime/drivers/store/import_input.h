// ImportInput: the bytes of one file or object that is being imported. Its functions block.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class ImportInput {
 public:
  using Opened = std::expected<std::unique_ptr<ImportInput>, Failure>;
  // With a stamp, it fails unless the file is exactly the one that the shell has listed.
  static Opened of_file(const std::string& path, const FileStamp* stamp = nullptr);
  static Opened of_object(const OpenedFlow& objects, std::size_t number);

  virtual ~ImportInput() = default;
  // Returns 0 at the end, and nothing if no bytes have come for a moment.
  virtual std::expected<std::optional<std::size_t>, Failure> read(std::span<char> to) = 0;
  std::optional<std::uint64_t> size_bytes;
};

}  // namespace m31::runtime
