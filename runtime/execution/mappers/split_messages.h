// What the shell and a mapper's process on an agent say to each other, in frames on a tunnel. The shell sends a
// StartMapper and gets a MapperReady. After that, each ReadSplit gets one SplitAnswer. Before that answer, a
// mapper that decodes Parquet may send FetchBytes, each of which gets a FetchedBytes.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "runtime/drivers/objects/url_terms.h"
#include "runtime/drivers/parquet/wanted_bytes.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/drivers/store/stored_texts.h"
#include "runtime/execution/mappers/sent_range.h"
#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime {

inline constexpr std::size_t split_message_bytes_max = std::size_t{640} << 20;
inline constexpr std::size_t sample_bytes = std::size_t{64} << 10;

struct StartMapper {
  // The agent shares the flow's files if it finds this one, and its first `sample_bytes` have this hash.
  std::optional<TextAddress> sample;
  std::string sample_hash;
  std::string code;
  std::string job;  // If it is empty, the shell only wants to know about the sample.
  bool reads_parquet = false;
  UrlTerms terms;
  auto fields() { return std::tie(sample, sample_hash, code, job, reads_parquet, terms); }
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
  // A range of rows has these two. Its mapper fetches from the shell whatever it cannot read by itself.
  std::string row_request;
  std::vector<std::uint64_t> sizes;
  bool has_depot = false;  // The mapper leaves its parcel there.
  auto fields() { return std::tie(split, addresses, sent, stored, row_request, sizes, has_depot); }
};

struct StopSplit {  // It may cross the answer on its way, and then means nothing.
  static auto fields() { return std::tie(); }
};

struct FetchBytes {
  std::uint64_t number = 0;
  WantedBytes wanted;  // Its text is one of the present split.
  auto fields() { return std::tie(number, wanted); }
};

struct FetchedBytes {
  std::uint64_t number = 0;
  std::string bytes;  // They are empty if they cannot be read.
  auto fields() { return std::tie(number, bytes); }
};

using ToMapper = std::variant<ReadSplit, StopSplit, FetchedBytes>;

struct SplitAnswer {
  std::optional<std::string> outcome;  // It is absent if the text could not be read.
  auto fields() { return std::tie(outcome); }
};

using FromMapper = std::variant<MapperReady, SplitAnswer, FetchBytes>;

}  // namespace m31::runtime
