#include <catch2/catch.hpp>
#include <random>

#include "shell/prompt/language.h"

namespace {

using namespace m31::shell;

struct Typist {
  Keymap keymap;
  std::vector<std::string> history = {"old\n  lines", "日本"};
  Editor editor{m31_syntax(), keymap, history};
  KeyDecoder keys;

  explicit Typist(bool is_vi = false) {
    keymap.is_vi = is_vi;
    editor.begin("m31> ");
  }
  // The text, with | at the cursor.
  std::string type(std::string_view bytes) {
    for (const char byte : bytes) {
      keys.feed({&byte, 1});
      while (const auto key = keys.next()) editor.on(*key);
    }
    while (const auto key = keys.next(true)) editor.on(*key);
    return std::string(editor.buffer().text()).insert(editor.buffer().cursor, "|");
  }
};

}  // namespace

TEST_CASE("emacs keys") {
  CHECK(Typist().type("ab cd\033b\033u") == "ab CD|");
  CHECK(Typist().type("ab cd\033[1;5D\013\001\031") == "cd|ab ");
  CHECK(Typist().type("ab cd\027\027\031") == "ab cd|");
  CHECK(Typist().type("ab cd\037") == "ab|");
  CHECK(Typist().type("aé\024") == "éa|");
  CHECK(Typist().type("f(\r1,\r)") == "f(\n  1,\n)|");
  CHECK(Typist().type("if a:\rif b:\r\177c") == "if a:\n  if b:\n  c|");
  CHECK(Typist().type("\020\020\016") == "日本|");
  CHECK(Typist().type("\033[200~a\r\n\tb\033[201~") == "a\n\tb|");
}

TEST_CASE("no byte of an escape sequence is typed") {
  for (const char* sequence :
       {"\033[[A", "\033[[E", "\033[11~", "\033[24;5~", "\033[23$", "\033[11^", "\033[25@", "\033[?2004;1$y",
        "\033[M #!", "\033[<0;3;4M", "\033]11;rgb:00/00/00\a", "\033P>|tmux\033\\", "\033[1;"}) {
    Typist typist;
    typist.type(sequence);
    CHECK(typist.type("x") == "x|");
  }
  CHECK(Typist().type("ab cd\033Od\033[3$") == "ab |d");
  CHECK(Typist().type("\033Oq\033Ok\033Or") == "1+2|");
}

TEST_CASE("vi keys") {
  const auto after = [](const char* keys) { return Typist(true).type(std::string("one two(x) four\0330") + keys); };
  CHECK(after("dw") == "|two(x) four");
  CHECK(after("2x.") == "|two(x) four");
  CHECK(after("wlciwa\033") == "one |a(x) four");
  CHECK(after("f(d%") == "one two| four");
  CHECK(after("ct(a\033u") == "one tw|o(x) four");
  CHECK(after("ye$p") == "one two(x) fouron|e");
  CHECK(after("yypwDggdd") == "|one ");
  CHECK(after("A!\033.") == "one two(x) four!|!");
}

TEST_CASE("after any keys the frame fits, and undo leads back to nothing") {
  const std::string_view parts[] = {
      "\033[A", "\033[B", "\033[D", "\033\r", "日", "e\u0301", "\xff", "\033[200~a\n\033[2J\033[201~", "\"\\("};
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    Typist typist(seed % 2 == 1);
    for (int i = 0; i < 300; ++i) {
      const auto n = random();
      typist.type(n % 4 == 0 ? std::string(parts[random() % std::size(parts)])
                             : std::string(n % 7 == 0, '\033') + static_cast<char>(random() % 128));
      if (n % 31 == 0 && !typist.editor.has_list())
        typist.editor.offer(typist.editor.buffer().cursor, {{"ä", "a type", "a doc"}, {"ö"}});
      const std::size_t columns = 4 + random() % 70, rows = 1 + random() % 8;
      const Frame frame = typist.editor.frame(columns, rows);
      const bool fits = std::ranges::all_of(frame.rows, [&](const Row& row) {
        return row.width <= columns && !Screen(false).bytes_of(row).contains("\033[2J");
      });
      if (!fits || frame.rows.size() > rows || frame.cursor_row >= frame.rows.size())
        FAIL("seed " << seed << ", key " << i);
    }
    CHECK(typist.type(std::string(700, '\037')) == "|");
  }
}
