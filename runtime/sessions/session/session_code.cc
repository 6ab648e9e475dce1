#include "runtime/sessions/session/session_code.h"

#include <chrono>

#include "kernel/checker/program_state.h"
#include "kernel/jit/jit.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr auto assist_wait_max = std::chrono::seconds(1);
constexpr std::size_t kept_machine_code_bytes = std::size_t{1} << 20;

}  // namespace

types::Checked SessionCode::check(const syntax::SourcePtr& text, const types::Environment& environment,
                                  const Exported& exported) {
  const std::lock_guard lock(program_mutex_);
  seen_environment_ = environment;
  types::Checked checked = program_.check(text, environment);
  assistant_.forget();
  if (checked.ok()) pack_cell(checked);
  if (checked.ok() && exported) exported(program_.export_last_cell(), checked);
  if (checked.ok() && !exported && remembers_cells_) remembered_cells_.push_back({program_.export_last_cell(), {}});
  return checked;
}

std::expected<types::Checked, std::string> SessionCode::import_cell(const std::string& exported) {
  std::unique_lock lock(program_mutex_);
  auto checked = program_.import_cell(exported);
  if (checked) pack_cell(*checked);
  lock.unlock();
  if (checked) compile_cell(*checked);
  return checked;
}

std::expected<void, std::string> SessionCode::import_cells_of(const SessionCode& other) {
  for (const auto& [cell, unfinished] : other.remembered_cells_) {
    if (const auto imported = import_cell(cell); !imported) return std::unexpected(imported.error());
    take_back(unfinished);
  }
  return {};
}

std::vector<std::string> SessionCode::take_back(const types::Unfinished& unfinished) {
  const std::lock_guard lock(program_mutex_);
  if (!remembered_cells_.empty()) remembered_cells_.back().second = unfinished;
  assistant_.forget();
  return program_.take_back(unfinished);
}

// REQUIRES: program_mutex_ has been held since the check.
void SessionCode::pack_cell(const types::Checked& checked) {
  const bool has_peer = !session_.node->scheduler().torment().peer.empty();
  if (!session_.node->constellation() && !packs_all_ && !has_peer) return;
  packed_cell_ = packer_.pack(checked);
  if (shipping::SentPieces none; has_peer) exported_cells_.push_back(shipping::bundle_of({&packed_cell_, 1}, none));
}

const code::FnCode* SessionCode::compile_cell(const types::Checked& checked) {
  const code::FnCode* const code = generate(checked.cell);
  if (packed_cell_) unshared_cells_.push_back(shipping::PackedCell::of(std::exchange(packed_cell_, nullptr), *code));
  share_cells();
  return code;
}

void SessionCode::share_cells() {
  if (Constellation* const agents = session_.node->constellation())
    for (shipping::PackedCell& cell : std::exchange(unshared_cells_, {}))
      agents->add_cell(session_.id(), std::move(cell));
  share_plugins();
}

void SessionCode::share_plugins() {
  if (Constellation* const agents = session_.node->constellation())
    for (shipping::PackedCell& cell : plugins_.take_unshared()) agents->add_cell(session_.id(), std::move(cell));
}

// A plug-in gets the modules of the program as they were loaded, so that both mean the same types. It reads no others.
std::expected<const code::FnCode*, Failure> SessionCode::load_plugin(const PluginRequest& request) {
  std::vector<types::FoundModule> modules;
  {
    const std::lock_guard lock(program_mutex_);
    for (const auto& [name, module] : program_.implementation().library.user_modules())
      if (module->source)
        modules.push_back({.name = name, .module = {module->source->name(), std::string(module->source->text())}});
  }
  auto getter = plugins_.load(request, std::move(modules), *session_.node);
  share_plugins();
  return getter;
}

const code::FnCode* SessionCode::generate(const core::FnInstance* instance) {
  const std::lock_guard lock(code_mutex_);
  // What is still hot is compiled again in microseconds.
  if (jit::code_bytes() > kept_machine_code_bytes && session_.fibrils.load() == 0) code_.drop_machine_code();
  return code_.generate(instance);
}

const code::FnCode* SessionCode::find(std::string_view identity) {
  const std::lock_guard lock(code_mutex_);
  return code_.find(identity);
}

std::string SessionCode::listing(std::string_view name) {
  std::unique_lock lock(program_mutex_);
  const std::vector<const core::FnInstance*> instances = program_.instances_named(name);
  lock.unlock();
  std::string all;
  for (const core::FnInstance* instance : instances) all += code::dump(*generate(instance));
  return all;
}

std::optional<std::string> SessionCode::exported_cell(std::size_t index) {
  const std::lock_guard lock(program_mutex_);
  return index < exported_cells_.size() ? std::optional(exported_cells_[index]) : std::nullopt;
}

std::vector<std::string> SessionCode::names() const {
  const std::lock_guard lock(program_mutex_);
  return program_.own_names();
}

void SessionCode::see_from(types::Environment environment) {
  const std::lock_guard lock(program_mutex_);
  seen_environment_ = std::move(environment);
  assistant_.forget();
}

// It waits by the system's clock, because thread sanitizers do not know of waiting by the steady one.
std::unique_lock<std::timed_mutex> SessionCode::lock_for_assistant() {
  return {program_mutex_, std::chrono::system_clock::now() + assist_wait_max};
}

}  // namespace m31::runtime
