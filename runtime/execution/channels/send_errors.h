// The messages of the `Closed` errors that a send raises. The error has no other field, so the scheduler tells the
// causes apart by them when a fibril ends with it.
#pragma once

#include <string_view>

namespace m31::runtime {

constexpr std::string_view no_receiver_message = "send: this channel has no receiver any more";
constexpr std::string_view closed_end_message = "send: this end of the channel was closed";
constexpr std::string_view ended_channel_message =
    "send: this channel has ended, because one of its senders was closed";

// A receive raises `Ended` with this one.
constexpr std::string_view ended_message = "recv: the channel has ended: it has no sender any more";

}  // namespace m31::runtime
