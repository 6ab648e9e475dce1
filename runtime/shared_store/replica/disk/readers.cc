#include "runtime/shared_store/replica/disk/readers.h"

#include "runtime/shared_store/queries/queries.h"
#include "store/files/files.h"

#include <algorithm>

namespace m31::runtime::replication {

// One that has begun to catch the index up is preferred, so that it goes on.
std::unique_ptr<store::LmdbStore> Readers::take() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<store::LmdbStore>(environment_));
  std::ranges::partition(idle_, [](const auto& each) { return !each->is_behind(); });
  auto reader = std::move(idle_.back());
  idle_.pop_back();
  reader->limit_index(store_bytes_max_);
  return reader;
}

void Readers::give_back(std::unique_ptr<store::LmdbStore> reader) {
  if (!has_index_)
    if (const auto txn = environment_->read(); txn && txn->entry_count(store::Database::index) > 0) has_index_ = true;
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(reader));
}

std::optional<std::string> Readers::run(const Read& read, const store::Redundancy& redundancy, const Disks& disks,
                                        std::span<const std::optional<std::string>> known) {
  auto reader = take();
  store::Files files(environment_);
  std::string answer = codec::encode(read.queries.size());
  const auto fits = [&] { return answer.size() < response_bytes_max - piece_bytes; };
  for (std::size_t i = 0; i < read.queries.size() && fits(); ++i) {
    if (const auto* given = i < known.size() ? &known[i] : nullptr; given && given->has_value())
      codec::write(**given, answer);
    else
      codec::write(run_query(read.queries[i], {*reader, files, *environment_, redundancy, disks}), answer);
  }
  give_back(std::move(reader));
  return fits() ? std::optional(std::move(answer)) : std::nullopt;
}

bool Readers::is_index_behind() {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(idle_, [](const auto& each) { return each->is_behind(); });
}

std::vector<std::uint32_t> Readers::indexed_spaces() {
  auto reader = take();
  auto spaces = reader->indexed_spaces().value_or(std::vector<std::uint32_t>());
  give_back(std::move(reader));
  return spaces;
}

void Readers::want_indexes(const std::vector<std::uint32_t>& spaces) {
  auto reader = take();
  for (const std::uint32_t space : spaces) reader->want_index(space);
  give_back(std::move(reader));
}

bool Readers::tend_index(bool removes_dropped) {
  auto reader = take();
  reader->catch_up();
  // On a replica, a sweep only removes the index entries of dropped attributes. All other expiry goes through the log.
  const bool has_more = removes_dropped && reader->sweep().value_or(false);
  give_back(std::move(reader));
  return has_more;
}

}  // namespace m31::runtime::replication
