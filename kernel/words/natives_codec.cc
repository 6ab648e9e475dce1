// Bytes and texts in other clothes: hex, base64, percent-encoding; and what names them, hashes. A String or Bytes as
// argument; what is decoded is a String, which `bytes` makes Bytes of without copying.
#include <sodium/crypto_hash_sha256.h>
#include <sodium/utils.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <string>

#include "kernel/base/strings.h"
#include "kernel/data/markup.h"
#include "kernel/data/query_text.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/text_job.h"

namespace m31::words {
namespace {

constexpr char base64_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

constexpr std::array<std::int8_t, 256> base64_values = [] {
  std::array<std::int8_t, 256> values;
  values.fill(-1);
  for (int i = 0; i < 64; ++i) values[static_cast<unsigned char>(base64_digits[i])] = static_cast<std::int8_t>(i);
  values['-'] = 62;   // of the alphabet for addresses
  values['_'] = 63;
  return values;
}();

NativeStatus encode_in_parts(NativeCall& call, std::size_t part_bytes, auto encode) {
  return run_text_job(call, [&](TextJob& job) {
    const std::string_view bytes = vm::text_of(first_argument(call));
    const std::size_t stop = std::min(bytes.size(), job.at + part_bytes);
    const std::string coded = encode(bytes.substr(job.at, stop - job.at));
    job.out.append(coded.data(), coded.size());
    job.at = stop;
    return job.at < bytes.size();
  });
}

NativeStatus hex(NativeCall& call) {
  return encode_in_parts(call, quantum_bytes, [](std::string_view part) { return hexadecimal({reinterpret_cast<const unsigned char*>(part.data()), part.size()}); });
}

NativeStatus unhex(NativeCall& call) {
  if (vm::text_of(first_argument(call)).size() % 2) return call.raise(ErrorKind::value_error, "a hex string must have two digits for each byte");
  std::size_t wrong = std::string_view::npos;
  const NativeStatus status = run_text_job(call, [&](TextJob& job) {
    const std::string_view text = vm::text_of(first_argument(call)), part = text.substr(job.at, quantum_bytes);
    std::string bytes(part.size() / 2, '\0');
    const char* end = nullptr;
    sodium_hex2bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), part.data(), part.size(), nullptr, nullptr, &end);
    if (end != part.end()) wrong = end - text.data();
    job.out.append(bytes);
    return end == part.end() && (job.at += part.size()) < text.size();
  });
  if (wrong != std::string_view::npos) return call.raise(ErrorKind::value_error, "invalid hex digit at byte " + std::to_string(wrong));
  return status;
}

NativeStatus base64(NativeCall& call) { return encode_in_parts(call, quantum_bytes / 3 * 3, data::base64); }

// libsodium's decoder takes one alphabet, and refuses some last characters that other programs accept.
// Either alphabet; white space between is passed over, `=` at the end may be missing. `part`: bits held << 8 | their count.
NativeStatus unbase64(NativeCall& call) {
  std::size_t wrong = std::string_view::npos;
  const NativeStatus status = run_text_job(call, [&](TextJob& job) {
    const std::string_view text = vm::text_of(first_argument(call));
    const std::size_t stop = std::min(text.size(), job.at + quantum_bytes);
    auto bits = static_cast<std::uint32_t>(job.part >> 8), count = static_cast<std::uint32_t>(job.part & 0xff);
    for (; job.at < stop; ++job.at) {
      const char c = text[job.at];
      if (c == ' ' || c == '\n' || c == '\r' || c == '\t') continue;
      if (c == '=' && text.find_first_not_of("= \r\n\t", job.at) == std::string_view::npos) {
        job.at = text.size();
        break;
      }
      const int value = base64_values[static_cast<unsigned char>(c)];
      if (value < 0) {
        wrong = job.at;
        return false;
      }
      bits = (bits << 6 | static_cast<std::uint32_t>(value)) & 0xffff;
      count += 6;
      if (count >= 8) {
        count -= 8;
        job.out.append(static_cast<char>(bits >> count));
      }
    }
    job.part = std::size_t{bits} << 8 | count;
    if (job.at >= text.size() && count == 6) wrong = text.size();
    return job.at < text.size();
  });
  if (wrong != std::string_view::npos) return call.raise(ErrorKind::value_error, "invalid base64 at byte " + std::to_string(wrong));
  return status;
}

NativeStatus url_encode(NativeCall& call) {
  return encode_in_parts(call, quantum_bytes, [](std::string_view part) { return data::percent_encoded(part); });
}

// A `%` that no two hex digits follow stays as it is; `+` too (it is a blank in forms only).
NativeStatus url_decode(NativeCall& call) {
  return run_text_job(call, [&](TextJob& job) {
    const std::string_view text = vm::text_of(first_argument(call));
    const std::size_t stop = std::min(text.find('%', job.at + quantum_bytes), text.size());   // No escape is cut there.
    job.out.append(percent_decoded(text.substr(job.at, stop - job.at)));
    return (job.at = stop) < text.size();
  });
}

class HashJob final : public NativeObject {
 public:
  std::size_t at = 0;
  crypto_hash_sha256_state sha;
  HashJob() { crypto_hash_sha256_init(&sha); }
};

NativeStatus sha256(NativeCall& call) {
  HashJob small;
  const bool is_small = vm::text_of(first_argument(call)).size() <= quantum_bytes;
  HashJob& job = is_small ? small : job_of<HashJob>(call, [] { return new HashJob; });
  for (;;) {
    const std::string_view part = vm::text_of(first_argument(call)).substr(job.at, quantum_bytes);
    if (part.empty()) break;
    crypto_hash_sha256_update(&job.sha, reinterpret_cast<const unsigned char*>(part.data()), part.size());
    job.at += part.size();
    if (spent(call, 8 * part.size()) && !is_small) return NativeStatus::again;
  }
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest;
  crypto_hash_sha256_final(&job.sha, digest.data());
  return done(call, vm::make_string(call.heap, hexadecimal(digest)));
}

// 64 bits, as quick as memory.
NativeStatus xxhash(NativeCall& call) {
  const std::string_view bytes = vm::text_of(call.args[0]);
  spent(call, bytes.size() / 8);
  return done(call, XXH3_64bits(bytes.data(), bytes.size()));
}

constexpr vm::NativeEntry codec_entries[] = {
    {"hex.encode", hex},          {"hex.decode", unhex},    {"base64.encode", base64}, {"base64.decode", unbase64},
    {"url.encode", url_encode},   {"url.decode", url_decode}, {"hash.sha256", sha256},   {"hash.xxhash", xxhash},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable codec_natives;
const NativeTable codec_natives = words::codec_entries;
}  // namespace m31::vm
