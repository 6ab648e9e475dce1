// Buffer: a text with a cursor, and the way back through its changes. Places are bytes; a character is a grapheme
// cluster.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace m31::shell {

class Buffer {
 public:
  const std::string& text() const { return text_; }
  std::uint64_t revision() const { return revision_; }  // another after each change

  void replace(std::size_t from, std::size_t to, std::string_view with);  // the cursor goes behind it
  void insert(std::string_view text) { replace(cursor, cursor, text); }
  void reset();
  void end_group() { ++group_; }  // the changes of a group are undone together
  void undo() { revert(done_, undone_); }
  void redo() { revert(undone_, done_); }

  std::size_t before(std::size_t at) const;
  std::size_t after(std::size_t at) const;
  std::size_t line_start(std::size_t at) const { return at == 0 ? 0 : text_.rfind('\n', at - 1) + 1; }
  std::size_t line_end(std::size_t at) const { return std::min(text_.find('\n', at), text_.size()); }
  std::size_t first_word(std::size_t at) const {
    return std::min(text_.find_first_not_of(' ', line_start(at)), text_.size());
  }
  std::size_t column(std::size_t at) const;
  std::size_t at_column(std::size_t in_line, std::size_t column) const;

  enum Class : unsigned { blank = 1, word = 2, sign = 4 };
  static Class class_of(char byte);
  // Over the bytes of some classes.
  std::size_t skip(std::size_t at, unsigned classes) const;
  std::size_t skip_back(std::size_t at, unsigned classes) const;

  std::size_t cursor = 0;

 private:
  struct Change {
    std::size_t at, inserted_bytes, cursor;
    std::string removed;
    std::uint64_t group;
  };
  void revert(std::vector<Change>& from, std::vector<Change>& to);

  std::string text_;
  std::vector<Change> done_, undone_;
  std::uint64_t group_ = 0, revision_ = 1;
};

}  // namespace m31::shell
