#include "runtime/execution/depots/agent/part_saving.h"

#include <future>

#include "kernel/data/codec.h"
#include "kernel/dataflow/part_files/exchanged_save.h"
#include "runtime/base/processes/beside.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/saving/permitted_target.h"
#include "runtime/drivers/saving/save_job.h"
#include "runtime/execution/depots/agent/member_store.h"
#include "runtime/session.h"

namespace m31::runtime::depot {
namespace {

// None of these starts a thread or dials before it is used.
struct SavingDrivers {
  const NodeOptions options;
  IoThread io;
  const std::unique_ptr<Driver> programs = make_sh_driver(io, beside_executable("m31-jail"));
  const std::unique_ptr<HttpClient> http = make_http_client(io, options);
};

SavingDrivers& saving_drivers() {
  static SavingDrivers drivers;
  return drivers;
}

// The other cores have tasks of their own, so a part is compressed on one thread.
SaveJob::Means means_for(std::shared_ptr<SaveTarget> target) {
  return {saving_drivers().io, nullptr, static_cast<ShDriver&>(*saving_drivers().programs), std::move(target)};
}

PartPermit decode_part_permit(std::string_view encoded, std::string_view terms) {
  PartPermit permit = codec::decode<PartPermit>(encoded).value_or(PartPermit());
  if (auto* const upload = std::get_if<PartPermit::Upload>(&permit.place))
    upload->terms = codec::decode<UrlTerms>(terms).value_or(UrlTerms());
  return permit;
}

std::optional<std::string> failure_of_call(const std::function<void(Answer)>& call) {
  const auto failure = std::make_shared<std::promise<std::optional<std::string>>>();
  auto answered = failure->get_future();
  call([failure](const Reply& reply) {
    failure->set_value(reply ? std::nullopt : std::optional(reply.error().message));
  });
  return answered.get();
}

}  // namespace

struct PartSaving::Work {
  std::shared_ptr<PermittedTarget> target;
  formats::RowEncoder encoder;
  words::Counted<SaveJob> job;

  std::optional<std::string> pass_rows_on(SaveStep step) {
    return failure_of_call([&](Answer answer) { job->add(data::Text(encoder.take_part()), step, std::move(answer)); });
  }
};

PartSaving::PartSaving(const Means& means, const Setup& setup, std::string_view permit, std::string_view encoded_job) {
  const auto job = codec::decode<formats::WritingJob>(encoded_job).value_or(formats::WritingJob());
  const auto target = std::make_shared<PermittedTarget>(
      decode_part_permit(permit, job.terms),
      PermittedTarget::Rights{means.rights & may_log_in ? saving_drivers().http.get() : nullptr,
                              means.rights & may_use_store ? &member_store() : nullptr, setup.is_beside_shell});
  failure_ = failure_of_call([&](Answer answer) { SaveJob::check(means_for(target), std::move(answer)); });
  if (failure_) return;
  if (std::optional<formats::RowEncoder> decoded = formats::RowEncoder::decode(job.encoder))
    work_ = std::make_unique<Work>(
        Work{target, std::move(*decoded), words::Counted<SaveJob>(new SaveJob(means_for(target)))});
  else
    failure_ = "the columns cannot be decoded";
}

PartSaving::~PartSaving() = default;

void PartSaving::add(std::string_view part) {
  if (!failure_)
    failure_ =
        dataflow::add_encoded_rows(work_->encoder, part) ? work_->pass_rows_on(add_part) : "the rows cannot be decoded";
}

std::string PartSaving::finish() {
  if (!failure_) failure_ = work_->pass_rows_on(add_last_part);
  if (work_ && work_->target->has_expired()) {
    failure_.reset();
    return "";
  }
  return failure_ ? "" : codec::encode(work_->target->written());
}

}  // namespace m31::runtime::depot
