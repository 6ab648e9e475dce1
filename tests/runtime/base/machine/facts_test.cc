#include "runtime/base/machine/facts.h"

#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <random>

#include "kernel/data/codec.h"
#include "runtime/base/machine/machine_reader.h"

namespace m31::runtime {
namespace {

// A folder with made-up files for /proc and /sys.
class MadeUpMachine {
 public:
  MadeUpMachine() {
    write("proc/meminfo", "MemTotal:        8000000 kB\nMemFree:  1 kB\nMemAvailable:    6000000 kB\n");
    write("proc/loadavg", "12.05 0.50 0.25 1/100 4711\n");
    write("proc/cpuinfo", "processor\t: 0\nmodel name\t: Example 9000\nflags\t: avx\n");
  }
  ~MadeUpMachine() {
    std::error_code ignored;
    std::filesystem::remove_all(root_, ignored);
  }
  MadeUpMachine(const MadeUpMachine&) = delete;

  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text;
  }
  MachineFacts facts() const { return MachineReader("", root_).read(); }

 private:
  const std::filesystem::path root_ =
      std::filesystem::temp_directory_path() / ("m31-machine-" + std::to_string(::getpid()));
};

}  // namespace

TEST_CASE("Without a control group, the facts of a machine are those of /proc") {
  const MachineFacts facts = MadeUpMachine().facts();
  CHECK(facts.cpu == "Example 9000");
  CHECK(facts.memory_bytes == 8'192'000'000);
  CHECK(facts.free_bytes == 6'144'000'000);
  CHECK(facts.load_hundredths == 1205);
  CHECK(facts.l1_bytes == 0);
}

TEST_CASE("The tightest limit of the enclosing control groups applies") {
  const MadeUpMachine machine;
  SECTION("version 2") {
    machine.write("proc/self/cgroup", "0::/jobs/one\n");
    machine.write("sys/fs/cgroup/jobs/one/memory.max", "max\n");
    machine.write("sys/fs/cgroup/jobs/one/cpu.max", "50000 100000\n");
    machine.write("sys/fs/cgroup/jobs/cpu.max", "max 100000\n");
    machine.write("sys/fs/cgroup/jobs/memory.max", "1000000\n");
    machine.write("sys/fs/cgroup/jobs/memory.current", "700000\n");
    machine.write("sys/fs/cgroup/jobs/memory.stat", "anon 1\ninactive_file 300000\n");
  }
  SECTION("version 1") {
    machine.write("proc/self/cgroup", "5:cpuset:/\n4:cpu,cpuacct:/one\n3:memory:/one\n0::/\n");
    machine.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    machine.write("sys/fs/cgroup/cpu/one/cpu.cfs_quota_us", "50000\n");
    machine.write("sys/fs/cgroup/cpu/one/cpu.cfs_period_us", "100000\n");
    machine.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    machine.write("sys/fs/cgroup/memory/one/memory.limit_in_bytes", "1000000\n");
    machine.write("sys/fs/cgroup/memory/one/memory.usage_in_bytes", "700000\n");
    machine.write("sys/fs/cgroup/memory/one/memory.stat", "inactive_file 1\ntotal_inactive_file 300000\n");
  }
  const MachineFacts facts = machine.facts();
  CHECK(facts.memory_bytes == 1'000'000);
  CHECK(facts.free_bytes == 600'000);
  CHECK(facts.threads == 1);
  CHECK(facts.cores == 1);
}

TEST_CASE("Whatever an honest agent reads is accepted") {
  MachineFacts facts{.cpu = std::string(5000, '\x1b')};
  facts.disks.assign(100, {std::string(5000, '\xff'), 2, 1, true});
  facts.shells.assign(1000, {std::string(100, 'n'), UINT32_MAX});
  CHECK(decode_facts(encode_facts(facts)).has_value());
}

TEST_CASE("Facts that cannot be true are dropped") {
  const auto why_dropped = [](const MachineFacts& facts) {
    const auto decoded = decode_facts(codec::encode(facts));
    return decoded ? "" : decoded.error();
  };
  CHECK(why_dropped({.cpu = "fine"}).empty());
  CHECK_THAT(why_dropped({.cpu = "\x1b[2J"}), Catch::Contains("printable"));
  CHECK_THAT(why_dropped({.cpu = std::string(facts_bytes_max, 'x')}), Catch::Contains("4 KiB"));
  CHECK_THAT(why_dropped({.memory_bytes = 1, .free_bytes = 2}), Catch::Contains("impossible"));
  CHECK_THAT(why_dropped({.memory_bytes = UINT64_MAX}), Catch::Contains("impossible"));
  CHECK_THAT(why_dropped({.disks = {{"/", 1, 2, {}}}}), Catch::Contains("impossible"));
  CHECK_THAT(why_dropped({.shells = {{"a\nb", 1}}}), Catch::Contains("printable"));
}

TEST_CASE("Damaged facts are either dropped or plausible") {
  const std::string good = encode_facts(
      {.cpu = "cpu", .cores = 4, .memory_bytes = 9, .disks = {{"/home", 9, 1, false}}, .shells = {{"laptop", 2}}});
  std::mt19937 random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = good;
    for (unsigned changes = 1 + random() % 3; changes > 0; --changes)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    if (const auto facts = decode_facts(bytes)) REQUIRE(facts->free_bytes <= facts->memory_bytes);
  }
}

}  // namespace m31::runtime
