#include "kernel/dataflow/part_files/exchanged_save.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/formats/saving/row_fields.h"

namespace m31::dataflow {
namespace {

constexpr unsigned expiries_per_part_max = 5;

bool has_encoder_failed(std::string_view summary) { return summary.empty(); }

NativeStatus await_unchanged(NativeCall& call, Shuffle& stage, bool may_get_stuck) {
  const NativeStatus status = stage.refuse_change(call);
  return status == NativeStatus::done ? stage.await_result(call, may_get_stuck) : status;
}

}  // namespace

std::string take_parcel_of_rows(formats::RowEncoder& encoder) {
  std::string part;
  if (encoder.size_bytes() == 0) return part;
  data::write_sized({}, part);
  data::write_sized(encoder.take_part(), part);
  return part;
}

bool add_encoded_rows(formats::RowEncoder& encoder, std::string_view part) {
  const std::optional<formats::SavedPart> decoded = codec::decode<formats::SavedPart>(part);
  try {
    if (decoded) encoder.add(*decoded);
  } catch (const formats::UnsavableRow&) {
    return false;
  }
  return decoded.has_value();
}

ExchangedSave::ExchangedSave(const std::shared_ptr<Shuffle>& sorted, std::string job, Shuffle::Purpose purpose,
                             std::shared_ptr<Plan> plan)
    : sorted_(sorted),
      repeater_(std::make_shared<TaskRepeater>(sorted, has_encoder_failed, true)),
      rows_(std::make_shared<Shuffle>(sorted->exchange(), repeater_, std::move(purpose))),
      plan_(std::move(plan)) {
  sorted_->assign(std::move(job));
  for (std::uint64_t i = 0; i < sorted_->end_input(plan_->part_bytes); ++i) sorted_->add_work({{i, i + 1}});
}

NativeStatus ExchangedSave::await_encoding(NativeCall& call, formats::RowEncoder& encoder) {
  sorted_->show_progress(call.fibril, answers_.size(), sorted_->end_input(plan_->part_bytes));
  if (const NativeStatus status = await_unchanged(call, *sorted_, true); status != NativeStatus::done) return status;
  std::optional<Shuffle::Result> result = sorted_->take_result();
  if (sorted_->is_stuck() || (result && has_encoder_failed(result->bytes))) {
    sorted_->cancel_work();
    return done(call, 0);
  }
  if (!result)
    return done(call, std::ranges::all_of(std::exchange(answers_, {}),
                                          [&](const auto& each) { return add_encoded_rows(encoder, each.second); }));
  repeater_->pass_on(*result, *rows_);
  answers_[result->keys.from] = std::move(result->bytes);
  return NativeStatus::again;
}

NativeStatus ExchangedSave::add(NativeCall& call, formats::RowEncoder& encoder) {
  if (const NativeStatus status = rows_->make_room(call); status != NativeStatus::done) return status;
  rows_->add(take_parcel_of_rows(encoder));
  return done(call, 1);
}

void ExchangedSave::plan_parts() {
  const std::vector<Shuffle::Placed>& parcels = rows_->placed();
  std::uint64_t wanted_bytes = 0;
  for (const Shuffle::Placed& each : parcels) wanted_bytes += sorted_ ? 0 : each.bytes;
  wanted_bytes /= rows_->end_input(plan_->part_bytes);
  for (ParcelNumber number = 0; number < parcels.size(); ++number) {
    const auto [depot, bytes, lot] = parcels[number];
    if (bytes == 0) continue;
    if (parts_.empty() || plan_->sizes.back() >= wanted_bytes) {
      parts_.push_back({{number, number}, depot});
      plan_->sizes.push_back(0);
    }
    if (parts_.back().near != depot) parts_.back().near.reset();
    parts_.back().parcels.to = number + 1;
    plan_->sizes.back() += bytes;
  }
}

void ExchangedSave::start_writing(const formats::RowEncoder& encoder) {
  formats::WritingJob job{plan_->terms};
  encoder.write_to(job.encoder);
  rows_->assign(codec::encode(job));
  for (std::size_t i = 0; i < plan_->permits.size(); ++i) rows_->add_work({parts_[i].parcels}, parts_[i].near);
}

NativeStatus ExchangedSave::write(NativeCall& call, const formats::RowEncoder& encoder) {
  if (parts_.empty()) return done(call, 1);
  if (!std::exchange(is_writing_, true)) start_writing(encoder);
  for (std::size_t i = 0; i < plan_->permits.size(); ++i)
    rows_->set_permit(parts_[i].parcels, std::move(plan_->permits[i]));
  plan_->permits.clear();
  rows_->show_progress(call.fibril, answers_.size(), parts_.size());
  if (const NativeStatus status = await_unchanged(call, *rows_, true); status != NativeStatus::done) return status;
  if (std::optional<Shuffle::Result> result = rows_->take_result()) {
    if (result->bytes.empty()) return repeat_part(call, result->keys);
    answers_[result->keys.from] = std::move(result->bytes);
    return NativeStatus::again;
  }
  if (answers_.size() == parts_.size()) {
    for (auto& [first, written] : answers_) plan_->written.push_back(std::move(written));
    return done(call, 1);
  }
  return leave_to_host(call);
}

// The permit of the part has expired. All permits are renewed together, so there may be a newer one already.
NativeStatus ExchangedSave::repeat_part(NativeCall& call, KeySpan parcels) {
  const auto part = std::ranges::find(parts_, parcels.from, [](const Part& each) { return each.parcels.from; });
  if (part == parts_.end() || ++part->expiries > expiries_per_part_max) return leave_to_host(call);
  rows_->add_work({part->parcels}, part->near);
  return rows_->has_sent_permit(parcels) ? done(call, needs_permits) : NativeStatus::again;
}

NativeStatus ExchangedSave::leave_to_host(NativeCall& call) {
  rows_->cancel_work();
  for (const Part& part : parts_) rows_->add_work({part.parcels, true});
  return done(call, 0);
}

NativeStatus ExchangedSave::fetch(NativeCall& call, formats::RowEncoder& encoder) {
  if (const NativeStatus status = await_unchanged(call, *rows_, false); status != NativeStatus::done) return status;
  const std::optional<Shuffle::Result> result = rows_->take_result();
  if (!result) return done(call, 0);
  rows_->show_progress(call.fibril, result->keys.to, parts_.back().parcels.to);
  return result->bytes.empty() || add_encoded_rows(encoder, result->bytes)
             ? done(call, 1)
             : rows_->raise(call, "an agent returned rows that cannot be decoded");
}

}  // namespace m31::dataflow
