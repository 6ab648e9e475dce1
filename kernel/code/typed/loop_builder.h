// LoopBuilder: collects the statements of a function with a typed loop, and converts between LoopValues, words and
// ordinary values. The native functions that it calls are in kernel/dataflow/typed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "kernel/code/expr_builder.h"
#include "kernel/code/typed/loop_value.h"
#include "kernel/code/typed/vectorizer.h"

namespace m31::code {

class LoopBuilder : public ExprBuilder {
 public:
  LoopBuilder(Arena& arena, core::FnInstance& function, const RowLayout& layout)
      : ExprBuilder(arena, function, {.span = function.span}), arena_(arena), layout_(layout) {}

  static const types::Type* int_type() { return types::basic(types::TypeKind::int_); }
  static const types::Type* float_type() { return types::basic(types::TypeKind::float_); }
  static const types::Type* bool_type() { return types::basic(types::TypeKind::boolean); }
  static const types::Type* any_type() { return types::basic(types::TypeKind::any); }
  const RowLayout& layout() const { return layout_; }

  // ---- statements
  void add(const Expr* statement) { statements_.push_back(statement); }
  void add_if(const Expr* condition, const Expr* then) {
    add(make(core::Op::if_, none_type(), {condition, then, none()}));
  }
  // A value, and the statements that have to run before it.
  struct Piece {
    Kids statements;
    LoopValue value;
  };
  Piece apart(const std::function<LoopValue()>& generate);
  const Expr* code_of(Piece piece) const;
  // Adds the loop over the reader's rows, with the statements that `body` adds.
  void add_row_loop(const std::function<void()>& body);
  // Returns a new local that is set before the loop. A VectorPlan reads the value that it has at the start of a block.
  std::uint32_t local_of_loop(const Expr* start);
  const Expr* cache_test(const Expr* test) { return *loop_.cache_tests.insert(test).first; }  // That is read so too.
  void before_block(const Expr* statement) { before_block_.push_back(statement); }  // The words have been read by then.
  // The statement runs after the rows of each block. There can only be one, since it takes all rows in their order.
  void after_block(const Expr* statement);
  const Expr* block_at_hand() const { return read(block_); }
  const Expr* row_at_hand() const { return read(loop_.row); }
  const Expr* row_count() const { return native("block.count", int_type(), {read(block_)}); }
  bool has_row_loop() const { return has_row_loop_; }
  bool is_in_row_loop() const { return is_in_row_loop_; }
  // Calls a native function with the block, the number of the row in it, and these arguments.
  const Expr* at_row(std::string_view name, const types::Type* type, Kids more = {}) const;

  // ---- values
  const Expr* code_of(const LoopValue& value) const;
  const Expr* ordinary(const Expr& original, std::span<const LoopValue> operands) const;
  LoopValue fixed(LoopValue value);
  // The expression is only evaluated for the first row that gets here.
  LoopValue once(const Expr* expr);
  // Adds the fields on which the value depends. Returns false unless they all have codes, and few enough together.
  bool add_inputs(const LoopValue& value, CodedFields& fields) const;
  // The expression is only evaluated for the first row with each combination of codes.
  LoopValue once_for_each(const CodedFields& fields, const Expr* expr);
  // The same for an expression that only depends on the word of a date or time, divided by `length`.
  LoopValue once_for_each_period(const LoopValue& cell, std::int64_t length, const Expr* expr);
  // Returns the Any that one of two pieces gives. It stays a word if one of them is a number that has been computed.
  LoopValue choice(const Expr* condition, Piece then, Piece otherwise);
  // Returns a value that is equal to the odd word of this kind.
  const Expr* odd(CellKind kind) const;

  // ---- words
  struct Word {
    const Expr* atom;  // This is a local or a constant.
    bool may_be_odd = true;
  };
  // Returns the kind that an Any is expected to have.
  static CellKind kind_of(const LoopValue& value);
  const Expr* words_of(const LoopValue& cell, CellKind kind);  // Returns the list for all rows of the block.
  Word word_of(const LoopValue& any, CellKind kind);
  const Expr* use(const Word& word) const { return copy_of(*word.atom); }
  const Expr* are_usual(std::initializer_list<Word> words) const;
  const Expr* both(const Expr* first, const Expr* second) const { return if_else(first, second, boolean(false)); }

 private:
  struct Period {
    std::uint32_t field;
    CellKind kind;
    std::int64_t length;
    bool operator==(const Period&) const = default;
  };
  // Returns the shortest of the periods among the fields, or null if there is none.
  const Period* period_among(const CodedFields& fields) const;
  Word kept(const Expr* word) { return {fixed(LoopValue::of(word)).expr}; }
  Word as_number(const Word& whole);
  const Expr* loop_up_to(const Expr* end, std::uint32_t index, const Expr* body) const;
  const Expr* vectors_and_loop(const VectorCode& vectors);

  Arena& arena_;
  const RowLayout& layout_;
  Kids statements_, before_loop_, before_block_;
  const Expr* after_block_ = nullptr;
  bool has_row_loop_ = false, is_in_row_loop_ = false;
  RowLoop loop_;
  std::vector<Period> periods_;
  std::uint32_t block_ = 0;                                              // This is a local.
  std::map<std::pair<std::uint32_t, CellKind>, std::uint32_t> columns_;  // Each has a local for the list of its words.
};

}  // namespace m31::code
