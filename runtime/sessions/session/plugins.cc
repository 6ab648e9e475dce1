#include "runtime/sessions/session/plugins.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/shipping/packer.h"
#include "runtime/session.h"
#include "runtime/sessions/session/session_code.h"
#include "runtime/sessions/session/store_definitions.h"

namespace m31::runtime {
namespace {

constexpr std::string_view plugin_module = "loaded_plugin", keeping_function = "keepPlugin";

class GivenModules final : public types::ModuleLoader {
 public:
  explicit GivenModules(std::vector<types::FoundModule> modules) : modules_(std::move(modules)) {}

  std::optional<types::ModuleText> load(std::string_view name, std::string_view /*from*/) override {
    const auto found = std::ranges::find(modules_, name, &types::FoundModule::name);
    return found == modules_.end() ? std::nullopt : std::optional(found->module);
  }

 private:
  std::vector<types::FoundModule> modules_;
};

// The cell is never run. It makes the checker give its lambda the wanted type, even if the plug-in's function is
// generic. It has all capabilities, because its modules may have other functions that the sandbox could not run.
types::Checked check_plugin(types::Program& program, const PluginRequest& request, GivenModules& modules, Node& node) {
  types::Environment environment{
      .capabilities = SessionOptions().capabilities, .functions = request.functions, .modules = &modules};
  const types::Type* const getter[] = {types::fn_of({}, request.type, {})};
  environment.functions.emplace_back(keeping_function, types::fn_of(getter, types::basic(types::TypeKind::none), {}));
  environment.load_spaces = [](void* context) { return shapes_of_spaces(*static_cast<Node*>(context)); };
  environment.context = &node;
  const std::string cell = fmt::format("import {0}\n{1}(() => {0}.{2})", plugin_module, keeping_function, request.name);
  return program.check(std::make_shared<const syntax::Source>("box.load", cell), environment);
}

// Returns the cell's lambda, or the function that converts its result, or null.
const core::FnInstance* getter_of(const core::FnInstance& cell, const types::Type* wanted) {
  const auto getter = std::ranges::find_if(cell.callees, [&](const core::FnInstance* each) {
    return each->parameter_count == 0 && each->result->kind == types::TypeKind::fn &&
           std::ranges::equal(each->result->args, wanted->args);
  });
  return getter == cell.callees.end() ? nullptr : *getter;
}

std::string first_error_of(const types::Checked& checked, const PluginRequest& request) {
  const auto error = std::ranges::find(checked.diagnostics, syntax::Severity::error, &syntax::Diagnostic::severity);
  const bool has_error = error != checked.diagnostics.end();
  if (has_error && error->source && error->source->name() != "box.load")
    return fmt::format("{}:{}: {}{}{}", error->source->name(), error->source->position(error->span.begin).line,
                       error->message, error->advice.empty() ? "" : "; ", error->advice);
  if (has_error && error->message.contains("has no member"))
    return fmt::format("{} has no function `{}`; pass its name as `name:`", request.path, request.name);
  return fmt::format("`{}` of {} cannot be loaded as {}{}", request.name, request.path, types::show(request.type),
                     has_error ? ": " + error->message : "");
}

}  // namespace

std::expected<const code::FnCode*, Failure> Plugins::load(const PluginRequest& request,
                                                          std::vector<types::FoundModule> modules, Node& node) {
  const auto refuse = [](ErrorKind kind, const std::string& why) {
    return std::unexpected(Failure{kind, "box.load: " + why});
  };
  if (!types::is_plain_key(request.name) || request.name.starts_with('_'))
    return refuse(ErrorKind::value_error, "`name` must be the name of a public function");
  modules.insert(modules.begin(), {.name = std::string(plugin_module), .module = {request.path, request.text}});
  GivenModules loader(std::move(modules));
  auto program = std::make_unique<types::Program>();
  const types::Checked checked = check_plugin(*program, request, loader, node);
  const core::FnInstance* const getter = checked.ok() ? getter_of(*checked.cell, request.type) : nullptr;
  if (!getter) return refuse(ErrorKind::type_error, first_error_of(checked, request));
  for (const std::string& capability : SessionOptions().capabilities)
    if (std::ranges::contains(getter->effects, capability) && !std::ranges::contains(request.grants, capability))
      return refuse(ErrorKind::denied, fmt::format("`{}` of {} uses `{}`, which this sandbox does not grant",
                                                   request.name, request.path, capability));
  const std::string identity = getter->identity;
  add(std::move(program), checked);
  return code_.find(identity);
}

// Code is never unloaded, so a plug-in that has been loaded before is used again.
void Plugins::add(std::unique_ptr<types::Program> program, const types::Checked& checked) {
  std::string exported = program->export_last_cell();
  const std::lock_guard lock(mutex_);
  if (std::ranges::contains(loaded_, exported, &Loaded::exported)) return;
  shipping::Piece::Ptr piece = shipping::Packer(*program).pack(checked);
  unshared_.push_back(shipping::PackedCell::of(std::move(piece), *code_.generate(checked.cell)));
  loaded_.emplace_back(std::move(exported), std::move(program));
}

std::vector<shipping::PackedCell> Plugins::take_unshared() {
  const std::lock_guard lock(mutex_);
  return std::exchange(unshared_, {});
}

void Plugins::write_changes(Rows& rows) {
  const std::lock_guard lock(mutex_);
  for (; saved_ < loaded_.size(); ++saved_) rows[{RowKind::plugin, saved_}] = loaded_[saved_].exported;
}

// Whatever uses a plug-in that cannot be restored is reported as lost, because its code is not found.
void Plugins::restore(const Rows& rows) {
  for (const auto& [key, exported] : rows_of_kind(rows, RowKind::plugin)) {
    auto program = std::make_unique<types::Program>();
    if (const auto checked = program->import_cell(exported)) add(std::move(program), *checked);
  }
}

}  // namespace m31::runtime
