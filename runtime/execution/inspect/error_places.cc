#include "runtime/execution/inspect/error_places.h"

#include <algorithm>
#include <tuple>

#include "kernel/code/code.h"
#include "kernel/data/codec.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

struct ErrorPlace {
  std::string code;
  std::uint32_t pc = 0;
  bool is_outermost = false;
  std::string variables;
  auto fields() { return std::tie(code, pc, is_outermost, variables); }
};

}  // namespace

std::string encode_places(const std::vector<vm::FrameInfo>& frames) {
  if (std::ranges::none_of(vm::told(frames), [](const vm::FrameInfo& frame) { return is_users(*frame.function); }))
    return {};
  std::vector<ErrorPlace> places;
  places.reserve(frames.size());
  for (const vm::FrameInfo& frame : frames)
    places.push_back(
        {std::string(frame.code->identity), frame.pc, frame.is_outermost, frame.variables ? *frame.variables : ""});
  return codec::encode(places);
}

std::vector<vm::FrameInfo> decode_places(std::string_view bytes, CodeSource& code) {
  std::vector<vm::FrameInfo> frames;
  for (const ErrorPlace& place : codec::decode<std::vector<ErrorPlace>>(bytes).value_or(std::vector<ErrorPlace>()))
    if (const code::FnCode* const found = code.find(place.code); found && place.pc < found->instructions.size())
      frames.push_back({.code = found,
                        .pc = place.pc,
                        .is_outermost = place.is_outermost,
                        .variables = std::make_shared<const std::string>(place.variables)});
  return frames;
}

}  // namespace m31::runtime
