// SessionCode: the checked program of a session, its bytecode, and the pieces of it that agents get.
//
// Thread: the one in Session::eval checks and compiles cells. Any thread may find code, and ask about the program.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "kernel/assist/assist.h"
#include "kernel/checker/program.h"
#include "kernel/code/code.h"
#include "kernel/shipping/code_index.h"
#include "kernel/shipping/packer.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/sessions/session/plugins.h"

namespace m31::runtime {

struct SessionState;

class SessionCode final : public CodeSource {
 public:
  explicit SessionCode(const SessionState& session) : session_(session) {}
  ~SessionCode() = default;
  SessionCode(const SessionCode&) = delete;
  SessionCode& operator=(const SessionCode&) = delete;

  // Cells are then packed although there is no agent yet, because one may be added later.
  void pack_all_cells() { packs_all_ = true; }
  // The cells are then remembered, so that a session at a breakpoint can `import_cells_of` this one.
  void remember_cells() { remembers_cells_ = true; }
  std::expected<void, std::string> import_cells_of(const SessionCode& other);
  using Exported = std::function<void(std::string cell, const types::Checked& checked)>;
  // `exported` may be null. It gets a correct cell in the form that `import_cell` reads.
  types::Checked check(const syntax::SourcePtr& text, const types::Environment& environment, const Exported& exported);
  std::expected<types::Checked, std::string> import_cell(const std::string& exported);  // It also compiles the cell.
  std::vector<std::string> take_back(const types::Unfinished& unfinished);              // See types::Program.
  const code::FnCode* compile_cell(const types::Checked& checked);
  void share_cells();  // It gives the agents those that they lack.
  const code::FnCode* generate(const core::FnInstance* instance);

  const code::FnCode* find(std::string_view identity) override;
  std::string listing(std::string_view name) override;
  std::optional<std::string> exported_cell(std::size_t index) override;
  std::expected<const code::FnCode*, Failure> load_plugin(const PluginRequest& request) override;
  Plugins& plugins() { return plugins_; }
  std::vector<std::string> names() const;

  // The assistant sees the program from this environment, which is that of the next cell.
  void see_from(types::Environment environment);
  // Returns what `ask` does with the assistant and that environment, or `otherwise` if a long check is under way.
  template <class Answer, class Ask>
  Answer ask_assistant(Answer otherwise, Ask ask) {
    const std::unique_lock lock = lock_for_assistant();
    return lock ? Answer(ask(assistant_, seen_environment_)) : std::move(otherwise);
  }

 private:
  std::unique_lock<std::timed_mutex> lock_for_assistant();
  void share_plugins();
  void pack_cell(const types::Checked& checked);

  const SessionState& session_;
  // It guards the program, what is known about it, and seen_environment_. It is held while a cell is checked, but never
  // while one runs, and never together with code_mutex_.
  mutable std::timed_mutex program_mutex_;
  types::Program program_;
  assist::Assistant assistant_{program_};
  types::Environment seen_environment_;
  shipping::Packer packer_{program_};
  shipping::Piece::Ptr packed_cell_;  // It has been checked, but not compiled yet.
  std::vector<std::string> exported_cells_;
  std::vector<shipping::PackedCell> unshared_cells_;  // Agents that `:connect` adds will need these.
  std::vector<std::pair<std::string, types::Unfinished>> remembered_cells_;
  bool packs_all_ = false, remembers_cells_ = false;
  Plugins plugins_{*this};
  std::mutex code_mutex_;  // Any processor restores fibrils.
  code::Code code_;
};

}  // namespace m31::runtime
