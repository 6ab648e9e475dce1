#include "kernel/formats/json/json_lines.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/words/streams/folder_keys.h"

namespace m31::formats {
namespace {

using TokenKind = data::JsonToken::Kind;

void replay(std::span<const data::JsonToken> tokens, HeapJson& events) {
  for (const data::JsonToken& token : tokens) {
    switch (token.kind) {
      case TokenKind::absent:
      case TokenKind::none:
        events.none();
        break;
      case TokenKind::boolean:
        events.boolean(token.integer != 0);
        break;
      case TokenKind::integer:
        events.integer(token.integer);
        break;
      case TokenKind::real:
        events.real(token.real);
        break;
      case TokenKind::text:
        events.text(token.text());
        break;
      case TokenKind::key:
        events.key(token.text());
        break;
      case TokenKind::begin_object:
        events.begin_object();
        break;
      case TokenKind::end_object:
        events.end_object();
        break;
      case TokenKind::begin_list:
        events.begin_list();
        break;
      case TokenKind::end_list:
        events.end_list();
        break;
    }
  }
}

}  // namespace

JsonLines::JsonLines(words::ChunkReader reader, const types::Type* item, bool flattens)
    : documents_(std::move(reader),
                 flattens || !types::field_names(item).empty() || item->kind == types::TypeKind::named),
      item_(item),
      flattens_(flattens) {
  if (item == any_type()) return;
  auto shape = words::RowShape::of(item);
  const auto is_scalar = [](const words::Column& column) { return column.kind < words::Column::Kind::moment; };
  if (shape && std::ranges::all_of(shape->columns(), is_scalar)) want(std::move(*shape));
}

struct JsonLines::State final : words::ReaderState {
  bool equals(const words::ReaderState& other, bool before_text) const override {
    const JsonDocuments::Memory& theirs = static_cast<const State&>(other).documents;
    return documents.place == theirs.place && (before_text || documents.is_in_text == theirs.is_in_text);
  }
  JsonLines* open_at_start(words::ChunkReader input) const override {
    auto* const reader = new JsonLines(std::move(input), item, flattens);
    if (only) reader->read_only(*only);
    reader->exact_ = exact;
    return reader;
  }
  words::RowStream* open(words::ChunkReader input) const override {
    JsonLines* const reader = open_at_start(std::move(input));
    reader->take_over(*this, {});
    reader->texts().stand_in(0, documents.is_in_text);
    reader->bytes_before_quick_ = 0;
    return reader;
  }
  std::size_t guess_begin(std::string_view text) const override { return documents.guess_begin(text); }
  std::string encode() const override { return state_tag + codec::encode(*this); }

