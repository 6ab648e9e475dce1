// json: a text as an Any, and a stream of texts (mostly one a line: NDJSON) as a stream of them. One whose type is known to be a record of
// scalars is read straight into it: nothing else of the line becomes a value.
#include <array>
#include <charconv>
#include <optional>

#include "kernel/data/json_events.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_probe.h"
#include "kernel/vm/value_ops.h"
#include "kernel/words/json/json_documents.h"
#include "kernel/words/json/json_pattern.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/streams/row_shape.h"
#include "kernel/words/text/text_decoder.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

constexpr std::size_t json_bytes_max = std::size_t{256} << 20, short_json_bytes = 256 << 10;
constexpr std::string_view too_much = "the memory limit does not allow to read this JSON";

// The value of a number that is no Int and no usual Float, in a column of Floats.
bool read_unusual(std::string_view number, double& value) {
  return std::from_chars(number.data(), number.data() + number.size(), value).ec == std::errc();
}

const Type* dynamic() { return types::basic(TypeKind::any); }

// What a type wants to know: of the items of a list, and of the entry of this name. Null: nothing, nobody will look at it.
const Type* asked_of_items(const Type* type) {
  type = without_none(type);
  if (!type) return nullptr;
  return type->kind == TypeKind::list ? type->args[0] : dynamic();
}
const Type* asked_of_entry(const Type* type, std::string_view name) {
  type = without_none(type);
  if (!type) return nullptr;
  if (type->kind == TypeKind::map) return type->args[1];
  if (types::field_names(type).empty()) return dynamic();
  const int field = types::field_index(type, name);
  return field < 0 ? nullptr : vm::field_types(type, 0)[static_cast<std::size_t>(field)];
}

// Makes the Any in a heap. Values under way stand in a list of their own there, so that the collector sees them; `begins` tells where in it the
// lists and objects begin that have not ended. `asked`: the type that will be made of the value, which says what has to be exact.
class HeapJson final : public data::JsonEvents {
 public:
  HeapJson(vm::Heap& heap, Slot stack, std::vector<std::size_t>& begins, const Type* asked = dynamic())
      : heap_(heap), stack_(heap, stack), begins_(begins), is_typed_(asked != dynamic()), here_(asked) {}

  void keep_unusual_numbers() { keeps_unusual_ = true; }   // NaN and infinities become Floats, and long integers Strings.
  bool over_memory() const { return over_; }
  Slot value() const { return vm::list_at(stack_.get(), 0); }
  Slot stack() const { return stack_.get(); }
  // The last name of the text: a number that is refused stands behind it. Empty: it has none.
  std::string_view name() const { return name_; }

  void none() override { push(0); }
  void boolean(bool value) override { push_boxed(TypeKind::boolean, value); }
  void integer(std::int64_t value) override { push_boxed(TypeKind::int_, static_cast<Slot>(value)); }
  void real(double value) override { push_boxed(TypeKind::float_, vm::slot_of_float(value)); }
  void text(std::string_view value) override {
    if (!has_room()) return;
    const Slot string = vm::make_string(heap_, value);
    push(vm::make_box(heap_, types::basic(TypeKind::string)->id, string, true));
  }
  bool unusual_number(std::string_view number) override {
    if (!here_) return push(0), true;
    double value = 0;
    if (keeps_unusual_) {
      const bool is_integer = number.find_first_not_of("-0123456789") == std::string_view::npos;
      return !is_integer && read_unusual(number, value) ? real(value) : text(number), true;
    }
    return without_none(here_)->kind == TypeKind::float_ && read_unusual(number, value) && (real(value), true);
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
      if (!vm::probe::put_in_small(map.get(), key, value)) vm::map_set(heap_, map, types::basic(TypeKind::string), key, value);
    }
    drop_to(begin);
    static const Type* const type = types::map_of(types::basic(TypeKind::string), dynamic());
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
    static const Type* const type = types::list_of(dynamic());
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
    if (vm::List* stack = stack_.as<vm::List>(); stack->room() > 0) stack->slots()[stack->count++] = value;
    else vm::list_append(heap_, stack_, value);
  }
  void push_boxed(TypeKind kind, Slot value) {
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
  const Type* here_;                       // what is asked of the next value; null: nothing
  std::vector<const Type*> around_;        // of the objects, and of the items of the lists, that have not ended
  std::size_t events_ = 0;
  bool over_ = false, keeps_unusual_ = false;
};

