#include "runtime/execution/mappers/agent/shared_texts.h"

#include <future>

#include "runtime/drivers/objects/object_source.h"
#include "runtime/execution/mappers/split_messages.h"

namespace m31::runtime {

words::Counted<FlowSource> SharedTexts::open(std::span<const TextAddress> addresses) {
  if (addresses[0].is_url) {
    if (!client_) client_ = make_http_client(io_, options_);
    auto set = std::make_shared<ObjectSet>(ObjectServer(*client_, nullptr, std::nullopt, terms_));
    for (const TextAddress& each : addresses)
      set->objects.push_back(
          {"an object", each.location, {.etag = each.etag, .size_bytes = each.stamp.size_bytes}, true});
    auto [producer, flow, warnings] = make_object_flow(io_, std::move(set));
    return words::Counted<FlowSource>(make_source(std::move(producer), std::move(flow), nullptr));
  }
  std::vector<std::string> paths;
  std::vector<FileStamp> stamps;
  for (const TextAddress& each : addresses) {
    paths.push_back(each.location);
    stamps.push_back(each.stamp);
  }
  auto files = std::make_shared<FileList>(std::move(paths), std::move(stamps), FileList::Check::unchanged);
  return words::Counted<FlowSource>(make_files_source(io_, std::move(files), nullptr, 0));
}

bool SharedTexts::has_sample(const TextAddress& address, std::string_view hash) {
  const words::Counted<FlowSource> source = open({&address, 1});
  const auto is_same = std::make_shared<std::promise<bool>>();
  std::future<bool> answer = is_same->get_future();
  read_range(
      io_, *source->producer(), {0, 1, 0, sample_bytes}, sample_bytes,
      [is_same, hash](const std::optional<SentRange>& sent) { is_same->set_value(sent && sent->hash() == hash); });
  return answer.get();
}

}  // namespace m31::runtime
