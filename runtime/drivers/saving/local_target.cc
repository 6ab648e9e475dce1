#include "runtime/drivers/saving/local_target.h"

#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "runtime/base/io/file_identity.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/saving/draft_folder.h"
#include "runtime/drivers/tables/save_marks.h"
#include "runtime/drivers/tables/table_folder.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

// No folder is created before all rows have been written. Both folders are empty, or end in a slash.
std::string nearest_existing(std::string folder) {
  while (folder.size() > 1 && ::access(folder.c_str(), F_OK) != 0 && errno == ENOENT)
    folder.erase(folder.rfind('/', folder.size() - 2) + 1);
  return folder;
}

class LocalTarget final : public SaveTarget {
 public:
  LocalTarget(const std::string& path, bool has_keys, std::shared_ptr<Sandbox> sandbox)
      : SaveTarget(with_home(path), false), has_keys_(has_keys), sandbox_(std::move(sandbox)) {}

  void check(const SaveContext& context) override {
    context.block([&] {
      struct stat status {};
      const bool exists = !has_keys_ && ::stat(path().c_str(), &status) == 0;
      if (path().empty() || path().ends_with('/') || (exists && S_ISDIR(status.st_mode)))
        throw Failure{ErrorKind::value_error,
                      "cannot write " + path() + ": the path has to end in the name of a file, as in out/rows.csv"};
      if (::access(exists ? path().c_str() : (draft_folder() + ".").c_str(), W_OK) != 0)
        throw file_failure("write", path(), errno);
    });
  }

  Fd open_draft() override {
    return or_throw(open_linkable_draft(has_keys_ ? draft_folder() + "-" : path(), sandbox_.get()));
  }

  void publish(const SaveContext& context, const DraftFile& draft) override {
    context.block([&] {
      if (has_keys_) make_folders(draft.path());
      or_throw(publish_draft(draft.path(), draft.file(), context.sandbox.get()));
    });
  }

  void publish_all(const SaveContext& context, std::span<const std::unique_ptr<DraftFile>> drafts) override {
    if (!std::exchange(has_begun_, true)) begin_update(context, drafts);
    SaveTarget::publish_all(context, drafts);
  }

  void commit(const SaveContext& context) override {
    if (!lock_.is_open()) return;
    context.block([&] {
      if (other_keys() == OtherKeys::remove) std::ranges::for_each(other_files(), [&](auto& file) { remove(file); });
      remove_marks();
    });
  }

 private:
  void begin_update(const SaveContext& context, std::span<const std::unique_ptr<DraftFile>> drafts) {
    bool has_changes = !drafts.empty();
    if (other_keys() != OtherKeys::keep) context.block([&] { has_changes |= !other_files().empty(); });
    if (has_changes && needs_update_mark()) {
      // What can fail is done first, because the mark stays after a failure.
      context.block([&] {
        for (const auto& draft : drafts) make_folders(draft->path());
      });
      for (bool may_go_on = false;;) {
        context.block([&] { may_go_on = try_to_lock(); });
        if (may_go_on) break;
        if (context.self.sleep_until(deadline_after(std::chrono::milliseconds(10))) == Wake::cancelled)
          throw call_was_cancelled();
      }
      context.block([&] {
        or_throw(write_whole(folder() + updated_keys().mark_for(path()), updated_keys().text(), sandbox_.get()));
      });
    }
  }

  // The folder of these keys may be used if the table's file in it is granted.
  PinnedPath file_of_keys(std::string_view keys) const {
    return {sandbox_.get(), fmt::format("{}{}{}", folder(), keys, name_in(path())), false};
  }

  // Returns 0 or the error number.
  int unlink_granted(const std::string& file) const {
    const PinnedPath pinned(sandbox_.get(), file, false);
    if (pinned.error()) return pinned.error();
    return ::unlink(pinned.path().c_str()) == 0 ? 0 : errno;
  }

