#include "runtime/sessions/remote/session_protocol.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/cluster/wire/value_codec.h"

namespace m31::runtime::attach {

namespace {

struct WireSource {
  std::string_view name, text;
  auto fields() { return std::tie(name, text); }
};
struct WireNote {
  std::size_t source = 0;  // from 1; 0: none
  syntax::Span span;
  std::string_view text;
  auto fields() { return std::tie(source, span.begin, span.end, text); }
};
struct WireDiagnostic {
  std::uint8_t severity = 0;
  WireNote message;
  std::string_view advice;
  std::vector<WireNote> edits, notes;
  auto fields() { return std::tie(severity, message, advice, edits, notes); }
};
struct WireEvent {
  std::uint8_t kind = 0;
  std::string_view cell, text, value;
  std::uint64_t done = 0, total = 0;
  bool ok = true;
  Setting setting;
  std::vector<WireSource> sources;
  std::vector<WireDiagnostic> diagnostics;
  auto fields() { return std::tie(kind, cell, text, value, done, total, ok, setting, sources, diagnostics); }
};

}  // namespace

std::string encode_event(const Event& event) {
  ValueWriter writer;
  if (event.type) {
    writer.write(event.type);
    writer.write(event.value);
  }
  const std::string value = writer.take();
  WireEvent wire{static_cast<std::uint8_t>(event.kind),
                 event.cell,
                 event.text,
                 value,
                 event.done,
                 event.total,
                 event.ok,
                 event.setting};
  std::vector<syntax::SourcePtr> sources{nullptr};
  const auto number_of = [&](const syntax::SourcePtr& source) -> std::size_t {
    if (const auto known = std::ranges::find(sources, source); known != sources.end()) return known - sources.begin();
    sources.push_back(source);
    wire.sources.push_back({source->name(), source->text()});
    return wire.sources.size();
  };
  for (const syntax::Diagnostic& each : event.diagnostics) {
    WireDiagnostic to{
        static_cast<std::uint8_t>(each.severity), {number_of(each.source), each.span, each.message}, each.advice};
    for (const syntax::Edit& edit : each.edits) to.edits.push_back({0, edit.span, edit.text});
    for (const syntax::Note& note : each.notes) to.notes.push_back({number_of(note.source), note.span, note.message});
    wire.diagnostics.push_back(std::move(to));
  }
  return codec::encode(wire);
}

std::optional<Event> decode_event(std::string_view bytes) {
  const auto wire = codec::decode<WireEvent>(bytes);
  if (!wire || wire->kind > static_cast<std::uint8_t>(Event::Kind::setting)) return std::nullopt;
  Event event{.kind = static_cast<Event::Kind>(wire->kind),
              .cell = std::string(wire->cell),
              .text = std::string(wire->text),
              .done = wire->done,
              .total = wire->total,
              .ok = wire->ok,
              .setting = wire->setting};
  if (ValueReader reader(wire->value); !reader.empty() && !(reader.read(event.type) && reader.read(event.value)))
    return std::nullopt;
  std::vector<syntax::SourcePtr> sources{nullptr};
  for (const auto& [name, text] : wire->sources)
    sources.push_back(std::make_shared<const syntax::Source>(std::string(name), std::string(text)));
  const auto source_of = [&](const WireNote& note) { return sources[note.source < sources.size() ? note.source : 0]; };
  for (const WireDiagnostic& each : wire->diagnostics) {
    syntax::Diagnostic to{static_cast<syntax::Severity>(each.severity), source_of(each.message), each.message.span,
                          std::string(each.message.text), std::string(each.advice)};
    for (const WireNote& edit : each.edits) to.edits.push_back({edit.span, std::string(edit.text)});
    for (const WireNote& note : each.notes) to.notes.push_back({source_of(note), note.span, std::string(note.text)});
    event.diagnostics.push_back(std::move(to));
  }
  return event;
}

DriverCall encode_call(std::uint64_t id, const Call& call) {
  ValueWriter writer;
  writer.write(call.result_type);
  for (std::size_t i = 0; i < call.args.size(); ++i) {
    writer.write(call.types[i]);
    writer.write(call.args[i]);
  }
  return {id, call.fibril, call.session_low, call.operation, writer.take()};
}

std::optional<Call> decode_call(const DriverCall& message) {
  Call call{.operation = message.operation, .fibril = message.fibril, .session_low = message.session};
  ValueReader reader(message.values);
  if (!reader.read(call.result_type)) return std::nullopt;
  while (!reader.empty())
    if (!reader.read(call.types.emplace_back()) || !reader.read(call.args.emplace_back())) return std::nullopt;
  return call;
}

}  // namespace m31::runtime::attach
