#include "runtime/execution/fibrils/program_arguments.h"

#include <fmt/format.h>

#include "kernel/data/rows.h"
#include "kernel/formats/saving/row_fields.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sh/jail_notice.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/host_secrets.h"

namespace m31::runtime {
namespace {

// The fields of the tuple that `_programOptions` returns.
enum OptionField : std::uint8_t {
  env_option,
  dir_option,
  ok_option,
  limit_option,
  live_option,
  strict_option,
  style_option  // Most calls lack it.
};
enum ProgramStyle : std::uint8_t { in_sh, without_shell, in_bash, as_job };  // See share/m31/program_streams.m31.

std::unexpected<Failure> wrong_option(std::string message) {
  return std::unexpected(Failure{ErrorKind::value_error, "sh: " + std::move(message)});
}

std::expected<std::string, Failure> value_of_variable(const vm::HostCall& call, std::string_view name, vm::Held value) {
  using enum types::TypeKind;
  const types::TypeKind kind = value.type->kind;
  if (kind == secret) return secret_variable_of(call, name, secret_behind(value.value));
  if (kind == int_ || kind == float_ || kind == boolean)
    return data::display(value.type, vm::read(value.type, value.value));
  if (kind != string)
    return wrong_option(fmt::format("the variable {} has the type {}: pass a string, a number, or None to remove it",
                                    name, types::show(value.type)));
  if (!is_variable_value(vm::text_of(value.value)))
    return wrong_option(fmt::format("the variable {} contains a NUL byte or is longer than {} KiB: pass it as input",
                                    name, variable_bytes_max >> 10));
  return std::string(vm::text_of(value.value));
}

std::expected<void, Failure> read_variables(const vm::HostCall& call, vm::Held env, ProgramOptions& options) {
  if (env.type->kind == types::TypeKind::none) return {};
  const bool is_empty_map = env.type->kind == types::TypeKind::map && vm::entries_of(env.value).empty();
  if (!is_empty_map && !formats::has_named_fields(env))
    return wrong_option("`env:` takes a record or a Map, such as {LC_ALL: \"C\"}, and not " + types::show(env.type));
  std::expected<void, Failure> result;
  std::size_t total_bytes = 0;
  formats::each_field(env, [&](std::string_view name, vm::Held declared) {
    if (result && !is_variable_name(name)) result = wrong_option(about_variable_name(name));
    if (result && total_bytes > variables_bytes_max)
      result =
          wrong_option(fmt::format("`env:` is larger than {} MiB: pass the data as input", variables_bytes_max >> 20));
    if (!result) return;
    std::optional<std::string>& setting = options.variables[std::string(name)];
    if (const vm::Held value = vm::held(declared.type, declared.value); value.type->kind != types::TypeKind::none) {
      if (value.type->kind == types::TypeKind::secret)
        options.secret_labels[std::string(name)] = secret_behind(value.value).name();
      auto text = value_of_variable(call, name, value);
      if (!text) result = std::unexpected(text.error());
      setting = std::move(text).value_or("");
    }
    total_bytes += name.size() + (setting ? setting->size() : 0);
  });
  return result;
}

// The command is the first argument or follows the input, and the last argument specifies whether there is a jail.
void warn_of_jail(const vm::HostCall& call) {
  const auto is_string = [&](std::uint32_t at) { return call.types[at]->kind == types::TypeKind::string; };
  const std::uint32_t command = is_string(1) ? 1 : 0;
  if (!call.args[call.arg_count - 1] || !is_string(command)) return;
  if (const std::string notice = jail_notice(vm::text_of(call.args[command])); !notice.empty())
    vm::warn(call.fibril, notice);
}

}  // namespace

bool is_program_options(const types::Type* argument) { return argument->kind == types::TypeKind::tuple; }

std::expected<ProgramOptions, Failure> program_options_of(const vm::HostCall& call) {
  warn_of_jail(call);
  const FibrilRecord& fibril = record_of(call.fibril);
  ProgramOptions options{.owner = as_job_owner(fibril), .may_clean_up = !fibril.sandbox};
  if (!is_program_options(call.types[call.arg_count - 2])) return options;
  const auto field = [&](OptionField which) { return vm::field_slot(call.args[call.arg_count - 2], which); };
  const std::string_view folder = vm::text_of(field(dir_option));
  if (!is_variable_value(folder)) return wrong_option("`dir:` contains a NUL byte or is too long");
  options.folder = with_home(std::string(folder));
  if (const vm::Held ok = vm::held(field(ok_option)); ok.type->kind == types::TypeKind::list) {
    auto& statuses = options.ok_statuses.emplace(vm::list_count(ok.value));
    for (std::size_t i = 0; i < statuses.size(); ++i) statuses[i] = static_cast<std::int64_t>(vm::list_at(ok.value, i));
  }
  const vm::Slot style = call.types[call.arg_count - 2]->args.size() > style_option ? field(style_option) : 0;
  options.needs_shell = style != without_shell;
  options.prefers_bash = style >= in_bash;
  options.is_job = style == as_job;
  options.time_limit = std::chrono::nanoseconds(field(limit_option));
  options.is_stream = options.has_live_errors = field(live_option) != 0;
  if (const vm::Held strict = vm::held(field(strict_option)); strict.type->kind == types::TypeKind::boolean)
    options.is_strict = strict.value != 0;
  if (const auto read = read_variables(call, vm::held(field(env_option)), options); !read)
    return std::unexpected(read.error());
  return options;
}

}  // namespace m31::runtime
