#include "runtime/execution/mappers/coordinator/flow_sharing.h"

#include <algorithm>

#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/objects/object_source.h"

namespace m31::runtime {
namespace {

// A flow sends no range of more than 64 MiB, but its file may have grown.
constexpr std::size_t sent_range_bytes_max = std::size_t{65} << 20;

}  // namespace

std::shared_ptr<FlowSharing> FlowSharing::renewed(Constellation& constellation) {
  if (!is_in_depots()) return shared_from_this();
  const words::Counted<FlowSource> source(make_source(files_, flow_, nullptr));
  return std::make_shared<FlowSharing>(io_, flow_, files_, FlowHolders::find(*source, constellation.working(slice())),
                                       bounds_);
}

// The largest file matters most, and unlike the first one it is hardly ever empty.
void FlowSharing::take_sample(std::function<void()> done) {
  if (flow_->sizes.empty() || bounds_.hides_addresses) return done();
  sample_text_ = static_cast<std::size_t>(std::ranges::max_element(flow_->sizes) - flow_->sizes.begin());
  if (!files_->address_of(sample_text_, true)) return done();
  read_range(io_, *files_, {sample_text_, sample_text_ + 1, 0, sample_bytes}, sample_bytes,
             [self = shared_from_this(), done = std::move(done)](const std::optional<SentRange>& sent) {
               if (sent) self->sample_hash_ = sent->hash();
               done();
             });
}

bool FlowSharing::may_keep_data(const Constellation::Working& agent) const {
  const auto fits = std::bind_front(&Constellation::Working::is_at, &agent);
  const std::optional<std::vector<std::string>>& places = flow_->places;
  return places ? std::ranges::all_of(*places, fits) : flow_->from != Flow::From::stored;
}

StartMapper FlowSharing::request_for(const Constellation::Working& agent) const {
  if (sample_hash_.empty() || !agent.gives_login) return {};
  auto address = files_->address_of(sample_text_, agent.is_on_this_machine);
  return address
             ? StartMapper{.sample = std::move(address), .sample_hash = sample_hash_, .terms = url_terms_of(*files_)}
             : StartMapper();
}

std::optional<std::vector<TextAddress>> FlowSharing::addresses(const vm::TextRange& texts,
                                                               bool is_on_this_machine) const {
  std::vector<TextAddress> all;
  for (std::size_t text = texts.first; text < texts.end; ++text) {
    auto address = files_->address_of(text, is_on_this_machine);
    if (!address || bounds_.hides_addresses) return std::nullopt;
    all.push_back(std::move(*address));
  }
  return all;
}

std::uint64_t FlowSharing::key_generation() const { return key_generation_of(*files_); }

void FlowSharing::check_keys(std::function<void()> done) const {
  read_range(io_, *files_, {sample_text_, sample_text_ + 1, 0, 1}, 1,
             [done = std::move(done)](const std::optional<SentRange>&) { done(); });
}

void FlowSharing::read(const vm::TextRange& texts, std::function<void(std::optional<SentRange>)> done) const {
  read_range(io_, *files_, texts, sent_range_bytes_max, std::move(done));
}

void FlowSharing::fetch(const WantedBytes& wanted, std::function<void(std::string)> done) const {
  if (!wanted.lies_within(flow_->sizes[wanted.text])) return done({});
  read_range(io_, *files_, {wanted.text, wanted.text + 1, wanted.offset, wanted.offset + wanted.size}, wanted.size,
             [done = std::move(done)](std::optional<SentRange> sent) { done(sent ? std::move(sent->bytes) : ""); });
}

}  // namespace m31::runtime
