// The driver `copy`: the functions of file_copy.h, for share/m31/remote_files.m31. No sandbox grants it.
#include <fmt/format.h>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/file_copy.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

using data::Datum;

constexpr unsigned copies_at_once_max = 8;

std::string string_of(const Datum& text) { return std::string(text.text.view()); }
Datum datum_of(std::string_view text) { return Datum::of_text(text); }

Datum datum_of(const CopyStep& step) {
  return Datum::of_items({datum_of(step.path), Datum::of_int(static_cast<std::int64_t>(step.kind)),
                          Datum::of_int(step.mode), datum_of(step.link), Datum::of_int(step.offset),
                          Datum::of_int(step.size_bytes), Datum::of_bool(step.ends_file)});
}

CopyStep step_of(const Datum& tuple) {
  const std::vector<Datum>& fields = tuple.items;
  return {string_of(fields.at(0)),
          static_cast<CopyStep::Kind>(fields.at(1).integer),
          static_cast<unsigned>(fields.at(2).integer),
          string_of(fields.at(3)),
          fields.at(4).integer,
          fields.at(5).integer,
          fields.at(6).integer != 0};
}

Reply plan(const std::string& source) {
  const auto planned = plan_copy(source);
  if (!planned) return std::unexpected(planned.error());
  Datum batches = Datum::of_items({});
  for (const std::vector<CopyStep>& steps : planned->batches) {
    Datum& batch = batches.items.emplace_back(Datum::of_items({}));
    for (const CopyStep& step : steps) batch.items.push_back(datum_of(step));
  }
  Datum all = Datum::of_items({datum_of(planned->name), Datum::of_int(planned->files), Datum::of_int(planned->bytes)});
  all.items.push_back(std::move(batches));
  return all;
}

Reply read_batch(const std::string& source, const std::vector<Datum>& steps) {
  std::vector<Datum> parts;
  for (const Datum& step : steps) {
    const auto part = read_step(source, step_of(step));
    if (!part) return std::unexpected(part.error());
    parts.push_back(datum_of(*part));
  }
  return Datum::of_items(std::move(parts));
}

Reply write_batch(const std::string& place, const std::vector<Datum>& steps, const std::vector<Datum>& parts,
                  const std::string& token) {
  for (std::size_t i = 0; i < steps.size(); ++i)
    if (const auto written = write_step(place, step_of(steps[i]), parts.at(i).text.view(), token); !written)
      return std::unexpected(written.error());
  return Datum();
}

Reply perform(const Call& call) {
  const std::vector<Datum>& args = call.args;
  if (call.operation == "copy.token") return datum_of(fmt::format("{:016x}", random_word()));
  const std::string path = with_home(string_of(args.at(0)));
  if (path.contains('\0')) return std::unexpected(Failure{ErrorKind::not_found, "a path cannot contain a NUL byte"});
  if (call.operation == "copy.plan") return plan(path);
  if (call.operation == "copy.read") return read_batch(path, args.at(1).items);
  if (call.operation == "copy.write")
    return write_batch(path, args.at(1).items, args.at(2).items, string_of(args.at(3)));
  if (call.operation == "copy.place") {
    const auto place = place_copy(path, string_of(args.at(1)));
    return place ? Reply(datum_of(*place)) : std::unexpected(place.error());
  }
  for (const Datum& step : args.at(1).items) abandon_step(path, step_of(step), string_of(args.at(2)));
  return Datum();
}

}  // namespace

std::unique_ptr<Driver> make_copy_driver(IoThread& io) {
  return std::make_unique<QueueDriver>("copy", io, copies_at_once_max, [&io](NativeFibril& self, const Call& call) {
    Reply reply;
    return self.run_blocking(io.pool(), [&] { reply = perform(call); }) ? reply : std::unexpected(node_is_stopping());
  });
}

}  // namespace m31::runtime