  // Only the folders of keys are entered, because the table may share its folder with much else.
  std::vector<std::string> other_files() const {
    std::vector<std::string> waiting{""}, files;
    while (!waiting.empty()) {
      const std::string keys = std::move(waiting.back());
      waiting.pop_back();
      const PinnedPath pinned = file_of_keys(keys);
      std::error_code error(pinned.error(), std::generic_category()), ignored;
      using Entries = std::filesystem::directory_iterator;
      for (auto at = error ? Entries() : Entries(pinned.folder() + ".", error); !error && at != Entries();
           at.increment(error)) {
        const std::string name = keys + at->path().filename().native();
        if (!std::filesystem::is_directory(at->symlink_status(ignored)))
          files.push_back(name);
        else if (is_key_folder(name + "/"))
          waiting.push_back(name + "/");
      }
      const bool is_missing = error.value() == ENOENT || error.value() == ENOTDIR;
      if (error && !is_missing) throw file_failure("list", folder() + keys, error.value());
    }
    return files_to_remove(std::move(files));
  }

  // The folders of its keys go too, unless they hold other files.
  void remove(const std::string& file) const {
    if (const int error = unlink_granted(folder() + file); error != 0 && error != ENOENT)
      throw file_failure("remove", folder() + file, error);
    for (std::string_view keys = folder_in(file); !keys.empty(); keys = parent_of_folder(keys)) {
      const std::string_view outer = parent_of_folder(keys);
      if (const PinnedPath pinned = file_of_keys(outer); !pinned.error())
        ::rmdir(pinned.folder().append(keys.substr(outer.size())).c_str());
    }
  }

  // Updates take turns. Returns false while another one has the lock.
  bool try_to_lock() {
    const PinnedPath pinned(sandbox_.get(), lock_path_, false);
    if (pinned.error()) throw file_failure("write", lock_path_, pinned.error());
    Fd lock(::open(pinned.path().c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666));
    // The file of another user can still be locked, except on NFS.
    if (!lock.is_open() && errno == EACCES)
      lock.reset(::open(pinned.path().c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!lock.is_open()) throw file_failure("write", lock_path_, errno);
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return false;
    if (file_identity(lock.get(), "", true) == file_identity(AT_FDCWD, pinned.path().c_str(), true))
      lock_ = std::move(lock);
    return lock_.is_open();
  }

  // This also removes the marks of interrupted updates whose files have now all been replaced.
  void remove_marks() const {
    unlink_granted(folder() + updated_keys().mark_for(path()));
    std::error_code error, ignored;
    for (std::filesystem::directory_iterator at(folder() + ".", error), end; !error && at != end; at.increment(error)) {
      const std::string mark = folder() + at->path().filename().native();
      if (!mark.starts_with(lock_path_) || mark == lock_path_ || !at->is_regular_file(ignored)) continue;
      const auto text = or_failure([&] {
        const OpenFile file = or_throw(open_to_read(mark, sandbox_.get()));
        const Fd closes(file.fd);
        return or_throw(read_whole(file, mark));
      });
      if (other_keys() == OtherKeys::remove ||
          (text && updated_keys().overlap_with(text->view()) == UpdatedKeys::Overlap::all))
        unlink_granted(mark);
    }
    unlink_granted(lock_path_);
  }

  std::string draft_folder() const { return has_keys_ ? nearest_existing(folder()) : folder(); }

  // Whoever supplies the keys could otherwise reach a link, and so any place that it leads to.
  void make_folders(const std::string& file) const {
    const std::string innermost = file.substr(0, file.rfind('/') + 1);
    std::error_code error;
    for (std::size_t end = folder().size(); end != std::string::npos;) {
      end = file.find('/', end + 1);
      if (const std::string part = file.substr(0, end); std::filesystem::is_symlink(part, error))
        throw Failure{
            ErrorKind::denied,
            fmt::format("cannot write {}: {} is a symbolic link, which could lead out of the folder", file, part)};
    }
    if (const int code = make_folders_for(sandbox_.get(), file)) throw file_failure("make the folder", innermost, code);
  }

  const bool has_keys_;
  const std::shared_ptr<Sandbox> sandbox_;
  const std::string lock_path_ = folder() + SaveMarks::updating(path());
  Fd lock_;
  bool has_begun_ = false;
};

class LocalParts final : public SaveTarget {
 public:
  LocalParts(const std::string& path, std::shared_ptr<Sandbox> sandbox)
      : SaveTarget(with_home(path), true), sandbox_(std::move(sandbox)) {}

