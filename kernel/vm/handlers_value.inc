// Handlers (handlers.h): values are made, taken apart and changed.
do_make_fixed:
  f.pc = ip;
  op_make_fixed(f, code->shapes[ins.c], r + ins.b, r + ins.a);
  NEXT();
do_make_list:
  f.pc = ip;
  op_make_list(f, false, r + ins.b, ins.c, r + ins.a);
  NEXT();
do_make_list_refs:
  f.pc = ip;
  op_make_list(f, true, r + ins.b, ins.c, r + ins.a);
  NEXT();
do_list_extend:
  OWN(ins.a);
  f.pc = ip;
  op_list_extend(f, r + ins.a, r + ins.b, ins.c);
  NEXT();
do_make_map:
  f.pc = ip;
  op_make_map(f, code->types[EXTRA()], r + ins.b, ins.c, r + ins.a);
  GO(2);
do_make_range: {
  f.pc = ip;
  Slot range = make_fixed(f.heap, 2, 0);
  as<Fixed>(range)->slots[0] = r[ins.b];
  as<Fixed>(range)->slots[1] = r[ins.c];
  r[ins.a] = range;
  NEXT();
}
do_make_closure:
  f.pc = ip;
  op_make_closure(f, code->callees[ins.c], r + ins.b, r + ins.a);
  NEXT();
do_box:
  f.pc = ip;
  op_box(f, code->types[ins.c], r + ins.b, r + ins.a);
  NEXT();
do_concat:
  f.pc = ip;
  if (!op_concat(f, r + ins.b, ins.c, r + ins.a)) goto out_of_fuel;
  PAY();
  NEXT();

do_field:
  r[ins.a] = as<Fixed>(r[ins.b])->slots[ins.c];
  NEXT();
do_variant_tag:
  r[ins.a] = field_slot(r[ins.b], 0);
  NEXT();
do_variant_field:
  r[ins.a] = field_slot(r[ins.b], ins.c);
  NEXT();
do_set_field:
  OWN(ins.a);
  as<Fixed>(r[ins.a])->slots[ins.b] = r[ins.c];
  NEXT();
do_own_field:
  OWN(ins.b);
  f.pc = ip;
  op_own_field(f, r + ins.b, ins.c, r + ins.a);
  PAY();
  NEXT();
do_list_get: {
  const List* list = as<List>(r[ins.b]);
  std::int64_t at = s(r[ins.c]);
  if (at < 0) at += s(list->count);
  if (static_cast<std::uint64_t>(at) >= list->count) [[unlikely]]
    RAISE(raise_index(f, r[ins.b], r[ins.c]));
  r[ins.a] = list->slots()[at];
  NEXT();
}
do_list_field: {
  const List* list = as<List>(r[ins.b]);
  std::int64_t at = s(r[ins.c]);
  if (at < 0) at += s(list->count);
  if (static_cast<std::uint64_t>(at) >= list->count) [[unlikely]]
    RAISE(raise_index(f, r[ins.b], r[ins.c]));
  r[ins.a] = as<Fixed>(list->slots()[at])->slots[EXTRA()];
  GO(2);
}
do_list_set: {
  OWN(ins.a);
  const List* list = as<List>(r[ins.a]);
  std::int64_t at = s(r[ins.b]);
  if (at < 0) at += s(list->count);
  if (static_cast<std::uint64_t>(at) >= list->count) [[unlikely]]
    RAISE(raise_index(f, r[ins.a], r[ins.b]));
  list->slots()[at] = r[ins.c];
  NEXT();
}
do_own_item:
  OWN(ins.b);
  f.pc = ip;
  if (!op_own_item(f, r + ins.b, r[ins.c], r + ins.a)) goto raised;
  PAY();
  NEXT();
do_list_len:
  r[ins.a] = as<List>(r[ins.b])->count;
  NEXT();
do_list_slice:
  f.pc = ip;
  if (!op_list_slice(f, code->types[ins.c], r + ins.b, r + ins.a)) goto raised;
  PAY();
  NEXT();
do_list_append: {
  List* list = as<List>(r[ins.a]);
  if (list->shared()) [[unlikely]] {
    f.pc = ip;
    Slot owned = own(f.heap, r[ins.a]);
    r[ins.a] = owned;
    list = as<List>(owned);
    PAY();
  }
  if (list->room() > 0) [[likely]] {
    list->slots()[list->count++] = r[ins.b];
    NEXT();
  }
  f.pc = ip;
  op_list_append(f, r + ins.a, r[ins.b]);
  PAY();
  NEXT();
}
do_map_get:
  f.pc = ip;
  if (!op_map_get(f, code->types[EXTRA()], r[ins.b], r[ins.c], r + ins.a)) goto raised;
  PAY();
  GO(2);
do_map_has:
  f.pc = ip;
  r[ins.a] = map_find(r[ins.b], code->types[EXTRA()], r[ins.c]) != nullptr;
  PAY();
  GO(2);
do_map_find:
  f.pc = ip;
  if (const MapEntry* entry = map_find(r[ins.b], code->types[EXTRA()], r[ins.c])) {
    r[ins.a] = entry->value;
    PAY();
    GO(3);
  }
  GO(2);
do_map_set:
  OWN(ins.a);
  f.pc = ip;
  op_map_set(f, code->types[EXTRA()], r + ins.a, r[ins.b], r[ins.c]);
  PAY();
  GO(2);
do_own_entry:
  OWN(ins.b);
  f.pc = ip;
  if (!op_own_entry(f, code->types[EXTRA()], r + ins.b, r[ins.c], r + ins.a)) goto raised;
  PAY();
  GO(2);
do_unbox:
  r[ins.a] = as<Box>(r[ins.b])->value;
  NEXT();
do_cast:
  f.pc = ip;
  if (!op_cast(f, code->types[ins.c], r + ins.b, r + ins.a)) goto raised;
  PAY();
  NEXT();

do_guard_type:
  GUARD(holds(r[ins.a], code->types[ins.b]));
do_guard_tag:
  GUARD(field_slot(r[ins.a], 0) == ins.b);
do_guard_set:
  GUARD(r[ins.a] != 0);
