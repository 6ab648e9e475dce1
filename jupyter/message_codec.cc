#include "jupyter/message_codec.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/base/strings.h"

namespace m31::jupyter {

namespace {

constexpr std::string_view delimiter = "<IDS|MSG>";
constexpr std::size_t signed_parts = 4;

// Bytes that are not UTF-8 must not keep a message from being sent.
std::string serialised(const nlohmann::json& part) {
  return part.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

MessageCodec::MessageCodec(std::string hash, std::string key) : hash_(std::move(hash)), key_(std::move(key)) {}

std::expected<MessageCodec, std::string> MessageCodec::make(std::string_view scheme, std::string key) {
  constexpr std::string_view prefix = "hmac-";
  if (key.empty() || scheme.empty() || scheme == "none") return MessageCodec("", "");
  if (scheme.starts_with(prefix) && scheme != prefix) {
    MessageCodec codec(std::string(scheme.substr(prefix.size())), std::move(key));
    if (!codec.sign({}).empty()) return codec;
  }
  return std::unexpected("the signature scheme \"" + std::string(scheme) + "\" is not supported; use hmac-sha256");
}

// Returns an empty string if nothing is signed, or if OpenSSL fails.
std::string MessageCodec::sign(std::span<const std::string_view> parts) const {
  if (hash_.empty()) return "";
  static const std::unique_ptr<EVP_MAC, decltype(&EVP_MAC_free)> hmac(EVP_MAC_fetch(nullptr, "HMAC", nullptr),
                                                                      EVP_MAC_free);
  if (!hmac) return "";
  const std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)> context(EVP_MAC_CTX_new(hmac.get()),
                                                                          EVP_MAC_CTX_free);
  const auto bytes_of = [](std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); };
  std::string hash = hash_;
  const std::array parameters{OSSL_PARAM_construct_utf8_string("digest", hash.data(), 0), OSSL_PARAM_construct_end()};
  if (!context || !EVP_MAC_init(context.get(), bytes_of(key_), key_.size(), parameters.data())) return "";
  for (const std::string_view part : parts)
    if (!EVP_MAC_update(context.get(), bytes_of(part), part.size())) return "";
  std::array<unsigned char, EVP_MAX_MD_SIZE> signature{};
  std::size_t size = 0;
  if (!EVP_MAC_final(context.get(), signature.data(), &size, signature.size())) return "";
  return hexadecimal(std::span(signature).first(size));
}

std::vector<std::string> MessageCodec::encode(const xeus::xmessage& message) const {
  std::array parts{serialised(message.header()), serialised(message.parent_header()), serialised(message.metadata()),
                   serialised(message.content())};
  std::vector<std::string> frames = message.identities();
  frames.emplace_back(delimiter);
  frames.push_back(sign(std::array<std::string_view, signed_parts>{parts[0], parts[1], parts[2], parts[3]}));
  std::ranges::move(parts, std::back_inserter(frames));
  return frames;
}

std::optional<xeus::xmessage> MessageCodec::decode(std::span<const std::string_view> frames) const {
  const auto identities = static_cast<std::size_t>(std::ranges::find(frames, delimiter) - frames.begin());
  if (frames.size() < identities + 2 + signed_parts) return std::nullopt;
  const std::string_view signature = frames[identities + 1];
  const auto parts = frames.subspan(identities + 2, signed_parts);
  if (!hash_.empty()) {
    const std::string expected = sign(parts);
    if (expected.empty() || expected.size() != signature.size() ||
        CRYPTO_memcmp(expected.data(), signature.data(), expected.size()) != 0)
      return std::nullopt;
  }
  xeus::xmessage_base_data message;
  const std::array fields{&message.m_header, &message.m_parent_header, &message.m_metadata, &message.m_content};
  for (std::size_t i = 0; i < signed_parts; ++i) {
    *fields[i] = nlohmann::json::parse(parts[i], nullptr, false);
    if (fields[i]->is_discarded()) return std::nullopt;
    if (!fields[i]->is_object()) *fields[i] = nlohmann::json::object();
  }
  for (const std::string_view buffer : frames.subspan(identities + 2 + signed_parts))
    message.m_buffers.emplace_back(buffer.begin(), buffer.end());
  const auto senders = frames.first(identities);
  return xeus::xmessage({senders.begin(), senders.end()}, std::move(message));
}

}  // namespace m31::jupyter
