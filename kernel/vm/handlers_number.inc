// Handlers (handlers.h): moves, constants, globals, arithmetic and comparison.
do_move:
  r[ins.a] = r[ins.b];
  NEXT();
do_share:
  share(r[ins.a]);
  NEXT();
do_move_share: {
  Slot value = r[ins.b];
  share(value);
  r[ins.a] = value;
  NEXT();
}
do_own:
  OWN(ins.a);
  NEXT();
do_load_int:
  r[ins.a] = static_cast<Slot>(wide(ins));
  NEXT();
do_load_const:
  r[ins.a] = code->constants[static_cast<std::size_t>(wide(ins))];
  NEXT();
do_load_string:
  r[ins.a] = reinterpret_cast<Slot>(code->string_objects[static_cast<std::size_t>(wide(ins))]);
  NEXT();
do_get_global: {
  const auto index = static_cast<std::size_t>(wide(ins));
  const Global* global = readable_global(f, *code, index);
  if (!global) [[unlikely]] RAISE(raise_unreadable_global(f, *code, index));
  r[ins.a] = global->value;
  NEXT();
}
do_has_global:
  r[ins.a] = find_global(f, code->symbols[static_cast<std::size_t>(wide(ins))]) != nullptr;
  NEXT();
do_set_global: {
  std::uint32_t symbol = code->symbols[static_cast<std::size_t>(wide(ins))];
  if (Global* global = find_global(f, symbol)) [[likely]] {
    global->type = code->types[EXTRA()];
    global->value = r[ins.a];
  } else {
    put_global(f, symbol, code->types[EXTRA()], r[ins.a]);
  }
  GO(2);
}

#define ARITH(name, builtin, sign)                                             \
  do_##name : {                                                                \
    std::int64_t result;                                                       \
    if (builtin(s(r[ins.b]), s(r[ins.c]), &result)) [[unlikely]]               \
      RAISE(raise_overflow(f, sign, r[ins.b], r[ins.c]));                      \
    r[ins.a] = static_cast<Slot>(result);                                      \
    NEXT();                                                                    \
  }
  ARITH(add, __builtin_add_overflow, "+")
  ARITH(sub, __builtin_sub_overflow, "-")
  ARITH(mul, __builtin_mul_overflow, "*")
#undef ARITH
do_add_imm: {
  std::int64_t result;
  if (__builtin_add_overflow(s(r[ins.b]), imm(ins.c), &result)) [[unlikely]]
    RAISE(raise_overflow(f, imm(ins.c) < 0 ? "-" : "+", r[ins.b], static_cast<Slot>(std::abs(imm(ins.c)))));
  r[ins.a] = static_cast<Slot>(result);
  NEXT();
}
do_mul_imm: {
  std::int64_t result;
  if (__builtin_mul_overflow(s(r[ins.b]), imm(ins.c), &result)) [[unlikely]]
    RAISE(raise_overflow(f, "*", r[ins.b], static_cast<Slot>(imm(ins.c))));
  r[ins.a] = static_cast<Slot>(result);
  NEXT();
}
do_floordiv:
  f.pc = ip;
  if (!op_floordiv(f, r[ins.b], r[ins.c], r + ins.a)) goto raised;
  NEXT();
do_floordiv_imm: {
  std::int64_t a = s(r[ins.b]), b = imm(ins.c);
  if ((a >> 32) == 0) [[likely]] {
    r[ins.a] = static_cast<std::uint32_t>(a) / static_cast<std::uint32_t>(b);
    NEXT();
  }
  std::int64_t quotient = a / b;
  r[ins.a] = static_cast<Slot>(a < 0 && quotient * b != a ? quotient - 1 : quotient);
  NEXT();
}
do_mod: {
  std::int64_t a = s(r[ins.b]), b = s(r[ins.c]);
  if (b > 0) [[likely]] {
    std::int64_t rest = (a | b) >> 32 == 0 ? static_cast<std::int64_t>(static_cast<std::uint32_t>(a) % static_cast<std::uint32_t>(b)) : a % b;
    r[ins.a] = static_cast<Slot>(rest < 0 ? rest + b : rest);
    NEXT();
  }
  f.pc = ip;
  if (!op_mod(f, r[ins.b], r[ins.c], r + ins.a)) goto raised;
  NEXT();
}
do_mod_imm:
  r[ins.a] = static_cast<Slot>(mod_positive(s(r[ins.b]), imm(ins.c)));
  NEXT();
do_pow:
  f.pc = ip;
  if (!op_pow(f, r[ins.b], r[ins.c], r + ins.a)) goto raised;
  NEXT();
