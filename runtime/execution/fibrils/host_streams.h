// What every stream that the mantle opens is given (host_operations.cc).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "kernel/vm/host.h"
#include "kernel/vm/native.h"

namespace m31::runtime {

class Processor;
class Sandbox;
struct FibrilRecord;

// How a stream's reader wakes the fibril that waits for a chunk: called on the processor, in poll, when it is about to wait; what it gives
// may be called once, from any thread. Where a fibril waits for several things, whatever comes first wakes it.
std::function<void()> make_wake(vm::Fibril& vm);
// Reading on is a use of what a stream was opened by: empty, or why the sandbox of who reads does not grant that, or not any more.
std::string refusal_to_read(vm::Fibril& vm, std::string_view capability);
std::string refusal_to_read_live(vm::Fibril& vm, std::string_view capability);  // It is for followed files.
// Prepares an operation on local or stored files. It warns if a path is really an address, and flushes the output before a device is written.
void look_at_path(Processor& here, const vm::HostCall& call, std::string_view operation);
// Returns why plain text cannot be written to a file whose name, such as a.csv.gz, promises compressed data, or "".
std::string refusal_of_plain_text(std::string_view path, std::string_view contents);
// Shows what a program wrote to standard error, unless the fibril's sandbox may not print that much.
void show_errors(vm::Fibril& vm, std::string_view text);
void show_errors(Processor& processor, const FibrilRecord& fibril, std::string text);
// args: the handle of a program. Returns the stream of its output, while another fibril writes its input.
vm::HostStatus output_of_program(vm::HostCall& call);
// Returns whether agents may run the program of an `sh.map` in this sandbox, which may be null.
bool lets_programs_leave(const Sandbox* sandbox);
// Returns the stream of `sh.map`, whose programs are charged to `sandbox` unless that is null.
vm::HostStatus map_through_program(vm::HostCall& call, std::shared_ptr<Sandbox> sandbox);
// args: the paths or patterns, and how many of the present lines to read, or -1 for all. With a third argument, positions are written
// into the text (FollowRequest), and it continues at that one unless it is empty.
vm::HostStatus follow_files(Processor& here, vm::HostCall& call);

}  // namespace m31::runtime
