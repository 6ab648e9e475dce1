#include "tests/jit/generate.h"

#include <map>
#include <vector>

namespace m31::test {

const char* const jit_prelude = R"(
type P = {a: Int, x: Float, ys: List[Int]}
type V = Num(n: Int) | Real(x: Float) | Nil()
fn deep(n: Int, k: Int) -> Int: if n <= 0: k else: deep(n - 1, k) + n
fn tail(n: Int, x: Float, y: Float) -> Float: if n <= 0: x else: tail(n - 1, y, x + 1.0)
fn other(n: Int) -> Float: if n > 3: other(n - 1) else: tail(n, 0.5, 2.0)
fn bump(var n: Int, var ps: List[P], k: Int):
  if k > 0: bump(n, ps, k - 1)
  n += ps[k].a
  ps[k].x += 1.0
fn twice(f: fn(Int) -> Int, n: Int, k: Int) -> Int: if k > 0: twice(f, f(n), k - 1) else: n
)";

namespace {

// A grammar: $X stands for one of X's rules. Deep down only the first `leaves` are taken.
struct Rules {
  std::size_t leaves;
  std::vector<std::string_view> all;
};

const std::map<char, Rules> grammar = {
    {'i', {8, {"a", "b", "c", "d", "e", "g", "a", "b"}}},
    {'f', {3, {"x", "y", "z"}}},
    {'l', {2, {"xs", "ys"}}},
    {'p', {3, {"ps", "ps", "qs"}}},
    {'k', {7, {"i", "j", "i", "j", "i", "-1", "$i % 3", "$i % 8 - 4"}}},
    {'d', {8, {"1", "2", "3", "7", "64", "641", "1000003", "2147483647"}}},
    {'n', {9, {"$d", "$d", "0", "1", "(-1)", "(-$d)", "4294967296", "(Int.MAX - $d + 1)", "(Int.MIN + $d - 1)"}}},
    {'r', {7, {"0.0", "1.5", "(-2.25)", "1e308", "(-0.0)", "3.0", "sqrt(-1.0)"}}},
    {'o', {9, {"+", "-", "+", "*", "//", "%", "+%", "-%", "*%"}}},
    {'q', {4, {"+", "-", "*", "/"}}},
    {'c', {6, {"==", "!=", "<", "<=", ">", ">="}}},
    {'I',
     {5,
      {"$i",
       "$i",
       "$n",
       "$p[$k].a",
       "$l[$k]",
       "($i $o $I)",
       "($I $o $i)",
       "($i $o $d)",
       "(-$i)",
       "len($l)",
       "bitXor($I, bitNot($i))",
       "bitOr($i, bitAnd($i, $I))",
       "shl($I, $i % 66)",
       "shr($I, $i % 66)",
       "deep($i % 30, $I)",
       "twice(n => n $o $i, $I, 2)",
       "(if $B: $I else: $I)",
       "(o ?? $I)",
       "m.get($i % 3, $I)",
       "($i % $d)",
       "($i // $d)"}}},
    {'F',
     {4,
      {"$f", "$f", "$r", "$p[$k].x", "($f $q $F)", "($F $q $f)", "($f * $F + $f)", "(-$f)", "sqrt($F)", "toFloat($I)",
       "other($i % 6)"}}},
    {'B',
     {4,
      {"$i $c $I", "$f $c $F", "$i % $d == 1", "t", "$i % $d != 0", "not ($B)", "($B and $B)", "($B or $B)",
       "s == \"1\"", "$i $c 3"}}},
    {'S',
     {25,
      {"$i = $I",
       "$i += $I",
       "$i -= $I",
       "$f = $F",
       "$f += $F",
       "t = $B",
       "$l[$k] = $I",
       "$l.append($I)",
       "$p[$k].a += $I",
       "$p[$k].x = $F",
       "$p[$k].ys[0] += $I",
       "$p[$k] = P($I, $F, $l)",
       "qs = ps",
       "ys = xs",
       "xs = list(0..80)[$i % 9..]",
       "i = $i % 3",
       "j = (j + 1) % 3",
       "s = \"\\($i % 3)\"",
       "o = if $B: $I else: None",
       "m[$i % 3] = $I",
       "bump($i, $p, j)",
       "v = if $B: Num($I) else: Real($F)",
       "$i, $f = ($I, $F)",
       "u = if $B: $I else: s",
       "qs[$k] = ps[$k]",
       "$U\n$W\n$U",
       "$U\n$W\n$U\n$W\n$U",
       "if $B:{$T}",
       "if $B:{$T}\nelse:{$S}",
       "for k# in 0..$i % 5:{$T\n$i += k#}",
       "for k# in $l:{$S\n$i -= k#\nif $B or len(xs) + len(ys) > 9: break}",
       "for k# in 0..3:{$i = k#\nbreak}",
       "w# = 0\nwhile w# < 4 and $B:{w# += 1\n$T}",
       "h# = 0.0\nwhile h# < 3.0:{h# += 1.0\nif $B: continue\n$S}",
       "for k#, n# in m:{$i += k# - n#}",
       "try:{$T}\ncatch error: said = show(error)",
       "try:{$S}\nfinally:{$i += 1}",
       "match v:{Num(n#) => $i = n#\nReal(r#) => $f = r#\n_ => $i = 1}",
       "match u:{n#: Int => $i = n#\n_ => $i = 2}",
       "match s:{\"0\" => $i = 4\n\"1\" => $i = 5\n\"2\" => $i = 6\n\"3\" => $i = 7\n\"4\" => $i = 8\n_ => $i = 9}"}}},
    // Uses of one item, and what may come between them.
    {'U', {5, {"seen = seen +% ps[i].a", "seen = seen -% ps[j].a", "ps[i].a = $i", "ps[j].x += 1.0", "$f = ps[i].x"}}},
    {'W',
     {6,
      {"ps[$k] = P($i, $f, xs)", "r# = P($i, $f, [1])\n$U\nps[$k] = r#", "ps[i] = q; q = P($i, $f, xs)", "qs = ps",
       "q = ps[$k]", "i = j", "$S"}}},
    {'T', {1, {"$S", "$S\n$S", "$S\n$S\n$S"}}},
    {'L', {2, {"$T\n$T", "try:{$T}\ncatch error: said = show(error)\ntry:{$T}\ncatch error: j = 0"}}},
    {'M',
     {1,
      {"a = $n; b = $n; c = $d; d = $n; e = 5; g = -3; i = 0; j = 1; x = $r; y = $r; z = 0.5; t = True; s = \"\"; said "
       "= s\n"
       "xs = [$d, 2, 3]; ys = xs; ps = [P(1, x, xs), P(2, y, xs), P(3, z, xs)]; qs = ps; m = [1: 2]; v = Nil()\n"
       "o: Int? = None\nu: Int | String = 1\nq = ps[0]; seen = 0\nfor _ in 0..12:{$L\nseen = seen *% 31 +% $i +% $i}\n"
       "(seen, q, $i, $i, a, b, $f, x, t, said, $l, ps, $p, o, v)"}}},
    // Texts as keys of maps that are copied, for the fast paths.
    {'m', {2, {"m", "n"}}},
    {'K', {6, {"k", "k", "k", "lower(k)", "upper(k)", "text[i..i + $d % 19]", "k + $K"}}},
    {'X',
     {10,
      {"$m[$K] = $m.get($K, 0) + 1", "$m[k] += i", "$m[$K] = i", "if k in $m: n = m", "k = $K",
       "k = text[i % 3..i % 21]", "if $K in $m: $m.remove(k)", "if k in g: g[k].append(i)\nelse: g[k] = [i]",
       "if k in g: h = g", "xs = g.get(k, xs)"}}},
    {'Y',
     {1,
      {"text = \"aB@[`zZ_a1aB@[`zZ_a1aBcdefghijKLMnopqrstuvwxyz\"; k = \"a\"; said = k; xs = [0]\n"
       "m = [k: 1]; n = m; g = [k: xs]; h = g\n"
       "for i in 0..40:{try:{$X\n$X\n$X\n$X\n$X\n$X}\ncatch error: said = show(error)\nif len(k) > 40: k = \"b\"}\n(m, "
       "n, g, h, xs, k, said)"}}},
    {'Z', {6, {"$M", "$M", "$M", "$M", "$M", "$Y"}}},
    {'A', {2, {"$Z", "fn main():{$Z}\nmain()"}}},
};

struct Generator {
  std::mt19937_64& random;
  std::string text;
  std::size_t indent = 0, names = 0;

  // `{` and `}` are around a block; `#` is a number of this use of the rule.
  void expand(char name, int depth) {
    constexpr int depth_max = 8;
    const Rules& rules = grammar.at(name);
    const std::string_view rule = rules.all[random() % (depth < depth_max ? rules.all.size() : rules.leaves)];
    const std::size_t number = ++names;
    for (std::size_t i = 0; i < rule.size(); ++i) {
      switch (rule[i]) {
        case '$':
          expand(rule[++i], depth + 1);
          break;
        case '#':
          text += std::to_string(number);
          break;
        case '}':
          indent -= 2;
          break;
        case '{':
          indent += 2;
          [[fallthrough]];
        case '\n':
          text += '\n' + std::string(indent, ' ');
          break;
        default:
          text += rule[i];
      }
    }
  }
};

}  // namespace

std::string generate_for_jit(std::mt19937_64& random) {
  Generator generator{random};
  generator.expand('A', 0);
  return generator.text + "\n";
}

}  // namespace m31::test
