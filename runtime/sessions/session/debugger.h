// Debugger: the calls of the last failure or of a breakpoint, one of which the prompt may be in. Cells are then checked
// with its variables (types::Environment::frame), and fetch the values from here.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/execution/fibrils/shown_calls.h"
#include "runtime/session.h"
#include "runtime/sessions/session/globals.h"

namespace m31::runtime {

class Debugger {
 public:
  explicit Debugger(Globals& globals) : globals_(globals) {}

  // Returns the globals of the root that hold variables, and that Globals::keep has to take.
  std::vector<std::string> note_failure(vm::Fibril& root, bool is_in_sandbox);
  void note_calls(std::vector<ShownCall> calls);

  // These return the message for the user.
  Event open();
  Event move(bool is_up);
  void close() { selected_.reset(); }
  bool is_open() const { return selected_.has_value(); }

  std::string function_name() const;  // It is empty unless it is open.
  std::vector<std::pair<std::string, const types::Type*>> frame() const;
  vm::HostStatus read_variable(vm::HostCall& call);

 private:
  struct FailedRecord {
    std::filesystem::path file;
    std::filesystem::file_time_type written;
    std::int64_t line = 0;
    bool is_csv = false;
  };
  void add_input(const FailedRecord& record);
  Event describe() const;

  Globals& globals_;
  std::vector<ShownCall> calls_;  // The innermost comes first.
  std::optional<std::size_t> selected_;
  std::optional<FailedRecord> record_;  // It is only read when somebody asks.
};

}  // namespace m31::runtime