  const types::Type *item = nullptr, *exact = nullptr;
  std::optional<std::vector<std::string>> only;
  JsonDocuments::Memory documents;
  bool flattens = false;
  auto fields() { return std::tie(item, exact, only, documents, flattens); }
};

words::SharedState JsonLines::decode_state(std::string_view bytes) {
  auto state = std::make_shared<State>();
  bytes.remove_prefix(1);
  return codec::read(bytes, *state) && state->item && state->exact ? state : nullptr;
}

words::SharedState JsonLines::state() const {
  auto state = std::make_shared<State>();
  state->item = item_;
  state->exact = exact_;
  state->flattens = flattens_;
  if (is_narrow_) state->only.emplace(names_.begin(), names_.end());
  state->documents = documents_.memory();
  return state;
}

void JsonLines::take_over(const words::ReaderState& state, const words::ReadCounts& counts) {
  documents_.take_over(static_cast<const State&>(state).documents, counts);
}

void JsonLines::want(words::RowShape shape) {
  shape_ = std::move(shape);
  for (const words::Column& column : shape_.columns()) names_.push_back(column.name);
  row_ = std::make_unique<RowJson>(shape_);
}

void JsonLines::read_all() {
  is_narrow_ = false;
  exact_ = item_;
  row_.reset();
  names_.clear();
  patterns_ = {};
}

void JsonLines::read_only(std::vector<std::string> names) {
  read_all();
  want(words::RowShape::of_cells(names));
  is_narrow_ = true;
}

NativeStatus JsonLines::next(NativeCall& call) {
  if (has_rows_to_skip()) [[unlikely]]
    if (const NativeStatus status = skip_rows(call); status != NativeStatus::done) return status;
  for (;;) {
    bool found = false;
    if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
    call.args[1] = found;
    if (!found) return done(call, 0);
    if (const std::string_view fault = documents_.fault_in_list(); !fault.empty())
      return call.raise(ErrorKind::bad_data, where() + std::string(fault));
    if (flattens_ && !documents_.is_in_list())
      return call.raise(ErrorKind::type_error, "flatten: " + where() + "the value is not an array; remove `| flatten`");
    if (const Answer answer = is_narrow_ ? give_narrow_row(call) : row_ ? give_typed_row(call) : give_whole(call))
      return *answer;
  }
}

// A block ends with its chunk, into which its strings point. An error only has the mapper read its split row by row.
NativeStatus JsonLines::next_block(NativeCall& call, words::ColumnBlock*& block) {
  bool found = false;
  if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
  block = found ? &block_ : nullptr;
  std::vector<std::uint32_t> fields(names_.size());
  std::iota(fields.begin(), fields.end(), 0);
  block_.begin(shape_.type(), fields);
  const std::string_view chunk = documents_.lines_behind();
  const std::size_t unfinished_bytes = chunk.size() - (chunk.rfind('\n') + 1);
  while (found) {
    if (!(match_pattern() || take_scalars(quick_fields(call))) || !has_all_cells())
      return call.raise(ErrorKind::bad_data, where() + "a field is absent, or is not a scalar");
    std::ranges::copy(row_->cells(), block_.next_cells());
    block_.keep_strings(chunk);
    block_.add_row(line());
    const std::string_view left = documents_.lines_behind();
    found = !block_.is_full() && left.size() > unfinished_bytes && left[0] == '{' &&
            documents_.next(call.fibril, call.fuel) == words::RecordSource::Step::some;
  }
  return NativeStatus::done;
}

NativeStatus JsonLines::read_next(NativeCall& call, bool& found) {
  switch (documents_.next(call.fibril, call.fuel)) {
    case words::RecordSource::Step::some:
      found = true;
      break;
    case words::RecordSource::Step::wait:
      return NativeStatus::blocked;
    case words::RecordSource::Step::again:
      return documents_.stops_at_cut() ? NativeStatus::done : NativeStatus::again;
    case words::RecordSource::Step::failed:
      return call.raise(documents_.failure());
    case words::RecordSource::Step::too_long:
      return call.raise(
          ErrorKind::limit_exceeded,
          file() + "the value in line " + std::to_string(documents_.line()) +
              " is longer than 64 MiB: `json` of a stream holds one value at a time" +
              (documents_.is_in_list() ? "" : "; if it is an array, `json | flatten` reads its items one by one"));
    case words::RecordSource::Step::end:
      break;
  }
  return NativeStatus::done;
}

// The parser has refused the text. `name` is the last key that it read.
JsonLines::Answer JsonLines::refuse(NativeCall& call, std::string_view name) {
  if (error_.is_syntax && documents_.look_again()) return std::nullopt;
  const std::string_view text = documents_.text();
  if (!flattens_ && documents_.is_in_list() && !text.empty() && text[0] != '{')
    return call.raise(ErrorKind::bad_data, where() + "expected an object");
  std::string message = file() + json_refusal(error_, name, text, documents_.line(), documents_.bytes_before());
  if (!name.empty() && !error_.is_syntax) message += "; json({name: Type}) reads only the fields that it names";
  return call.raise(ErrorKind::bad_data, message);
}

bool JsonLines::match_pattern() {
  // While most lines fit no pattern, only some are tried.
  constexpr unsigned misses_max = 32, tried_one_in = 16;
  if (misses_ >= misses_max && unmatched_ % tried_one_in != 0) return false;
  for (std::size_t i = 0; i < patterns_.size() && patterns_[i].known(); ++i) {
    row_->begin();
    if (!patterns_[i].match(documents_.text(), row_->cells(), is_narrow_)) continue;
    if (i > 0) std::swap(patterns_[i], patterns_[i - 1]);  // Those that fit often come first.
    misses_ -= std::min(misses_, 1U);
    return true;
  }
  misses_ = std::min(misses_ + 1, misses_max);
  return false;
}

// The new pattern replaces the one that fitted least. REQUIRES: the text is a valid object.
void JsonLines::learn_pattern() {
  // Where most lines differ in their structure, learning is wasted.
  ++unmatched_;
  if (unmatched_ > 32 && unmatched_ % 256 != 0) return;
  words::JsonPattern pattern;
  pattern.learn(documents_.text(), shape_);
  if (!pattern.known()) return;
  std::size_t i = 0;
  while (i + 1 < patterns_.size() && patterns_[i].known()) ++i;
  patterns_[i] = std::move(pattern);
}

data::JsonParser* JsonLines::quick_parser(NativeCall& call) {
  if (has_asked_for_quick_) return quick_parser_.get();
  bytes_before_quick_ -= std::min(bytes_before_quick_, documents_.text().size());
  if (bytes_before_quick_ > 0) return nullptr;
  has_asked_for_quick_ = true;
  if (const data::MakeJsonParser make = call.fibril.host->json_parser_maker())
    quick_parser_.reset(make(data::json_plugin_version));
  return quick_parser_.get();
}

JsonLines::Tokens JsonLines::quick_fields(NativeCall& call) {
  data::JsonParser* const parser = quick_parser(call);
  const Tokens tokens =
      parser ? parser->read_fields(documents_.text(), names_, is_narrow_ && exact_ == item_) : Tokens();
  if (!tokens.empty()) learn_pattern();
  return tokens;
}

bool JsonLines::take_scalars(Tokens tokens) {
  if (tokens.size() != names_.size() + 1) return false;
  row_->begin();
  for (std::size_t i = 0; i < names_.size(); ++i) {
    const data::JsonToken& token = tokens[i];
    words::Cell& cell = row_->cells()[i];
    if (token.kind == TokenKind::text) {
      cell.state = words::Cell::State::text;
      cell.text = token.text();
    } else if (token.kind == TokenKind::real) {
      cell.state = words::Cell::State::real;
      cell.real = token.real;
    } else if (token.kind != TokenKind::absent) {
      cell.state = token.kind == TokenKind::integer   ? words::Cell::State::integer
                   : token.kind == TokenKind::boolean ? words::Cell::State::boolean
                                                      : words::Cell::State::none;
      cell.integer = token.integer;
    }
  }
  return true;
}

bool JsonLines::parse_cells() {
  row_->begin();
  text_.assign(documents_.text());
  auto read = data::read_json(text_.data(), text_.size(), *row_);
  if (!read) error_ = std::move(read.error());
  if (read && row_->is_object()) learn_pattern();
  return read.has_value();
}

bool JsonLines::read_cells(NativeCall& call) {
  return match_pattern() || take_scalars(quick_fields(call)) || parse_cells();
}

bool JsonLines::has_all_cells() const {
  return std::ranges::none_of(row_->cells(),
                              [](const words::Cell& cell) { return cell.state == words::Cell::State::absent; });
}

JsonLines::Answer JsonLines::give_typed_row(NativeCall& call) {
  if (!read_cells(call)) return refuse(call);
  if (!row_->is_object()) return call.raise(ErrorKind::bad_data, where() + "expected an object");
  const std::span<const words::Column> columns = shape_.columns();
  const std::span<words::Cell> cells = row_->cells();
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (row_->bad_column() == static_cast<int>(i))
      return call.raise(ErrorKind::bad_data, where() + "column `" + std::string(columns[i].name) + "`: expected " +
                                                 types::show(columns[i].type) + ", found " +
                                                 std::string(row_->found().substr(0, 60)));
    if (!words::accept(columns[i], cells[i]))
      return call.raise(ErrorKind::bad_data, where() + words::misfit(columns[i], cells[i]));
  }
  return done(call, shape_.make(call.heap, cells));
}

