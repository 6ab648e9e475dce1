#include "kernel/words/streams/each_text.h"

#include <catch2/catch.hpp>

namespace vm = m31::vm;
namespace words = m31::words;

namespace {

struct Chunk {
  std::string text;
  std::vector<vm::ChunkSource::TextBegin> begins;
};

class Files final : public vm::ChunkSource {
 public:
  explicit Files(std::vector<Chunk> chunks) : chunks_(std::move(chunks)) {}
  void retain() override {}
  void drop() override { delete this; }
  std::uint64_t identity() const override { return 1; }
  std::uint8_t role() const override { return 0; }
  State poll(vm::Fibril&) override { return next_ < chunks_.size() ? State::ready : State::end; }
  m31::data::Text take() override { return m31::data::Text(chunks_[next_++].text); }
  vm::SourceFailure failure() const override { return {}; }
  std::span<const TextBegin> text_begins() const override { return chunks_[next_ - 1].begins; }
  std::string_view text_name(std::size_t text) const override { return text == 0 ? "a" : text == 1 ? "b" : "d"; }

 private:
  std::vector<Chunk> chunks_;
  std::size_t next_ = 0;
};

// What is left of the text at hand.
std::string rest(words::EachText& texts, vm::Fibril& fibril) {
  std::string all;
  while (texts.poll(fibril) == vm::ChunkSource::State::ready) all += texts.take().view();
  return all;
}

}  // namespace

TEST_CASE("each of several texts is looked at, and read to its own end") {
  using State = vm::ChunkSource::State;
  char nobody = 0;
  auto& fibril = reinterpret_cast<vm::Fibril&>(nobody);  // never looked into
  // The second begins within a chunk, the last one with a chunk of its own.
  auto* const texts = new words::EachText(
      words::ChunkReader(new Files({{"1,2\n", {{0, 0}}}, {"3\nx", {{2, 1}}}, {"y\n", {}}, {"z", {{0, 3}}}})));
  REQUIRE(texts->begin(fibril) == State::ready);
  CHECK(texts->name() == "a");
  CHECK(texts->head() == "1,2\n");
  CHECK(texts->more(fibril) == State::ready);
  CHECK(texts->head() == "1,2\n3\n");
  CHECK(texts->more(fibril) == State::end);
  texts->skip(2);
  CHECK(rest(*texts, fibril) == "2\n3\n");

  REQUIRE(texts->begin(fibril) == State::ready);
  CHECK(texts->name() == "b");
  texts->put_before("w");
  CHECK(texts->head() == "wx");
  CHECK(rest(*texts, fibril) == "wxy\n");

  REQUIRE(texts->begin(fibril) == State::ready);
  CHECK(texts->name() == "d");
  CHECK(rest(*texts, fibril) == "z");
  CHECK(texts->begin(fibril) == State::end);
  texts->drop();
}
