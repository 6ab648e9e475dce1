// Runs a program that prints credentials. It is part of the user's configuration, so it runs outside the jail.
#pragma once

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/objects/aws_key_source.h"

namespace m31::runtime {

// Returns the output, or throws a Failure. That has neither the arguments nor the messages, which may contain secrets.
std::string run_key_program(NativeFibril& self, IoThread& io, const AwsKeySource::Program& program);

}  // namespace m31::runtime
