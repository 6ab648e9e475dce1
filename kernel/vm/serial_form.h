// The bytes of a suspended fibril. Numbers are varints, texts are sized (kernel/data/varint.h).
//
//   fibril  = version state completion-kind select-arm
//             n type*          types that boxes and globals have (structure, types::encode_type)
//             n code*          code that frames and closures have: identity, bytecode hash
//             n object*        values, numbered from 1; 0 is null
//             error completion is-ref
//             n global*        name, type number, slot
//             n frame*         outermost first: code number, pc, n register*; none once it has ended
//             number n place*  where its last error was raised (unwind.h): code number, pc, is outermost
//   object  = kind shared body
//   body    = fixed:   n words* (pointer map) n slot*     box:  type number, slot, trace number, cell format, text slot if that keeps one
//             closure: code number, slot*                 list: refs n slot*, or 2 and the mark of an empty table (empty_table.h)
//             map:     ref keys, ref values, n (hash key value)*
//             str:     is bytes, text                     handle: number in `handles`, word
//             lazy handle (only in saved_state.h): number in `handles`, its resting frame, code number, pc
//             saved part (only in saved_state.h): its name (saved_parts.h)
//   slot    = a number: an object's, where the pointer map, type or flag says reference, else the bits
//
// A register that is not live is written as 0.
#pragma once

#include <cstdint>

namespace m31::vm {

inline constexpr std::uint64_t serial_version = 3;
inline constexpr std::uint64_t serial_empty_table = 2;
// With this bit above a cell's format, the text slot has its origin (cell_box.h). Checkpoints leave origins out.
inline constexpr std::uint64_t serial_has_origin = 1 << 16;
enum class SerialKind : std::uint8_t { fixed, box, closure, list, map, str, handle, lazy_handle, saved_part };

}  // namespace m31::vm
