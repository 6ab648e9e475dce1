#include "runtime/drivers/store/stored_driver.h"

#include <algorithm>
#include <map>

#include "runtime/drivers/lineage/graph.h"
#include "runtime/drivers/lineage/step_pool.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/drivers/store/stored_search.h"
#include "runtime/drivers/store/import_job.h"
#include "runtime/drivers/store/file_placement.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_labels.h"

namespace m31::runtime {
namespace {

using data::Datum;
using data::DatumKind;

constexpr unsigned stored_at_once_max = 2;

Failure not_stored(const std::string& path) {
  return {ErrorKind::not_found, "there is no stored file " + path + "; `fs.ls()` lists the stored files, and `fs.import(files(..))` stores files", 0};
}

Failure none_matches(std::string_view pattern) {
  return {ErrorKind::not_found, "no stored file matches " + std::string(pattern) + "; `fs.ls()` lists the stored files, and `fs.import(files(..))` stores files", 0};
}

std::expected<PathPattern, Failure> pattern_of(std::string_view written) {
  auto pattern = PathPattern::read(written);
  if (!pattern) return std::unexpected(Failure{ErrorKind::value_error, "cannot look for " + std::string(written) + ": " + pattern.error(), 0});
  return std::move(*pattern);
}

std::expected<void, Failure> check_path(const std::string& path) {
  if (path.size() > store::path_bytes_max)
    return std::unexpected(Failure{ErrorKind::value_error, "a path of a stored file has at most " + std::to_string(store::path_bytes_max) + " bytes", 0});
  if (path == "/" || path.find('\0') != std::string::npos)
    return std::unexpected(Failure{ErrorKind::value_error, "not a valid file path: " + (path == "/" ? path : std::string("it contains a NUL byte")), 0});
  return {};
}

std::string_view text_of(FileImport::Change change) {
  switch (change) {
    case FileImport::Change::stored: return "stored";
    case FileImport::Change::replaced: return "replaced";
    case FileImport::Change::unchanged: return "unchanged";
  }
  __builtin_unreachable();
}

store::Provenance author_of(const Call& call) {
  store::Provenance author;
  author.fibril = call.fibril;
  author.session_high = call.session_high;
  author.session_low = call.session_low;
  return author;
}

std::expected<void, Failure> keep_labeled(store::FileStore& files, const Datum& labels, std::vector<store::FileRecord>& found) {
  const auto conditions = label_conditions_of(labels);
  if (!conditions) return std::unexpected(conditions.error());
  auto paths = files.labeled(*conditions);
  if (!paths) return std::unexpected(failure_of(paths.error()));
  std::ranges::sort(*paths);
  std::erase_if(found, [&](const store::FileRecord& file) { return !std::ranges::binary_search(*paths, file.path()); });
  if (!found.empty()) return {};
  return std::unexpected(Failure{ErrorKind::not_found, "none of the stored files that match the pattern has these labels; `fs.labels(path)` shows those of a file"});
}

Datum number(std::uint64_t value) { return Datum::of_int(static_cast<std::int64_t>(value)); }

}  // namespace

StoredDriver::StoredDriver(IoThread& io, std::shared_ptr<StoreSource> source)
    : io_(io),
      source_(std::move(source)),
      queue_(io, stored_at_once_max, [this](NativeFibril& self, const Call& call) { return perform(self, call); }) {}

std::expected<store::FileStore*, Failure> StoredDriver::files(bool may_make) {
  std::lock_guard lock(mutex_);
  if (files_) return files_.get();
  if (!may_make && !source_->may_exist()) return nullptr;
  auto opened = source_->open_files();
  if (!opened) return std::unexpected(failure_of(opened.error()));
  files_ = std::move(*opened);
  return files_.get();
}

std::expected<std::vector<store::FileRecord>, Failure> StoredDriver::matching(const PathPattern& pattern) {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  if (!*here) return std::vector<store::FileRecord>();
  auto found = stored_matches(**here, pattern, nullptr);
  if (!found) return std::unexpected(failure_of(found.error()));
  return std::move(*found);
}

std::vector<std::string> StoredDriver::next_parts(std::string_view start) {
  std::vector<std::string> paths;
  if (store::FileStore* here = files(false).value_or(nullptr))
    (void)here->list(start.empty() ? "/" : start, [&](std::string_view path) {
      path = path.substr(0, std::min(path.find('/', std::max<std::size_t>(start.size(), 1)), path.size()) + 1);
      if (paths.empty() || paths.back() != path) paths.emplace_back(path);
      return false;
    });
  return paths;
}

void StoredDriver::open_flow(std::string pattern, MayEnter may_enter, Datum labels, FlowAnswer answer) {
  const bool accepted = io_.pool().submit([this, pattern = std::move(pattern), may_enter = std::move(may_enter), labels = std::move(labels), answer] {
    auto read = pattern_of(pattern);
    if (!read) return answer(std::unexpected(read.error()));
    auto here = files(false);
    if (!here) return answer(std::unexpected(here.error()));
    if (!*here) return answer(std::unexpected(none_matches(pattern)));
    store::FileReader reader(**here);   // before the list: what that names is kept for it
    StoredSearch search{**here, *read, may_enter};
    if (labels.kind != DatumKind::none) search.narrow = [&](auto& records) { or_throw(keep_labeled(**here, labels, records)); };
    auto found = or_failure([&] { return find_stored_files(search); });
    if (!found) return answer(std::unexpected(found.error()));
    if (found->chosen.is_nothing()) return answer(std::unexpected(read->is_plain() ? not_stored(stored_path(pattern)) : none_matches(pattern)));
    auto inputs = std::make_shared<const lineage::Read>(lineage::read_of_stored(pattern, found->records, !search.narrow));
    OpenedFlow opened = make_stored_flow(io_, **here, std::move(found->records), std::move(reader));
    opened.flow->read = std::move(inputs);
    opened.flow->tables = std::move(found->chosen.tables);
    opened.warnings = std::move(found->chosen.warnings);
    answer(std::move(opened));
  });
  if (!accepted) answer(std::unexpected(node_is_stopping()));
}

std::expected<OpenedFlow, Failure> StoredDriver::reopen_flow(std::span<const std::string> paths) {
  auto here = files(true);
  if (!here) return std::unexpected(here.error());
  store::FileReader reader(**here);
  std::vector<store::FileRecord> records;
  for (const std::string& path : paths) {
    auto found = (*here)->find(path);
    if (!found) return std::unexpected(failure_of(found.error()));
    records.push_back(found->value_or(store::FileRecord{.labels = {{std::string(store::path_label), path}}}));
  }
  return make_stored_flow(io_, **here, std::move(records), std::move(reader));
}

std::expected<std::optional<std::string>, Failure> StoredDriver::text_of(const std::string& path, std::size_t bytes_max) {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  if (!*here) return std::nullopt;
  auto found = (*here)->find(path);
  if (!found) return std::unexpected(failure_of(found.error()));
  if (!*found) return std::nullopt;               // to look leaves no lock file behind
  store::FileReader reader(**here);
  found = (*here)->find(path);                    // what is found now is kept for the reader
  if (!found) return std::unexpected(failure_of(found.error()));
  if (!*found || (*found)->size_bytes > bytes_max) return std::nullopt;
  std::string text((*found)->size_bytes, '\0');
  auto got = reader.read(**found, 0, text);
  if (!got) return std::unexpected(failure_of(got.error()));
  return text;
}

Reply StoredDriver::perform(NativeFibril& self, const Call& call) {
  if (call.operation == "stored.import") return import(self, call);
  Reply reply;
  if (!self.run_blocking(io_.pool(), [&] { reply = answer(call); })) return std::unexpected(node_is_stopping());
  return reply;
}

Reply StoredDriver::answer(const Call& call) {
  const std::string_view operation = std::string_view(call.operation).substr(call.operation.find('.') + 1);
  if (operation == "place" || operation == "unplace") return change_rule(call);
  if (operation == "placements") return placements();
  const std::size_t wanted = operation == "write" ? 2 : 1;
  bool fits = call.args.size() == (operation == "write" ? 3 : 1);
  for (std::size_t i = 0; i < wanted; ++i) fits = fits && call.args[i].kind == DatumKind::text;
  if (!fits) return std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation on stored files with these arguments"});
  const std::string_view written = call.args[0].text.view();
  if (operation == "entries") return entries(written);
  if (operation == "remove") return remove(written);
  if (operation == "list") {
    auto pattern = pattern_of(written);
    if (!pattern) return std::unexpected(pattern.error());
    auto found = matching(*pattern);
    if (!found) return std::unexpected(found.error());
    std::vector<Datum> paths;
    for (const store::FileRecord& file : *found) paths.push_back(Datum::of_text(file.path()));
    return Datum::of_items(std::move(paths));
  }
  const std::string path = stored_path(written);
  if (auto right = check_path(path); !right) return std::unexpected(right.error());
  if (operation == "read" || operation == "readBytes") return read(call, path);
  if (operation == "lineage") return lineage_of(call, path);
  if (operation == "write") return write(call, path, call.args[1].text.view());
  if (operation == "where") return where(path);
  if (operation == "exists") {
    auto here = files(false);
    if (!here) return std::unexpected(here.error());
    if (!*here) return Datum::of_bool(false);
    auto found = (*here)->find(path);
    if (!found) return std::unexpected(failure_of(found.error()));
    return Datum::of_bool(found->has_value());
  }
  return std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation on stored files"});
}

Reply StoredDriver::entries(std::string_view start) {
  const bool is_pattern = start.find_first_of("*?[{") != std::string_view::npos;
  auto pattern = pattern_of(start);
  if (!pattern) return std::unexpected(pattern.error());
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  std::vector<Datum> rows;
  if (!*here) return Datum::of_items(std::move(rows));
  const std::string prefix = (start.starts_with('/') ? "" : "/") + std::string(start);
  auto found = (*here)->list(is_pattern ? pattern->prefix() : prefix,
                             [&](std::string_view path) { return is_pattern ? pattern->matches(path) : path.starts_with(prefix); });
  if (!found) return std::unexpected(failure_of(found.error()));
  for (const store::FileRecord& file : *found)
    rows.push_back(Datum::of_items({Datum::of_text(file.path()), number(file.size_bytes), number(file.version), number(file.stamp),
                                    Datum::of_text(std::string_view(file.provenance.origin))}));
  return Datum::of_items(std::move(rows));
}

Reply StoredDriver::where(const std::string& path) {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  const auto found = *here ? (*here)->find(path) : std::nullopt;
  if (!found) return std::unexpected(failure_of(found.error()));
  const std::optional<store::FileRecord>& file = *found;
  if (!file) return std::unexpected(not_stored(path));
  auto extents = (*here)->extents({&*file, 1});
  if (!extents) return std::unexpected(failure_of(extents.error()));
  return extent_rows(std::move(extents->front()));
}

Reply StoredDriver::change_rule(const Call& call) {
  const bool adds = call.operation == "stored.place";
  if (call.args.size() != (adds ? 2 : 1)) return wrong_arguments(call);
  auto rule = placement_of(call.args[0], adds ? call.args[1] : Datum());
  if (!rule) return std::unexpected(rule.error());
  auto here = files(adds);
  if (!here) return std::unexpected(here.error());
  if (!*here) return Datum::of_bool(false);
  const auto done = (*here)->commit({adds ? store::Change(store::Place{*rule}) : store::Change(store::Unplace{*rule})});
  if (!done) return std::unexpected(failure_of(done.error()));
  return adds ? Datum() : Datum::of_bool(done->number > 0);
}

Reply StoredDriver::placements() {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  const auto rules = *here ? (*here)->placements() : std::vector<store::Placement>();
  if (!rules) return std::unexpected(failure_of(rules.error()));
  return placement_rows(*rules);
}

Reply StoredDriver::lineage_of(const Call& call, const std::string& path) {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  const auto found = *here ? (*here)->find(path) : std::nullopt;
  if (!found) return std::unexpected(failure_of(found.error()));
  const auto find_stored = [&](const std::string& written) {
    const auto pattern = PathPattern::read(written);
    if (!pattern) return std::vector<store::FileRecord>();
    const auto search = [&] { return find_stored_files({**here, *pattern, [](const std::string&) { return true; }}).records; };
    return or_failure(search).value_or(std::vector<store::FileRecord>());
  };
  // A save with parts is read by the path of its folder.
  const std::vector<store::FileRecord> records = *found ? std::vector{**found} : *here ? find_stored(path) : std::vector<store::FileRecord>();
  if (records.empty()) return std::unexpected(not_stored(path));
  auto rows = lineage::graph_of(path, records, **here, find_stored, *call.rights);
  if (!rows) return std::unexpected(failure_of(rows.error()));
  return std::move(*rows);
}

Reply StoredDriver::read(const Call& call, const std::string& path) {
  auto here = files(false);
  if (!here) return std::unexpected(here.error());
  if (!*here) return std::unexpected(not_stored(path));
  store::FileReader reader(**here);
  auto found = (*here)->find(path);
  if (!found) return std::unexpected(failure_of(found.error()));
  if (!*found) return std::unexpected(not_stored(path));
  const store::FileRecord& file = **found;
  if (call.note_read) call.note_read(lineage::read_of_stored(call.args[0].text.view(), {&file, 1}));
  if (file.size_bytes == 0) return Datum::of_text(std::string_view());
  if (file.size_bytes > file_bytes_max)
    return std::unexpected(Failure{ErrorKind::io_error, "cannot read " + path + " whole: it has more than " + std::to_string(file_bytes_max >> 30) +
                                                  " GiB; use `fs.files(..)` to stream it", EFBIG});
  data::Buffer* buffer = data::Buffer::make(file.size_bytes);
  data::Text text(buffer, std::string_view(buffer->bytes, file.size_bytes));
  if (auto done = reader.read_all(file, {buffer->bytes, file.size_bytes}); !done) return std::unexpected(failure_of(done.error()));
  return Datum::of_text(std::move(text));
}

Reply StoredDriver::write(const Call& call, const std::string& path, std::string_view bytes) {
  auto labels = labels_of(call.args[2]);
  if (!labels) return std::unexpected(labels.error());
  auto here = files(true);
  if (!here) return std::unexpected(here.error());
  {
    store::FileWriter writer(**here, std::move(*labels));
    writer.begin(path, author_of(call), call.origin ? lineage::encode(lineage::StepPool(**here).record_for(*call.origin)) : "");
    auto done = writer.add(bytes);
    if (done) done = writer.end();
    if (done) done = writer.flush();
    if (!done) return std::unexpected(failure_of(done.error()));
  }
  (void)(*here)->sweep();   // what stays behind now goes with the next
  return Datum();
}

std::expected<std::unique_ptr<store::FileWriter>, Failure> StoredDriver::make_writer() {
  auto here = files(true);
  if (!here) return std::unexpected(here.error());
  (void)(*here)->sweep();
  return std::make_unique<store::FileWriter>(**here);
}

std::expected<void, Failure> StoredDriver::begin_file(store::FileWriter& writer, const Call& call, std::string_view written) {
  const std::string path = stored_path(written);
  auto right = check_path(path);
  if (right) writer.begin(path, author_of(call));
  return right;
}

Reply StoredDriver::remove(std::string_view written) {
  auto pattern = pattern_of(written);
  if (!pattern) return std::unexpected(pattern.error());
  auto found = matching(*pattern);
  if (!found) return std::unexpected(found.error());
  if (found->empty() && pattern->is_plain()) return std::unexpected(not_stored(stored_path(written)));
  if (found->empty()) return Datum::of_int(0);
  std::vector<std::string> paths;
  for (const store::FileRecord& file : *found) paths.emplace_back(file.path());
  auto here = files(false);
  auto removed = (*here)->remove(paths);
  if (!removed) return std::unexpected(failure_of(removed.error()));
  (void)(*here)->sweep();
  return number(*removed);
}

void StoredDriver::start_import(Call call, std::shared_ptr<ImportRequest> request, Answer answer) {
  std::unique_lock lock(imports_mutex_);
  const std::int64_t id = ++last_import_;
  imports_[id] = std::move(request);
  lock.unlock();
  call.args.push_back(Datum::of_int(id));
  queue_.call(std::move(call), [this, id, answer = std::move(answer)](Reply reply) {
    {
      const std::lock_guard answered(imports_mutex_);
      imports_.erase(id);
    }
    answer(std::move(reply));
  });
}

std::shared_ptr<ImportRequest> StoredDriver::request_of(const Call& call) {
  const std::lock_guard lock(imports_mutex_);
  const auto found = imports_.find(call.args.back().integer);
  return found == imports_.end() ? nullptr : found->second;
}

Reply StoredDriver::import(NativeFibril& self, const Call& call) {
  const std::shared_ptr<ImportRequest> request = call.args.size() < 2 ? nullptr : request_of(call);
  if (!request || call.args[0].kind != DatumKind::text) return std::unexpected(Failure{ErrorKind::unknown, "fs.import takes files(..)"});
  const std::shared_ptr<Flow>& progress = request->progress;
  const Datum labels = call.args.size() == 3 ? call.args[1] : Datum();
  if (const auto right = labels_of(labels); !right) return std::unexpected(right.error());
  const std::string under(call.args[0].text.view());
  std::map<std::string, std::string> taken;
  for (ImportItem& item : request->items) {
    item.target = stored_path(under + "/" + item.target);
    if (auto right = check_path(item.target); !right) return std::unexpected(right.error());
    const auto [other, is_new] = taken.emplace(item.target, item.source);
    if (!is_new)
      return std::unexpected(Failure{ErrorKind::value_error, item.source + " and " + other->second + " would both be stored as " + item.target +
                                                       "; import them separately, with `under:`", 0});
  }
  std::optional<ImportJob> job;
  std::expected<bool, Failure> done = false;
  store::FileStore* here = nullptr;
  bool ran = self.run_blocking(io_.pool(), [&] {
    auto opened = files(true);
    if (!opened) return void(done = std::unexpected(opened.error()));
    here = *opened;
    (void)here->sweep();
    job.emplace(*here, *request, author_of(call), call.origin, labels);
  });
  progress->has_begun = true;
  std::exception_ptr thrown;
  try {
    while (ran && done && !*done) {
      ran = self.run_blocking(io_.pool(), [&] { done = job->step(); });
      if (self.cancelled()) done = std::unexpected(call_was_cancelled());
    }
  } catch (...) {
    thrown = std::current_exception();   // A native fibril must not wait inside a handler.
  }
  progress->has_ended = true;
  std::vector<Datum> rows;
  if (job)
    for (const FileImport::Row& row : job->rows())
      rows.push_back(Datum::of_items({Datum::of_text(std::string_view(row.path)), number(row.size_bytes), Datum::of_text(runtime::text_of(row.change))}));
  // Ending the job blocks too: it waits for the blocks that are under way, and abandons its unfinished uploads.
  if (here)
    self.run_blocking(io_.pool(), [&] {
      job.reset();
      (void)here->sweep();
    });
  if (thrown) std::rethrow_exception(thrown);
  if (!ran) return std::unexpected(node_is_stopping());
  if (!done) return std::unexpected(done.error());
  return Datum::of_items(std::move(rows));
}

}  // namespace m31::runtime
