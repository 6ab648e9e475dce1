// The native function that renders a `Code` (kernel/quoting/code.h).
#include <vector>

#include "kernel/quoting/code.h"
#include "kernel/vm/heap.h"
#include "kernel/vm/native.h"

namespace m31::words {
namespace {

constexpr std::size_t shown_value_bytes_max = 60;

// The list has the kind and then the text of each part.
vm::NativeStatus render_code(vm::NativeCall& call) {
  const vm::Slot list = call.args[0];
  std::vector<quoting::Part> parts;
  for (std::size_t i = 0; i + 1 < vm::list_count(list); i += 2) {
    const std::string_view kind = vm::text_of(vm::list_at(list, i));
    parts.push_back(
        {static_cast<quoting::Part::Kind>(kind.empty() ? ' ' : kind[0]), vm::text_of(vm::list_at(list, i + 1))});
  }
  const auto rendered = quoting::render(static_cast<quoting::Language>(call.args[1]), parts);
  if (rendered) {
    call.fuel -= static_cast<std::int64_t>(rendered->size() + parts.size());
    return vm::done(call, vm::make_string(call.heap, std::string_view(*rendered)));
  }
  const auto& [part, message, advice] = rendered.error();
  const bool is_shown = part && !part->text.empty() && part->text.size() <= shown_value_bytes_max;
  return call.raise(ErrorKind::value_error,
                    message + (is_shown ? " (found `" + std::string(part->text) + "`)" : "") + ": " + advice);
}

constexpr vm::NativeEntry code_entries[] = {{"code.render", render_code}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable code_natives;
const NativeTable code_natives = words::code_entries;
}  // namespace m31::vm
