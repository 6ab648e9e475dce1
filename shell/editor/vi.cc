// vi's normal mode: [count] [verb] [count] motion, and the commands that stand alone.
#include <algorithm>
#include <utility>

#include "shell/editor/editor.h"

namespace m31::shell {

Editor::Wants Editor::on_vi(const Key& key, bool is_in_burst) {
  // A key that follows ESC at once looks like one with Alt.
  if (key.kind == Key::Kind::named && key.text.starts_with("alt-") && key.text.size() == 5) {
    on_vi({Key::Kind::named, "escape"}, false);
    return on_vi({Key::Kind::text, key.text.substr(4)}, false);
  }
  const bool began_in_normal_mode = vi_.is_normal || !vi_.keys.empty();
  if (vi_.is_normal && vi_.keys.empty()) {
    vi_.revision = buffer_.revision();
    buffer_.end_group();
  }
  if (began_in_normal_mode) vi_.keys.push_back(key);
  Wants wants = Wants::nothing;
  if (vi_.is_normal && key.kind != Key::Kind::paste) {
    wants = on_normal(key);
  } else if (wants = on_insert(key, is_in_burst); last_ == Action::escape) {
    vi_.is_normal = true;
    buffer_.cursor = std::max(buffer_.before(buffer_.cursor), buffer_.line_start(buffer_.cursor));
  }
  if (!vi_.is_normal || vi_.count > 0 || vi_.verb != Action::nothing || vi_.wants_character != Action::nothing ||
      !vi_.prefix.empty())
    return wants;
  if (!vi_.keys.empty() && vi_.revision != buffer_.revision()) last_change_ = vi_.keys;
  vi_.keys.clear();
  if (std::size_t& at = buffer_.cursor; at == buffer_.line_end(at) && at > buffer_.line_start(at))
    at = buffer_.before(at);
  return wants;
}

Editor::Wants Editor::on_normal(const Key& key) {
  constexpr std::size_t count_max = 9999;
  const bool is_text = key.kind == Key::Kind::text;
  Action action = std::exchange(vi_.wants_character, Action::nothing);
  if (action == Action::nothing) {
    if (is_text && key.text[0] >= (vi_.count > 0 ? '0' : '1') && key.text[0] <= '9') {
      vi_.count = std::min(vi_.count * 10 + (key.text[0] - '0'), count_max);
      return Wants::nothing;
    }
    const std::string name = std::exchange(vi_.prefix, {}) + key.text;
    action = keymap_.find("vi-" + name).value_or(keymap_.find(name).value_or(Action::nothing));
    const bool has_verb = vi_.verb != Action::nothing;
    if (name == "g")
      vi_.prefix = name;
    else if ((action >= Action::vi_find && action <= Action::vi_till) || action == Action::vi_replace ||
             (has_verb && action == Action::vi_insert))
      vi_.wants_character = action;
    else if (!has_verb && action >= Action::vi_delete && action <= Action::vi_copy)
      vi_.verb = action;
    if (name == "g" || vi_.wants_character != Action::nothing || has_verb != (vi_.verb != Action::nothing))
      return Wants::nothing;
  } else if (!is_text) {
    action = Action::nothing;
  }
  vi_.count = std::max<std::size_t>(vi_.count, 1);
  Wants wants = Wants::nothing;
  if (vi_.verb != Action::nothing)
    vi_operate(std::exchange(vi_.verb, Action::nothing), action, key.text);
  else
    wants = vi_command(action, key.text);
  vi_.count = 0;
  last_ = action;
  return wants;
}

std::optional<std::size_t> Editor::vi_target(Action motion, const std::string& character) {
  const std::string& text = buffer_.text();
  const std::size_t at = buffer_.cursor, start = buffer_.line_start(at), end = buffer_.line_end(at);
  const auto word_end = [&](std::size_t from) { return buffer_.skip(from, Buffer::class_of(text[from])); };
  switch (motion) {
    case Action::left:
      return std::max(buffer_.before(at), start);
    case Action::right:
      return std::min(buffer_.after(at), end);
    case Action::vi_word:
      return buffer_.skip(word_end(at), Buffer::blank);
    case Action::vi_word_end:
      return buffer_.before(word_end(buffer_.skip(buffer_.after(at), Buffer::blank)));
    case Action::vi_word_back: {
      const std::size_t behind = buffer_.skip_back(at, Buffer::blank);
      return behind == 0 ? 0 : buffer_.skip_back(behind, Buffer::class_of(text[behind - 1]));
    }
    case Action::vi_find:
    case Action::vi_find_back:
    case Action::vi_till: {
      const std::size_t found =
          motion == Action::vi_find_back ? text.rfind(character, buffer_.before(at)) : text.find(character, at + 1);
      if (found < start || found >= end) return std::nullopt;
      return motion == Action::vi_till ? buffer_.before(found) : found;
    }
    default:
      return motion <= Action::bracket ? target_of(motion) : std::nullopt;
  }
}

void Editor::vi_operate(Action verb, Action motion, const std::string& character) {
  const std::string& text = buffer_.text();
  const std::size_t at = buffer_.cursor;
  const bool is_vertical = motion == verb || motion == Action::up || motion == Action::down;
  const bool takes_lines = is_vertical || motion == Action::cell_start || motion == Action::cell_end;
  const bool is_inner_word = motion == Action::vi_insert && character == "w";
  if (is_vertical) move_lines(motion == Action::up, vi_.count - (motion == verb));
  for (std::size_t i = 0; i < vi_.count && !is_vertical && !is_inner_word; ++i) {
    const auto target = vi_target(motion, character);
    buffer_.cursor = target.value_or(at);
    if (!target) return;
  }
  std::size_t from = std::min(at, buffer_.cursor), to = std::max(at, buffer_.cursor);
  if (takes_lines) {
    from = verb == Action::vi_change ? buffer_.first_word(from) : buffer_.line_start(from);
    to = buffer_.line_end(to);
  } else if (is_inner_word) {
    from = buffer_.skip_back(at, Buffer::class_of(text[at]));
    to = buffer_.skip(at, Buffer::class_of(text[at]));
  } else if (motion == Action::vi_word) {
    to = std::min(to, buffer_.line_end(from));
    if (verb == Action::vi_change && buffer_.skip_back(to, Buffer::blank) > from)
      to = buffer_.skip_back(to, Buffer::blank);
  } else if (motion == Action::vi_word_end || motion == Action::vi_find || motion == Action::vi_till ||
             motion == Action::bracket) {
    to = buffer_.after(to);
  }
  keep_killed(text.substr(from, to - from) + (takes_lines ? "\n" : ""));
  if (takes_lines && verb == Action::vi_delete) to<text.size() ? ++to : from -= from> 0;
  if (verb != Action::vi_copy) buffer_.replace(from, to, "");
  buffer_.cursor = takes_lines ? buffer_.first_word(from) : from;
  vi_.is_normal = verb != Action::vi_change;
}

void Editor::vi_put(bool is_behind) {
  if (killed_.empty()) return;
  const std::string& text = killed_[0];
  std::size_t& at = buffer_.cursor;
  if (text.ends_with('\n')) {
    const std::size_t from = is_behind ? buffer_.line_end(at) : buffer_.line_start(at);
    buffer_.replace(from, from, is_behind ? "\n" + text.substr(0, text.size() - 1) : text);
    at = buffer_.first_word(from + is_behind);
  } else {
    if (is_behind) at = std::min(buffer_.after(at), buffer_.line_end(at));
    buffer_.insert(text);
    at = buffer_.before(at);
  }
}

Editor::Wants Editor::vi_command(Action action, const std::string& character) {
  std::size_t& at = buffer_.cursor;
  if (action >= Action::vi_insert && action <= Action::vi_open_above) vi_.is_normal = false;
  switch (action) {
    case Action::vi_cut:
      vi_operate(Action::vi_delete, Action::right);
      break;
    case Action::vi_cut_back:
      vi_operate(Action::vi_delete, Action::left);
      break;
    case Action::vi_delete_rest:
      vi_operate(Action::vi_delete, Action::line_end);
      break;
    case Action::vi_change_rest:
      vi_operate(Action::vi_change, Action::line_end);
      break;
    case Action::vi_substitute:
      vi_operate(Action::vi_change, Action::right);
      break;
    case Action::vi_change_line:
      vi_operate(Action::vi_change, Action::vi_change);
      break;
    case Action::vi_put:
    case Action::vi_put_before:
      vi_put(action == Action::vi_put);
      break;
    case Action::vi_replace:
      if (at == buffer_.line_end(at)) break;
      buffer_.replace(at, buffer_.after(at), character);
      at = buffer_.before(at);
      break;
    case Action::vi_insert:
      break;
    case Action::vi_append:
      at = std::min(buffer_.after(at), buffer_.line_end(at));
      break;
    case Action::vi_insert_first:
      at = buffer_.first_word(at);
      break;
    case Action::vi_append_last:
    case Action::vi_open:
      at = buffer_.line_end(at);
      if (action == Action::vi_open) new_line(true);
      break;
    case Action::vi_open_above:
      at = buffer_.line_start(at);
      buffer_.insert(std::string(buffer_.first_word(at) - at, ' ') + "\n");
      --at;
      break;
    case Action::vi_repeat: {
      vi_ = {.is_normal = true};
      const std::vector<Key> keys = std::exchange(last_change_, {});
      for (const Key& key : keys) on_vi(key, false);
      last_change_ = keys;
      break;
    }
    default:
      vi_.keys.clear();  // moves, undo and the history are not repeated
      for (std::size_t i = 0; i < vi_.count; ++i) {
        if (const auto target = vi_target(action, character))
          at = *target;
        else if (const Wants wants = perform(action); wants != Wants::nothing)
          return wants;
      }
  }
  return Wants::nothing;
}

}  // namespace m31::shell