// The error of a text that was read as JSON into a heap, for people. `where` it begins: as for data::describe.
std::string refusal(const data::JsonError& error, std::string_view name, std::string_view text, std::uint64_t line = 0, std::size_t bytes_before = 0) {
  data::JsonError named = error;
  if (!error.is_syntax && !name.empty()) named.why = "key `" + std::string(name) + "`: " + error.why;
  return data::describe(named, text, line, bytes_before);
}

struct LongJson final : NativeObject {
  explicit LongJson(std::string_view text) : parts(std::string(text)) {}
  data::JsonInParts parts;
  std::vector<std::size_t> begins;
};

NativeStatus read_long(NativeCall& call) {
  enum : std::uint32_t { argument, kept, stack, slot_count };
  if (!resumed(call)) {
    suspend_with(call, slot_count, 3);
    const Slot handle = vm::make_handle(call.heap, new LongJson(vm::text_of(first_argument(call))));
    state_slot(call, kept) = handle;
    const Slot list = vm::make_list(call.heap, true, 16);
    state_slot(call, stack) = list;
  }
  LongJson& json = *native_object<LongJson>(state_slot(call, kept));
  HeapJson events(call.heap, state_slot(call, stack), json.begins);
  for (;;) {
    vm::make_room_to_keep(call.heap, 32 * quantum_bytes, 8 * vm::text_of(state_slot(call, argument)).size());
    const auto goes_on = json.parts.read_part(events);
    if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, too_much);
    if (!goes_on) return call.raise(ErrorKind::bad_data, refusal(goes_on.error(), events.name(), vm::text_of(state_slot(call, argument))));
    if (!*goes_on) return done(call, events.value());
    if (!spent(call, quantum_bytes * 8)) continue;
    state_slot(call, stack) = events.stack();
    return NativeStatus::again;
  }
}

template <bool keeps_unusual_numbers>
NativeStatus read_at_once(NativeCall& call) {
  const std::string_view text = vm::text_of(call.args[0]);
  call.fuel -= static_cast<std::int64_t>(text.size() / 4);
  std::string copy(text);
  std::vector<std::size_t> begins;
  HeapJson events(call.heap, vm::make_list(call.heap, true, 16), begins);
  if (keeps_unusual_numbers) events.keep_unusual_numbers();
  const auto read = data::read_json(copy.data(), copy.size(), events);
  if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, too_much);
  if (!read) return call.raise(ErrorKind::bad_data, refusal(read.error(), events.name(), vm::text_of(call.args[0])));
  return done(call, events.value());
}

NativeStatus read(NativeCall& call) {
  if (resumed(call)) return read_long(call);
  if (is_encoded(vm::text_of(call.args[0]))) {
    const auto whole = whole_text(counted_text(call.args[0]), std::min(json_bytes_max, vm::room_bytes(call.heap) / 2));
    if (!whole) return call.raise(ErrorKind::bad_data, "json: " + whole.error());
    call.args[0] = vm::make_string(call.heap, whole->view());
  }
  const std::string_view text = vm::text_of(call.args[0]);
  if (text.size() > json_bytes_max || text.size() > vm::room_bytes(call.heap) / 2)
    return call.raise(ErrorKind::limit_exceeded, "a JSON text of " + std::to_string(text.size()) + " bytes is too long");
  return text.size() > short_json_bytes ? read_long(call) : read_at_once<false>(call);
}

// The cells of one object.
class RowJson final : public data::JsonEvents {
 public:
  explicit RowJson(const RowShape& shape) : shape_(shape), cells_(shape.columns().size()) {}

  void begin() {
    for (Cell& cell : cells_) cell.state = Cell::State::absent;
    level_ = 0;
    is_object_ = true;
    is_list_ = false;
    bad_ = -1;
    found_ = {};
  }
  bool is_object() const { return is_object_; }
  bool is_list() const { return is_list_; }
  // A column whose value is none of the cells that there are, and what it is.
  int bad_column() const { return bad_; }
  std::string_view found() const { return found_; }
  std::span<Cell> cells() { return cells_; }

  void none() override {
    if (Cell* cell = here()) cell->state = Cell::State::none;
  }
  void boolean(bool value) override {
    if (Cell* cell = here()) cell->state = Cell::State::boolean, cell->integer = value;
  }
  void integer(std::int64_t value) override {
    if (Cell* cell = here()) cell->state = Cell::State::integer, cell->integer = value;
  }
  void real(double value) override {
    if (Cell* cell = here()) cell->state = Cell::State::real, cell->real = value;
  }
  void text(std::string_view value) override {
    if (Cell* cell = here()) cell->state = Cell::State::text, cell->text = value;
  }
  bool unusual_number(std::string_view number) override {
    Cell* const cell = here();
    if (!cell) return true;
    if (shape_.columns()[static_cast<std::size_t>(at_)].kind == Column::Kind::real && read_unusual(number, cell->real)) {
      cell->state = Cell::State::real;
    } else {
      bad_ = at_;
      found_ = number;
    }
    return true;
  }
  void begin_object() override { open(true); }
  void begin_list() override { open(false); }
  void end_object() override { --level_; }
  void end_list() override { --level_; }
  void key(std::string_view name) override {
    if (level_ == 1) at_ = shape_.find(name);
  }

