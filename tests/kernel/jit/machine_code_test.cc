#include "kernel/jit/machine_code.h"

#include <catch2/catch.hpp>
#include <thread>

#include "kernel/jit/jit.h"
#include "tests/kernel/vm/whole_program.h"

namespace m31::jit {

TEST_CASE("threads that compile at once get one code, which is given back with its session") {
  REQUIRE(trampolines().enter);
  const std::size_t before = code_bytes();
  for (int session = 0; session < 10; ++session) {
    auto programs = std::make_unique<test::Programs>();
    programs->run("x = 1\nx + 2");
    const MachineCode* theirs = nullptr;
    std::thread other([&] { theirs = machine_code_of(*programs->made); });
    const MachineCode* ours = machine_code_of(*programs->made);
    other.join();
    CHECK(ours == theirs);
    CHECK(code_bytes() > before);
    programs.reset();
    CHECK(code_bytes() == before);
  }
}

}  // namespace m31::jit
