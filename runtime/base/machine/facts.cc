#include "runtime/base/machine/facts.h"

#include <algorithm>
#include <functional>

#include "kernel/data/codec.h"

namespace m31::runtime {
namespace {

constexpr std::size_t fact_text_bytes_max = 300, disks_max = 4, shells_max = 24, shell_name_bytes_max = 64;
constexpr std::uint64_t reported_bytes_max = std::uint64_t{1} << 62, reported_count_max = 1 << 20;

bool is_printable_ascii(char c) { return c >= ' ' && c <= '~'; }

void clean_fact(std::string& text, std::size_t bytes_max) {
  text.resize(std::min(text.size(), bytes_max));
  std::ranges::replace_if(text, std::not_fn(is_printable_ascii), '?');
}

bool has_plain_strings(const MachineFacts& facts) {
  const auto is_plain = [](const std::string& text) { return std::ranges::all_of(text, is_printable_ascii); };
  return is_plain(facts.cpu) && std::ranges::all_of(facts.disks, is_plain, &DiskFacts::path) &&
         std::ranges::all_of(facts.shells, is_plain, &ShellFacts::name);
}

bool has_possible_numbers(const MachineFacts& facts) {
  const auto is_possible = [](const DiskFacts& disk) {
    return disk.size_bytes <= reported_bytes_max && disk.free_bytes <= disk.size_bytes;
  };
  return std::max({facts.l1_bytes, facts.l2_bytes, facts.l3_bytes, facts.memory_bytes}) <= reported_bytes_max &&
         std::max({facts.cores, facts.threads, facts.numa_nodes, facts.load_hundredths / 100}) <= reported_count_max &&
         facts.free_bytes <= facts.memory_bytes && std::ranges::all_of(facts.disks, is_possible);
}

}  // namespace

std::string encode_facts(MachineFacts facts) {
  clean_fact(facts.cpu, fact_text_bytes_max);
  facts.disks.resize(std::min(facts.disks.size(), disks_max));
  for (DiskFacts& disk : facts.disks) clean_fact(disk.path, fact_text_bytes_max);
  std::ranges::stable_sort(facts.shells, std::ranges::greater(), &ShellFacts::turns);
  facts.shells.resize(std::min(facts.shells.size(), shells_max));
  for (ShellFacts& shell : facts.shells) clean_fact(shell.name, shell_name_bytes_max);
  return codec::encode(facts);
}

std::expected<MachineFacts, std::string> decode_facts(std::string_view bytes) {
  if (bytes.size() > facts_bytes_max) return std::unexpected("it is larger than 4 KiB");
  std::optional<MachineFacts> facts = codec::decode<MachineFacts>(bytes);
  if (!facts) return std::unexpected("it is malformed");
  if (!has_plain_strings(*facts)) return std::unexpected("it contains characters that are not printable ASCII");
  if (!has_possible_numbers(*facts)) return std::unexpected("it contains an impossible number");
  return std::move(*facts);
}

}  // namespace m31::runtime