 private:
  Cell* here() {
    if (level_ == 0) is_object_ = false;
    return level_ == 1 && at_ >= 0 ? &cells_[static_cast<std::size_t>(at_)] : nullptr;
  }
  void open(bool object) {
    if (level_ == 0 && !object) {
      is_object_ = false;
      is_list_ = true;
    }
    if (level_ == 1 && at_ >= 0) {
      bad_ = at_;
      found_ = "a list or object";
    }
    ++level_;
  }

  const RowShape& shape_;
  std::vector<Cell> cells_;
  unsigned level_ = 0;
  int at_ = -1, bad_ = -1;
  std::string_view found_;
  bool is_object_ = true, is_list_ = false;
};

class JsonLines final : public RowStream {
 public:
  JsonLines(ChunkReader reader, const Type* item) : documents_(std::move(reader), !types::field_names(item).empty()), item_(item) {
    if (item->kind == TypeKind::any) return;
    auto shape = RowShape::of(item);
    bool scalar = shape.has_value();
    if (scalar)
      for (const Column& column : shape->columns()) scalar = scalar && column.kind != Column::Kind::any && column.kind != Column::Kind::moment;
    if (!scalar) return;
    shape_ = std::make_unique<RowShape>(std::move(*shape));
    row_ = std::make_unique<RowJson>(*shape_);
  }

  NativeStatus next(NativeCall& call) override {
    for (;;) {
      bool found = false;
      if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
      call.args[1] = found;
      if (!found) return done(call, 0);
      if (const auto status = row_ ? give_row(call) : give_any(call)) return *status;
    }
  }

  NativeStatus next_row(NativeCall& call, std::span<const std::string> wanted, Row& row) override {
    if (!row_) {
      const std::vector<std::string_view> names(wanted.begin(), wanted.end());
      shape_ = std::make_unique<RowShape>(*RowShape::of(types::record_of(names, std::vector<const Type*>(names.size(), types::basic(TypeKind::any)))));
      row_ = std::make_unique<RowJson>(*shape_);
      for (const std::string& name : wanted) given_from_.push_back(static_cast<std::size_t>(shape_->find(name)));
    }
    for (;;) {
      bool found = false;
      if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
      row = Row::end;
      if (!found) return NativeStatus::done;
      if (!match()) {
        if (!parse()) {
          if (const auto status = refuse(call)) return *status;
          continue;
        }
        if (row_->is_object()) learn();
      }
      given_.clear();
      bool usual = row_->is_object() && row_->bad_column() < 0;
      for (const std::size_t place : given_from_) {
        given_.push_back(row_->cells()[place]);
        usual = usual && given_.back().state != Cell::State::absent;
      }
      row = usual ? Row::cells : Row::whole;
      if (usual) return NativeStatus::done;
      if (row_->is_list()) vm::warn(call.fibril, (documents_.name().empty() ? "json" : std::string(documents_.name())) + ": a list is one value; `json | flatten` gives its items");
      if (const auto status = give_any(call)) return *status;
    }
  }
  std::span<const Cell> cells() const override { return given_; }
  std::string_view file_name() const override { return documents_.name(); }

 private:
  // The text that comes next; not found: there is none.
  NativeStatus read_next(NativeCall& call, bool& found) {
    switch (documents_.next(call.fibril, call.fuel)) {
      case RecordSource::Step::some: found = true; return NativeStatus::done;
      case RecordSource::Step::wait: return NativeStatus::blocked;
      case RecordSource::Step::again: return NativeStatus::again;
      case RecordSource::Step::failed: return call.raise(documents_.failure());
      case RecordSource::Step::too_long:
        return call.raise(ErrorKind::limit_exceeded, file() + "the value in line " + std::to_string(documents_.line()) + " is longer than 64 MiB: `json` of a stream holds one value at a time");
      case RecordSource::Step::end: break;
    }
    return NativeStatus::done;
  }

  std::string file() const { return documents_.name().empty() ? "" : std::string(documents_.name()) + ", "; }
  std::string where() const { return file() + "line " + std::to_string(documents_.line()) + ", "; }

