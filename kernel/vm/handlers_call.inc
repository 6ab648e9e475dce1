// Handlers (handlers.h): calls, returns, native words, the host. Every call spends fuel before its frame is made.
do_call:
  if (--fuel < 0) [[unlikely]]
    goto out_of_fuel;
  if (!enter_frame(f, code->callees[ins.b], ins.a, ip, code, r)) [[unlikely]]
    goto raised;
  DISPATCH();
do_call_closure: {
  const Closure* closure = as<Closure>(r[ins.b]);
  const auto* callee = static_cast<const FnCode*>(closure->code);
  if (--fuel < 0) [[unlikely]]
    goto out_of_fuel;
  if (!enter_frame(f, callee, ins.a, ip, code, r)) [[unlikely]]
    goto raised;
  const Slot* captures = closure->captures + wide_words(callee->capture_count);
  for (std::uint32_t i = 0; i < callee->capture_count; ++i) r[callee->parameter_count + i] = captures[i];
  DISPATCH();
}
do_tail_call: {
  const FnCode* callee = code->callees[ins.b];
  if (--fuel < 0) [[unlikely]]
    goto out_of_fuel;
  Slot* window = r + ins.a;
  if (!room_for_frame(f, callee, ip, window, r)) [[unlikely]]
    goto raised;
  for (std::uint32_t i = 0; i < callee->parameter_count; ++i) r[i] = window[i];
  code = f.code = callee;
  ip = callee->instructions.data();
  DISPATCH();
}
do_ret:
  if (!leave_frame(f, r[ins.a], ip, code, r)) [[unlikely]]
    return RunStatus::done;
  DISPATCH();

do_native: {
  const FnCode::CallSite& site = code->call_sites[ins.b];
  f.pc = ip;
  if (!site.native) [[unlikely]]
    RAISE(raise_error(f, ErrorKind::not_found, fmt::format("this node has no native function {}", site.name)));
  if (fuel < 0) goto out_of_fuel;
  if (has_distant_streams && takes_distant_stream(site, r + ins.a)) [[unlikely]] {
    f.state = State::blocked;
    return RunStatus::blocked;
  }
  std::int64_t spent = std::max(fuel, native_fuel_min);
  NativeCall call{f, f.heap, r + ins.a, site.arg_count, site.types, site.result, r + ins.c, spent};
  NativeStatus status = site.native(call);
  fuel = std::min(fuel, spent);
  PAY();
  switch (status) {
    case NativeStatus::done: NEXT();
    case NativeStatus::raised: goto raised;
    case NativeStatus::again:
      if (f.wanted) {
        if (!resume_stream(f)) goto raised;
        --fuel;
        RELOAD();
        DISPATCH();
      }
      f.has_interrupted_native = true;
      fuel = std::min<std::int64_t>(fuel, -1);
      goto out_of_fuel;
    case NativeStatus::blocked: f.state = State::blocked; return RunStatus::blocked;
  }
  __builtin_unreachable();
}
do_host:
do_channel:
do_send:
do_receive:
do_receive_each:
do_close:
do_spawn:
do_parent:
do_select: {
  f.pc = ip;
  switch (call_host(f, host, static_cast<Op>(ins.op), code->call_sites[ins.b])) {
    case HostStatus::done:
      fuel -= static_cast<Op>(ins.op) == Op::spawn ? spawn_fuel : host_fuel;
      PAY();
      r = f.base;
      GO(static_cast<Op>(ins.op) == Op::receive_each ? 2 : 1);
    case HostStatus::raised:
      if (static_cast<Op>(ins.op) == Op::receive_each && is_error_kind(f.error, ErrorKind::ended)) {
        f.error = 0;
        NEXT();
      }
      goto raised;
    case HostStatus::blocked: f.state = State::blocked; return RunStatus::blocked;
  }
  __builtin_unreachable();
}
do_make_stream: {
  f.pc = ip;
  const Slot stream = make_lazy_stream(f, ip + imm(ins.c));
  r[ins.a] = stream;
  NEXT();
}
do_give:
  f.pc = ip;
  give_item(f, r[ins.a]);
  RELOAD();
  DISPATCH();
do_end_stream:
  end_stream(f);
  RELOAD();
  DISPATCH();
do_raise:
  f.pc = ip;
  f.error = r[ins.a];
  goto raised;
