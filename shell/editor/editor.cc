// What keys do to the text.
#include "shell/editor/editor.h"

#include <utf8proc.h>

#include <algorithm>
#include <utility>

namespace m31::shell {

namespace {

constexpr std::size_t killed_max = 64;
constexpr unsigned no_word = Buffer::blank | Buffer::sign;

}  // namespace

void Editor::begin(std::string prompt, std::string proposed) {
  prompt_ = std::move(prompt);
  proposed_ = std::move(proposed);
  buffer_.reset();
  last_.reset();
  list_ = {};
  vi_ = {};
  top_line_ = 0;
}

void Editor::remark(std::string text, std::size_t from, std::size_t to) {
  remark_ = {std::move(text), from, to, buffer_.revision()};
}

Editor::Wants Editor::on(const Key& key, bool is_in_burst) {
  if (std::exchange(follows_ctrl_x_, key.kind == Key::Kind::named && key.text == "ctrl-x") &&
      key.kind != Key::Kind::paste && keymap_.find("ctrl-x," + key.text))
    return on({Key::Kind::named, "ctrl-x," + key.text}, is_in_burst);
  if (key.kind == Key::Kind::named && key.text == "long-paste")
    remark("cannot paste more than 16 MiB; read the data from a file instead");
  const auto action = key.kind == Key::Kind::named ? keymap_.find(key.text) : std::nullopt;
  if (has_list() && (list_.kind == List::Kind::search ? on_search(key, action) : on_choices(key, action)))
    return Wants::nothing;
  return keymap_.is_vi ? on_vi(key, is_in_burst) : on_insert(key, is_in_burst);
}

Editor::Wants Editor::on_insert(const Key& key, bool is_in_burst) {
  const auto action = key.kind == Key::Kind::paste ? Action::nothing : keymap_.find(key.text);
  // A word that is typed is one change; in vi, all up to the escape.
  if (!keymap_.is_vi && (action || last_ || key.text == " ")) buffer_.end_group();
  Wants wants = Wants::nothing;
  if (key.kind == Key::Kind::paste) {
    buffer_.insert(syntax_.clean_paste(key.text));
    whole_revision_ = buffer_.revision();
  } else if (action) {
    wants = perform(*action, is_in_burst);
  } else if (key.kind == Key::Kind::text) {
    type(key.text);
  }
  last_ = action;
  return wants;
}

void Editor::type(const std::string& text) {
  buffer_.insert(text);
  const std::size_t cursor = buffer_.cursor, start = buffer_.line_start(cursor),
                    has = buffer_.first_word(cursor) - start;
  const auto indent = syntax_.lesser_indent(std::string_view(buffer_.text()).substr(0, cursor));
  if (!indent || *indent >= has) return;
  buffer_.replace(start + *indent, start + has, "");
  buffer_.cursor = cursor - (has - *indent);
}

std::optional<std::size_t> Editor::target_of(Action motion) {
  const std::size_t at = buffer_.cursor;
  switch (motion) {
    case Action::left:
      return buffer_.before(at);
    case Action::right:
      return buffer_.after(at);
    case Action::word_left:
    case Action::kill_word_left:
      return buffer_.skip_back(buffer_.skip_back(at, no_word), Buffer::word);
    case Action::word_right:
    case Action::kill_word_right:
      return buffer_.skip(buffer_.skip(at, no_word), Buffer::word);
    case Action::kill_to_blank:
      return buffer_.skip_back(buffer_.skip_back(at, Buffer::blank), ~Buffer::blank);
    case Action::kill_to_start:
      return std::min(buffer_.line_start(at), buffer_.before(at));
    case Action::kill_to_end:
      return std::max(buffer_.line_end(at), buffer_.after(at));
    case Action::line_start:
      return buffer_.line_start(at);
    case Action::line_end:
      return buffer_.line_end(at);
    case Action::first_word:
      return buffer_.first_word(at);
    case Action::cell_start:
      return 0;
    case Action::cell_end:
      return buffer_.text().size();
    case Action::bracket:
      highlight_around(SIZE_MAX);
      return brackets_at_cursor().value_or(std::pair(at, at)).second;
    default:
      return std::nullopt;
  }
}

Editor::Wants Editor::perform(Action action, bool is_in_burst) {
  const std::size_t at = buffer_.cursor;
  const bool is_in_indent = at <= buffer_.first_word(at) && buffer_.line_start(at) > 0;
  if (const auto target = target_of(action)) {
    if (action >= Action::kill_word_left)
      kill_to(*target);
    else if (*target == at && (action == Action::right || action == Action::word_right || action == Action::line_end))
      take_suggestion(action == Action::word_right);
    else
      buffer_.cursor = *target;
  }
  switch (action) {
    case Action::accept:
      return accept(is_in_burst);
    case Action::submit:
      return Wants::submit;
    case Action::cancel:
      return Wants::cancel;
    case Action::describe:
      return Wants::description;
    case Action::edit:
      return Wants::edit;
    case Action::clear:
      return Wants::clear;
    case Action::suspend:
      return Wants::suspend;
    case Action::newline:
      new_line(true);
      break;
    case Action::delete_or_exit:
      if (buffer_.text().empty()) return Wants::exit;
      [[fallthrough]];
    case Action::delete_right:
      buffer_.replace(at, buffer_.after(at), "");
      break;
    case Action::delete_left:
      is_in_indent&& at > buffer_.line_start(at) ? dedent() : buffer_.replace(buffer_.before(at), at, "");
      break;
    case Action::complete:
      if (!is_in_indent) return Wants::choices;
      buffer_.insert(std::string(Syntax::indent_step, ' '));
      break;
    case Action::complete_back:
      dedent();
      break;
    case Action::search:
      list_ = {.kind = List::Kind::search, .typed = buffer_.text().contains('\n') ? "" : buffer_.text()};
      find_matches();
      break;
    case Action::escape:
      remark_ = {};
      break;
    case Action::up:
    case Action::down: {
      // An entry of many lines is passed with one key, until the cursor moves in it.
      const bool is_browsing = recalled_revision_ == buffer_.revision() && recalled_.size() > 1 &&
                               buffer_.after(at) == buffer_.text().size() &&
                               (last_ == Action::up || last_ == Action::down);
      if (is_browsing || !move_lines(action == Action::up, 1)) recall(action == Action::up);
      break;
    }
    case Action::page_up:
    case Action::page_down:
      move_lines(action == Action::page_up, page_rows_);
      break;
    case Action::yank:
    case Action::yank_pop:
      yank(action == Action::yank_pop);
      break;
    case Action::transpose:
      transpose();
      break;
    case Action::upcase:
    case Action::downcase:
      change_case(action == Action::upcase);
      break;
    case Action::undo:
      buffer_.undo();
      break;
    case Action::redo:
      buffer_.redo();
      break;
    default:
      break;
  }
  return Wants::nothing;
}

Editor::Wants Editor::accept(bool is_in_burst) {
  const std::string& text = buffer_.text();
  const bool is_in_last_line = buffer_.skip(buffer_.line_end(buffer_.cursor), Buffer::blank) == text.size();
  if (is_in_last_line && syntax_.is_whole(text + (whole_revision_ == buffer_.revision() ? "\n\n" : "\n")))
    return Wants::submit;
  new_line(!is_in_burst);
  return Wants::nothing;
}

void Editor::new_line(bool indents) {
  buffer_.insert("\n" +
                 (indents ? syntax_.next_indent(std::string_view(buffer_.text()).substr(0, buffer_.cursor)) : ""));
}

void Editor::dedent() {
  const std::size_t at = buffer_.cursor, start = buffer_.line_start(at), has = buffer_.first_word(at) - start;
  const std::size_t less = has == 0 ? 0 : (has - 1) % Syntax::indent_step + 1;
  buffer_.replace(start, start + less, "");
  buffer_.cursor = std::max(at, start + less) - less;
}

bool Editor::move_lines(bool is_up, std::size_t count) {
  if (last_ < Action::up || last_ > Action::page_down) goal_column_ = buffer_.column(buffer_.cursor);
  const std::size_t from = buffer_.cursor;
  for (std::size_t& at = buffer_.cursor; count > 0; --count) {
    if (is_up ? buffer_.line_start(at) == 0 : buffer_.line_end(at) == buffer_.text().size()) break;
    at = buffer_.at_column(is_up ? buffer_.line_start(at) - 1 : buffer_.line_end(at) + 1, goal_column_);
  }
  return buffer_.cursor != from;
}

void Editor::keep_killed(std::string text) {
  if (!text.empty()) killed_.push_front(std::move(text));
  if (killed_.size() > killed_max) killed_.pop_back();
}

// What is cut by keys in a row is one text.
void Editor::kill_to(std::size_t to) {
  const std::size_t from = std::min(buffer_.cursor, to), end = std::max(buffer_.cursor, to);
  std::string cut = buffer_.text().substr(from, end - from);
  if (last_ >= Action::kill_word_left && last_ <= Action::kill_to_end && !killed_.empty())
    killed_[0].insert(to == from ? 0 : killed_[0].size(), cut);
  else
    keep_killed(std::move(cut));
  buffer_.replace(from, end, "");
}

void Editor::yank(bool is_pop) {
  if (killed_.empty()) return;
  const std::string_view before = std::string_view(buffer_.text()).substr(0, buffer_.cursor);
  if (is_pop && ((last_ != Action::yank && last_ != Action::yank_pop) || !before.ends_with(killed_[yanked_]))) return;
  const std::size_t from = buffer_.cursor - (is_pop ? killed_[yanked_].size() : 0);
  yanked_ = is_pop ? (yanked_ + 1) % killed_.size() : 0;
  buffer_.replace(from, buffer_.cursor, killed_[yanked_]);
}

void Editor::transpose() {
  const std::size_t end = std::min(buffer_.after(buffer_.cursor), buffer_.line_end(buffer_.cursor));
  const std::size_t middle = buffer_.before(end), from = buffer_.before(middle);
  buffer_.replace(from, end, buffer_.text().substr(middle, end - middle) + buffer_.text().substr(from, middle - from));
}

void Editor::change_case(bool is_upper) {
  const std::size_t end = buffer_.skip(buffer_.skip(buffer_.cursor, no_word), Buffer::word);
  std::string changed;
  for (std::size_t at = buffer_.cursor; at < end;) {
    utf8proc_int32_t code = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(&buffer_.text()[at]), end - at, &code);
    if (size <= 0) return;
    utf8proc_uint8_t bytes[4];
    changed.append(bytes,
                   bytes + utf8proc_encode_char(is_upper ? utf8proc_toupper(code) : utf8proc_tolower(code), bytes));
    at += size;
  }
  buffer_.replace(buffer_.cursor, end, changed);
}

}  // namespace m31::shell
