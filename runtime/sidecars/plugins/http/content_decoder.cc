#include "runtime/sidecars/plugins/http/content_decoder.h"

#include <brotli/decode.h>

#include <algorithm>
#include <cctype>
#include <ranges>

namespace m31::runtime {
namespace {

class BrotliCodec final : public words::Codec {
 public:
  ~BrotliCodec() override { BrotliDecoderDestroyInstance(state_); }
  Status run(std::string_view& in, std::span<char>& out) override {
    if (!state_) return Status::too_large;
    const auto* from = reinterpret_cast<const std::uint8_t*>(in.data());
    auto* to = reinterpret_cast<std::uint8_t*>(out.data());
    std::size_t left = in.size(), room = out.size();
    const BrotliDecoderResult result = BrotliDecoderDecompressStream(state_, &left, &from, &room, &to, nullptr);
    in.remove_prefix(in.size() - left);
    out = out.last(room);
    if (result == BROTLI_DECODER_RESULT_ERROR) return Status::damaged;
    return result == BROTLI_DECODER_RESULT_SUCCESS ? Status::ended : Status::going;
  }

 private:
  BrotliDecoderState* const state_ = BrotliDecoderCreateInstance(nullptr, nullptr, nullptr);
};

constexpr words::Compression brotli_compression{
    "brotli", []() -> std::unique_ptr<words::Codec> { return std::make_unique<BrotliCodec>(); }};

}  // namespace

ContentDecoder::ContentDecoder(std::string_view headers) {
  constexpr std::string_view name = "content-encoding:";
  for (const auto each : std::views::split(headers, '\n')) {
    std::string line;
    for (const unsigned char c : each)
      if (c != ' ' && c != '\t') line += static_cast<char>(std::tolower(c));
    if (!line.starts_with(name)) continue;
    for (const auto coding : std::views::split(std::string_view(line).substr(name.size()), ','))
      add_stage({coding.begin(), coding.end()});
  }
}

void ContentDecoder::add_stage(std::string_view coding) {
  constexpr std::size_t stages_max = 4;
  if (coding.empty() || coding == "identity" || coding == "none") return;
  if (stages_.size() == stages_max)
    fault_ = "it has more than four content encodings";
  else if (coding == "gzip" || coding == "x-gzip")
    stages_.emplace_back(words::gzip_compression);
  else if (coding == "deflate")
    stages_.emplace_back(words::deflate_compression);
  else if (coding == "zstd")
    stages_.emplace_back(words::zstd_compression);
  else if (coding == "br")
    stages_.emplace_back(brotli_compression);
  else
    fault_ = "its content encoding `" + std::string(coding.substr(0, 40)) + "` is not one of " + accepted;
}

bool ContentDecoder::pass(std::size_t stages_left, std::string_view bytes, const Sink& sink) {
  if (!fault_.empty()) return false;
  if (stages_left == 0) return sink(bytes);
  words::Unpacker& stage = stages_[stages_left - 1];
  char buffer[16 << 10];
  while (!bytes.empty() || stage.has_more()) {
    const std::size_t made = stage.read(bytes, buffer);
    if (!stage.fault().empty()) fault_ = "its " + stage.fault();
    if (!fault_.empty() || (made > 0 && !pass(stages_left - 1, {buffer, made}, sink))) return false;
  }
  return true;
}

void ContentDecoder::end() {
  for (words::Unpacker& stage : stages_) {
    stage.end();
    if (!stage.fault().empty()) fault_ = "its " + stage.fault();
  }
}

}  // namespace m31::runtime
