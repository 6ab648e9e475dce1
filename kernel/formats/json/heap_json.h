// HeapJson: makes the values that a JSON parser reports in the heap of a fibril.
#pragma once

#include <charconv>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/json_events.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_probe.h"
#include "kernel/vm/value_ops.h"
#include "kernel/words/streams/native_state.h"

namespace m31::formats {

inline constexpr std::string_view json_over_memory = "reading this JSON would exceed the memory limit";

// The value of a number that is no Int and no usual Float, in a column of Floats.
inline bool read_unusual_number(std::string_view number, double& value) {
  return std::from_chars(number.data(), number.data() + number.size(), value).ec == std::errc();
}

inline const types::Type* any_type() { return types::basic(types::TypeKind::any); }

// What a type wants to know: of the items of a list, and of the entry of this name. Null: nothing, nobody will look at
// it.
inline const types::Type* asked_of_items(const types::Type* type) {
  type = without_none(type);
  if (!type) return nullptr;
  return type->kind == types::TypeKind::list ? type->args[0] : any_type();
}
inline const types::Type* asked_of_entry(const types::Type* type, std::string_view name) {
  type = without_none(type);
  if (!type) return nullptr;
  if (type->kind == types::TypeKind::map) return type->args[1];
  if (types::field_names(type).empty()) return any_type();
  const int field = types::field_index(type, name);
  return field < 0 ? nullptr : vm::field_types(type, 0)[static_cast<std::size_t>(field)];
}

// Makes the Any in a heap. Values under way stand in a list of their own there, so that the collector sees them;
// `begins` tells where in it the lists and objects begin that have not ended. `asked`: the type that will be made of
// the value, which says what has to be exact.
class HeapJson final : public data::JsonEvents {
 public:
  HeapJson(vm::Heap& heap, Slot stack, std::vector<std::size_t>& begins, const types::Type* asked = any_type())
      : heap_(heap), stack_(heap, stack), begins_(begins), is_typed_(asked != any_type()), here_(asked) {}

  bool over_memory() const { return over_; }
  Slot value() const { return vm::list_at(stack_.get(), 0); }
  Slot stack() const { return stack_.get(); }
  // The last name of the text: a number that is refused stands behind it. Empty: it has none.
  std::string_view name() const { return name_; }

  void none() override { push(0); }
  void boolean(bool value) override { push_boxed(types::TypeKind::boolean, value); }
  void integer(std::int64_t value) override { push_boxed(types::TypeKind::int_, static_cast<Slot>(value)); }
  void real(double value) override { push_boxed(types::TypeKind::float_, vm::slot_of_float(value)); }
  void long_decimal(double rounded, std::string_view digits) override {
    if (has_room())
      push(vm::make_cell(heap_, types::basic(types::TypeKind::float_), vm::slot_of_float(rounded), data::kept_text,
                         digits));
  }
  void text(std::string_view value) override {
    if (!has_room()) return;
    const Slot string = vm::make_string(heap_, value);
    push(vm::make_box(heap_, types::basic(types::TypeKind::string)->id, string, true));
  }
  bool unusual_number(std::string_view number) override {
    if (!here_) return push(0), true;
    double value = 0;
    return without_none(here_)->kind == types::TypeKind::float_ && read_unusual_number(number, value) &&
           (real(value), true);
  }
  void key(std::string_view name) override {
    name_ = name;
    if (is_typed_) here_ = asked_of_entry(around_.back(), name);
    if (has_room()) push(vm::make_string(heap_, name));
  }
  void begin_object() override {
    begins_.push_back(count());
    if (is_typed_) around_.push_back(here_);
  }
  void begin_list() override {
    begins_.push_back(count());
    if (is_typed_) around_.push_back(here_ = asked_of_items(here_));
  }
  void end_object() override {
    const std::size_t begin = begins_.back();
    begins_.pop_back();
    name_ = {};
    leave();
    if (!has_room()) return;
    vm::Root map(heap_, vm::make_map(heap_, true, true, (count() - begin) / 2));
    for (std::size_t i = begin; i + 1 < count(); i += 2) {
      const Slot key = vm::list_at(stack_.get(), i), value = vm::list_at(stack_.get(), i + 1);
      if (!vm::probe::put_in_small(map.get(), key, value))
        vm::map_set(heap_, map, types::basic(types::TypeKind::string), key, value);
    }
    drop_to(begin);
    static const types::Type* const type = types::map_of(types::basic(types::TypeKind::string), any_type());
    push(vm::make_box(heap_, type->id, map.get(), true));
  }
  void end_list() override {
    const std::size_t begin = begins_.back();
    begins_.pop_back();
    leave();
    if (!has_room()) return;
    vm::Root list(heap_, vm::make_list(heap_, true, count() - begin));
    for (std::size_t i = begin; i < count(); ++i) vm::list_append(heap_, list, vm::list_at(stack_.get(), i));
    drop_to(begin);
    static const types::Type* const type = types::list_of(any_type());
    push(vm::make_box(heap_, type->id, list.get(), true));
  }

 private:
  std::size_t count() const { return vm::list_count(stack_.get()); }
  void leave() {
    if (!is_typed_) return;
    around_.pop_back();
    if (!around_.empty()) here_ = around_.back();
  }
  bool has_room() {
    if ((++events_ & 255) == 0 && vm::room_bytes(heap_) < (std::size_t{64} << 10)) over_ = true;
    return !over_;
  }
  void push(Slot value) {
    if (over_) return;
    if (vm::List* stack = stack_.as<vm::List>(); stack->room() > 0)
      stack->slots()[stack->count++] = value;
    else
      vm::list_append(heap_, stack_, value);
  }
  void push_boxed(types::TypeKind kind, Slot value) {
    if (has_room()) push(vm::make_box(heap_, types::basic(kind)->id, value, false));
  }
  void drop_to(std::size_t begin) {
    vm::List* stack = stack_.as<vm::List>();
    for (std::size_t i = begin; i < stack->count; ++i) vm::as<vm::Array>(stack->items)->slots[i] = 0;
    stack->count = begin;
  }

  vm::Heap& heap_;
  vm::Root stack_;
  std::vector<std::size_t>& begins_;
  std::string_view name_;
  const bool is_typed_;
  const types::Type* here_;                 // what is asked of the next value; null: nothing
  std::vector<const types::Type*> around_;  // of the objects, and of the items of the lists, that have not ended
  std::size_t events_ = 0;
  bool over_ = false;
};

// The error of a text that was read as JSON into a heap, for people. `where` it begins: as for data::describe.
inline std::string json_refusal(const data::JsonError& error, std::string_view name, std::string_view text,
                                std::uint64_t line = 0, std::size_t bytes_before = 0) {
  data::JsonError named = error;
  if (!error.is_syntax && !name.empty()) named.why = "key `" + std::string(name) + "`: " + error.why;
  return data::describe(named, text, line, bytes_before);
}

}  // namespace m31::formats
