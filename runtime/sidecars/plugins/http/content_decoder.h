// ContentDecoder: undoes the Content-Encoding of a response. libcurl's own decoder accepts a body that is cut off, and
// fails on gzip data with several members.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/words/text/unpacker.h"

namespace m31::runtime {

class ContentDecoder {
 public:
  static constexpr const char* accepted = "deflate, gzip, br, zstd";
  using Sink = std::function<bool(std::string_view)>;

  // `headers` has one "name:value\n" for each header of the response.
  explicit ContentDecoder(std::string_view headers);
  // Returns false if the sink did, or if there is a fault.
  bool add(std::string_view bytes, const Sink& sink) { return pass(stages_.size(), bytes, sink); }
  void end();
  const std::string& fault() const { return fault_; }

 private:
  void add_stage(std::string_view coding);
  bool pass(std::size_t stages_left, std::string_view bytes, const Sink& sink);

  std::vector<words::Unpacker> stages_;  // They are in the order in which the server applied them.
  std::string fault_;
};

}  // namespace m31::runtime
