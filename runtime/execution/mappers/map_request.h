// The argument of Service::map, from which an agent chooses the process to start and its confinement.
#pragma once

#include <string>
#include <tuple>
#include <vector>

namespace m31::runtime {

struct MapRequest {
  bool is_import = false;           // The process stores files for `fs.import`, and reads no splits.
  bool reads_stored_files = false;  // It reads those that its member holds.
  bool runs_programs = false;       // With stored files, it then needs the role `login`.
  std::vector<std::string> flows;   // These name the depots of the flow and of its distant tables (depot::Opening).
  auto fields() { return std::tie(is_import, reads_stored_files, runs_programs, flows); }
};

}  // namespace m31::runtime
