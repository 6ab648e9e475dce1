// JsonDocuments: the JSON values of a text, one after the other. Mostly each is a line, and then a line is all that is
// looked at; objects and lists may also be written over several lines, or follow each other on one.
//
// The reader decides: it tries the line that it is given, and only when that is no JSON asks for the extent of the
// value that begins there. So lines of JSON are looked through once, and a value is given as soon as its last line has
// come.
//
// Owned by one stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/data/json_extent.h"
#include "kernel/words/streams/each_text.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

// Finds the ends of lines, but cuts one that may be very long after a comma that is not in a string.
class JsonPieceEnds final : public words::RecordEnds {
 public:
  explicit JsonPieceEnds(bool cuts_lines) : cuts_lines_(cuts_lines) {}
  std::size_t find(std::string_view text, std::size_t from) override;
  void begin() override { scanned_ = 0, is_in_string_ = is_cut_ = false; }
  bool is_cut() const { return is_cut_; }  // The line goes on after the piece that was found last.

 private:
  const bool cuts_lines_;
  std::size_t scanned_ = 0;
  bool is_in_string_ = false, is_cut_ = false;
};

class JsonDocuments {
 public:
  // `opens_lists`: the items of a list are wanted, each alone, and not the list.
  JsonDocuments(words::ChunkReader reader, bool opens_lists)
      : texts_(new words::EachText(std::move(reader))), ends_(opens_lists), opens_lists_(opens_lists) {}

  using Step = words::RecordSource::Step;
  // Some: text() is the next line that is not blank, or what look_again found, until the next call. `fuel` is taken
  // off.
  Step next(vm::Fibril& fibril, std::int64_t& fuel);
  // For a text() that is no JSON: whether next() will give another one that begins at the same place.
  bool look_again();
  bool is_in_list() const { return place_ != Place::outside; }
  std::string_view fault_in_list() const { return fault_; }  // Unless it is empty, text() is no item.
  // Returns what has come after the line of text(), if that was all of its line.
  std::string_view lines_behind() const {
    return source_ && state_ == State::line && !is_in_list() && rest_.empty() ? source_->behind() : std::string_view();
  }

  std::string_view text() const { return text_; }
  // Where it begins, from 1, and how many bytes of that line stand before it.
  std::uint64_t line() const { return first_line_; }
  std::size_t bytes_before() const { return bytes_before_; }
  std::string_view name() const { return texts_->name(); }  // of the file in which it stands; else empty
  vm::SourceFailure failure() const { return source_ ? source_->failure() : texts_->failure(); }

  // ---- for flows that are split
  enum class Place : std::uint8_t { outside, list_start, after_item, after_comma, last = after_comma };
  // This is what it remembers between two values.
  struct Memory {
    bool is_in_text = false;
    Place place = Place::outside;
    std::size_t indent = 0;  // The last value began after so many bytes of its line,
    char opening = 0;        // and with this one. The next ones probably do too.
    auto fields() { return std::tie(is_in_text, place, indent, opening); }
    // Returns the start of the first line that begins like that, or npos.
    std::size_t guess_begin(std::string_view text) const;
  };
  words::EachText& texts() { return *texts_; }
  bool stops_at_cut();  // after `again`
  Memory memory() const { return {source_ != nullptr, place_, indent_, opening_}; }
  words::ReadCounts counts() const { return {static_cast<std::int64_t>(line_), 0, has_begun_text_}; }
  void take_over(const Memory& memory, const words::ReadCounts& counts);

 private:
  enum class State : std::uint8_t {
    line,       // text_ was given as its line has it
    value,      // text_ was given as what the parser has to judge
    found,      // text_ is the value that look_again found, and not given yet
    gathering,  // lines_ has the beginning of a value
  };
  Step begin_text(vm::Fibril& fibril);
  Step next_line(vm::Fibril& fibril, std::int64_t& fuel);
  std::optional<Step> go_on(vm::Fibril& fibril, std::int64_t& fuel);
  std::optional<Step> next_item(vm::Fibril& fibril, std::int64_t& fuel);
  Step gather(vm::Fibril& fibril, std::int64_t& fuel);
  void open_list(std::size_t begin);
  // Whether anything follows the value that takes the first `used` bytes of `line`; then it is what comes next.
  bool is_followed(std::string_view line, std::size_t used, std::size_t bytes_before);

  words::Counted<words::EachText> texts_;
  std::unique_ptr<words::RecordSource> source_;  // of the text at hand
  JsonPieceEnds ends_;
  data::JsonExtent extent_;
  State state_ = State::line;
  const bool opens_lists_;
  Place place_ = Place::outside;
  std::string_view fault_;
  bool has_begun_text_ = false;
  std::size_t piece_at_ = 0, next_piece_at_ = 0;  // So many bytes of their line come before these pieces.
  char opening_ = 0;
  std::string_view text_;
  std::string_view rest_;  // of the line at hand: what stands behind the value that was given last
  std::string lines_;
  std::uint64_t line_ = 0, first_line_ = 0;
  std::size_t bytes_before_ = 0, rest_at_ = 0, indent_ = 0;
};

}  // namespace m31::formats