// A value that lacks one of the fields is made whole, so that the error about it is the same.
JsonLines::Answer JsonLines::give_narrow_row(NativeCall& call) {
  if (!match_pattern()) {
    const Tokens tokens = quick_fields(call);
    if (tokens.empty()) {
      const Answer answer = give_whole(call);
      if (answer == NativeStatus::done && documents_.text().starts_with('{')) learn_pattern();
      return answer;
    }
    if (!take_scalars(tokens)) {
      const bool lacks_field = std::ranges::count(tokens, TokenKind::absent, &data::JsonToken::kind) > 0;
      return lacks_field ? give_whole(call) : give_nested_fields(call, tokens);
    }
  }
  if (!has_all_cells()) return give_whole(call);
  return done(call, vm::make_box(call.heap, shape_.type()->id, shape_.make(call.heap, row_->cells()), true));
}

NativeStatus JsonLines::give_nested_fields(NativeCall& call, Tokens tokens) {
  begins_.clear();
  HeapJson events(call.heap, vm::make_list(call.heap, true, 16), begins_);
  replay(tokens.first(tokens.size() - 1), events);
  if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, json_over_memory);
  const Slot row = vm::make_record(call.heap, shape_.type(), 0);
  for (std::uint32_t i = 0; i < names_.size(); ++i) vm::field_slot(row, i) = vm::list_at(events.stack(), i);
  return done(call, vm::make_box(call.heap, shape_.type()->id, row, true));
}

