// Signs requests to S3 with AWS Signature Version 4. libcurl 7.88 can sign too, but it does not make queries canonical.
#pragma once

#include <chrono>
#include <ctime>
#include <string>
#include <string_view>

#include "kernel/data/query_text.h"
#include "runtime/base/addresses/url.h"
#include "runtime/drivers/http/http_message.h"
#include "runtime/drivers/objects/aws_credentials.h"

namespace m31::runtime {

std::string s3_body_hash(std::string_view body);
// Adds the headers that authorise a request. Its own headers are signed too, except for the range and the conditions,
// which a proxy may change. REQUIRES: the path, and the names and values in the query, were encoded by
// data::percent_encoded.
void sign_s3_request(HttpRequest& request, const Url& url, const std::string& body_hash,
                     const AwsCredentials& credentials, std::string_view region, std::time_t now,
                     std::string_view service = "s3");
// Returns the URL with a query that authorises such a request for a time. It holds the key's id and the session token,
// but not the secret key. The request must have the given headers.
Url presign_s3_request(std::string_view method, Url url, const AwsCredentials& credentials, std::string_view region,
                       std::time_t now, std::chrono::seconds valid_for, const HttpHeaders& headers = {});

}  // namespace m31::runtime
