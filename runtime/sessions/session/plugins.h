// Plugins: the code that `box.load` has checked and compiled for a session. Each plug-in has a Program of its own,
// because that of the session is changed, undone and saved cell by cell, while a fibril may load at any time.
//
// Thread: any.
#pragma once

#include <expected>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "kernel/checker/module_loader.h"
#include "kernel/checker/program.h"
#include "kernel/shipping/code_index.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/sessions/durable/rows.h"

namespace m31::runtime {

class Node;
class SessionCode;

class Plugins {
 public:
  explicit Plugins(SessionCode& code) : code_(code) {}

  // The plug-in can import the library and `modules`. See CodeSource::load_plugin for the result.
  std::expected<const code::FnCode*, Failure> load(const PluginRequest& request,
                                                   std::vector<types::FoundModule> modules, Node& node);
  std::vector<shipping::PackedCell> take_unshared();  // Returns those that the agents lack.

  void write_changes(Rows& rows);
  void restore(const Rows& rows);

 private:
  struct Loaded {
    std::string exported;
    std::unique_ptr<types::Program> program;
  };
  void add(std::unique_ptr<types::Program> program, const types::Checked& checked);

  SessionCode& code_;
  std::mutex mutex_;  // guards:
  std::vector<Loaded> loaded_;
  std::vector<shipping::PackedCell> unshared_;
  std::size_t saved_ = 0;
};

}  // namespace m31::runtime
