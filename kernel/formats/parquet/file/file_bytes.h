// FileBytes: how the reader gets the bytes of a file. No call blocks. If some bytes have not arrived, the reader keeps
// its state and returns, and its caller tries again later.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace m31::parquet {

// The reader will need these bytes.
struct ExpectedRead {
  std::uint64_t offset = 0, size = 0;
  std::size_t group = 0;
  double progress = 0;  // This share of its row group comes before it.
};

class FileBytes {
 public:
  static constexpr std::uint64_t expected_bytes_max = std::uint64_t{1} << 20;

  virtual ~FileBytes() = default;
  virtual std::uint64_t size() const = 0;
  // Copies the first of these bytes, and returns their number, which is 0 if they have not arrived.
  // REQUIRES: there are some, and they lie within the file.
  virtual std::size_t read(std::uint64_t offset, std::span<char> to) = 0;
  virtual void expect(const std::vector<ExpectedRead>& /*in_order*/) {}
};

class BytesInMemory final : public FileBytes {
 public:
  explicit BytesInMemory(std::string_view bytes) : bytes_(bytes) {}
  std::uint64_t size() const override { return bytes_.size(); }
  std::size_t read(std::uint64_t offset, std::span<char> to) override {
    return bytes_.copy(to.data(), to.size(), offset);
  }

 private:
  const std::string_view bytes_;
};

}  // namespace m31::parquet
