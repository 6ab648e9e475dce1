// MachineFacts: what a node reports about its machine. A number is 0, and a string is empty, if it is not known.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::runtime {

inline constexpr std::size_t facts_bytes_max = 4096;

struct DiskFacts {
  std::string path;
  std::uint64_t size_bytes = 0, free_bytes = 0;
  std::optional<bool> is_rotating;
  auto fields() { return std::tie(path, size_bytes, free_bytes, is_rotating); }
};

struct ShellFacts {
  std::string name;  // This is the name of the machine on which the shell runs.
  std::uint32_t turns = 0;
  auto fields() { return std::tie(name, turns); }
};

struct MachineFacts {
  std::string cpu;
  std::uint32_t cores = 0, threads = 0, numa_nodes = 0;
  std::uint64_t l1_bytes = 0, l2_bytes = 0, l3_bytes = 0;
  std::uint64_t memory_bytes = 0, free_bytes = 0;
  std::uint32_t load_hundredths = 0;
  std::vector<DiskFacts> disks;
  std::vector<ShellFacts> shells;  // These are the shells for which an agent is running turns.
  auto fields() {
    return std::tie(cpu, cores, threads, numa_nodes, l1_bytes, l2_bytes, l3_bytes, memory_bytes, free_bytes,
                    load_hundredths, disks, shells);
  }
};

// Shortens and cleans the strings and lists, so that decode_facts accepts the result.
std::string encode_facts(MachineFacts facts);
// The facts are only an agent's claims. The error says why they are not accepted.
std::expected<MachineFacts, std::string> decode_facts(std::string_view bytes);

}  // namespace m31::runtime
