// Turns a value of the library's type `Code` into text, with each of its values quoted for its place.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

namespace m31::quoting {

// share/m31/quoting.m31 has these numbers. `plain` quotes nothing.
enum class Language : std::uint8_t { plain, shell, sqlite, duckdb, html, url, postgres, mysql };

// A `Code` is a flat list of these. share/m31/quoting.m31 has their letters.
struct Part {
  enum class Kind : char {
    text = 't',  // It is code, and all others are values.
    string = 's',
    integer = 'i',
    real = 'f',
    boolean = 'b',
    date = 'd',
    time = 'm',
    word = 'w',      // It only has a text, as a Duration does.
    other = 'x',     // It is not one value, as None or a record.
    list = '[',      // The parts up to its `end` are its items.
    fragment = '(',  // The parts up to its `end` are a `Code` that was put into a hole.
    end = ')',
  } kind = Kind::text;
  std::string_view text;   // For a value, this is what `display` returns.
  std::size_t length = 0;  // `render` sets this to the number of parts after this one that belong to it.
};

struct Refusal {
  const Part* part = nullptr;  // It is null if no single value is to blame.
  std::string message, advice;
};

inline constexpr std::size_t code_bytes_max = std::size_t{256} << 20;

// It has cancellation points.
std::expected<std::string, Refusal> render(Language language, std::span<Part> parts);

}  // namespace m31::quoting
