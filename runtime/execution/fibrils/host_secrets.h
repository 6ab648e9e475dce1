// The operations on secrets (share/m31/sys_secrets.m31, runtime/isolation/secrets/README.md).
#pragma once

#include <expected>
#include <string_view>

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"
#include "runtime/isolation/secrets/secret.h"

namespace m31::runtime {

class Processor;
struct FibrilRecord;

// These are the operations whose names begin with `secret.`, other than `secret.seal`.
vm::HostStatus secret_operation(Processor& here, vm::HostCall& call, std::string_view operation);

// These are `secret.seal`, `host.secretEnv`, `host.secretFile` and `stdin.secretAsk`.
vm::HostStatus seal_secret(Processor& here, vm::HostCall& call, std::string_view operation);

// Returns why a secret cannot be allowed for this address and header, or an empty string.
std::string fault_of_permission(const Secret::Permission& permission);
// Returns whether an allowed secret's value can be the value of a header.
bool is_valid_header_value(const SealedValue& value);
bool is_valid_variable_value(const SealedValue& value);
// Returns the value for a program's environment variable if that is allowed, and adds it to the log.
std::expected<std::string, Failure> secret_variable_of(const vm::HostCall& call, std::string_view name,
                                                       const Secret& secret);
// Returns the headers for `http.sendSecret` if all are allowed, and adds them to the log.
std::expected<std::vector<SecretHeader>, Failure> secret_headers_of(const vm::HostCall& call);

// The files of these operations share the following functions.
vm::HostStatus return_secret(vm::HostCall& call, Secret::Ptr secret);
// A handle is small, so the collector has to be told when it keeps much memory alive.
void note_bytes_behind_handle(vm::Fibril& fibril, std::size_t bytes);
Failure stale_secret(const Secret& secret);
void log_reveal(const FibrilRecord& fibril, const Secret& secret, std::string_view why);

}  // namespace m31::runtime
