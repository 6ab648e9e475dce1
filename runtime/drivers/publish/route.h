// One field of the record that net.serve was given, as the checker and share/m31/net.m31 describe it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/data/datum.h"

namespace m31::runtime::publish {

struct Parameter {
  std::string name;
  const types::Type* type = nullptr;
  std::optional<std::string> fallback;  // the source text of its default

  auto fields() { return std::tie(name, type, fallback); }

  bool is_required() const;
  std::optional<data::Datum> constant_fallback() const;
};

struct Route {
  enum class Kind : std::uint8_t { value, function, stream, events, messages, store, session, last = session };

  Kind kind = Kind::value;
  std::string name, doc;
  std::vector<Parameter> parameters;
  const types::Type* type = nullptr;         // of the value, the result, an item or a message
  std::shared_ptr<const data::Datum> value;  // as an Any
  std::vector<std::string> links;            // the paths that the index lists
  bool may_need_post = false;                // It uses something that a GET could be refused.
  bool has_ended = false;                    // of events

  bool takes_get() const { return kind != Kind::messages; }
  bool takes_post() const { return kind == Kind::function || kind == Kind::stream || kind == Kind::messages; }
  // Returns whether this is the route of `sys`, and the path is its page or its metrics.
  bool has_report_at(std::string_view path) const;
  bool serves(std::string_view first_segment, bool has_more) const;
};

}  // namespace m31::runtime::publish
