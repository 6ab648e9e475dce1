#include "kernel/vm/look.h"

#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/code/symbols.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

constexpr std::string_view left_out = "..";
constexpr unsigned shown_levels_max = 20;

// Writes until it is full; then it writes no more, and what follows is not looked at.
class Glimpse {
 public:
  explicit Glimpse(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  void value(const Type* type, Slot slot, unsigned level);
  std::string text;

 private:
  bool is_full() const { return text.size() >= bytes_max_; }
  // False: no room for another item, and it says so.
  bool next(std::size_t i) {
    if (i > 0) text += ", ";
    if (!is_full()) return true;
    text += left_out;
    return false;
  }
  void string(const Type* type, Slot slot);
  void fields(std::span<const std::string_view> names, std::span<const Type* const> types, Slot slot, std::uint32_t first, unsigned level);

  const std::size_t bytes_max_;
};

void Glimpse::string(const Type* type, Slot slot) {
  std::string_view whole = text_of(slot);
  std::size_t room = is_full() ? 8 : bytes_max_ - text.size();
  if (whole.size() <= room) {
    text += data::show(type, data::Datum::of_text(whole));
    return;
  }
  while (room > 0 && (static_cast<unsigned char>(whole[room]) & 0xc0) == 0x80) --room;   // between two code points
  text += data::show(type, data::Datum::of_text(whole.substr(0, room)));
  text += left_out;
}

void Glimpse::fields(std::span<const std::string_view> names, std::span<const Type* const> types, Slot slot, std::uint32_t first, unsigned level) {
  for (std::uint32_t i = 0; i < types.size() && next(i); ++i) {
    if (i < names.size()) text += std::string(names[i]) + ": ";
    value(types[i], field_slot(slot, first + i), level + 1);
  }
}

void Glimpse::value(const Type* type, Slot slot, unsigned level) {
  if (level > shown_levels_max) {
    text += left_out;
    return;
  }
  switch (type->kind) {
    case TypeKind::string:
    case TypeKind::bytes: return string(type, slot);
    case TypeKind::any:
    case TypeKind::union_: {
      if (!slot) break;
      const Box* box = as<Box>(slot);
      return value(types::by_id(static_cast<std::uint32_t>(box->type_id)), box->value, level + 1);
    }
    case TypeKind::tuple:
      text += '(';
      fields({}, type->args, slot, 0, level);
      text += type->args.size() == 1 ? ",)" : ")";
      return;
    case TypeKind::record:
      text += '{';
      fields(type->names, type->args, slot, 0, level);
      text += '}';
      return;
    case TypeKind::named: {
      const std::uint32_t tag = is_sum(type) ? static_cast<std::uint32_t>(field_slot(slot, 0)) : 0;
      const types::Constructor& constructor = type->constructors[tag];
      text += std::string(constructor.name) + "(";
      fields(constructor.fields, constructor.types, slot, is_sum(type) ? 1 : 0, level);
      text += ')';
      return;
    }
    case TypeKind::list:
      text += '[';
      for (std::size_t i = 0; i < list_count(slot) && next(i); ++i) value(type->args[0], ListItems(slot).at(i), level + 1);
      text += ']';
      return;
    case TypeKind::map: {
      if (as<Map>(slot)->live == 0) {
        text += "[:]";
        return;
      }
      text += '[';
      std::size_t i = 0;
      for (const MapEntry& entry : entries_of(slot)) {
        if (!entry.hash) continue;
        if (!next(i++)) break;
        value(type->args[0], entry.key, level + 1);
        text += ": ";
        value(type->args[1], entry.value, level + 1);
      }
      text += ']';
      return;
    }
    default: break;
  }
  text += data::show(type, read(type, slot));
}

bool has_bit(const std::uint64_t* bitmap, std::uint32_t i) { return bitmap && (bitmap[i / 64] >> (i % 64) & 1); }

// Finds the handles in one variable.
class HandleSearch {
 public:
  explicit HandleSearch(std::vector<NamedHandle>& found) : found_(found) {}

