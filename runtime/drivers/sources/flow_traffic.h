// FlowTraffic: which agents have worked on a flow, and how they got their text. It is for the progress bar and the log.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace m31::runtime {

class FlowTraffic {
 public:
  enum class Way : std::uint8_t { read_there, decoded, sent };  // An agent that decodes is sent only the used columns.
  void add(const std::string& node, Way way, std::uint64_t bytes);
  // Returns a phrase such as "big read 600.0 MB itself, old was sent 20.0 MB", or an empty string. If more than
  // `named_max` nodes have got their text in one way, it only counts them.
  std::string text(std::size_t named_max) const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::uint64_t> read_there_, decoded_, sent_;
};

}  // namespace m31::runtime
