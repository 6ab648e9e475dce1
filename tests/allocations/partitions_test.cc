// Each allocation of a small partitioned run fails in turn. The run then has the right result or an error about memory,
// and gives its scratch files back. Jobs run on this thread while the fibril waits, so every run is the same.
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include <catch2/catch.hpp>

#include "kernel/vm/scratch.h"
#include "tests/allocations/failing_allocator.h"
#include "tests/kernel/vm/whole_program.h"

namespace vm = m31::vm;

namespace {

struct ScratchHost final : m31::test::LoneHost {
  std::shared_ptr<vm::Scratch> scratch(vm::Fibril&) override;
  bool runs_a_job() {
    if (jobs.empty()) return false;
    const std::function<void()> job = std::move(jobs.front());
    jobs.pop_front();
    job();
    return true;
  }

  std::deque<std::function<void()>> jobs;
  int lent_count = 0;
  bool has_written = false;
};

class TinyScratch final : public vm::Scratch {
 public:
  explicit TinyScratch(ScratchHost& host) : host_(host) { ++host_.lent_count; }
  ~TinyScratch() override { --host_.lent_count; }

  std::size_t memory_bytes() override { return 64; }
  std::size_t free_bytes() const override { return std::size_t{64} << 20; }
  unsigned thread_count() const override { return 2; }
  vm::TableSizes sizes() const override { return vm::TableSizes::for_tests(2); }
  std::function<void()> wake_of(vm::Fibril&) override { return nullptr; }
  void show_progress(vm::Fibril&, std::string_view, std::uint64_t, std::uint64_t) override {}
  void submit(std::function<void()> job) override { host_.jobs.push_back(std::move(job)); }
  std::shared_ptr<vm::Signal> make_signal() override { return nullptr; }
  void charge_memory(std::size_t) override {}
  std::uint64_t written_bytes() const override { return file_.size(); }
  std::expected<std::uint64_t, std::string> write(std::string_view bytes) override {
    host_.has_written = true;
    return file_.append(bytes).size() - bytes.size();
  }
  std::expected<void, std::string> read(std::uint64_t offset, std::span<char> to) override {
    file_.copy(to.data(), to.size(), offset);
    return {};
  }
  void discard(std::uint64_t offset, std::uint64_t size) override { file_.replace(offset, size, size, '?'); }

 private:
  ScratchHost& host_;
  std::string file_;
};

std::shared_ptr<vm::Scratch> ScratchHost::scratch(vm::Fibril&) { return std::make_shared<TinyScratch>(*this); }

vm::RunStatus run_with_jobs(vm::Fibril& fibril, ScratchHost& host) {
  for (;; vm::retry(fibril)) {
    const vm::RunStatus status = m31::test::run_to_end(fibril, host);
    if (status != vm::RunStatus::blocked || !host.runs_a_job()) return status;
  }
}

void fail_each_allocation(const std::string& flow, const std::string& expected) {
  const std::string text = "fn table(n): _oneByOne(0..n) | map(i => {k: i * i % 5, v: i})\nshow(" + flow + ")";
  m31::test::Programs programs;
  const auto checked =
      programs.program.check(std::make_shared<m31::syntax::Source>("test", text), programs.environment);
  REQUIRE(checked.ok());
  const m31::code::FnCode* const code = programs.code.generate(checked.cell);
  std::size_t error_count = 0;
  for (std::size_t count = 0;; ++count) {
    INFO("allocation " << count);
    ScratchHost host;
    vm::Fibril* const fibril = vm::make_fibril(code, {});
    m31::test::fail_allocation_after(count);
    const vm::RunStatus status = run_with_jobs(*fibril, host);
    const bool has_failed = m31::test::has_failed_allocation();
    if (status == vm::RunStatus::done) {
      REQUIRE(vm::text_of(vm::result(*fibril)) == expected);
    } else {
      REQUIRE((has_failed && status == vm::RunStatus::trapped));
      const std::string error = m31::data::show(m31::types::basic(m31::types::TypeKind::any), vm::error_datum(*fibril));
      REQUIRE_THAT(error, Catch::Contains("LimitExceeded") && Catch::Contains("memory"));
      ++error_count;
    }
    vm::destroy(fibril);
    while (host.runs_a_job()) continue;
    REQUIRE(host.lent_count == 0);
    if (has_failed) continue;
    CHECK(host.has_written);
    CHECK(error_count > 50);
    return;
  }
}

}  // namespace

TEST_CASE("a summary survives each failed allocation") {
  fail_each_allocation("table(7) | groupBy(.k) | map((k, g) => (k, len(g), g.sumBy(.v), g.map(.v), g.maxBy(.v).v))",
                       "[(0, 2, 5, [0, 5], 5), (1, 3, 11, [1, 4, 6], 6), (4, 2, 5, [2, 3], 3)]");
}

TEST_CASE("groups that go back to one table survive each failed allocation") {
  fail_each_allocation(
      "table(5) | groupBy(.k) | values | map(g => (f: fn() -> Int = () => len(g); f)) | reverse | map(f => f())",
      "[2, 2, 1]");
}

TEST_CASE("a join survives each failed allocation") {
  fail_each_allocation("table(3) | joinBy(table(4), .v, right: .k, how: \"full\") | map(r => (r.v, r.v2)) | list",
                       "[(0, 0), (1, 1), (2, None), (None, 2), (None, 3)]");
}

TEST_CASE("uniq survives each failed allocation") {
  fail_each_allocation("table(7) | uniqBy(.k) | map(.v) | list", "[0, 1, 2]");
}