do_neg: {
  std::int64_t result;
  if (__builtin_sub_overflow(std::int64_t{0}, s(r[ins.b]), &result)) [[unlikely]]
    RAISE(raise_overflow(f, "-", 0, r[ins.b]));
  r[ins.a] = static_cast<Slot>(result);
  NEXT();
}
#define WORD(name, expression) \
  do_##name : {                \
    r[ins.a] = (expression);   \
    NEXT();                    \
  }
  WORD(wrap_add, r[ins.b] + r[ins.c])
  WORD(wrap_sub, r[ins.b] - r[ins.c])
  WORD(wrap_mul, r[ins.b] * r[ins.c])
  WORD(bit_and, r[ins.b] & r[ins.c])
  WORD(bit_or, r[ins.b] | r[ins.c])
  WORD(bit_xor, r[ins.b] ^ r[ins.c])
  WORD(bit_not, ~r[ins.b])
do_shl:
  if (r[ins.c] > 63) [[unlikely]]
    RAISE(raise_shift(f, r[ins.c]));
  r[ins.a] = r[ins.b] << r[ins.c];
  NEXT();
do_shr:
  if (r[ins.c] > 63) [[unlikely]]
    RAISE(raise_shift(f, r[ins.c]));
  r[ins.a] = static_cast<Slot>(s(r[ins.b]) >> r[ins.c]);
  NEXT();
  WORD(eq, r[ins.b] == r[ins.c])
  WORD(ne, r[ins.b] != r[ins.c])
  WORD(lt, s(r[ins.b]) < s(r[ins.c]))
  WORD(le, s(r[ins.b]) <= s(r[ins.c]))
  WORD(float_add, slot_of_float(d(r[ins.b]) + d(r[ins.c])))
  WORD(float_sub, slot_of_float(d(r[ins.b]) - d(r[ins.c])))
  WORD(float_mul, slot_of_float(d(r[ins.b]) * d(r[ins.c])))
do_float_mul_add:
  r[ins.a] = slot_of_float(d(r[ins.b]) * d(r[ins.c]) + d(r[EXTRA()]));
  GO(2);
do_float_div:
  if (d(r[ins.c]) == 0) [[unlikely]]
    RAISE(raise_error(f, ErrorKind::divide_by_zero, fmt::format("{} / 0.0", d(r[ins.b]))));
  r[ins.a] = slot_of_float(d(r[ins.b]) / d(r[ins.c]));
  NEXT();
do_float_floordiv:
  f.pc = ip;
  if (!op_float_floordiv(f, r[ins.b], r[ins.c], r + ins.a)) goto raised;
  NEXT();
do_float_mod:
  f.pc = ip;
  if (!op_float_mod(f, r[ins.b], r[ins.c], r + ins.a)) goto raised;
  NEXT();
  WORD(float_pow, slot_of_float(std::pow(d(r[ins.b]), d(r[ins.c]))))
  WORD(float_neg, slot_of_float(-d(r[ins.b])))
  WORD(float_sqrt, slot_of_float(std::sqrt(d(r[ins.b]))))
  WORD(float_eq, d(r[ins.b]) == d(r[ins.c]))
  WORD(float_ne, d(r[ins.b]) != d(r[ins.c]))
  WORD(float_lt, d(r[ins.b]) < d(r[ins.c]))
  WORD(float_le, d(r[ins.b]) <= d(r[ins.c]))
  WORD(int_to_float, slot_of_float(static_cast<double>(s(r[ins.b]))))
  WORD(not_, r[ins.b] ^ 1)

#define BY_TYPE(name, expression)                     \
  do_##name : {                                       \
    const types::Type* type = code->types[EXTRA()];   \
    f.pc = ip;                                        \
    Slot a = r[ins.b], b = r[ins.c];                  \
    r[ins.a] = (expression);                          \
    PAY();                                            \
    GO(2);                                            \
  }
#define EQUALITY(name, if_equal)                                                  \
  do_##name : {                                                                   \
    const types::Type* type = code->types[EXTRA()];                               \
    f.pc = ip;                                                                    \
    const bool is_equal = equal(type, r[ins.b], r[ins.c]);                        \
    if (!is_equal && !may_be_unequal(f, type, r[ins.b], r[ins.c])) goto raised;   \
    r[ins.a] = is_equal == (if_equal);                                            \
    PAY();                                                                        \
    GO(2);                                                                        \
  }
  EQUALITY(equal, true)
  EQUALITY(not_equal, false)
#undef EQUALITY
  BY_TYPE(less, compare(type, a, b) < 0)
  BY_TYPE(less_equal, compare(type, a, b) <= 0)
#undef BY_TYPE
do_text_eq: {
  const std::string_view a = text_of(r[ins.b]), b = text_of(r[ins.c]);
  const bool is_same = a.size() == b.size() && (a.data() == b.data() || a == b);
  if (a.size() == b.size()) fuel -= static_cast<std::int64_t>(a.size() / 16);
  r[ins.a] = is_same;
  NEXT();
}
  WORD(is_none, r[ins.b] == 0)
  WORD(is_type, holds(r[ins.b], code->types[ins.c]))
