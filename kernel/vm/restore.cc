// Reads what serialise.cc wrote, from bytes that may be hostile: everything is read and checked for counts, indices and
// kinds before a fibril is made. That fibril can be collected and destroyed. Whether its values have the types that its code
// expects, so that it can also run, is checked by verify.h.
#include <algorithm>

#include "kernel/base/cancel.h"
#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/code/symbols.h"
#include "kernel/data/moment.h"
#include "kernel/data/varint.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/object_walk.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/saved_state.h"
#include "kernel/vm/serial_form.h"

namespace m31::vm {
namespace {


struct ReadObject {
  SerialKind kind;
  bool shared = false;
  bool refs = false, ref_values = false;      // list; map
  std::vector<std::uint64_t> pointer_map;     // fixed
  bool wide = false;
  std::uint32_t trace_number = 0;             // box
  std::vector<std::uint64_t> slots;           // map: hash, key, value
  std::uint64_t number = 0, word = 0;         // type, code, handle; is bytes; the form of a list
  std::string_view text;
  std::size_t offset = 0, more = 0, index = 0;   // in the heap: the object, its array or entries, a map's index
};

struct ReadGlobal {
  std::string_view name;
  const types::Type* type;
  std::uint64_t slot;
};

struct ReadFrame {
  const code::FnCode* code;
  std::uint32_t pc;
  std::vector<std::uint64_t> registers;
};

class Reader {
 public:
  Reader(std::string_view bytes, FindCode find_code, void* context, const std::vector<HostObject*>& handles, types::Writer writer)
      : bytes_(bytes), find_code_(find_code), context_(context), handles_(handles), writer_(writer) {}

  void accept_streams() { accepts_streams_ = true; }
  void find_variables_with(FindVariable find) { find_variable_ = std::move(find); }
  std::expected<Fibril*, std::string> restore(const Limits& limits);

 private:
  bool read();
  Fibril* make(const Limits& limits);
  bool fail(std::string_view what) {
    if (problem_.empty()) problem_ = what;
    return false;
  }
  bool number(std::uint64_t& value) { return data::read_varint(bytes_, value) || fail("the data is truncated"); }
  bool number_below(std::uint64_t& value, std::uint64_t end) {
    return number(value) && (value < end || fail("a number out of range"));
  }
  bool flag(bool& value) {
    std::uint64_t n;
    if (!number_below(n, 2)) return false;
    value = n;
    return true;
  }
  // How many items follow: each takes a byte at least.
  bool count(std::uint64_t& value) { return number_below(value, bytes_.size() + 1); }
  bool slots(std::vector<std::uint64_t>& to, std::uint64_t n) {
    to.resize(n);
    for (std::uint64_t& slot : to)
      if (!number(slot)) return false;
    return true;
  }
  bool read_types();
  bool read_codes();
  bool read_object(ReadObject& o);
  bool read_frames();
  bool read_trace();
  bool has_ended() const { return state_ >= static_cast<std::uint64_t>(State::done); }
  bool check_state();
  bool check_references(const ReadObject& o);
  bool is_object(std::uint64_t n) { return n <= objects_.size() || fail("a reference to a missing object"); }
  bool has_safepoint(const code::FnCode& code, std::uint32_t pc, bool under_way) {
    std::uint32_t key = 2 * pc + under_way;
    return std::any_of(code.safepoints.begin(), code.safepoints.end(), [&](auto& point) { return point.key == key; }) ||
           fail("a code position that is not a suspension point");
  }

  // The function of a lazy stream runs above the native function that reads it, whose call has not begun then.
  bool is_call_under_way(const code::FnCode& code, std::uint64_t pc, bool has_callee) const {
    return has_callee && !(accepts_streams_ && static_cast<code::Op>(code.instructions[pc].op) == code::Op::native);
  }

