#include "runtime/drivers/saving/save_target.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/stored_driver.h"
#include "store/files/file_writer.h"

namespace m31::runtime {
namespace {

class LocalTarget final : public SaveTarget {
 public:
  LocalTarget(const std::string& path, bool has_keys) : SaveTarget(with_home(path)), has_keys_(has_keys) {}

  void check() override {
    struct stat status {};
    const bool exists = !has_keys_ && ::stat(path().c_str(), &status) == 0;
    if (path().empty() || path().ends_with('/') || (exists && S_ISDIR(status.st_mode)))
      throw Failure{ErrorKind::value_error,
                    "cannot write " + path() + ": the path has to end in the name of a file, as in out/rows.csv"};
    if (::access(exists ? path().c_str() : (draft_folder() + ".").c_str(), W_OK) != 0)
      throw file_failure("write", path(), errno);
  }

  Fd open_draft() override { return or_throw(open_linkable_draft(has_keys_ ? draft_folder() + "-" : path())); }

  void publish(const SaveContext& context, const std::string& keys, const DraftFile& draft) override {
    context.block([&] {
      if (has_keys_) make_folders(keys);
      or_throw(publish_draft(path_in(keys), draft.file()));
    });
  }

 private:
  // No folder is created before all rows have been written.
  std::string draft_folder() const {
    std::string nearest = folder();
    while (has_keys_ && nearest.size() > 1 && ::access(nearest.c_str(), F_OK) != 0 && errno == ENOENT)
      nearest.erase(nearest.rfind('/', nearest.size() - 2) + 1);
    return nearest;
  }

  // Whoever supplies the keys could otherwise reach a link, and so any place that it leads to.
  void make_folders(const std::string& keys) const {
    const std::string file = path_in(keys);
    std::error_code error;
    for (std::size_t end = folder().size(); end != std::string::npos;) {
      end = file.find('/', end + 1);
      if (const std::string part = file.substr(0, end); std::filesystem::is_symlink(part, error))
        throw Failure{
            ErrorKind::denied,
            fmt::format("cannot write {}: {} is a symbolic link, which could lead out of the folder", file, part)};
    }
    std::filesystem::create_directories(folder() + keys, error);
    if (error) throw file_failure("make the folder", folder() + keys, error.value());
  }

  const bool has_keys_;
};

class StoredTarget final : public SaveTarget {
 public:
  StoredTarget(const std::string& path, StoredDriver& driver, Call call)
      : SaveTarget(path), driver_(driver), call_(std::move(call)) {}

  void check() override { or_throw(driver_.begin_file(call_, path())); }

  Fd open_draft() override { return or_throw(open_scratch_file()); }

  // A writer that is left unfinished waits for the store when it ends, so it stays here until the job's end.
  void publish(const SaveContext& context, const std::string& keys, const DraftFile& draft) override {
    const auto require = [](const store::Result<void>& done) {
      if (!done) throw failure_of(done.error());
    };
    context.block([&] { writer_ = or_throw(driver_.begin_file(call_, path_in(keys))); });
    draft.read(0, draft.file_bytes(),
               [&](std::string_view part) { context.block([&] { require(writer_->add(part)); }); });
    context.block([&] {
      require(writer_->end());
      require(writer_->flush());
      writer_.reset();
    });
  }

 private:
  StoredDriver& driver_;
  const Call call_;
  std::unique_ptr<store::FileWriter> writer_;
};

}  // namespace

std::shared_ptr<SaveTarget> make_local_target(const std::string& path, bool has_keys) {
  return std::make_shared<LocalTarget>(path, has_keys);
}

std::shared_ptr<SaveTarget> make_stored_target(const std::string& path, StoredDriver& driver, Call call) {
  return std::make_shared<StoredTarget>(path, driver, std::move(call));
}

}  // namespace m31::runtime
