// Page: one screen of `top`, as strings in tables. The session makes it, and a terminal, a notebook or a browser lays
// it out. Because it has no other structure, `m31sh top` can also show the sessions of another build.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace m31::runtime::top {

struct Column {
  std::string head;
  bool is_number = false;
  std::uint8_t spare = 0;  // In a narrow terminal, the columns with the highest numbers are left out first.
  auto fields() { return std::tie(head, is_number, spare); }
};

struct Table {
  std::vector<Column> columns;
  std::vector<std::vector<std::string>> rows;
  std::vector<std::string> keys;  // If the rows can be selected, these identify them in a Request.
  auto fields() { return std::tie(columns, rows, keys); }
};

struct Page {
  std::string headline;
  std::vector<std::string> notes;
  std::vector<Table> tables;
  std::vector<std::string> lines;  // They follow the tables.
  auto fields() { return std::tie(headline, notes, tables, lines); }
};

// Each request is answered with one Page. No request runs code.
struct Request {
  // The last three are for `sys.fibrils`, `sys.inspect`, `sys.kill` and the like in another session (fibril_rows.h).
  enum class Kind : std::uint8_t {
    headline,
    overview,
    fibrils,
    inspect,
    pause_or_resume,
    kill,
    rows,
    frames,
    steer,
    last = steer
  };
  Kind kind = Kind::overview;
  std::string key;  // This is the name of a function, or the URI of a fibril.
  auto fields() { return std::tie(kind, key); }
};

inline constexpr std::size_t request_bytes_max = 4096, page_bytes_max = std::size_t{4} << 20, table_rows_max = 500;

}  // namespace m31::runtime::top
