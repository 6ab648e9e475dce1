// The certificate that TLS presents. It can be replaced while connections are open.
#pragma once

#include <string>

#include "runtime/sidecars/serve/frames.h"

namespace m31::runtime::serve {

// Returns why it cannot be used, and then the one before stays in use.
std::string use_certificate(const publish::Certificate& certificate);
// Returns the function for MHD_OPTION_HTTPS_CERT_CALLBACK2. It has no context, so a process has one certificate.
void* certificate_callback();

}  // namespace m31::runtime::serve
