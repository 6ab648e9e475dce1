#include "runtime/drivers/store/import_job.h"

#include <algorithm>

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_labels.h"
#include "store/files/shared_files.h"

namespace m31::runtime {
namespace {

// The files are not stored yet, so any rule about labels may turn out to hold for them.
std::vector<std::string> possible_places(std::span<const store::Placement> rules, std::span<const ImportItem> items) {
  std::vector<std::string> places;
  for (const store::Placement& rule : rules) {
    const auto pattern = PathPattern::read(rule.pattern);
    const auto matches = [&](const ImportItem& item) { return pattern && pattern->matches(item.target); };
    if (!rule.on.empty() && (rule.pattern.empty() || std::ranges::any_of(items, matches))) places.push_back(rule.on);
  }
  return places;
}

}  // namespace

ImportJob::ImportJob(store::FileStore& files, ImportRequest& request, store::Provenance author,
                     std::shared_ptr<const lineage::Origin> origin, data::Datum labels)
    : files_(files),
      request_(request),
      author_(std::move(author)),
      origin_(std::move(origin)),
      steps_(files),
      given_labels_(std::move(labels)),
      labels_(labels_of(given_labels_).value()),
      folder_(working_folder().value_or(".")),
      rows_(request.items.size()) {}

// A path is given in full, so that it means something elsewhere.
std::string ImportJob::origin_of(const ImportItem& item) const {
  if (!item.node.empty()) return item.node + ":" + item.source;
  return request_.objects.flow || item.source.starts_with('/') ? item.source : folder_ + "/" + item.source;
}

void ImportJob::begin_file(store::FileWriter& writer, std::size_t number) {
  const ImportItem& item = request_.items[number];
  store::Provenance provenance = author_;
  provenance.origin = origin_of(item);
  if (!origin_) return writer.begin(item.target, std::move(provenance));
  lineage::Read read;
  if (const Flow* const objects = request_.objects.flow.get())
    read.inputs = {lineage::input_of_object(*objects, number)};
  else if (item.node.empty())
    read = lineage::read_of_local_file(provenance.origin);
  else
    read.inputs = {{.kind = lineage::Input::Kind::local, .name = provenance.origin, .machine = item.node}};
  const lineage::Origin origin{origin_->step, {std::make_shared<const lineage::Read>(std::move(read))}};
  writer.begin(item.target, std::move(provenance), lineage::encode(steps_.record_for(origin)));
}

std::expected<void, Failure> ImportJob::start_agents() {
  auto* const shared = dynamic_cast<store::SharedFiles*>(&files_);
  if (!shared || !request_.agents) return start_own_share();
  const auto rules = files_.placements();
  const auto generation = rules ? shared->generation() : std::unexpected(rules.error());
  if (!generation) return std::unexpected(failure_of(generation.error()));
  publisher_.emplace(files_, labels_);
  request_.agents->start({request_.items, *generation, given_labels_, possible_places(*rules, request_.items)});
  return {};
}

std::expected<void, Failure> ImportJob::follow_agents(store::FileWriter& writer) {
  ImportAgents::Progress progress = request_.agents->await();
  for (auto& [number, row] : progress.rows) {
    row.path = request_.items[number].target;
    if (row.change == FileImport::Change::unchanged) {
      writer.label(row.path);
    } else {
      begin_file(writer, number);
      if (!writer.end_as_written(row.proof)) continue;
    }
    published_bytes_ += row.size_bytes;
    rows_[number] = std::move(row);
  }
  if (const auto released = writer.release({}); !released) return std::unexpected(failure_of(released.error()));
  request_.progress->done = progress.done_bytes;
  if (progress.failure) return std::unexpected(*progress.failure);
  return progress.is_over ? start_own_share() : std::expected<void, Failure>();
}

std::expected<void, Failure> ImportJob::start_own_share() {
  request_.agents.reset();
  publisher_.reset();
  std::vector<std::string> origins, targets;
  for (std::size_t number = 0; number < rows_.size(); ++number) {
    const ImportItem& item = request_.items[number];
    if (!rows_[number].path.empty()) continue;
    if (!item.node.empty())
      return std::unexpected(Failure{
          ErrorKind::value_error, "fs.import: " + item.node +
                                      " can only import its files into a shared store of which it is a working member; "
                                      "otherwise, fetch them with `host.copy(.., from:)` first"});
    own_items_.push_back(number);
    origins.push_back(origin_of(item));
    targets.push_back(item.target);
  }
  const auto open = [this](std::size_t own) {
    return request_.objects.flow ? ImportInput::of_object(request_.objects, own_items_[own])
                                 : ImportInput::of_file(origin_of(request_.items[own_items_[own]]));
  };
  const auto begin = [this](store::FileWriter& writer, std::size_t own) { begin_file(writer, own_items_[own]); };
  own_share_.emplace(files_, std::move(origins), std::move(targets), open, begin, labels_)
      .count_earlier_files(rows_.size() - own_items_.size());
  return {};
}

std::expected<bool, Failure> ImportJob::step() {
  if (!own_share_) {
    const std::expected<void, Failure> stepped = publisher_ ? follow_agents(*publisher_) : start_agents();
    return stepped ? std::expected<bool, Failure>(false) : std::unexpected(stepped.error());
  }
  std::expected<bool, Failure> is_done = own_share_->step();
  request_.progress->done = published_bytes_ + own_share_->done_bytes();
  for (std::size_t own = 0; is_done.value_or(false) && own < own_items_.size(); ++own)
    rows_[own_items_[own]] = own_share_->rows()[own];
  return is_done;
}

}  // namespace m31::runtime
