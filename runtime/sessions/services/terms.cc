#include "runtime/sessions/services/terms.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/vm/fibril.h"
#include "runtime/cluster/constellation/member_file.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/services/messages.h"

namespace m31::runtime::services {

// The first arguments are a Service[Question, Answer], `allow`, and the source code.
std::expected<Terms, Failure> Terms::of(const vm::HostCall& open) {
  auto offer = offer_of(vm::text_of(vm::field_slot(open.args[0], 0)), open.types[0]->args[0], open.types[0]->args[1]);
  if (!offer) return std::unexpected(offer.error());
  Terms terms{std::move(*offer), std::nullopt, std::string(vm::text_of(open.args[2])), record_of(open.fibril).id};
  const data::Datum allow = vm::read(open.types[1], open.args[1]);
  if (allow.kind != data::DatumKind::boxed) return terms;
  // Keys are kept, because another machine may take the name of a member that has left.
  std::vector<std::string>& keys = terms.allowed_keys.emplace();
  const MemberFile members;
  for (const data::Datum& name : allow.items[0].items) {
    const Member* const member = members.list().named(name.text.view());
    const std::optional<Key> key = member ? member->key : parse_key(name.text.view());
    if (!key)
      return std::unexpected(
          Failure{ErrorKind::not_found,
                  fmt::format("net.service: `allow` has `{}`, which is neither a member nor a key: see `m31d status`",
                              printable(name.text.view()))});
    keys.push_back(key_text(*key));
  }
  return terms;
}

std::optional<Failure> Terms::refusal_of(const Visitor& visitor) const {
  for (const Visitor::Party& party : visitor.without_login)
    if (allowed_keys ? std::ranges::count(*allowed_keys, party.key) == 0 : !party.runs_and_works)
      return Failure{ErrorKind::denied,
                     fmt::format("{0} may not call this service or relay calls to it, because it {1}: the service's "
                                 "owner can add \"{0}\" to the option `allow` of `net.service`",
                                 party.name, allowed_keys ? "is not listed" : "lacks the role run or work")};
  return std::nullopt;
}

std::string Terms::cell_that_starts_it(std::uint64_t limit_ns) const {
  if (arguments.empty()) return {};
  std::string allow;
  if (allowed_keys)
    allow =
        allowed_keys->empty() ? ", allow: []" : fmt::format(", allow: [\"{}\"]", fmt::join(*allowed_keys, "\", \""));
  // Release 0.5.0 has stored the first state as the option. It must have the type of the saved one.
  return fmt::format("_ = net.service(\"{}\", {}{}{}{})", offer.name, arguments,
                     arguments.contains(", state: ") ? ", resume: True" : "", allow,
                     limit_ns == 0 ? "" : fmt::format(", limit: {}ns", limit_ns));
}

}  // namespace m31::runtime::services
