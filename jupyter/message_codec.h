// Converts between xeus's messages and the signed frames that ZeroMQ carries. A message consists of these frames:
//
//   identities..  <IDS|MSG>  signature  header  parent header  metadata  content  buffers..
//
// Thread: any. A codec does not change after it has been made.
#pragma once

#include <expected>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include <xeus/xmessage.hpp>

namespace m31::jupyter {

class MessageCodec {
 public:
  // The scheme is "hmac-" and the name of a hash function. If it is "none", or if the key is empty, nothing is signed.
  static std::expected<MessageCodec, std::string> make(std::string_view scheme, std::string key);

  // On iopub, the only identity is the topic. The kernel receives buffers, but it sends none.
  std::vector<std::string> encode(const xeus::xmessage& message) const;

  // Returns nothing unless the frames are a message with the right signature. No JSON is parsed before that is known.
  // A part that is not an object is replaced with an empty one.
  std::optional<xeus::xmessage> decode(std::span<const std::string_view> frames) const;

 private:
  MessageCodec(std::string hash, std::string key);

  std::string sign(std::span<const std::string_view> parts) const;

  std::string hash_;  // This is empty if nothing is signed.
  std::string key_;
};

}  // namespace m31::jupyter
