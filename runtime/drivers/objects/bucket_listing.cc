#include "runtime/drivers/objects/bucket_listing.h"

#include <fmt/format.h>

#include "kernel/base/strings.h"
#include "kernel/data/query_text.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/drivers/tables/save_marks.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {

BucketListing::BucketListing(Place place, std::string_view prefix, Depth depth)
    : place_(std::move(place)), prefix_(prefix), depth_(depth) {}

void BucketListing::restart_after(std::string key) {
  start_after_ = std::move(key);
  token_.clear();
  tokens_.clear();
}

// See runtime/sidecars/parse/s3_listing.h.
std::vector<data::Datum> BucketListing::parse(NativeFibril& self, data::Text xml) const {
  using Page = std::expected<std::vector<data::Datum>, Failure>;
  const auto page = std::make_shared<std::optional<Page>>();
  place_.parsers.submit({ParseTask::s3_listing,
                         {},
                         std::move(xml),
                         place_.fibril,
                         [page, waiter = self.weak_from_this()](const std::expected<data::Text, Failure>& payload) {
                           *page = payload ? items_of(*payload) : std::unexpected(payload.error());
                           if (const auto waiting = waiter.lock(); waiting && !waiting->cancelled()) waiting->wake();
                         }});
  for (;;) {
    std::optional<Page>& parsed = *page;
    if (parsed && *parsed && (*parsed)->size() % 3 == 1) return std::move(**parsed);
    if (parsed)
      throw Failure{ErrorKind::bad_data, fmt::format("cannot list {}: {}", place_.name,
                                                     *parsed ? "it is damaged" : parsed->error().message)};
    if (self.park() == Wake::cancelled) throw call_was_cancelled();
  }
}

std::vector<ListedObject> BucketListing::next_page(NativeFibril& self) {
  if (!tokens_.insert(token_).second)
    throw Failure{ErrorKind::bad_data,
                  "cannot list " + place_.name + ": the server sends the same pages again and again"};
  std::string query = fmt::format("?list-type=2&encoding-type=url&prefix={}{}", data::percent_encoded(prefix_),
                                  depth_ == Depth::one_level ? "&delimiter=%2F" : "");
  if (!token_.empty())
    query += "&continuation-token=" + data::percent_encoded(token_);
  else if (!start_after_.empty())
    query += "&start-after=" + data::percent_encoded(start_after_);
  const std::vector<data::Datum> items =
      parse(self, or_throw(place_.server.ask(self, {.name = place_.name, .target = query, .verb = place_.verb})).body);
  token_ = items.front().text.view();
  std::vector<ListedObject> page;
  for (std::size_t i = 1; i < items.size(); i += 3)
    if (items[i].text.view().starts_with(prefix_))
      page.push_back(
          {std::string(items[i].text.view()),
           {.etag = std::string(items[i + 2].text.view()), .size_bytes = whole_number(items[i + 1].text.view())}});
  return page;
}

std::vector<std::string> BucketListing::all_names(NativeFibril& self) {
  std::vector<std::string> names;
  while (has_more()) {
    for (const ListedObject& object : next_page(self)) {
      std::string name = object.key.substr(folder_in(prefix_).size());
      const bool is_cleared_mark = name_in(name).starts_with(SaveMarks::prefix) && object.version.size_bytes == 1;
      // MinIO lists a deleted object as a folder if a write to it was interrupted.
      const bool is_deleted_mark = name.starts_with(SaveMarks::prefix) && name.ends_with('/');
      if (!is_cleared_mark && !is_deleted_mark) names.push_back(std::move(name));
    }
    if (names.size() > objects_max)
      throw Failure{ErrorKind::limit_exceeded,
                    fmt::format("cannot list {}: a folder has more than {} objects", place_.name, objects_max)};
  }
  return names;
}

}  // namespace m31::runtime
