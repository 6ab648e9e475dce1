// UrlTerms: what a request needs in addition to its URL. The shell sends them to the agents that get signed URLs.
#pragma once

#include <string>
#include <vector>

#include "kernel/data/codec.h"
#include "runtime/drivers/http/http_message.h"

namespace m31::runtime {

struct UrlTerms {
  HttpHeaders headers;
  std::string certificates;  // They are in PEM form. If there are none, those of the system are used.

  void write_to(std::string& to) const {
    std::vector<std::string> all{certificates};
    for (const auto& [name, value] : headers) all.insert(all.end(), {name, value});
    codec::write(all, to);
  }
  bool read_from(std::string_view& bytes) {
    std::vector<std::string> all;
    if (!codec::read(bytes, all) || all.size() % 2 == 0) return false;
    certificates = all[0];
    for (std::size_t i = 1; i < all.size(); i += 2) headers.emplace_back(all[i], all[i + 1]);
    return true;
  }
};

}  // namespace m31::runtime