// An object gets those keys of the folders of its file that it lacks. May collect.
Slot JsonLines::with_folder_keys(vm::Heap& heap, Slot value) {
  if (std::exchange(text_of_keys_, texts().number()) != texts().number()) keys_ = data::folder_keys_of(file_name());
  const vm::Held object = vm::held(value);
  if (keys_.empty() || object.type->kind != types::TypeKind::map) return value;
  vm::Root map(heap, vm::own(heap, object.value));
  for (const data::FolderKey& key : keys_) {
    if (vm::map_find_text(map.get(), key.name)) continue;
    const vm::Root name(heap, vm::make_string(heap, key.name));
    const Slot cell = words::boxed_cell(heap, words::cell_of_key(key, texts().source().folder_kinds()));
    vm::map_set(heap, map, object.type->args[0], name.get(), cell);
  }
  return vm::make_box(heap, object.type->id, map.get(), true);
}

JsonLines::Answer JsonLines::give_whole(NativeCall& call) {
  begins_.clear();
  HeapJson events(call.heap, vm::make_list(call.heap, true, 16), begins_, exact_);
  data::JsonParser* const parser = quick_parser(call);
  std::expected<void, data::JsonError> read;
  if (const Tokens tokens = parser ? parser->read_value(documents_.text()) : Tokens(); !tokens.empty()) {
    replay(tokens, events);
  } else {
    text_.assign(documents_.text());
    read = data::read_json(text_.data(), text_.size(), events);
  }
  if (events.over_memory()) return call.raise(ErrorKind::limit_exceeded, json_over_memory);
  if (!read) {
    error_ = std::move(read.error());
    return refuse(call, events.name());
  }
  if (item_ == any_type()) return done(call, with_folder_keys(call.heap, events.value()));
  data::Datum converted;
  std::string misfit;
  if (!vm::convert(any_type(), vm::read(any_type(), events.value()), item_, converted, &misfit, vm::Casting::reading))
    return call.raise(ErrorKind::bad_data, where() + misfit);
  return done(call, vm::build(call.heap, item_, converted));
}

}  // namespace m31::formats