  void lay_out();
  void write_frames(char* memory, Fibril& fibril);
  void write_object(char* memory, const ReadObject& o, Heap& heap);
  Slot reference(char* memory, std::uint64_t n) {
    if (n && objects_[n - 1].kind == SerialKind::saved_part) return objects_[n - 1].word;
    return n ? reinterpret_cast<Slot>(memory + objects_[n - 1].offset) : 0;
  }

  std::string_view bytes_;
  FindCode find_code_;
  void* context_;
  const std::vector<HostObject*>& handles_;
  const types::Writer writer_;
  bool accepts_streams_ = false;
  FindVariable find_variable_;
  std::string problem_;
  std::uint64_t state_ = 0, completed_ = 0, select_arm_ = 0, error_ = 0, completion_ = 0;
  bool completion_is_ref_ = false;
  std::vector<const types::Type*> types_;
  std::vector<const code::FnCode*> codes_;
  std::vector<ReadObject> objects_;
  std::vector<ReadGlobal> globals_;
  std::vector<ReadFrame> frames_;
  std::uint64_t trace_number_ = 0;
  std::vector<FrameInfo> trace_;
  std::size_t heap_bytes_ = 0;
};

bool Reader::read_types() {
  std::uint64_t n;
  if (!count(n)) return false;
  for (std::uint64_t i = 0; i < n; ++i) {
    std::string_view encoded;
    if (!data::read_sized(bytes_, encoded)) return fail("the data is truncated");
    auto type = types::decode_type(encoded, writer_);
    if (!type) return fail(type.error());
    types_.push_back(*type);
  }
  return true;
}

bool Reader::read_codes() {
  std::uint64_t n;
  if (!count(n)) return false;
  for (std::uint64_t i = 0; i < n; ++i) {
    std::string_view identity;
    std::uint64_t hash;
    if (!data::read_sized(bytes_, identity) || !number(hash)) return fail("the data is truncated");
    const code::FnCode* code = find_code_(context_, identity, hash);
    if (!code || code->hash != hash) return fail("code that is not known here, or differs");
    codes_.push_back(code);
  }
  return true;
}

bool Reader::read_object(ReadObject& o) {
  std::uint64_t kind, n;
  if (!number_below(kind, static_cast<std::uint64_t>(accepts_streams_ ? SerialKind::saved_part : SerialKind::handle) + 1) || !flag(o.shared)) return false;
  o.kind = static_cast<SerialKind>(kind);
  switch (o.kind) {
    case SerialKind::fixed: {
      std::uint64_t words, fields;
      if (!count(words) || !slots(o.pointer_map, std::max<std::uint64_t>(words, 1)) || !count(fields)) return false;
      o.wide = words != 0;
      if (words != wide_words(static_cast<std::uint32_t>(fields)) || fields > 60'000) return fail("a record of impossible shape");
      if (!o.wide && fields < 64 && o.pointer_map[0] >> fields) return fail("a pointer map beyond the fields");
      for (std::uint64_t i = fields; o.wide && i < 64 * words; ++i)
        if (o.pointer_map[i / 64] >> (i % 64) & 1) return fail("a pointer map beyond the fields");
      return slots(o.slots, fields);
    }
    case SerialKind::box:
      if (!number_below(o.number, types_.size()) || !slots(o.slots, 1) || !number(n) || !number_below(o.word, 2 * serial_has_origin)) return false;
      o.trace_number = static_cast<std::uint32_t>(n);
      if (const types::Type* const held = types_[o.number]; o.word != 0 && held->kind != types::TypeKind::int_ && held->kind != types::TypeKind::float_ &&
          held->kind != types::TypeKind::boolean && !data::is_moment(held) && (held->kind != types::TypeKind::string || data::keeps_text(static_cast<data::CellFormat>(o.word))))
        return fail("a cell of a type that no table holds");
      if (o.word >= serial_has_origin && types_[o.number]->kind != types::TypeKind::string) return fail("an origin of a value that is not a string");
      if (o.word >= serial_has_origin || data::keeps_text(static_cast<data::CellFormat>(o.word))) {
        o.word &= ~serial_has_origin;
        o.slots.emplace_back();
        return number(o.slots.back());
      }
      return true;
    case SerialKind::closure: return number_below(o.number, codes_.size()) && slots(o.slots, codes_[o.number]->capture_count);
    case SerialKind::list:
      if (!number_below(o.number, serial_empty_table + 1)) return false;
      o.refs = o.number != 0;
      return o.number == serial_empty_table ? slots(o.slots, 1) : count(n) && slots(o.slots, n);
    case SerialKind::map: return flag(o.refs) && flag(o.ref_values) && count(n) && slots(o.slots, 3 * n);
    case SerialKind::str: return number_below(o.number, 2) && (data::read_sized(bytes_, o.text) || fail("the data is truncated"));
    case SerialKind::handle: return number_below(o.number, handles_.size()) && number(o.word);
    case SerialKind::saved_part:
      o.word = data::read_sized(bytes_, o.text) ? find_saved_part(o.text, find_variable_) : 0;
      return o.word != 0 || fail("a variable that was not restored");
    case SerialKind::lazy_handle:   // The slots are the frame, its code and its pc.
      return number_below(o.number, handles_.size()) && slots(o.slots, 3) &&
             ((o.slots[0] > 0 && o.slots[1] < codes_.size() && o.slots[2] < codes_[o.slots[1]]->instructions.size()) || fail("a malformed stream"));
  }
  return false;
}

bool Reader::check_references(const ReadObject& o) {
  for (std::size_t i = 0; i < o.slots.size(); ++i) {
    bool is_ref = false;
    switch (o.kind) {
      case SerialKind::fixed: is_ref = o.pointer_map[i / 64] >> (i % 64) & 1; break;
      case SerialKind::box: is_ref = i == 1 || types_[o.number]->is_ref; break;
      case SerialKind::closure: {
        const code::FnCode* code = codes_[o.number];
        is_ref = code->instance->locals[code->parameter_count + i].type->is_ref;
        break;
      }
      case SerialKind::list: is_ref = o.refs; break;
      case SerialKind::map:
        if (i % 3 == 0 && o.slots[i] == 0) return fail("a removed entry");
        is_ref = (i % 3 == 1 && o.refs) || (i % 3 == 2 && o.ref_values);
        break;
      case SerialKind::lazy_handle: is_ref = i == 0; break;
      case SerialKind::str:
      case SerialKind::saved_part:
      case SerialKind::handle: break;
    }
    if (is_ref && !is_object(o.slots[i])) return false;
  }
  if (o.kind != SerialKind::box || o.slots.size() == 1) return true;
  // Bytes in that place would pass for the schema of a table (table_schema.h).
  const ReadObject* const text = o.slots[1] ? &objects_[o.slots[1] - 1] : nullptr;
  return (text && text->kind == SerialKind::str && text->number == 0) || fail("a cell without its text");
}

bool Reader::read_frames() {
  std::uint64_t n;
  if (!count(n)) return false;
  if ((n == 0) != has_ended()) return fail(n == 0 ? "no frame" : "a frame after the end");
  for (std::uint64_t i = 0; i < n; ++i) {
    std::uint64_t code_number, pc, registers;
    if (!number_below(code_number, codes_.size())) return false;
    const code::FnCode* code = codes_[code_number];
    if (!number_below(pc, code->instructions.size())) return false;
    const bool under_way = is_call_under_way(*code, pc, i + 1 < n);
    if (!has_safepoint(*code, static_cast<std::uint32_t>(pc), under_way)) return false;
    if (!count(registers)) return false;
    std::uint64_t expected = code->register_count;
    if (under_way) {
      const code::Instruction& call = code->instructions[pc];
      expected = call.a - frame_header_slots;
    }
    if (registers != expected) return fail("a frame of the wrong size");
    frames_.push_back({code, static_cast<std::uint32_t>(pc), {}});
    if (!slots(frames_.back().registers, registers)) return false;
    const std::uint64_t* live = live_bitmap(*code, static_cast<std::uint32_t>(pc), under_way);
    for (std::uint64_t r = 0; live && r < registers; ++r)
      if ((live[r / 64] >> (r % 64) & 1) && !is_object(frames_.back().registers[r])) return false;
  }
  return true;
}

bool Reader::read_trace() {
  std::uint64_t n;
  if (!number(trace_number_) || !count(n)) return false;
  for (std::uint64_t i = 0; i < n; ++i) {
    std::uint64_t code, pc, flags;
    if (!number_below(code, codes_.size()) || !number_below(pc, codes_[code]->instructions.size()) || !number_below(flags, 4)) return false;
    trace_.push_back({.code = codes_[code], .pc = static_cast<std::uint32_t>(pc), .is_outermost = (flags & 1) != 0});
    if ((flags & 2) == 0) continue;
    std::string_view variables;
    if (!data::read_sized(bytes_, variables)) return fail("the data is truncated");
    trace_.back().variables = std::make_shared<const std::string>(variables);
  }
  return true;
}

// A blocked fibril stands at what it waits for.
bool Reader::check_state() {
  bool blocked = state_ == static_cast<std::uint64_t>(State::blocked);
  auto completed = static_cast<Completion>(completed_);
  if (!blocked) return completed == Completion::none || fail("a result for a fibril that is not blocked");
  const ReadFrame& top = frames_.back();
  const code::Instruction& ins = top.code->instructions[top.pc];
  auto op = static_cast<code::Op>(ins.op);
  if (op < code::Op::native || op > code::Op::select) return fail("it is blocked at an instruction that cannot block");
  const auto& site = top.code->call_sites[ins.b];
  if (completed == Completion::select && (op != code::Op::select || 3 * select_arm_ >= site.types.size()))
    return fail("an invalid `select` arm");
  if (completed == Completion::value && (op == code::Op::select || completion_is_ref_ != site.result->is_ref))
    return fail("a result of the wrong type");
  if (completed == Completion::error && error_ == 0) return fail("a raised error without a value");
  return true;
}

bool Reader::read() {
  std::uint64_t version, n;
  if (!number(version)) return false;
  if (version != serial_version) return fail("an unsupported format version");
  if (!number_below(state_, 4) || !number_below(completed_, 4) || !number_below(select_arm_, UINT32_MAX)) return false;
  if (!read_types() || !read_codes() || !count(n)) return false;
  objects_.reserve(n);
  for (; n > 0; --n) {
    if (!read_object(objects_.emplace_back())) return false;
    cancellable_work(sizeof(ReadObject) + sizeof(Slot) * objects_.back().slots.size());
  }
  for (const ReadObject& o : objects_)
    if (!check_references(o)) return false;
  if (!number(error_) || !is_object(error_) || !number(completion_) || !flag(completion_is_ref_)) return false;
  if (completion_is_ref_ && !is_object(completion_)) return false;
  if (!count(n)) return false;
  for (std::uint64_t i = 0; i < n; ++i) {
    ReadGlobal global;
    std::uint64_t type;
    if (!data::read_sized(bytes_, global.name)) return fail("the data is truncated");
    if (!number_below(type, types_.size()) || !number(global.slot)) return false;
    global.type = types_[type];
    if (global.type->is_ref && !is_object(global.slot)) return false;
    globals_.push_back(global);
  }
  if (!read_frames() || !read_trace() || !check_state()) return false;
  return bytes_.empty() || fail("unexpected data after the fibril");
}

void Reader::lay_out() {
  for (ReadObject& o : objects_) {
    o.offset = heap_bytes_;
    std::size_t own = 0;
    switch (o.kind) {
      case SerialKind::fixed: own = sizeof(Fixed) + 8 * (o.slots.size() + (o.wide ? o.pointer_map.size() : 0)); break;
      case SerialKind::box: own = sizeof(Box) + sizeof(Slot) * (o.slots.size() - 1); break;
      case SerialKind::closure: own = sizeof(Closure) + 8 * (o.slots.size() + wide_words(static_cast<std::uint32_t>(o.slots.size()))); break;
      case SerialKind::list:
        own = sizeof(List);
        if (!o.slots.empty()) o.more = sizeof(Array) + 8 * o.slots.size();
        break;
      case SerialKind::map:
        own = sizeof(Map);
        if (!o.slots.empty()) o.more = sizeof(Raw) + 8 * o.slots.size();
        if (std::size_t words = map_index_words(o.slots.size() / 3)) o.index = sizeof(Raw) + 8 * words;
        break;
      case SerialKind::str: own = o.text.size() > outside_min_bytes ? sizeof(StrExt) : sizeof(Str) + round8(o.text.size()); break;
      case SerialKind::lazy_handle:
      case SerialKind::handle: own = sizeof(Handle); break;
      case SerialKind::saved_part: break;
    }
    std::size_t more = o.more, index = o.index;
    if (more) o.more = heap_bytes_ + own;
    if (index) o.index = heap_bytes_ + own + more;
    heap_bytes_ += own + more + index;
  }
}

void Reader::write_object(char* memory, const ReadObject& o, Heap& heap) {
  auto* at = reinterpret_cast<Object*>(memory + o.offset);
  auto header = [&](ObjectKind kind, std::uint64_t flags, std::uint64_t slot_count = 0, std::uint64_t high = 0) {
    at->header = static_cast<std::uint64_t>(kind) | flags | (o.shared ? flag_shared : 0) | slot_count << 16 | high << 32;
  };
  auto slot = [&](std::size_t i, bool is_ref) { return is_ref ? reference(memory, o.slots[i]) : o.slots[i]; };
  switch (o.kind) {
    case SerialKind::fixed: {
      std::size_t words = o.wide ? o.pointer_map.size() : 0;
      header(ObjectKind::fixed, words ? flag_wide : 0, o.slots.size() + words, words ? 0 : o.pointer_map[0]);
      Slot* to = static_cast<Fixed*>(at)->slots;
      for (std::size_t w = 0; w < words; ++w) to[w] = o.pointer_map[w];
      for (std::size_t i = 0; i < o.slots.size(); ++i) to[words + i] = slot(i, o.pointer_map[i / 64] >> (i % 64) & 1);
      break;
    }
    case SerialKind::box: {
      const types::Type* type = types_[o.number];
      header(ObjectKind::box, (type->is_ref ? flag_ref_items : 0) | (o.slots.size() > 1 ? flag_wide : 0), o.word, o.trace_number);
      static_cast<Box*>(at)->type_id = type->id;
      static_cast<Box*>(at)->value = slot(0, type->is_ref);
      if (o.slots.size() > 1) kept_text_slot(static_cast<Box*>(at)) = slot(1, true);
      break;
    }
    case SerialKind::closure: {
      const code::FnCode* code = codes_[o.number];
      auto captures = static_cast<std::uint32_t>(o.slots.size());
      std::uint32_t words = wide_words(captures);
      std::vector<std::uint64_t> map(captures / 64 + 1);
      for (std::uint32_t i = 0; i < captures; ++i)
        if (code->instance->locals[code->parameter_count + i].type->is_ref) map[i / 64] |= std::uint64_t{1} << (i % 64);
      header(ObjectKind::closure, words ? flag_wide : 0, captures + words, words ? 0 : map[0]);
      auto* closure = static_cast<Closure*>(at);
      closure->code = code;
      for (std::uint32_t w = 0; w < words; ++w) closure->captures[w] = map[w];
      for (std::uint32_t i = 0; i < captures; ++i) closure->captures[words + i] = slot(i, map[i / 64] >> (i % 64) & 1);
      break;
    }
    case SerialKind::list: {
      header(ObjectKind::list, o.refs ? flag_ref_items : 0);
      auto* list = static_cast<List*>(at);
      list->count = o.number == serial_empty_table ? 0 : o.slots.size();
      list->items = o.more ? reinterpret_cast<Slot>(memory + o.more) : 0;
      if (!o.more) break;
      auto* array = as<Array>(list->items);
      array->header = static_cast<std::uint64_t>(ObjectKind::array) | (o.refs ? flag_ref_items : 0) | std::uint64_t{o.slots.size()} << 32;
      for (std::size_t i = 0; i < o.slots.size(); ++i) array->slots[i] = slot(i, o.refs);
      break;
    }
    case SerialKind::map: {
      header(ObjectKind::map, (o.refs ? flag_ref_keys : 0) | (o.ref_values ? flag_ref_values : 0));
      auto* map = static_cast<Map*>(at);
      map->live = map->used = o.slots.size() / 3;
      map->entries = o.more ? reinterpret_cast<Slot>(memory + o.more) : 0;
      map->index = 0;
      if (!o.more) break;
      auto* raw = as<Raw>(map->entries);
      raw->header = static_cast<std::uint64_t>(ObjectKind::raw) | std::uint64_t{o.slots.size()} << 32;
      for (std::size_t i = 0; i < o.slots.size(); ++i)
        raw->words[i] = slot(i, (i % 3 == 1 && o.refs) || (i % 3 == 2 && o.ref_values));
      for (std::size_t i = 1; o.refs && i < o.slots.size(); i += 3) {
        const ReadObject* const key = o.slots[i] ? &objects_[o.slots[i] - 1] : nullptr;
        if (key && (key->kind == SerialKind::saved_part || (key->kind == SerialKind::box && has_text_form(types_[key->number]))))
          map->header |= flag_text_form_keys;
      }
      if (o.index) {
        auto* index = reinterpret_cast<Raw*>(memory + o.index);
        index->header = static_cast<std::uint64_t>(ObjectKind::raw) | std::uint64_t{map_index_words(map->live)} << 32;
        map->index = reinterpret_cast<Slot>(index);
        fill_map_index(map);
      }
      break;
    }
    case SerialKind::str: {
      bool ascii = std::all_of(o.text.begin(), o.text.end(), [](char c) { return !(c & 0x80); });
      std::uint64_t flags = (o.number ? flag_is_bytes : 0) | (ascii ? flag_ascii : 0);
      if (o.text.size() > outside_min_bytes) {
        header(ObjectKind::str_ext, flags);
        auto* ext = static_cast<StrExt*>(at);
        ext->buffer = data::Buffer::copy(o.text);
        ext->bytes = ext->buffer->bytes;
        ext->length_bytes = o.text.size();
        ext->code_points = ext->offsets = 0;
        note_outside(heap, ext, o.text.size());
      } else {
        header(ObjectKind::str, flags, 0, o.text.size());
        if (!o.text.empty()) std::memcpy(static_cast<Str*>(at)->bytes, o.text.data(), o.text.size());
      }
      break;
    }
    case SerialKind::saved_part: break;
    case SerialKind::lazy_handle:
    case SerialKind::handle: {
      header(ObjectKind::handle, o.slots.empty() ? 0 : flag_ref_items);
      auto* handle = static_cast<Handle*>(at);
      handle->object = handles_[o.number];
      handle->object->retain();
      handle->word = o.slots.empty() ? o.word : slot(0, true);
      note_outside(heap, handle, 64);
      break;
    }
  }
}

void Reader::write_frames(char* memory, Fibril& fibril) {
  Slot* base = fibril.base;
  for (std::size_t i = 0; i < frames_.size(); ++i) {
    const ReadFrame& frame = frames_[i];
    bool under_way = is_call_under_way(*frame.code, frame.pc, i + 1 < frames_.size());
    if (i > 0) {
      const ReadFrame& caller = frames_[i - 1];
      const code::Instruction* call = caller.code->instructions.data() + caller.pc;
      base += accepts_streams_ ? distance_to_callee(*caller.code, *call) : call->a;
      base[-2] = reinterpret_cast<Slot>(caller.code);
      base[-1] = reinterpret_cast<Slot>(call + 1);
    }
    const std::uint64_t* live = live_bitmap(*frame.code, frame.pc, under_way);
    for (std::size_t r = 0; r < frame.registers.size(); ++r) {
      bool is_ref = live && (live[r / 64] >> (r % 64) & 1);
      base[r] = is_ref ? reference(memory, frame.registers[r]) : frame.registers[r];
    }
  }
  fibril.base = base;
  fibril.code = frames_.back().code;
  fibril.pc = fibril.code->instructions.data() + frames_.back().pc;
}

Fibril* Reader::make(const Limits& limits) {
  const CancelScope whole(nullptr);
  lay_out();
  std::size_t stack_slots = frame_header_slots;
  for (const ReadFrame& frame : frames_) stack_slots += frame.registers.size() + frame_header_slots;
  if (stack_slots * 8 > limits.stack_bytes_max || heap_bytes_ > limits.heap_bytes_max) {
    fail("larger than the limits allow");
    return nullptr;
  }
  static const code::FnCode no_code;
  std::unique_ptr<Fibril, void (*)(Fibril*)> fibril(make_fibril(has_ended() ? &no_code : frames_[0].code, limits), destroy);
  fibril->code = nullptr;                     // until it has its frames
  Heap& heap = fibril->heap;
  make_room(heap, heap_bytes_);
  char* memory = heap.bump;
  heap.bump += heap_bytes_;
  char* limit = heap.limit;
  for (const ReadObject& o : objects_) write_object(memory, o, heap);
  heap.limit = std::max(limit, heap.bump);
  if (accepts_streams_)
    for (const ReadObject& o : objects_)
      if (o.kind == SerialKind::lazy_handle)
        set_resting_place(reference(memory, o.slots[0]), {codes_[o.slots[1]], static_cast<std::uint32_t>(o.slots[2])});

  if (!has_ended()) {
    // A frame below the innermost may need more registers than it has now.
    std::uint32_t registers_max = 0;
    for (const ReadFrame& frame : frames_) registers_max = std::max(registers_max, frame.code->register_count);
    const auto more_slots = static_cast<std::uint32_t>(stack_slots + registers_max);
    if (fibril->base + more_slots > fibril->stack_end && !grow_stack(*fibril, fibril->base, more_slots)) {
      fail("larger than the limits allow");
      return nullptr;
    }
    write_frames(memory, *fibril);
  }
  if (!trace_.empty()) {
    fibril->rare_parts().trace = std::move(trace_);
    fibril->rare->trace_number = static_cast<std::uint32_t>(trace_number_);
  }
  fibril->error = reference(memory, error_);
  fibril->completion_is_ref = completion_is_ref_;
  fibril->completion = completion_is_ref_ ? reference(memory, completion_) : completion_;
  fibril->state = static_cast<State>(state_);
  fibril->completed = static_cast<Completion>(completed_);
  fibril->select_arm = static_cast<std::uint32_t>(select_arm_);
  for (const ReadGlobal& global : globals_)
    put_global(*fibril, code::symbol_id(global.name), global.type,
               global.type->is_ref ? reference(memory, global.slot) : global.slot);
  return fibril.release();
}

std::expected<Fibril*, std::string> Reader::restore(const Limits& limits) {
  Fibril* const fibril = read() ? make(limits) : nullptr;
  if (!fibril) return std::unexpected("cannot restore the fibril: " + problem_);
  return fibril;
}

}  // namespace

std::expected<Fibril*, std::string> restore(std::string_view bytes, FindCode find_code, void* context,
                                            const std::vector<HostObject*>& handles, const Limits& limits, types::Writer writer) {
  return Reader(bytes, find_code, context, handles, writer).restore(limits);
}

std::expected<Fibril*, std::string> restore_saved(std::string_view bytes, FindCode find_code, void* context, const std::vector<HostObject*>& handles,
                                                  const FindVariable& find_variable) {
  Reader reader(bytes, find_code, context, handles, types::Writer::trusted);
  reader.accept_streams();
  reader.find_variables_with(find_variable);
  return reader.restore({});
}

}  // namespace m31::vm
