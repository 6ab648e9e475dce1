// JsonLines: a stream of the JSON values of a text (json_documents.h).
//
// If only some fields of each object are wanted, nothing else becomes a value. Three readers are tried in turn, and
// each leaves to the next what it is not sure of: the pattern of an earlier line (json_pattern.h), simdjson
// (kernel/data/json_plugin.h), and RapidJSON, which alone says what is an error.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/folder_names.h"
#include "kernel/data/json_plugin.h"
#include "kernel/formats/json/json_documents.h"
#include "kernel/formats/json/row_json.h"
#include "kernel/words/json/json_pattern.h"
#include "kernel/words/streams/cell_block.h"

namespace m31::formats {

class JsonLines final : public words::RowStream {
 public:
  // If it `flattens`, the values have to be arrays, and it returns their items.
  JsonLines(words::ChunkReader reader, const types::Type* item, bool flattens);

  NativeStatus next(NativeCall& call) override;
  std::string_view file_name() const override { return documents_.name(); }
  std::int64_t line() const override { return static_cast<std::int64_t>(documents_.line()); }
  void require_fields(std::vector<std::string> names) override { exact_ = words::RowShape::of_cells(names).type(); }
  void read_only(std::vector<std::string> names) override;
  words::EachText& texts() override { return documents_.texts(); }
  words::SharedState state() const override;
  words::ReadCounts counts() const override { return documents_.counts(); }
  void take_over(const words::ReaderState& state, const words::ReadCounts& counts) override;
  bool has_blocks() const override { return is_narrow_ && !flattens_; }
  NativeStatus next_block(NativeCall& call, words::ColumnBlock*& block) override;
  static constexpr char state_tag = 'j';
  static words::SharedState decode_state(std::string_view bytes);  // Returns null if they are malformed.

 private:
  struct State;
  // These return nothing if the text was no whole value, or several, and comes again as one.
  using Answer = std::optional<NativeStatus>;
  using Tokens = std::span<const data::JsonToken>;
  struct Destroy {
    void operator()(data::JsonParser* parser) const { parser->destroy(); }
  };

  void read_all() override;
  void want(words::RowShape shape);
  NativeStatus read_next(NativeCall& call, bool& found);
  std::string file() const { return documents_.name().empty() ? "" : std::string(documents_.name()) + ", "; }
  std::string where() const { return file() + "line " + std::to_string(documents_.line()) + ", "; }
  Answer refuse(NativeCall& call, std::string_view name = {});

  // These fill the cells of row_, and return whether they could.
  bool match_pattern();
  bool take_scalars(Tokens tokens);
  bool parse_cells();
  bool read_cells(NativeCall& call);
  bool has_all_cells() const;
  void learn_pattern();
  data::JsonParser* quick_parser(NativeCall& call);
  Tokens quick_fields(NativeCall& call);

  Answer give_typed_row(NativeCall& call);
  Answer give_narrow_row(NativeCall& call);
  NativeStatus give_nested_fields(NativeCall& call, Tokens tokens);
  Answer give_whole(NativeCall& call);
  Slot with_folder_keys(vm::Heap& heap, Slot value);

  JsonDocuments documents_;
  const types::Type* item_;
  const bool flattens_;
  const types::Type* exact_ = item_;     // Only the numbers that this type has a place for must fit.
  words::RowShape shape_;                // These are the fields that are wanted, if row_ is set.
  std::vector<std::string_view> names_;  // These are their names.
  std::unique_ptr<RowJson> row_;
  bool is_narrow_ = false;                      // read_only was called.
  std::array<words::JsonPattern, 4> patterns_;  // Those that are known come first.
  std::uint64_t unmatched_ = 0;                 // So many lines fitted no pattern.
  unsigned misses_ = 0;                         // This rises with such lines, and falls with the others.
  std::unique_ptr<data::JsonParser, Destroy> quick_parser_;
  std::size_t bytes_before_quick_ = std::size_t{256} << 10;  // Loading it takes as long as reading that much slowly.
  bool has_asked_for_quick_ = false;
  std::vector<data::FolderKey> keys_;
  std::size_t text_of_keys_ = SIZE_MAX;
  words::CellBlock block_;
  std::string text_;
  std::vector<std::size_t> begins_;
  data::JsonError error_;  // This is about the text that was parsed last.
};

}  // namespace m31::formats
