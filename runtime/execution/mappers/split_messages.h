// What the shell and a mapper's process on an agent say to each other, in frames on a tunnel. The shell sends a
// StartMapper and gets a MapperReady. After that, each ReadSplit gets one SplitAnswer.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "runtime/drivers/sources/stream_source.h"
#include "runtime/drivers/store/stored_texts.h"
#include "runtime/execution/mappers/sent_range.h"
#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime {

inline constexpr std::size_t split_message_bytes_max = std::size_t{640} << 20;
inline constexpr std::size_t sample_bytes = std::size_t{64} << 10;
// With this argument, Service::map starts a process that reads the stored files that its member holds.
inline constexpr std::string_view for_held_texts = "stored";
// With this one, that process can also run the program of `sh.map`, so it needs the role `login`.
inline constexpr std::string_view for_programs_on_held_texts = "stored programs";

struct StartMapper {
  // The agent shares the flow's files if it finds this one, and its first `sample_bytes` have this hash.
  std::optional<TextAddress> sample;
  std::string sample_hash;
  std::vector<std::string> cells;
  std::string job;  // If it is empty, the shell only wants to know about the sample.
  auto fields() { return std::tie(sample, sample_hash, cells, job); }
};

struct MapperReady {
  bool shares_files = false;
  auto fields() { return std::tie(shares_files); }
};

// If the split does not hold its text, it comes with addresses, a sent, or the stored files that the agent holds.
struct ReadSplit {
  std::string split;
  std::vector<TextAddress> addresses;
  std::optional<SentRange> sent;
  std::vector<StoredText> stored;
  auto fields() { return std::tie(split, addresses, sent, stored); }
};

struct StopSplit {  // It may cross the answer on its way, and then means nothing.
  static auto fields() { return std::tie(); }
};

using ToMapper = std::variant<ReadSplit, StopSplit>;

struct SplitAnswer {
  std::optional<std::string> outcome;  // It is absent if the text could not be read.
  auto fields() { return std::tie(outcome); }
};

}  // namespace m31::runtime