  void follow_path(const std::string& path, const Type* type, Slot slot) {
    if (!type->is_ref || !slot || steps_left_ == 0 || is_packed_list(slot)) return;
    --steps_left_;
    if (type->kind == TypeKind::list) {
      for (std::size_t i = 0; i < list_count(slot) && steps_left_ > 0 && type->args[0]->is_ref; ++i, steps_left_ -= steps_left_ > 0)
        follow_path(path + "[" + std::to_string(i) + "]", type->args[0], list_at(slot, i));
    } else if (is_pair_of_ends(type)) {   // Any other tuple may stand for the captures of a lambda.
      for (std::uint32_t i = 0; i < 2; ++i) follow_path(path + "[" + std::to_string(i) + "]", type->args[i], field_slot(slot, i));
    } else if (type->kind == TypeKind::record) {
      follow_fields(path, type->names, type->args, slot);
    } else if (type->kind == TypeKind::named && !is_sum(type)) {
      follow_fields(path, type->constructors[0].fields, type->constructors[0].types, slot);
    } else {
      search_inside(path, slot);
    }
  }

 private:
  static bool is_pair_of_ends(const Type* type) {
    return type->kind == TypeKind::tuple && type->args.size() == 2 && type->args[0]->kind == TypeKind::sender && type->args[1]->kind == TypeKind::receiver;
  }

  void follow_fields(const std::string& path, std::span<const std::string_view> names, std::span<const Type* const> types, Slot slot) {
    for (std::uint32_t i = 0; i < names.size(); ++i) follow_path(path + "." + std::string(names[i]), types[i], field_slot(slot, i));
  }

  void search_inside(const std::string& path, Slot whole) {
    for (std::vector<Slot> to_visit{whole}; !to_visit.empty();) {
      const Slot slot = to_visit.back();
      to_visit.pop_back();
      if (object(slot)->kind() == ObjectKind::handle) found_.push_back({as<Handle>(slot)->object, path, slot == whole});
      visit_slots(object(slot), [&](Slot inner) {
        if (!inner || steps_left_ == 0) return;
        --steps_left_;
        to_visit.push_back(inner);
      });
    }
  }

  std::vector<NamedHandle>& found_;
  std::size_t steps_left_ = 1000;        // This also bounds the depth of the recursion.
};

// In `out.send(r.recv())`, the variable is dead during the wait, and only a temporary holds the sender. Returns the variable that a
// register was copied from, or null.
const core::Local* origin_of(const code::FnCode& code, std::uint32_t pc, std::uint32_t reg) {
  const std::vector<core::Local>& locals = code.instance->locals;
  while (pc-- > 0) {
    const code::Instruction& step = code.instructions[pc];
    if (step.a != reg && step.c != reg) continue;
    const auto op = static_cast<code::Op>(step.op);
    if (step.a != reg || (op != code::Op::move && op != code::Op::move_share)) return nullptr;
    reg = step.b;
    if (reg < locals.size() && !locals[reg].name.empty()) return &locals[reg];
  }
  return nullptr;
}

}  // namespace

std::string glimpse(const Type* type, Slot value, std::size_t bytes_max) {
  Glimpse glimpse(bytes_max);
  if (type->is_ref && value == 0 && type->kind != TypeKind::any && type->kind != TypeKind::union_) return std::string(left_out);
  glimpse.value(type, value, 0);
  return std::move(glimpse.text);
}

std::vector<Frame> look_at_frames(const Fibril& fibril, std::size_t frames_max, std::size_t value_bytes_max) {
  std::vector<Frame> frames;
  for_each_frame(fibril, [&](Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    if (frames.size() >= frames_max) return;
    code::for_each_function_at(*code, pc, [&](const core::FnInstance& function, std::uint32_t offset) {
      frames.push_back({&function, code::line_of(function, offset), {}});
    });
    // A variable's register is its number; which of them matter, the safepoint knows.
    const std::uint64_t* references = live_bitmap(*code, pc, under_way);
    const std::uint64_t* scalars = live_bitmap(*code, pc, under_way, true);
    const std::vector<core::Local>& locals = code->instance->locals;
    const auto end = static_cast<std::uint32_t>(std::min<std::size_t>(locals.size(), code->register_count));
    for (std::uint32_t i = 0; i < end; ++i) {
      const core::Local& local = locals[i];
      if (local.name.empty() || local.name.find('@') != std::string_view::npos) continue;
      if (!has_bit(local.type->is_ref ? references : scalars, i)) continue;
      frames.back().variables.push_back({local.name, local.type, glimpse(local.type, base[i], value_bytes_max)});
    }
  });
  return frames;
}

std::string_view next_operation_of(const Fibril& fibril) {
  const bool is_next = fibril.state == State::runnable && static_cast<code::Op>(fibril.pc->op) == code::Op::host;
  return is_next ? std::string_view(fibril.code->call_sites[fibril.pc->b].name) : std::string_view();
}

