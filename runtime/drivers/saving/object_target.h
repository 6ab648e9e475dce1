// The SaveTarget of `http.save`. S3 cannot replace several objects at once. So parts only go to a folder that is not in
// use, and an object _SUCCESS says that all of them are there.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

// `allows` is as for an ObjectServer.
std::shared_ptr<SaveTarget> make_object_target(const std::string& address, bool has_parts, HttpClient& client,
                                               std::function<bool(const Url&)> allows);

}  // namespace m31::runtime
