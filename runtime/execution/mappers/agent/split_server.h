// The process in which a mapper runs on an agent (split_messages.h). It serves one flow, and exits when the shell
// closes its tunnel.
#pragma once

#include <cstddef>
#include <string>

namespace m31::runtime {

// Its arguments are those of a turn process, and then the two flags below as 0 or 1.
inline constexpr const char* confined_mapper_flag = "--splits";

// This one is confined like a turn process, so it can only read the text that it is sent. With a lender,
// m31-store also lends it the blocks that its member holds (runtime/shared_store/client/held_files.h).
[[noreturn]] void confined_mapper_main(int parent_pid, std::size_t memory_bytes_max, bool has_lender);
// This one also reads files and URLs, and runs programs. It is for a key with the role `login`.
[[noreturn]] void serve_splits_with_files(int socket, const std::string& agent_name, bool has_lender);

}  // namespace m31::runtime
