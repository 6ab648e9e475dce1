// The state of one Jupyter widget, kept up to date from the messages that pass through its comm in either direction.
//
// A page that was reloaded asks every open widget for its state, and shows none of them until all have answered. The
// kernel therefore answers by itself, because the fibril that opened a widget may be busy or may have been stopped.
//
// It does no I/O and has no lock; Comms owns and guards it.
#pragma once

#include <optional>
#include <string_view>

#include "jupyter/wire.h"

namespace m31::jupyter {

class WidgetState {
 public:
  static constexpr std::string_view comm_target = "jupyter.widget";

  // `opening` is the data of the comm_open message.
  explicit WidgetState(const Json& opening) { merge(opening); }

  // Applies the data of a comm_msg if it is an update.
  void observe(const Json& data);
  // Returns the data of the reply if `data` asks for the state.
  std::optional<Json> reply_to(const Json& data) const;

 private:
  void merge(const Json& data);

  Json state_ = Json::object();
};

}  // namespace m31::jupyter
