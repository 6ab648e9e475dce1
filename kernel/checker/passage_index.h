// PassageIndex: finds the definitions of a name in the texts of modules, without parsing them. Every program builds
// one at its start, so it takes a single allocation.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace m31::types {

// One definition with its doc comment, which is the bytes [begin, end) of its module's text.
struct Passage {
  std::string_view name;
  std::size_t module, line, begin, end;
  std::uint32_t next_in_bucket = 0;
};

// Returns the identifier that starts at `at`, which may be empty.
std::string_view name_at(std::string_view text, std::size_t at);

class PassageIndex {
 public:
  // The texts must outlive the index.
  explicit PassageIndex(std::span<const std::string_view> modules);

  // These return the definitions of a name in the order of the texts, and then null.
  const Passage* first(std::string_view name) const { return find(buckets_[bucket_of(name)], name); }
  const Passage* next(const Passage& after) const { return find(after.next_in_bucket, after.name); }
  std::vector<std::string_view> names() const;

 private:
  static constexpr std::size_t bucket_count = 1024;
  static std::size_t bucket_of(std::string_view name);
  void add_module(std::size_t module, std::string_view text);
  const Passage* find(std::uint32_t link, std::string_view name) const;

  std::vector<Passage> passages_;
  std::array<std::uint32_t, bucket_count> buckets_{};  // A link is an index into passages_ plus one, or 0 for none.
};

}  // namespace m31::types
