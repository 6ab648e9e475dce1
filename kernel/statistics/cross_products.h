// CrossProducts: the sum of the products of each pair of terms, over many rows. Nothing is rounded, so the sums do not
// depend on how the rows were divided or ordered, and centring them loses no digits.
//
// Term 0 is the constant 1, and term c + 1 is the number in column c. Each category of a column of strings is a further
// term, which is 1 in its rows. The functions have cancellation points.
#pragma once

#include <bit>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <boost/multiprecision/cpp_int.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace m31::statistics {

// Normal equations have the square of the data's condition number, which 50 digits can afford.
using Real = boost::multiprecision::cpp_bin_float_50;
using TermId = std::uint16_t;
inline constexpr std::size_t term_ids_max = 512;

// A row has a word for each column: the bits of a finite Float, or those of a NaN that holds the term of a category.
struct Rows {
  std::span<const std::uint64_t> words;
  std::size_t width = 1;

  static constexpr std::uint64_t category_mark = 0x7ff0'0000'0000'0000;
  struct Cell {
    TermId term;
    double value;
  };
  std::size_t count() const { return words.size() / width; }
  Cell at(std::size_t row, std::size_t column) const {
    const std::uint64_t word = words[row * width + column];
    if ((word & category_mark) == category_mark) return {static_cast<TermId>(word % term_ids_max), 1};
    return {static_cast<TermId>(column + 1), std::bit_cast<double>(word)};
  }
};

class CrossProducts {
 public:
  static std::optional<CrossProducts> decode(std::string_view bytes);  // No bytes are the sums of no rows.
  std::string encode() const;

  void add(const Rows& rows);  // REQUIRES: width < term_ids_max
  // Term t of `other` is `terms[t]` here. Its terms beyond those are left out.
  void add(const CrossProducts& other, std::span<const TermId> terms);

  Real sum(TermId a, TermId b) const { return exact(a, b).rounded(); }
  Real count() const { return sum(0, 0); }
  // Returns the sum of the products of the distances from the means. REQUIRES: count() > 0
  Real centred(TermId a, TermId b) const;

 private:
  // Its value is digits * 2^place.
  struct Exact {
    boost::multiprecision::cpp_int digits;
    int place = 0;
    void add(const Exact& other);
    Real rounded() const;
  };
  void add_batch(const Rows& rows);
  Exact exact(TermId a, TermId b) const;

  std::map<std::pair<TermId, TermId>, Exact> sums_;  // The smaller term is first. Sums of 0 may be absent.
};

}  // namespace m31::statistics
