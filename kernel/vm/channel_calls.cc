#include "kernel/vm/channel_calls.h"

#include <algorithm>

#include "kernel/code/call_site.h"
#include "kernel/vm/layout.h"

namespace m31::vm {
namespace {

ChannelCall::Kind kind_of_channel_call(code::Op op) {
  using enum ChannelCall::Kind;
  switch (op) {
    case code::Op::channel:
      return make;
    case code::Op::send:
      return send;
    case code::Op::receive:
    case code::Op::receive_each:
      return receive;
    case code::Op::close:
      return close;
    case code::Op::select:
      return select;
    case code::Op::spawn:
      return spawn;
    default:
      return none;
  }
}

}  // namespace

ChannelCall ChannelCall::of(Fibril& fibril) {
  if (fibril.state != State::runnable && fibril.state != State::blocked) return {};
  const Kind kind = kind_of_channel_call(static_cast<code::Op>(fibril.pc->op));
  if (kind == Kind::none) return {};
  return {
      kind, fibril.code, fibril.pc->b, {fibril.base + fibril.pc->a, fibril.code->call_sites[fibril.pc->b].arg_count}};
}

std::vector<HostObject*> ChannelCall::ends() const {
  if (kind == Kind::send || kind == Kind::receive) return {as<Handle>(args[0])->object};
  std::vector<HostObject*> all;
  for (std::size_t i = 0; kind == Kind::select && i < args.size(); i += 3)
    if (static_cast<SelectArmKind>(args[i]) != SelectArmKind::after) all.push_back(as<Handle>(args[i + 1])->object);
  return all;
}

void ChannelCall::shorten_timeouts(std::uint64_t by_ns) const {
  for (std::size_t i = 0; kind == Kind::select && i < args.size(); i += 3)
    if (static_cast<SelectArmKind>(args[i]) == SelectArmKind::after && static_cast<std::int64_t>(args[i + 1]) > 0)
      args[i + 1] -= std::min(args[i + 1], by_ns);
}

}  // namespace m31::vm
