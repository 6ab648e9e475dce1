#include "runtime/drivers/objects/s3_checksum.h"

#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>

#include "kernel/data/markup.h"

namespace m31::runtime {
namespace {

static_assert(std::endian::native == std::endian::little);
constexpr std::size_t md5_block_bytes = 64;
using Md5State = std::array<std::uint32_t, 4>;

std::array<std::uint32_t, 64> md5_sines() {
  std::array<std::uint32_t, 64> sines{};
  for (unsigned i = 0; i < sines.size(); ++i)
    sines[i] = static_cast<std::uint32_t>(std::ldexp(std::abs(std::sin(i + 1)), 32));
  return sines;
}

void add_md5_block(Md5State& state, const char* block) {
  static const std::array<std::uint32_t, 64> sines = md5_sines();
  static constexpr int rotations[4][4] = {{7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};
  static constexpr unsigned first_word[] = {0, 1, 5, 0}, word_step[] = {1, 5, 3, 7};
  std::uint32_t input[16];
  std::memcpy(input, block, md5_block_bytes);
  auto [a, b, c, d] = state;
#pragma GCC unroll 64
  for (unsigned i = 0; i < 64; ++i) {
    const unsigned round = i / 16;
    const std::uint32_t mixed = round == 0   ? (b & c) | (~b & d)
                                : round == 1 ? (b & d) | (c & ~d)
                                : round == 2 ? b ^ c ^ d
                                             : c ^ (b | ~d);
    const std::uint32_t sum = a + sines[i] + input[(first_word[round] + word_step[round] * i) % 16] + mixed;
    a = d;
    d = c;
    c = b;
    b += std::rotl(sum, rotations[round][i % 4]);
  }
  state = {state[0] + a, state[1] + b, state[2] + c, state[3] + d};
}

}  // namespace

std::string content_md5(std::string_view body) {
  const std::uint64_t bits = std::uint64_t{8} * body.size();
  std::string tail = std::string(body.substr(body.size() - body.size() % md5_block_bytes)) + '\x80';
  while ((tail.size() + sizeof bits) % md5_block_bytes != 0) tail += '\0';
  tail.append(reinterpret_cast<const char*>(&bits), sizeof bits);
  Md5State state{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  for (const std::string_view bytes : {body, std::string_view(tail)})
    for (std::size_t at = 0; at + md5_block_bytes <= bytes.size(); at += md5_block_bytes)
      add_md5_block(state, &bytes[at]);
  return data::base64({reinterpret_cast<const char*>(state.data()), sizeof state});
}

}  // namespace m31::runtime
