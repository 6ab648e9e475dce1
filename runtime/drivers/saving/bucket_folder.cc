#include "runtime/drivers/saving/bucket_folder.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/ensure.h"
#include "kernel/data/rows.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/objects/side_by_side.h"
#include "runtime/drivers/saving/object_upload.h"
#include "runtime/drivers/tables/revoked_updates.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

constexpr const char* writer_header = "x-amz-meta-m31-writer";
constexpr unsigned looks_at_rival_max = 8;
constexpr std::chrono::milliseconds rival_pause_step{100};

// A console makes a folder by writing an object with its name.
bool is_folder_object(const std::string& name) { return name.empty() || name.ends_with('/'); }

// Returns false if the request was denied, and throws any other failure.
template <class T>
bool is_allowed(const std::expected<T, Failure>& outcome) {
  if (!outcome && outcome.error().kind != ErrorKind::denied) throw Failure(outcome.error());
  return outcome.has_value();
}

}  // namespace

BucketListing BucketFolder::listing(std::string_view prefix, BucketListing::Depth depth) const {
  return {{*server_, parsers_, address_.shown(), "list"}, address_of(prefix).key, depth};
}

auto BucketFolder::list(const SaveContext& context) const -> Names {
  Names names = listing("", BucketListing::Depth::all).all_names(context.self);
  std::erase_if(names, is_folder_object);
  return names;
}

auto BucketFolder::list_key_folders(const SaveContext& context) const -> Names {
  std::set<std::string> starts;
  for (const std::string& name : listing("", BucketListing::Depth::one_level).all_names(context.self))
    if (name.ends_with('/') && is_key_folder(name)) starts.insert(name.substr(0, name.find('=') + 1));
  Names names;
  for (const std::string& start : starts)
    std::ranges::move(listing(start, BucketListing::Depth::all).all_names(context.self), std::back_inserter(names));
  return names;
}

// It leaves out the mark of this save.
auto BucketFolder::first_names(const SaveContext& context) const -> Names {
  Names names;
  for (BucketListing pages = listing("", BucketListing::Depth::all); names.empty() && pages.has_more();)
    for (const ListedObject& object : pages.next_page(context.self))
      if (std::string name = object.key.substr(address_.key.size()); !is_folder_object(name) && name != mark_)
        names.push_back(std::move(name));
  return names;
}

bool BucketFolder::is_also_an_object(const SaveContext& context) const {
  std::string target = or_throw(address_.target("write"));
  if (target.empty()) return false;
  target.pop_back();
  return server_->ask(context.self, {.target = target, .method = "HEAD"}).has_value();
}

void BucketFolder::refuse_as_used(const Names& names) const {
  const bool is_being_saved = !SaveMarks(names).begun().empty() && std::ranges::count(names, SaveMarks::success) == 0;
  throw Failure{
      ErrorKind::value_error,
      fmt::format("cannot write {}, because {}; choose a new name, or pass `replace: True` to replace the table",
                  address_.shown(),
                  is_being_saved ? "another save to it is running or was interrupted"
                                 : "it already has " + data::without_controls(address_of(names[0]).key))};
}

void BucketFolder::require_unused(const SaveContext& context) const {
  if (const Names names = first_names(context); !names.empty()) refuse_as_used(names);
}

// The commit of the outer table would hide the new parts.
void BucketFolder::require_no_versions_above(const SaveContext& context) const {
  for (std::string_view key = address_.key; is_key_folder(key);) {
    key = parent_of_folder(key);
    const BucketFolder outer(server_, parsers_, {address_.bucket, std::string(key)}, save_);
    const auto marks = or_failure([&] { return outer.marks(context); });
    if ((marks || marks.error().kind != ErrorKind::denied) && or_throw(marks).has_commit())
      throw Failure{
          ErrorKind::value_error,
          fmt::format(
              "cannot write {}: the table {} was saved with `replace: True`, so it can only be replaced as a whole",
              address_.shown(), outer.address_.shown())};
  }
}

SaveMarks BucketFolder::marks(const SaveContext& context) const {
  return SaveMarks(listing(SaveMarks::prefix, BucketListing::Depth::one_level).all_names(context.self));
}

void BucketFolder::touch(const SaveContext& context, std::string_view name) const {
  ObjectUpload(context, server_, address_of(name)).write_bytes({});
}