std::string_view operation_of(const Fibril& fibril) {
  if (fibril.state != State::blocked || !fibril.code) return {};
  switch (static_cast<code::Op>(fibril.pc->op)) {
    case code::Op::native:
    case code::Op::host: return fibril.code->call_sites[fibril.pc->b].name;
    case code::Op::send: return "chan.send";
    case code::Op::receive:
    case code::Op::receive_each: return "chan.recv";
    case code::Op::select: return "select";
    default: return {};
  }
}

void find_frame(const Fibril& fibril, bool (*visit)(void* context, const code::FnCode& code, std::uint32_t pc), void* context) {
  bool is_found = false;
  for_each_frame(fibril, [&](Slot*, const code::FnCode* code, std::uint32_t pc, bool) { is_found = is_found || visit(context, *code, pc); });
}

std::size_t stack_depth(const Fibril& fibril) { return static_cast<std::size_t>(fibril.base - fibril.stack); }

void visit_handles(const Fibril& fibril, const std::function<void(HostObject*)>& visit) {
  for (External* each = fibril.heap.externals; each; each = each->next)
    if (each->kind() == ObjectKind::handle) visit(static_cast<Handle*>(each)->object);
}

bool replace_handles(Fibril& fibril, const std::function<HostObject*(HostObject&)>& replace) {
  for (External* each = fibril.heap.externals; each; each = each->next) {
    if (each->kind() != ObjectKind::handle) continue;
    HostObject*& held = static_cast<Handle*>(each)->object;
    HostObject* const replacement = held ? replace(*held) : nullptr;
    if (!replacement) return false;
    replacement->retain();
    std::exchange(held, replacement)->drop();
  }
  return true;
}

bool holds_handles(const Fibril& fibril) {
  bool found = false;
  visit_handles(fibril, [&](HostObject*) { found = true; });
  return found;
}

bool holds_stream(Fibril& fibril) {
  collect(fibril.heap);
  bool found = false;
  visit_handles(fibril, [&](HostObject* object) { found |= object->role() == static_cast<std::uint8_t>(HandleRole::stream); });
  return found;
}

std::vector<NamedHandle> named_handles(const Fibril& fibril) {
  std::vector<NamedHandle> found;
  const auto search = [&](std::string_view name, const Type* type, Slot value) {
    if (!name.empty() && !name.contains('@')) HandleSearch(found).follow_path(std::string(name), type, value);
  };
  std::size_t frames_left = trace_frames_max;
  for_each_frame(fibril, [&](Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    if (code->instance->is_of_library || code->instance->is_hidden || frames_left == 0) return;
    --frames_left;
    const std::uint64_t* references = live_bitmap(*code, pc, under_way);
    const std::vector<core::Local>& locals = code->instance->locals;
    for (std::uint32_t i = 0; i < code->register_count; ++i) {
      if (!has_bit(references, i) || !base[i]) continue;
      if (i < locals.size() && !locals[i].name.empty()) {
        search(locals[i].name, locals[i].type, base[i]);
      } else if (object(base[i])->kind() == ObjectKind::handle) {
        const core::Local* origin = origin_of(*code, pc, i);
        if (origin && (origin->type->kind == TypeKind::sender || origin->type->kind == TypeKind::receiver)) search(origin->name, origin->type, base[i]);
      }
    }
  });
  if (fibril.globals)
    for (const Global& global : fibril.globals->table)
      if (global.symbol) search(code::symbol_name(global.symbol), global.type, global.value);
  return found;
}

void forget_all_but(Fibril& fibril, bool (*keeps)(void* context, std::string_view symbol), void* context) {
  bool has_forgotten = fibril.code || fibril.error || fibril.completion_is_ref;
  fibril.code = nullptr;                 // of one that was interrupted: its frames
  fibril.completion = fibril.error = 0;
  fibril.completion_is_ref = false;
  if (fibril.globals)
    for (Global& global : fibril.globals->table) {
      if (!global.symbol || global.value == 0 || keeps(context, code::symbol_name(global.symbol))) continue;
      has_forgotten = has_forgotten || global.type->is_ref;
      global.type = types::basic(types::TypeKind::none);
      global.value = 0;
    }
  if (has_forgotten && holds_handles(fibril)) collect(fibril.heap);
}

}  // namespace m31::vm
