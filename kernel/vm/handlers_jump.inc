// Handlers (handlers.h): jumps, comparisons that jump, and the steps of loops. A jump backwards spends fuel.
do_jump:
  GO(wide(ins));
do_jump_loop:
  if (--fuel < 0) [[unlikely]]
    goto out_of_fuel;
  GO(wide(ins));
do_switch_text:
  GO(distance_of(*code, code->switches[ins.b], text_of(r[ins.a])));
#define JUMP_WIDE(name, condition)        \
  do_##name : {                           \
    if (condition) GO(wide(ins));         \
    NEXT();                               \
  }                                       \
  do_##name##_loop : {                    \
    if (condition) {                      \
      if (--fuel < 0) [[unlikely]]        \
        goto out_of_fuel;                 \
      GO(wide(ins));                      \
    }                                     \
    NEXT();                               \
  }
  JUMP_WIDE(jump_true, r[ins.a])
  JUMP_WIDE(jump_false, !r[ins.a])
#define JUMP(name, condition)             \
  do_##name : {                           \
    if (condition) GO(imm(ins.c));        \
    NEXT();                               \
  }                                       \
  do_##name##_loop : {                    \
    if (condition) {                      \
      if (--fuel < 0) [[unlikely]]        \
        goto out_of_fuel;                 \
      GO(imm(ins.c));                     \
    }                                     \
    NEXT();                               \
  }
  JUMP(jump_eq, r[ins.a] == r[ins.b])
  JUMP(jump_ne, r[ins.a] != r[ins.b])
  JUMP(jump_lt, s(r[ins.a]) < s(r[ins.b]))
  JUMP(jump_le, s(r[ins.a]) <= s(r[ins.b]))
  JUMP(jump_eq_imm, s(r[ins.a]) == imm(ins.b))
  JUMP(jump_ne_imm, s(r[ins.a]) != imm(ins.b))
  JUMP(jump_lt_imm, s(r[ins.a]) < imm(ins.b))
  JUMP(jump_le_imm, s(r[ins.a]) <= imm(ins.b))
  JUMP(jump_gt_imm, s(r[ins.a]) > imm(ins.b))
  JUMP(jump_ge_imm, s(r[ins.a]) >= imm(ins.b))
  JUMP(jump_float_eq, d(r[ins.a]) == d(r[ins.b]))
  JUMP(jump_float_ne, d(r[ins.a]) != d(r[ins.b]))
  JUMP(jump_float_lt, d(r[ins.a]) < d(r[ins.b]))
  JUMP(jump_float_le, d(r[ins.a]) <= d(r[ins.b]))
  JUMP(jump_float_nlt, !(d(r[ins.a]) < d(r[ins.b])))
  JUMP(jump_float_nle, !(d(r[ins.a]) <= d(r[ins.b])))
  JUMP(jump_is_type, holds(r[ins.a], code->types[ins.b]))
  JUMP(jump_not_type, !holds(r[ins.a], code->types[ins.b]))
#undef JUMP
#define JUMP_MOD(name, compared)                                    \
  do_##name : {                                                     \
    if (mod_positive(s(r[ins.a]), imm(ins.b)) compared wide(ip[1])) \
      GO(imm(ins.c));                                               \
    GO(2);                                                          \
  }                                                                 \
  do_##name##_loop : {                                              \
    if (mod_positive(s(r[ins.a]), imm(ins.b)) compared wide(ip[1])) { \
      if (--fuel < 0) [[unlikely]]                                  \
        goto out_of_fuel;                                           \
      GO(imm(ins.c));                                               \
    }                                                               \
    GO(2);                                                          \
  }
  JUMP_MOD(jump_mod_eq, ==)
  JUMP_MOD(jump_mod_ne, !=)
#undef JUMP_MOD
#undef JUMP_WIDE

do_range_next: {
  std::int64_t at = s(r[ins.a]);
  if (at < s(r[ins.a + 1])) {
    if (--fuel < 0) [[unlikely]]
      goto out_of_fuel;
    r[ins.b] = static_cast<Slot>(at);
    r[ins.a] = static_cast<Slot>(at + 1);
    GO(imm(ins.c));
  }
  NEXT();
}
do_list_next: {
  const List* list = as<List>(r[ins.a]);
  Slot at = r[ins.a + 1];
  if (at < list->count) {
    if (--fuel < 0) [[unlikely]]
      goto out_of_fuel;
    r[ins.b] = list->slots()[at];
    r[ins.a + 1] = at + 1;
    GO(imm(ins.c));
  }
  NEXT();
}
do_map_next: {
  std::span<MapEntry> entries = entries_of(r[ins.a]);
  Slot at = r[ins.a + 1];
  while (at < entries.size() && entries[at].hash == 0) ++at;
  if (at < entries.size()) {
    if (--fuel < 0) [[unlikely]]
      goto out_of_fuel;
    r[ins.b] = entries[at].key;
    if (std::uint32_t value = EXTRA()) r[value - 1] = entries[at].value;
    r[ins.a + 1] = at + 1;
    GO(imm(ins.c));
  }
  GO(2);
}
