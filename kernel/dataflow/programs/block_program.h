// BlockProgram: the command of one `sh.map`, which a host runs on blocks of text. The host has checked the capability
// when it made this object, so mappers can use it although they have none.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "kernel/dataflow/programs/block_cutter.h"

namespace m31::dataflow {

class BlockProgram {
 public:
  struct Settings {
    BlockShape shape;
    unsigned copies = 1;         // So many may run at a time for one reader.
    bool may_leave = false;      // Agents may run it.
    bool may_run_twice = false;  // Only then can mappers run it, whose work is speculative.
    std::string node;            // This is the name of the agent, and is empty in the shell.
  };
  struct Fault {
    std::string message;
    ErrorKind kind = ErrorKind::shell_error;
    std::int64_t code = 0;
    std::string node;
  };
  struct Result {
    data::Text output;
    std::string errors;
    std::optional<Fault> failure;

    std::string encode() const;
    static std::optional<Result> decode(std::string_view bytes);
  };

  explicit BlockProgram(Settings settings) : settings(std::move(settings)) {}
  virtual ~BlockProgram() = default;

  // Any thread may call these. `done` is called once, on any thread. `stop` ends all copies of a group.
  virtual std::uint64_t new_group() = 0;
  virtual void start(std::uint64_t group, data::Text input, std::function<void(Result)> done) = 0;
  virtual void stop(std::uint64_t group) = 0;
  virtual const std::string& encoded() const = 0;  // An agent makes the same program from these bytes.

  // These are for a reader that is not a mapper, on its processor.
  virtual std::function<void()> wake_of(vm::Fibril& reader) = 0;
  virtual std::string refusal(vm::Fibril& reader) = 0;  // It is empty if the reader's sandbox grants `sh`.
  virtual void show_errors(vm::Fibril& reader, std::string_view errors) = 0;

  const Settings settings;
};

}  // namespace m31::dataflow
