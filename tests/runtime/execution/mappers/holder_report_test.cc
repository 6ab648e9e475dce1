#include "runtime/execution/mappers/coordinator/holder_report.h"

#include <catch2/catch.hpp>

using m31::runtime::HolderReport;

TEST_CASE("explain names the readers of each part, and joins whole files that have the same ones") {
  HolderReport report;
  report.add({"/big", 3000, 0, 2000, {"a", "b"}});
  report.add({"/big", 3000, 2000, 3000, {"b"}});
  report.add({"/one", 100, 0, 100, {"b"}});
  report.add({"/two", 200, 0, 200, {"b"}});
  report.add({"/x.gz", 500, 0, 500, {}});
  CHECK(report.text() ==
        "a holds 2.0 kB, b 3.3 kB; 500 bytes must be fetched by the shell\n"
        "parts    /big (2.0 kB from byte 0): on a or b\n"
        "         /big (1.0 kB from byte 2000): on b\n"
        "         /one to /two (2 files, 300 bytes): on b\n"
        "         /x.gz (500 bytes): here");
}

TEST_CASE("explain stays short for many parts on many members") {
  HolderReport report;
  for (std::uint64_t i = 0; i < 1000; ++i) report.add({"/big", 1000, i, i + 1, {std::to_string(i)}});
  CHECK_THAT(report.text(), Catch::StartsWith("1000 members hold the files; only results cross the network\n"));
  CHECK_THAT(report.text(), Catch::EndsWith("on 19\n         and 980 more; `fs.where(path)` lists those of a file"));
}