void BucketFolder::remove(const SaveContext& context, const Names& names) const {
  side_by_side(context.self, context.io, names.size(), [&](NativeFibril& worker, std::size_t i) {
    const S3Address address = address_of(names[i]);
    const auto done = server_->ask(
        worker,
        {.name = address.shown(), .target = or_throw(address.target("delete")), .verb = "delete", .method = "DELETE"});
    if (!done && done.error().kind != ErrorKind::not_found) throw Failure(done.error());
  });
}

std::string BucketFolder::first_mark() const { return SaveMarks::saving(SaveMarks::first_version(save_)); }

bool BucketFolder::has_own_success(const SaveContext& context) const {
  const auto success = server_->ask(context.self, {.target = target_of_success(), .method = "HEAD"});
  return success && success->header(upload_mark_header) == std::to_string(save_);
}

// The mark stays, so that readers refuse the folder meanwhile, and a further attempt recognises it.
void BucketFolder::remove_earlier_attempt(const SaveContext& context) const {
  Names names = list(context);
  const bool has_own_mark = std::erase(names, first_mark()) > 0,
             has_success = std::erase(names, SaveMarks::success) > 0;
  const auto is_first_part = [](const std::string& name) { return version_of_part(name) == ""; };
  if (!std::ranges::all_of(names, is_first_part) || !(has_success ? has_own_success(context) : has_own_mark)) return;
  touch(context, first_mark());
  if (has_success) remove(context, {std::string(SaveMarks::success)});
  remove(context, names);
}

// If two saves begin at the same time, at least one sees the other's mark. The save with the greater mark fails.
void BucketFolder::begin_first_version(const SaveContext& context) {
  mark_ = first_mark();
  touch(context, mark_);
  for (unsigned looks = 1;; ++looks) {
    const Names others = first_names(context);
    if (others.empty()) return;
    const bool has_priority = SaveMarks(others).begun().size() == others.size() && std::ranges::min(others) > mark_;
    if (!has_priority || looks == looks_at_rival_max) refuse_as_used(others);
    context.self.sleep_until(deadline_after(looks * rival_pause_step));
  }
}

void BucketFolder::begin_next_version(const SaveContext& context) {
  version_ = marks(context).next_version(static_cast<std::uint32_t>(random_word()));
  mark_ = SaveMarks::saving(version_);
  touch(context, mark_);
}

// If two updates overlap in time, at least one finds the other's mark. If the policy forbids listing, the mark has
// a fixed name, so that a repetition still removes it.
void BucketFolder::begin_update(const SaveContext& context, std::string_view file, const UpdatedKeys& keys) {
  const auto list_marks = [&] {
    return listing(SaveMarks::prefix, BucketListing::Depth::one_level).all_names(context.self);
  };
  writer_ = fmt::format("{:016x}", random_word());
  keys_text_ = keys.text();
  mark_prefix_ = keys.mark_for(file);
  const bool may_list = is_allowed(or_failure(list_marks));
  mark_ = may_list ? mark_prefix_ + writer_ : mark_prefix_;
  if (!write_update_mark(context, mark_, keys_text_)) return mark_.clear();
  const Names names = may_list ? list_marks() : Names();
  revocations_ = SaveMarks(names).revocations_of(file);
  for (const std::string& rival : names)
    if (rival != mark_ && rival.starts_with(SaveMarks::updating(file))) revoke_if_overlapping(context, rival, keys);
}

// Returns nothing if the mark is gone, or if the policy forbids reading it.
std::optional<std::string> BucketFolder::read_mark(const SaveContext& context, const std::string& name) const {
  const S3Address address = address_of(name);
  const auto mark = server_->ask(context.self, {.name = address.shown(), .target = or_throw(address.target("read"))});
  if ((!mark && mark.error().kind == ErrorKind::not_found) || !is_allowed(mark)) return std::nullopt;
  return std::string(mark->body.view());
}

// The other update may be dead or only slow. It stops once its mark names another writer.
void BucketFolder::revoke_if_overlapping(const SaveContext& context, const std::string& rival,
                                         const UpdatedKeys& keys) {
  const std::optional<std::string> text = rival.starts_with(mark_prefix_) ? keys_text_ : read_mark(context, rival);
  if (!text) return;
  const UpdatedKeys::Overlap overlap = keys.overlap_with(*text);
  if (overlap != UpdatedKeys::Overlap::none) write_update_mark(context, rival, *text);
  if (overlap == UpdatedKeys::Overlap::all) superseded_.push_back(rival);
}

