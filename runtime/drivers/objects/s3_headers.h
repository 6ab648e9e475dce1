// The rules for the option `headers:` of `http.files` and `http.save`. Names are in lower case. Pure.
#pragma once

#include "runtime/drivers/http/http_message.h"

namespace m31::runtime {

// Returns why a program cannot set these headers, or an empty string.
std::string fault_of_object_headers(const HttpHeaders& headers, bool is_for_bucket);
// Returns those that S3 accepts in this request. `target` is what S3Bucket::url_of takes.
HttpHeaders s3_headers_for(HttpHeaders headers, std::string_view method, std::string_view target);
// Returns whether all of them are known not to be secret.
bool may_go_to_agents(const HttpHeaders& headers);

}  // namespace m31::runtime
