// RowJson: fills the cells of a row from what a JSON parser reports of one object.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "kernel/formats/json/heap_json.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::formats {

class RowJson final : public data::JsonEvents {
 public:
  explicit RowJson(const words::RowShape& shape) : shape_(shape), cells_(shape.columns().size()) {}

  void begin() {
    for (words::Cell& cell : cells_) {
      cell.state = words::Cell::State::absent;
      cell.format = 0;
    }
    level_ = 0;
    is_object_ = true;
    bad_ = -1;
    found_ = {};
  }
  bool is_object() const { return is_object_; }
  // A column whose value is none of the cells that there are, and what it is.
  int bad_column() const { return bad_; }
  std::string_view found() const { return found_; }
  std::span<words::Cell> cells() { return cells_; }

  void none() override {
    if (words::Cell* cell = here()) cell->state = words::Cell::State::none;
  }
  void boolean(bool value) override {
    if (words::Cell* cell = here()) cell->state = words::Cell::State::boolean, cell->integer = value;
  }
  void integer(std::int64_t value) override {
    if (words::Cell* cell = here()) cell->state = words::Cell::State::integer, cell->integer = value;
  }
  void real(double value) override {
    if (words::Cell* cell = here()) cell->state = words::Cell::State::real, cell->real = value;
  }
  void long_decimal(double rounded, std::string_view digits) override {
    if (words::Cell* cell = here())
      *cell = {.state = words::Cell::State::real, .format = data::kept_text, .real = rounded, .text = digits};
  }
  void text(std::string_view value) override {
    if (words::Cell* cell = here()) cell->state = words::Cell::State::text, cell->text = value;
  }
  bool unusual_number(std::string_view number) override {
    words::Cell* const cell = here();
    if (!cell) return true;
    if (shape_.columns()[static_cast<std::size_t>(at_)].kind == words::Column::Kind::real &&
        read_unusual_number(number, cell->real)) {
      cell->state = words::Cell::State::real;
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
  words::Cell* here() {
    if (level_ == 0) is_object_ = false;
    return level_ == 1 && at_ >= 0 ? &cells_[static_cast<std::size_t>(at_)] : nullptr;
  }
  void open(bool object) {
    if (level_ == 0 && !object) is_object_ = false;
    if (level_ == 1 && at_ >= 0) {
      bad_ = at_;
      found_ = "a list or object";
    }
    ++level_;
  }

  const words::RowShape& shape_;
  std::vector<words::Cell> cells_;
  unsigned level_ = 0;
  int at_ = -1, bad_ = -1;
  std::string_view found_;
  bool is_object_ = true;
};

}  // namespace m31::formats