  // What becomes of a text that the parser refused. Nothing: it was no whole value, or several, and comes again as one.
  std::optional<NativeStatus> refuse(NativeCall& call, std::string_view name = {}) {
    if (error_.is_syntax && documents_.look_again()) return std::nullopt;
    if (const std::string_view text = documents_.text(); documents_.is_in_list() && !text.empty() && text[0] != '{')
      return call.raise(ErrorKind::bad_data, where() + "expected an object");
    std::string message = file() + refusal(error_, name, documents_.text(), documents_.line(), documents_.bytes_before());
    if (!name.empty() && !error_.is_syntax) message += "; json({name: Type}) reads only the fields that it names";
    return call.raise(ErrorKind::bad_data, std::move(message));
  }

  // Whether a pattern fits; then the cells are filled.
  bool match() {
    for (std::size_t i = 0; i < patterns_.size() && patterns_[i].known(); ++i) {
      row_->begin();
      if (!patterns_[i].match(documents_.text(), row_->cells())) continue;
      if (i > 0) std::swap(patterns_[i], patterns_[i - 1]);      // those that come often come first
      return true;
    }
    return false;
  }

  // The cells by JSON's parser.
  bool parse() {
    row_->begin();
    text_.assign(documents_.text());
    auto read = data::read_json(text_.data(), text_.size(), *row_);
    if (!read) error_ = std::move(read.error());
    return read.has_value();
  }

  std::optional<NativeStatus> give_row(NativeCall& call) {
    if (match()) return give_cells(call);
    if (!parse()) return refuse(call);
    if (!row_->is_object()) return call.raise(ErrorKind::bad_data, where() + "expected an object");
    learn();
    return give_cells(call);
  }

  // In the place of the one that came least.
  void learn() {
    JsonPattern pattern;
    pattern.learn(documents_.text(), *shape_);
    if (!pattern.known()) return;
    std::size_t i = 0;
    while (i + 1 < patterns_.size() && patterns_[i].known()) ++i;
    patterns_[i] = std::move(pattern);
  }

  NativeStatus give_cells(NativeCall& call) {
    auto columns = shape_->columns();
    auto cells = row_->cells();
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (row_->bad_column() == static_cast<int>(i))
        return call.raise(ErrorKind::bad_data, where() + "column `" + std::string(columns[i].name) + "`: expected " + types::show(columns[i].type) + ", found " +
                                         std::string(row_->found().substr(0, 60)));
      if (!accept(columns[i], cells[i])) return call.raise(ErrorKind::bad_data, where() + misfit(columns[i], cells[i]));
    }
    return done(call, shape_->make(call.heap, cells));
  }

  std::optional<NativeStatus> give_any(NativeCall& call) {
    text_.assign(documents_.text());
    begins_.clear();
    HeapJson events(call.heap, vm::make_list(call.heap, true, 16), begins_, shape_ ? shape_->type() : item_);
    auto read = data::read_json(text_.data(), text_.size(), events);
    if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, too_much);
    if (!read) {
      error_ = std::move(read.error());
      return refuse(call, events.name());
    }
    if (item_->kind == TypeKind::any) return done(call, events.value());
    data::Datum converted;
    std::string misfit;
    if (!vm::convert(dynamic(), vm::read(dynamic(), events.value()), item_, converted, &misfit, vm::Casting::reading)) return call.raise(ErrorKind::bad_data, where() + misfit);
    return done(call, vm::build(call.heap, item_, converted));
  }

  JsonDocuments documents_;
  const Type* item_;
  std::string text_;
  std::vector<std::size_t> begins_;
  data::JsonError error_;                  // of the text that was parsed last
  std::unique_ptr<RowShape> shape_;
  std::unique_ptr<RowJson> row_;
  std::vector<Cell> given_;                // of the fields that next_row was asked for
  std::vector<std::size_t> given_from_;    // columns of the shape
  std::array<JsonPattern, 4> patterns_;    // those that are known come first
};

// args: the stream, and the type of an item unless it is Any.
NativeStatus lines(NativeCall& call) {
  TextStream* const stream = untouched_stream(call, "json");
  if (!stream) return NativeStatus::raised;
  const Type* const item = call.arg_count > 1 ? call.types[1]->args[0] : types::basic(TypeKind::any);
  return done(call, vm::make_stream_over(call.heap, call.args[0], new JsonLines(stream->use(), item)));
}

constexpr vm::NativeEntry json_entries[] = {{"json.read", read}, {"json.readExactly", read_at_once<true>}, {"json.lines", lines}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable json_natives;
const NativeTable json_natives = words::json_entries;
}  // namespace m31::vm
