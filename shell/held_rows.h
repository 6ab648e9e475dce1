// HeldRows: the encoded parts of a long value for --csv or --json. It is written when it is complete, because the last
// row may add a column to the header, and an error must not leave half an array. Until then it waits in a temporary
// file.
#pragma once

#include <cstdio>
#include <expected>
#include <memory>
#include <string>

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
  // This takes a formats::SavedPart of CSV or JSON lines. After a failure, further parts are ignored.
  void add(std::string_view bytes);
  std::expected<void, std::string> write(Output& to);

 private:
  bool is_json_ = false, has_text_ = false, has_narrow_rows_ = false;
  std::string header_;
  std::size_t width_ = 0;
  Spool spool_;
  std::expected<void, std::string> state_;
};

}  // namespace m31::shell
