#include "runtime/isolation/secrets/reveal_log.h"

#include <algorithm>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/isolation/secrets/provenance.h"

namespace m31::runtime {

void RevealLog::add(const Secret& secret, std::string_view why, std::string fibril, std::string line,
                    const Sandbox* sandbox) {
  Row row{static_cast<std::int64_t>(time_of(CLOCK_REALTIME)),
          {},
          std::string(why.substr(0, why_bytes_max)),
          std::move(fibril),
          std::move(line)};
  row.labels.reserve(secret.labels()->size());
  for (const auto& [label, origin] : *secret.labels()) row.labels.push_back(label);
  for (; sandbox; sandbox = sandbox->parent()) row.sandboxes.push_back(sandbox->identity());
  const std::lock_guard lock(mutex_);
  if (rows_.size() < rows_max) return rows_.push_back(std::move(row));
  rows_[oldest_] = std::move(row);
  oldest_ = (oldest_ + 1) % rows_max;
}

data::Datum RevealLog::rows_for(const Sandbox* sandbox, const types::Type* row) const {
  using data::Datum;
  const auto text = [](std::string_view value) { return Datum::of_text(value); };
  const bool with_times = has_real_clock(sandbox);
  std::vector<Datum> all;
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    const Row& each = rows_[(oldest_ + i) % rows_.size()];
    if (sandbox && std::ranges::count(each.sandboxes, sandbox->identity()) == 0) continue;
    const Datum when =
        Datum::of_box(types::without_none(row->args[0]), Datum::of_items({Datum::of_int(each.when_ns), text("UTC")}));
    std::vector<Datum> labels(each.labels.size());
    std::ranges::transform(each.labels, labels.begin(), text);
    all.push_back(Datum::of_items({with_times ? when : Datum(), Datum::of_items(std::move(labels)), text(each.why),
                                   text(each.fibril), text(each.line)}));
  }
  return Datum::of_items(std::move(all));
}

}  // namespace m31::runtime
