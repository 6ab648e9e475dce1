// The process that keeps the parcels of one exchange on one machine (kernel/dataflow/exchange/README.md). It ends when
// the shell closes its tunnel.
#pragma once

namespace m31::runtime::depot {

[[noreturn]] void process_main(char** means);  // These are the five arguments after the flag.

}  // namespace m31::runtime::depot