// Returns false if the policy only allows writing the files themselves.
bool BucketFolder::write_update_mark(const SaveContext& context, const std::string& name, std::string_view keys) const {
  const auto headers = [&] { return HttpHeaders{{writer_header, writer_}}; };
  return is_allowed(server_->ask(context.self, {.name = address_of(name).shown(),
                                                .target = or_throw(address_of(name).target("write")),
                                                .begin = headers,
                                                .verb = "write",
                                                .method = "PUT",
                                                .body = data::Text(std::string(keys))}));
}

// A server may have ignored the condition of a late write. So a revoked update leaves a new mark, which the other
// update does not remove.
void BucketFolder::require_own_mark(const SaveContext& context) const {
  const auto mark =
      server_->ask(context.self, {.name = address_of(mark_).shown(), .target = target_of_mark(), .method = "HEAD"});
  if (mark || mark.error().kind != ErrorKind::not_found) {
    const std::string writer = is_allowed(mark) ? mark->header(writer_header) : "";
    if (writer.empty() || writer == writer_) return;
  }
  write_update_mark(context, mark_ == mark_prefix_ ? mark_ : mark_ + "_REVOKED", keys_text_);
  throw Failure{ErrorKind::io_error, "cannot write " + address_.shown() +
                                         ": another program has saved the same files at the same time; repeat the "
                                         "save, or use `parts: True, replace: True`"};
}

ObjectUpload::Guard BucketFolder::guard() const {
  if (writer_.empty() || mark_.empty()) return {};
  return {[this](const SaveContext& context) { require_own_mark(context); }, writer_};
}

// A write of a superseded update may still be in transit. Returns the earlier marks that the new one includes.
auto BucketFolder::record_revoked(const SaveContext& context, std::string_view file, const UpdatedKeys& keys) const
    -> Names {
  RevokedUpdates revoked;
  Names merged;
  for (const std::string& name : revocations_)
    if (const auto text = read_mark(context, name)) {
      revoked.merge(*text);
      merged.push_back(name);
    }
  if (merged.empty() && superseded_.empty()) return {};
  for (const std::string& rival : superseded_) revoked.add_writer(SaveMarks::writer_of_update(rival));
  const Names folders = keys.folders();
  side_by_side(context.self, context.io, folders.size(), [&](NativeFibril& worker, std::size_t i) {
    const S3Address address = address_of(folders[i] + std::string(name_in(file)));
    const auto head = server_->ask(worker, {.target = or_throw(address.target("read")), .method = "HEAD"});
    revoked.set_etag(folders[i], head && head->header(upload_mark_header) == writer_ ? head->header("etag") : "");
  });
  return write_update_mark(context, SaveMarks::revoked(file) + writer_, revoked.text()) ? merged : Names();
}

void BucketFolder::end_update(const SaveContext& context, std::string_view file, const UpdatedKeys& keys) const {
  if (mark_.empty()) return;
  require_own_mark(context);
  Names names = record_revoked(context, file, keys);
  names.insert(names.end(), superseded_.begin(), superseded_.end());
  names.push_back(mark_);
  if (is_allowed(or_failure([&] { remove(context, names); }))) return;
  // An object of one byte does not count as a mark.
  for (const std::string& name : names) write_update_mark(context, name, "\n");
}

std::string BucketFolder::target_of_mark() const {
  return mark_.empty() ? "" : or_throw(address_of(mark_).target("write"));
}
std::string BucketFolder::target_of_success() const { return or_throw(address_of(SaveMarks::success).target("write")); }
void BucketFolder::write_success(const SaveContext& context) const {
  ObjectUpload(context, server_, address_of(SaveMarks::success), {.writer = std::to_string(save_)}).write_bytes({});
}

void BucketFolder::remove_mark(const SaveContext& context) const {
  if (!mark_.empty()) remove(context, {mark_});
}

// The marks go last, so that the next save gets a greater version than any part that is left.
void BucketFolder::commit_version(const SaveContext& context) const {
  ENSURE(!version_.empty());
  touch(context, SaveMarks::committed(version_));
  auto cleaned = or_failure([&] {
    const Names names = list(context);
    const SaveMarks marks(names);
    Names old_parts, old_marks;
    for (const std::string& name : names)
      if (table_folder_of(name).empty() && marks.is_obsolete(name))
        (version_of_part(name) ? old_parts : old_marks).push_back(name);
    remove(context, old_parts);
    write_success(context);
    remove(context, old_marks);
  });
  if (!cleaned)
    cleaned.error().message +=
        "; the table was saved, but other programs may also see old parts until it is saved again";
  or_throw(std::move(cleaned));
}

}  // namespace m31::runtime
