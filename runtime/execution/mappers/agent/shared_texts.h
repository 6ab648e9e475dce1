// SharedTexts: opens the files and objects that the shell names by their addresses, in a mapper's process. Only a
// process that was started for a key with the role `login` has one.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/objects/url_terms.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/session.h"

namespace m31::runtime {

class SharedTexts {
 public:
  SharedTexts() = default;
  ~SharedTexts() { io_.stop(); }
  SharedTexts(const SharedTexts&) = delete;

  IoThread& io() { return io_; }
  void set_terms(UrlTerms terms) { terms_ = std::move(terms); }
  // Reading fails unless each text is exactly the one that the shell has listed. REQUIRES: there is an address.
  words::Counted<FlowSource> open(std::span<const TextAddress> addresses);
  // Returns whether the text is there and begins with bytes that have this hash. It waits for them.
  bool has_sample(const TextAddress& address, std::string_view hash);

 private:
  const NodeOptions options_;
  IoThread io_;
  std::unique_ptr<HttpClient> client_;
  UrlTerms terms_;
};

}  // namespace m31::runtime
