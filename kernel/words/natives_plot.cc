// A Plot as text or SVG, and what kind of image some bytes are: for display(p), svg(p) and image(bytes).
#include "kernel/data/plot_svg.h"
#include "kernel/data/plot_text.h"
#include "kernel/data/rich.h"
#include "kernel/vm/attachment.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/streams/text_job.h"

namespace m31::words {
namespace {

template <auto draw>
NativeStatus drawn(NativeCall& call) {
  std::string text;
  {
    const data::Datum value = vm::read(call.types[0], call.args[0]);
    const auto plot = data::plot_of(call.types[0], value);
    if (!plot) return call.raise(ErrorKind::value_error, "unknown plot kind " + data::show(types::basic(types::TypeKind::string), value.items[0]));
    std::size_t points = 0;
    for (const data::PlotSeries& each : plot->series) points += each.y.size();
    text = draw(*plot);
    spent(call, 16 * points + 4 * text.size());
  }
  if (too_large(call, text.size())) return refuse_size(call);
  return done(call, vm::make_string(call.heap, text));
}

std::string as_text(const data::Plot& plot) { return data::draw_text(plot); }

NativeStatus axis_names(NativeCall& call) {
  const Slot names = vm::attachment_of(call.types[0], call.args[0]);
  return done(call, vm::make_string(call.heap, std::string(names ? vm::text_of(names) : "")));
}

NativeStatus with_axis_names(NativeCall& call) {
  if (vm::attachment_of(call.types[0], call.args[0])) return done(call, call.args[0]);
  return done(call, vm::with_attachment(call.heap, call.args[0], data::Text(vm::text_of(call.args[1]))));
}

NativeStatus image_mime(NativeCall& call) { return done(call, vm::make_string(call.heap, data::image_mime(vm::text_of(call.args[0])))); }

constexpr vm::NativeEntry plot_entries[] = {{"plot.text", drawn<as_text>}, {"plot.svg", drawn<data::draw_svg>}, {"image.mime", image_mime},
                                            {"plot.axes", axis_names}, {"plot.withAxes", with_axis_names}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable plot_natives;
const NativeTable plot_natives = words::plot_entries;
}  // namespace m31::vm