  void check(const SaveContext& context) override {
    context.block([&] {
      require_only_parts();
      for (const std::string& each : {draft_folder(), nearest_existing(folder()) + "."})
        if (::access(each.c_str(), W_OK) != 0) throw file_failure("write", folder(), errno);
    });
  }

  Fd open_draft() override { return or_throw(open_linkable_draft(draft_folder() + "-", sandbox_.get())); }

  void publish(const SaveContext& context, const DraftFile& draft) override {
    context.block([&] { hidden().add(draft.path().substr(folder().size()), draft.file()); });
  }

  void commit(const SaveContext& context) override {
    context.block([&] {
      require_only_parts();
      hidden().commit();
    });
  }

  // An agent writes by path, so a link could redirect it.
  bool gives_permits(const SaveContext&, bool) override { return !is_pinned(); }

  // An agent that was given up may still write, so it must not know the folder that becomes the result.
  PartPermit::Place permit(const SaveContext& context, const std::string&, std::uint64_t) override {
    if (!inbox_) context.block([&] { inbox_ = std::make_unique<DraftFolder>(real_folder()); });
    return PartPermit::Folder{inbox_->path()};
  }

 private:
  void adopt_file(const SaveContext& context, const std::string& file, const std::string& proof) override {
    if (proof.empty() || proof.find_first_not_of("0123456789") != std::string::npos) refuse_report();
    context.block([&] { hidden().move_in(file.substr(folder().size()), inbox_->path() / proof); });
  }

  // As for a file, a symbolic link stays, and what it leads to is replaced.
  std::filesystem::path real_folder() const {
    std::error_code error;
    std::filesystem::path real = std::filesystem::absolute(path(), error).parent_path();
    if (!error) real = std::filesystem::weakly_canonical(real, error);
    if (error) throw file_failure("write", folder(), error.value());
    if (!may_use_resolved(sandbox_.get(), real / name_in(path())))
      throw Failure{ErrorKind::denied, "cannot write " + folder() + ": " + not_granted_text};
    return real;
  }
  bool is_pinned() const { return names_its_files(sandbox_.get()); }
  std::string draft_folder() const { return nearest_existing(real_folder().remove_filename()); }
  DraftFolder& hidden() { return hidden_ ? *hidden_ : hidden_.emplace(real_folder(), is_pinned()); }

  void require_only_parts() const {
    const std::filesystem::path real = real_folder();
    struct stat status {};
    if (::lstat(real.c_str(), &status) != 0) return;
    if (!S_ISDIR(status.st_mode)) refuse_file_as_folder();
    const std::uint64_t before = file_identity(AT_FDCWD, real.c_str(), true);
    const Fd pinned = is_pinned() ? open_folder_without_links(real, false) : Fd();
    try {
      if (is_pinned() && !pinned.is_open()) throw file_failure("list", folder(), errno);
      each_file_below(is_pinned() ? link_to_descriptor(pinned.get()) : real.native(),
                      [&](const std::string& file) { require_part(file); });
    } catch (const Failure&) {
      // If another save has replaced the folder meanwhile, it now holds only parts.
      if (file_identity(AT_FDCWD, real.c_str(), true) == before) throw;
    }
  }

  const std::shared_ptr<Sandbox> sandbox_;
  std::optional<DraftFolder> hidden_;
  std::unique_ptr<DraftFolder> inbox_;
};

}  // namespace

std::shared_ptr<SaveTarget> make_local_target(const std::string& path, bool has_keys, bool has_parts,
                                              std::shared_ptr<Sandbox> sandbox) {
  if (has_parts) return std::make_shared<LocalParts>(path, std::move(sandbox));
  return std::make_shared<LocalTarget>(path, has_keys, std::move(sandbox));
}

}  // namespace m31::runtime
