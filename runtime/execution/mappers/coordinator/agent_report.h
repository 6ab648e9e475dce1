// What `explain` says about the agents that would work on a flow.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace m31::runtime {

struct AgentReport {
  enum class Kind : std::uint8_t {
    shares,
    lacks_files,
    gives_no_login,
    is_not_told,
    shares_cores,
    runs_no_program,
    is_silent
  };
  std::string name;
  Kind kind = Kind::is_silent;
  unsigned cores = 0;
};

struct FlowSize {
  std::uint64_t bytes = 0;
  bool has_objects = false;
  unsigned cores_here = 0;  // It is 0 if the agents are to do all the work.
};

std::string describe_agents(std::span<const AgentReport> agents, const FlowSize& flow);

}  // namespace m31::runtime
