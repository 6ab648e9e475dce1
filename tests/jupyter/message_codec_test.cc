#include "jupyter/message_codec.h"

#include <catch2/catch.hpp>
#include <sstream>

#include "jupyter/connection_file.h"

namespace m31::jupyter {
namespace {

std::optional<xeus::xmessage> decoded(const MessageCodec& codec, const std::vector<std::string>& frames) {
  return codec.decode(std::vector<std::string_view>(frames.begin(), frames.end()));
}

xeus::xmessage small_message() { return {{"me"}, {{"a", 1}}, {{"b", 2}}, {{"c", 3}}, {{"d", 4}}, {}}; }

}  // namespace

TEST_CASE("a message is signed as Python's hmac signs its four parts") {
  for (const auto& [scheme, signature] :
       {std::pair("hmac-sha256", "50163de817f590820b1dd839f1004d8771ade5adfa69cad239a0d41df9cce492"),
        std::pair("hmac-md5", "c49c44def51f7f48ba004ac011b98953"), std::pair("none", "")})
    CHECK(
        MessageCodec::make(scheme, "key")->encode(small_message()) ==
        std::vector<std::string>{"me", "<IDS|MSG>", signature, R"({"a":1})", R"({"b":2})", R"({"c":3})", R"({"d":4})"});
}

TEST_CASE("a message is only accepted whole, and with the signature of the key") {
  const MessageCodec codec = *MessageCodec::make("hmac-sha512", "key");
  const std::vector<std::string> frames = codec.encode(small_message());
  std::vector<std::string> with_buffer = frames;
  with_buffer.emplace_back("xy");
  const xeus::xmessage message = decoded(codec, with_buffer).value_or(xeus::xmessage());
  CHECK(codec.encode(message) == frames);
  CHECK(message.buffers() == std::vector<std::vector<char>>{{'x', 'y'}});

  CHECK_FALSE(decoded(*MessageCodec::make("hmac-sha512", "other"), frames));
  for (std::size_t i = 1; i < frames.size(); ++i) {
    CHECK_FALSE(decoded(codec, {frames.begin(), frames.begin() + static_cast<std::ptrdiff_t>(i)}));
    for (const std::string& replacement : {std::string(), frames[i] + " ", frames[i].substr(1)}) {
      std::vector<std::string> changed = frames;
      changed[i] = replacement;
      CHECK_FALSE(decoded(codec, changed));
    }
  }
}

TEST_CASE("without a key nothing is signed, but the parts still have to be JSON") {
  const MessageCodec codec = *MessageCodec::make("hmac-sha256", "");
  CHECK(decoded(codec, {"<IDS|MSG>", "", "{}", "{}", "{}", "{}"}));
  CHECK_FALSE(decoded(codec, {"<IDS|MSG>", "", "{}", "{}", "{}", "{"}));
}

TEST_CASE("an unknown signature scheme is refused by name") {
  for (const std::string scheme : {"hmac-", "hmac-unknown", "sha256"})
    CHECK(MessageCodec::make(scheme, "key").error() ==
          "the signature scheme \"" + scheme + "\" is not supported; use hmac-sha256");
}

TEST_CASE("a connection file gives the addresses for TCP and for IPC") {
  const auto parsed = [](const std::string& fields) {
    std::istringstream text(R"({"shell_port": 1, "control_port": 2, "stdin_port": 3, "iopub_port": 4, )" + fields +
                            "}");
    return read_connection_file(text);
  };
  CHECK(end_point(*parsed(R"("hb_port": 5, "transport": "tcp", "ip": "127.0.0.1")"), "5") == "tcp://127.0.0.1:5");
  CHECK(end_point(*parsed(R"("hb_port": 5, "transport": "ipc", "ip": "kernel")"), "5") == "ipc://kernel-5");
  CHECK_THAT(parsed(R"("transport": "tcp", "ip": "127.0.0.1")").error(), Catch::Contains("hb_port"));
}

}  // namespace m31::jupyter
