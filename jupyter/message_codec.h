// Converts between Jupyter's messages and the signed frames that ZeroMQ carries. A message consists of these frames:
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

namespace m31::jupyter {

struct Message {
  std::vector<std::string> identities;  // On iopub, this is the topic.
  nlohmann::json header, parent, metadata, content;
  std::vector<std::vector<char>> buffers;  // The kernel receives buffers, but it sends none.
};

class MessageCodec {
 public:
  // The scheme is "hmac-" and the name of a hash function. If it is "none", or if the key is empty, nothing is signed.
  static std::expected<MessageCodec, std::string> make(std::string_view scheme, std::string key);

  const std::string& session() const { return session_; }

  // Returns the header for a new message, with a new id and the current time.
  nlohmann::json make_header(std::string_view type) const;

  std::vector<std::string> encode(Message message) const;

  // Returns nothing unless the frames are a message with the right signature. No JSON is parsed before that is known.
  std::optional<Message> decode(std::span<const std::string_view> frames) const;

 private:
  MessageCodec(std::string hash, std::string key);

  std::string sign(std::span<const std::string_view> parts) const;

  std::string hash_;  // This is empty if nothing is signed.
  std::string key_;
  std::string session_;
};

}  // namespace m31::jupyter
