// Unpacker: decompresses gzip, zstd, xz or bzip2 data in steps, so that memory does not depend on its length.
// Concatenated members are read as one.
//
// It depends on no other part of the kernel, because the HTTP plugin compiles it too. Owned by one reader.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace m31::words {

// The decoder of one member of one format.
class Codec {
 public:
  enum class Status : std::uint8_t { going, ended, damaged, too_large };
  virtual ~Codec() = default;
  // Consumes the front of `in` and fills the front of `out`; both are advanced.
  virtual Status run(std::string_view& in, std::span<char>& out) = 0;
};

struct Compression {
  std::string_view name;
  std::unique_ptr<Codec> (*make)();
  std::string_view first_bytes;  // A further member starts with one of these.
};
extern const Compression gzip_compression, zstd_compression, xz_compression, bzip2_compression;
// Accepts a zlib header or none, since HTTP servers send both as "deflate".
extern const Compression deflate_compression;

// Returns the format that `start` has the signature of, or null.
const Compression* compression_of(std::string_view start);
// Returns whether `start` is too short to decide that.
bool may_become_compression(std::string_view start);

class Unpacker {
 public:
  explicit Unpacker(const Compression& format) : format_(format), codec_(format.make()) {}

  // Consumes some of the front of `data` and returns the number of bytes written to `out`, which may be 0.
  std::size_t read(std::string_view& data, std::span<char> out);
  bool has_more() const { return has_more_; }  // Output is pending, even if no more data arrives.
  void end();                                  // No more data will arrive.
  // "gzip data is cut off"; empty if nothing is wrong.
  const std::string& fault() const { return fault_; }

 private:
  bool begin_member(std::string_view& data);
  void fail(std::string_view what);

  const Compression& format_;
  std::unique_ptr<Codec> codec_;  // It is null between members.
  std::string fault_;
  bool has_more_ = false;
};

}  // namespace m31::words
