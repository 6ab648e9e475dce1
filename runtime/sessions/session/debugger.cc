#include "runtime/sessions/session/debugger.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/width.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/formats/last_row.h"

namespace m31::runtime {
namespace {

using Form = vm::FailedVariable::Form;

constexpr std::string_view keep_all_advice = "`:debug EXPRESSION` keeps all variables";

Event debugger_note(std::string text) { return {.kind = Event::Kind::note, .text = std::move(text) + "\n"}; }

// Returns nothing if the file is compressed, or not in UTF-8.
std::optional<std::string> record_in(const std::filesystem::path& file, std::int64_t line, bool is_csv) {
  std::ifstream in(file, std::ios::binary);
  std::string record;
  const auto is_text = [&] { return words::is_valid(record) && !record.contains('\0'); };
  if (!std::getline(in, record) || !is_text()) return std::nullopt;
  for (std::int64_t at = 2; at < line && in; ++at) in.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  if (line > 1 && !std::getline(in, record)) return std::nullopt;
  constexpr std::size_t quoted_bytes_max = std::size_t{1} << 16;
  std::string whole = record;
  const auto is_in_quotes = [&] { return is_csv && std::ranges::count(whole, '"') % 2 == 1; };
  for (std::string more; is_in_quotes() && whole.size() < quoted_bytes_max && std::getline(in, more);)
    (whole += '\n') += more;
  if (!is_in_quotes()) record = std::move(whole);
  if (record.ends_with('\r')) record.pop_back();
  return is_text() ? std::optional(record) : std::nullopt;
}

}  // namespace

std::vector<std::string> Debugger::note_failure(vm::Fibril& root, bool is_in_sandbox) {
  note_calls(shown_calls(vm::trace(root)));
  std::vector<std::string> symbols;
  for (const ShownCall& call : calls_)
    for (const auto& [name, type, kept] : call.variables)
      if (kept.form == Form::global && vm::global_type(root, kept.value) == type) symbols.push_back(kept.value);
  // The file would be read with the rights of the session.
  if (is_in_sandbox || formats::about_last_row(root, {}).empty()) return symbols;
  words::RowStream& rows = *formats::latest_reader(vm::heap_of(root));
  const auto place = formats::place_of_row(rows);
  std::error_code error;
  if (!place || !std::filesystem::is_regular_file(place->file, error)) return symbols;
  record_ = {std::filesystem::absolute(place->file, error), std::filesystem::last_write_time(place->file, error),
             place->line, dynamic_cast<formats::TableStream*>(&rows) != nullptr};
  return symbols;
}

void Debugger::note_calls(std::vector<ShownCall> calls) {
  calls_ = std::move(calls);
  selected_.reset();
  record_.reset();
  globals_.forget_failed_values(0);
}

void Debugger::add_input(const FailedRecord& record) {
  std::error_code error;
  if (std::filesystem::last_write_time(record.file, error) != record.written) return;
  const std::optional<std::string> text = record_in(record.file, record.line, record.is_csv);
  if (!text) return;
  ShownVariable input{"input", types::basic(types::TypeKind::string), {.form = Form::copy}};
  const data::Datum value = data::Datum::of_text(std::string_view(*text));
  input.kept.glimpse = data::cut_to_width(data::show(input.type, value), 100);
  data::encode(input.type, value, input.kept.value);
  for (ShownCall& call : calls_)
    if (!std::ranges::contains(call.variables, input.name, &ShownVariable::name)) call.variables.push_back(input);
}

Event Debugger::open() {
  if (calls_.empty()) return debugger_note("no cell has failed here; `:debug` followed by an expression runs it");
  if (const auto record = std::exchange(record_, std::nullopt)) add_input(*record);
  selected_ = selected_.value_or(0);
  return describe();
}

Event Debugger::move(bool is_up) {
  if (!selected_) return debugger_note("no call is shown: `:debug` opens the one that has failed");
  if (*selected_ == (is_up ? calls_.size() - 1 : 0))
    return debugger_note(is_up ? "this is the outermost call" : "this is the innermost call");
  *selected_ += is_up ? 1 : -1;
  return describe();
}

Event Debugger::describe() const {
  const ShownCall& call = calls_.at(selected_.value_or(0));
  std::string text =
      fmt::format("{}: {}\n{}", call.heading(),
                  words::escape_controls(words::trim(call.function->source->line(call.line))), variable_lines(call));
  std::vector<std::string_view> lost;
  for (const ShownVariable& each : call.variables)
    if (each.kept.glimpse.empty()) lost.push_back(each.name);
  if (!lost.empty())
    text += fmt::format("  not kept: {}{}\n", fmt::join(lost, ", "),
                        call.keeps_all ? "" : fmt::format(" ({})", keep_all_advice));
  return {.kind = Event::Kind::output, .text = std::move(text)};
}

std::string Debugger::function_name() const {
  if (!selected_) return {};
  const std::string& name = calls_[*selected_].function->name;
  return name == "<cell>" ? "cell" : name.ends_with('>') ? "lambda" : name;
}

std::vector<std::pair<std::string, const types::Type*>> Debugger::frame() const {
  std::vector<std::pair<std::string, const types::Type*>> variables;
  if (selected_)
    for (const ShownVariable& each : calls_[*selected_].variables) variables.emplace_back(each.name, each.type);
  return variables;
}

vm::HostStatus Debugger::read_variable(vm::HostCall& call) {
  const std::string name(vm::text_of(call.args[0]));
  const auto refuse = [&](std::string_view why) {
    return call.raise(ErrorKind::value_error, fmt::format("`{}` was not kept{}", name, why));
  };
  if (!selected_) return refuse(", because the session has restarted");
  const std::vector<ShownVariable>& variables = calls_[*selected_].variables;
  const auto found = std::ranges::find(variables, name, &ShownVariable::name);
  if (found == variables.end() || found->type != call.result_type || found->kept.glimpse.empty())
    return refuse(fmt::format(", because the call did not need it at that point: {}", keep_all_advice));
  if (found->kept.form == Form::global)
    if (const auto value = globals_.lend_failed_value(call.fibril, found->kept.value, found->type))
      return call.answer(*value);
  if (std::string_view bytes = found->kept.value; found->kept.form == Form::copy)
    if (const auto value = data::decode(found->type, bytes, std::size_t{1} << 30))
      return call.answer(vm::build(vm::heap_of(call.fibril), found->type, *value));
  return refuse(fmt::format(", because it has a function, a channel, a stream or a secret, or takes more than {} MiB",
                            vm::copied_variables_bytes_max >> 20));
}

}  // namespace m31::runtime
