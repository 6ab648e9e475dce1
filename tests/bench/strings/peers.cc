// strhash and knucleotide with std::unordered_map; the argument names one.
#include <cstdio>
#include <string>
#include <unordered_map>

using Counts = std::unordered_map<std::string, long>;

void print_most(const Counts& counts) {
  auto best = counts.begin();
  for (auto each = best; each != counts.end(); ++each)
    if (each->second > best->second || (each->second == best->second && each->first < best->first)) best = each;
  std::printf(" %s %ld\n", best->first.c_str(), best->second);
}

void strhash() {
  Counts seen;
  for (long i = 0, state = 42; i < 5'000'000; ++i) {
    state = (state * 1103515245 + 12345) % 2147483648;
    ++seen["key-" + std::to_string(state / 65536 % 5000)];
  }
  std::printf("%zu", seen.size());
  print_most(seen);
}

void knucleotide() {
  std::string text;
  for (long i = 0, state = 42; i < 1'000'000; ++i) {
    state = (state * 3877 + 29573) % 139968;
    text += state < 42000 ? 'a' : state < 70000 ? 'c' : state < 98000 ? 'g' : 't';
  }
  for (std::size_t length = 1; length <= 6; ++length) {
    Counts counts;
    for (std::size_t i = 0; i + length <= text.size(); ++i) ++counts[text.substr(i, length)];
    std::printf("%zu: %zu kinds, most", length, counts.size());
    print_most(counts);
  }
}

int main(int, char** argv) { std::string(argv[1]) == "strhash" ? strhash() : knucleotide(); }
