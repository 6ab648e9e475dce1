// The driver of the operations with which a program finds and calls services (share/m31/service_words.m31).
#pragma once

#include "runtime/base/io/io_thread.h"
#include "runtime/execution/services/registry.h"

namespace m31::runtime::services {

std::unique_ptr<Driver> make_service_driver(IoThread& io, std::unique_ptr<Registry> registry);

}  // namespace m31::runtime::services
