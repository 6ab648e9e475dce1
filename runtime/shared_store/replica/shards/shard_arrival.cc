#include "runtime/shared_store/replica/shards/shard_arrival.h"

#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/disk/durable_files.h"
#include "runtime/shared_store/shards/row_pages.h"
#include "runtime/shared_store/shards/shard_store.h"
#include "store/lmdb/formats.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

using SharedEnvironment = std::shared_ptr<store::lmdb::Environment>;

// It is not opened as a store, which would write the rows of a new one.
store::Result<SharedEnvironment> create_environment(const std::string& path) {
  if (const int code = store::make_directory(path)) return file_error("create", path, code);
  return store::lmdb::Environment::open(path, store::OpenOptions().map_bytes);
}

}  // namespace

ShardArrival::ShardArrival(Host& host, Loopback& loopback, const ShardFolder& folder, ShardFolder::Place place,
                           std::function<void()> ended)
    : host_(host),
      folder_(folder),
      place_(place),
      path_(folder.temporary_path(host.random())),
      ended_(std::move(ended)),
      jobs_(host),
      line_(loopback),
      active_ns_(host.now_ns()) {}

ShardArrival::~ShardArrival() {
  if (!result_ || !*result_) host_.run(Host::Thread::shards, [path = path_] { ShardFolder::remove_all(path); });
}

void ShardArrival::begin_empty() {
  write(meta_page_of_shard({}, {}), [](const store::Result<void>&) {});
}

void ShardArrival::fetch_from(const ShardCopy& source) {
  source_ = source.holder;
  view_ = host_.random();
  line_.ask(
      AskShard{.holder = source.holder,
               .generation = place_.generation,
               .shard = place_.shard,
               .name = source.name,
               .ask = codec::encode(ShardAsk(asks::OpenView{view_}))},
      [this](const store::Result<std::string>& opened) { opened ? fetch({}) : end(store::without_value(opened)); });
}

void ShardArrival::fetch(RowCursor from) {
  ENSURE(source_.has_value());
  line_.ask(FetchRows{*source_, {view_, std::move(from)}}, [this](const store::Result<std::string>& answer) {
    auto page = decode_answer<RowPage>(answer);
    if (!page) return end(store::without_value(page));
    std::optional<RowCursor> following = page->next;
    write(std::move(*page), [this, next = std::move(following)](const store::Result<void>& written) {
      if (written && next) fetch(*next);
    });
  });
}

void ShardArrival::write(RowPage page, std::function<void(const store::Result<void>&)> written) {
  is_writing_ = true;
  const bool is_last = !page.next;
  auto work = [environment = std::move(environment_), page = std::move(page), folder = folder_, path = path_,
               place = place_]() mutable {
    auto opened = environment ? store::Result<SharedEnvironment>(std::move(environment)) : create_environment(path);
    auto done = opened.and_then([&](const SharedEnvironment& to) { return append_row_page(*to, page); });
    if (done && !page.next) {
      opened->reset();
      done = folder.install(path, place);
    }
    return done ? std::move(opened) : std::unexpected(done.error());
  };
  jobs_.run(Host::Thread::shards, std::move(work),
            [this, is_last, written = std::move(written)](store::Result<SharedEnvironment> environment) {
              is_writing_ = false;
              active_ns_ = host_.now_ns();
              ++pages_;
              has_failed_on_disk_ = !environment;
              environment_ = environment.value_or(nullptr);
              if (environment_) used_bytes_ = environment_->used_bytes();
              written(store::without_value(environment));
              if (is_last || !environment) end(store::without_value(environment));
            });
}

void ShardArrival::end(store::Result<void> result) {
  result_ = std::move(result);
  active_ns_ = host_.now_ns();
  environment_.reset();
  const std::function<void()> ended = ended_;
  ended();
}

}  // namespace m31::runtime::replication
