// HeldRows: a long list for --csv or --json that arrives in parts. It is written when it is complete, because the last
// row may add a column to the header, and an error must not leave half an array. Until then it waits in a temporary
// file.
#pragma once

#include <cstdio>
#include <expected>
#include <memory>
#include <string>

#include "kernel/data/exchange.h"
#include "shell/output.h"

namespace m31::shell {

// Text that is kept in memory while it is short, or if no temporary file can be made.
class Spool {
 public:
  std::expected<void, std::string> add(std::string_view text);
  // Returns the next part, from the beginning on. It is empty at the end.
  std::expected<std::string, std::string> next();

 private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
  std::string tail_;
  bool has_tried_ = false, is_reading_ = false;
};

class HeldRows {
 public:
  explicit HeldRows(bool is_json) : is_json_(is_json) {}
  // After a failure, further parts are ignored.
  void add(const types::Type* list, const data::Datum& part);
  std::expected<void, std::string> write(Output& to);

 private:
  std::expected<void, std::string> spool_first_rows();
  std::expected<void, std::string> spool(const data::Datum& part);
  void pad(std::string_view text, Output& to);

  const bool is_json_;
  const types::Type* type_ = nullptr;
  data::TableHead head_{.is_written = true};
  // Whether Maps are rows or single cells is decided on these, which are not yet text (Columns::add_all).
  data::Datum first_rows_ = data::Datum::of_items({});
  std::size_t first_cells_ = 0, first_width_ = 0;
  bool is_spooling_ = false, has_items_ = false;
  Spool spool_;
  std::expected<void, std::string> state_;
  bool is_quoted_ = false;      // while padding
  std::size_t separators_ = 0;  // of the row that is being padded
};

}  // namespace m31::shell
