// InputSet: the files or objects that a source reads, if they can be opened again. A flow that is split divides its
// work by them (kernel/dataflow/splits).
//
// It belongs to its source and lives as long. Any thread may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace m31::vm {

class ChunkSource;

// The texts [first, end) of a source. The two offsets are only used if that is a single text.
struct TextRange {
  std::size_t first = 0, end = 0;
  std::uint64_t offset = 0;
  std::uint64_t expected_end = 0;  // Nothing beyond this offset is read ahead. 0 means the end of the text.
};

// The texts are numbered from 0. All functions but can_seek require numbers below count().
class InputSet {
 public:
  // Returns the set of a source that can be read only once, such as a pipe. Its count is 0.
  static const InputSet& empty();

  virtual std::size_t count() const = 0;
  virtual std::string_view name_of(std::size_t text) const = 0;
  virtual std::uint64_t bytes_of(std::size_t text) const = 0;  // Returns the size that it had when it was listed.
  virtual bool can_seek(std::size_t text) const = 0;           // Returns whether it can be opened in its middle.
  // Returns a new source with one count. The source calls `wake` in place of waking a fibril, unless that is null.
  virtual ChunkSource* open(const TextRange& range, const std::function<void()>& wake) const = 0;

 protected:
  ~InputSet() = default;
};

// Returns the numbers of the files whose columns a reader looks at in advance. Of many files, these are evenly spaced
// from the first to the last, so that the first row does not wait for thousands of requests.
std::vector<std::size_t> surveyed_inputs(std::size_t count);

}  // namespace m31::vm
