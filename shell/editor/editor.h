// Editor: keys in, frames out. It reads and writes nothing and has no clock; what it needs of a language it asks a
// Syntax. What may take long, it wants of its owner, who answers when it can: on(), offer(), remark().
#pragma once

#include <deque>
#include <functional>

#include "shell/editor/buffer.h"
#include "shell/editor/keymap.h"
#include "shell/editor/keys.h"
#include "shell/editor/screen.h"

namespace m31::shell {

struct Highlights {
  std::size_t from = 0;
  std::vector<Style> styles;  // of each byte from there on
  std::vector<std::pair<std::size_t, std::size_t>> brackets;
};

struct Syntax {
  static constexpr std::size_t indent_step = 2;
  std::function<Highlights(std::string_view text, std::size_t from)> highlight;  // from a line's start, or earlier
  std::function<bool(std::string_view lines)> is_whole;
  std::function<std::string(std::string_view before)> next_indent;
  // Of the last line, if what was just typed on it ends a block.
  std::function<std::optional<std::size_t>(std::string_view before)> lesser_indent;
  std::function<std::string(std::string_view pasted)> clean_paste;
};

struct Choice {
  std::string text, detail, doc;
};

class Editor {
 public:
  enum class Wants { nothing, submit, cancel, exit, choices, description, edit, clear, suspend };

  // `history`: the oldest first; it changes only before begin().
  Editor(Syntax syntax, const Keymap& keymap, const std::vector<std::string>& history)
      : syntax_(std::move(syntax)), keymap_(keymap), history_(history) {}

  // `proposed` is suggested before any entry of the history.
  void begin(std::string prompt, std::string proposed = {});
  // `is_in_burst`: more has come already, as in a paste without brackets, whose lines bring their indentation.
  Wants on(const Key& key, bool is_in_burst = false);
  // A choice replaces the bytes from `from` to the cursor, and `rest_bytes` after it.
  void offer(std::size_t from, std::vector<Choice> choices, std::size_t rest_bytes = 0);
  void set_text(const std::string& text);  // Replaces the whole cell, as one step for undo.
  // Below the text until it changes; the bytes [from, to) are underlined.
  void remark(std::string text, std::size_t from = 0, std::size_t to = 0);

  const Buffer& buffer() const { return buffer_; }
  std::string_view suggestion() const;
  bool has_list() const { return list_.kind != List::Kind::none; }
  bool is_normal_mode() const { return vi_.is_normal; }
  Frame frame(std::size_t columns, std::size_t rows);
  std::vector<Row> all_lines();  // to stay on the screen: not wrapped, and without aids

 private:
  // editor.cc
  Wants perform(Action action, bool is_in_burst = false);
  Wants accept(bool is_in_burst);
  std::optional<std::size_t> target_of(Action motion);
  void type(const std::string& text);
  void new_line(bool indents);
  void dedent();
  bool move_lines(bool is_up, std::size_t count);
  void kill_to(std::size_t to);
  void keep_killed(std::string text);
  void yank(bool is_pop);
  void transpose();
  void change_case(bool is_upper);

  // lists.cc
  void take_suggestion(bool one_word);
  void recall(bool is_older);
  void find_matches();
  bool on_search(const Key& key, std::optional<Action> action);  // false: the key is not for the list
  bool on_choices(const Key& key, std::optional<Action> action);
  void select(bool is_next);

  // vi.cc
  Wants on_vi(const Key& key, bool is_in_burst);
  Wants on_normal(const Key& key);
  Wants on_insert(const Key& key, bool is_in_burst);
  Wants vi_command(Action action, const std::string& character);
  std::optional<std::size_t> vi_target(Action motion, const std::string& character);
  void vi_operate(Action verb, Action motion, const std::string& character = {});
  void vi_put(bool is_behind);

  // frame.cc
  void highlight_around(std::size_t lines);                                 // on each side of the cursor
  std::optional<std::pair<std::size_t, std::size_t>> brackets_at_cursor();  // that one, and its partner
  Row prompt_row(std::size_t line, std::size_t columns) const;
  Frame wrapped(std::size_t line, std::size_t columns, bool has_aids);
  std::vector<Row> list_rows(std::size_t columns, std::size_t rows) const;
  std::vector<Row> remark_rows(std::size_t columns, std::size_t rows) const;

  const Syntax syntax_;
  const Keymap& keymap_;
  const std::vector<std::string>& history_;
  std::string prompt_, proposed_;
  Buffer buffer_;
  std::optional<Action> last_;        // none: text was typed
  std::uint64_t whole_revision_ = 0;  // as it was recalled or pasted: it needs no empty line behind a block
  bool follows_ctrl_x_ = false;
  std::size_t goal_column_ = 0, page_rows_ = 1;
  std::size_t top_line_ = 0;  // where the first line on the screen begins

  std::deque<std::string> killed_;  // the latest first
  std::size_t yanked_ = 0;

  std::vector<std::string> recalled_;  // what was typed, then the entries that ↑ has shown
  std::uint64_t recalled_revision_ = 0;

  struct List {
    enum class Kind { none, choices, search } kind = Kind::none;
    std::vector<Choice> items;
    std::size_t selected = SIZE_MAX, from = 0;
    std::string typed;  // the query; what stood there before a choice
    std::string rest;   // the part of the word after the cursor, which a choice replaces too
  } list_;

  struct Remark {
    std::string text;
    std::size_t from = 0, to = 0;
    std::uint64_t revision = 0;
  } remark_;

  struct Vi {
    bool is_normal = false;
    std::size_t count = 0;
    Action verb = Action::nothing, wants_character = Action::nothing;
    std::string prefix;
    std::vector<Key> keys;       // of the command so far
    std::uint64_t revision = 0;  // before it
  } vi_;
  std::vector<Key> last_change_;

  Highlights highlights_;
  std::array<std::uint64_t, 3> highlighted_{};  // revision, from, to
};

}  // namespace m31::shell
