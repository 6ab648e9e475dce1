// Where secrets come from. Text from the environment, a file or the terminal goes into the secret through no fibril.
#include <algorithm>
#include <cstdlib>

#include "kernel/data/rows.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/execution/fibrils/host_secrets.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::size_t label_bytes_max = 255;

Secret::Ptr seal_text(std::string label, std::string origin, data::Text text, Sandbox* owner) {
  const types::Type* const string = types::basic(types::TypeKind::string);
  Holder holder = make_empty_holder();
  const vm::Slot value = vm::make_string(vm::heap_of(*holder), std::move(text));
  return Secret::seal(std::move(label), std::move(origin), string,
                      std::make_shared<SealedValue>(std::move(holder), string, value, owner), owner);
}

vm::HostStatus seal_value(vm::HostCall& call, std::string label) {
  FibrilRecord& fibril = record_of(call.fibril);
  const types::Type* const type = call.types[0];
  Holder holder = make_empty_holder();
  const vm::Slot value = [&] {
    const DetachedSection detached(fibril, false);
    return vm::copy_to(vm::heap_of(*holder), call.args[0], type->is_ref);
  }();
  if (has_way_out(*holder))
    return call.raise(
        ErrorKind::value_error,
        "sys.secret: a secret cannot hold a channel, a sandbox or a stream; collect a stream with `list`");
  note_bytes_behind_handle(call.fibril, vm::used_bytes(*holder));
  return return_secret(call, Secret::seal(std::move(label), "value at " + place_of(fibril), type,
                                          std::make_shared<SealedValue>(std::move(holder), type, value, fibril.sandbox),
                                          fibril.sandbox));
}

vm::HostStatus seal_variable(vm::HostCall& call, const std::string& name, std::string label) {
  const bool is_name = name.find_first_of(std::string_view("=\0", 2)) == std::string::npos;
  const auto value = is_name ? environment_variable(name) : std::nullopt;
  if (!value)
    return call.raise(ErrorKind::not_found, "sys.secretEnv: the environment variable `" +
                                                data::without_controls(name.substr(0, name.find('='))) +
                                                "` is not set: export it before the session starts");
  hide_variable(name);
  return return_secret(call, seal_text(std::move(label), std::string(variable_origin) + name,
                                       data::Text(std::string_view(*value)), record_of(call.fibril).sandbox));
}

// Asks a driver for the text with an ordinary operation, and seals its reply.
vm::HostStatus seal_reply(Processor& here, FibrilRecord& fibril, std::string_view operation, const std::string& subject,
                          std::string label, std::string origin) {
  const std::string_view driver = operation.substr(0, operation.find('.'));
  const types::Type* const string = types::basic(types::TypeKind::string);
  const auto asking = driver == "stdin" ? fibril.part->session->question_token : nullptr;
  if (asking) here.say(fibril, {.kind = Event::Kind::pause});
  const auto resume = [&here, pending = here.open_call(fibril, FibrilState::calling), label = std::move(label),
                       origin = std::move(origin)](const Reply& reply) {
    if (!reply) return here.on_reply(*pending, reply);
    FibrilRecord* const waiting = here.close_call(*pending);
    if (!waiting) return;
    here.resume_with(*waiting, [&] {
      note_bytes_behind_handle(*waiting->vm, reply->text.view().size());
      return vm::make_handle(vm::heap_of(*waiting->vm),
                             seal_text(label, origin, reply->text, waiting->sandbox).release());
    });
  };
  node_of(fibril).driver(driver)->call(
      {.operation = std::string(operation),
       .args = {data::Datum::of_text(std::string_view(subject))},
       .types = {string},
       .result_type = string,
       .sandbox = fibril.sandbox ? hold(*fibril.sandbox) : nullptr,
       .fibril = fibril.id},
      [&here, resume, asking](Reply reply) { here.deliver([resume, reply = std::move(reply)] { resume(reply); }); });
  return vm::HostStatus::blocked;
}

}  // namespace

vm::HostStatus seal_secret(Processor& here, vm::HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  const std::string_view given = vm::text_of(call.args[1]);
  const bool has_default = operation.starts_with("host.");
  if (given.size() > label_bytes_max || (given.empty() && !has_default) || data::without_controls(given) != given)
    return call.raise(ErrorKind::value_error,
                      "the label of a secret must be one line of 1 to " + std::to_string(label_bytes_max) + " bytes");
  if (operation == "secret.seal") return seal_value(call, std::string(given));
  const std::string subject(vm::text_of(call.args[0]));
  std::string label = given.empty() ? data::without_controls(subject.substr(subject.rfind('/') + 1, label_bytes_max))
                                    : std::string(given);
  if (operation == "host.secretEnv") return seal_variable(call, subject, std::move(label));
  if (operation == "host.secretFile")
    return seal_reply(here, fibril, "host.read", subject, std::move(label), "file " + subject);
  return seal_reply(here, fibril, "stdin.secret", subject, std::move(label), "answer at " + place_of(fibril));
}

}  // namespace m31::runtime
