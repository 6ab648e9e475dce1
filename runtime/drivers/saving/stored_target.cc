#include "runtime/drivers/saving/stored_target.h"

#include <set>

#include "kernel/syntax/fingerprint.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/lineage/step_pool.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/drivers/store/stored_or_throw.h"
#include "runtime/drivers/tables/table_folder.h"
#include "store/files/file_writer.h"
#include "store/files/shared_files.h"

namespace m31::runtime {
namespace {

constexpr unsigned commit_tries_max = 30;

class StoredTarget final : public SaveTarget {
 public:
  StoredTarget(const std::string& path, bool has_parts, StoredDriver& driver, Call call)
      : SaveTarget(path, has_parts), driver_(driver), call_(std::move(call)) {}

  void check(const SaveContext& context) override {
    context.block([&] {
      or_throw(StoredDriver::begin_file(writer(), call_, path_of("", 0)));
      if (has_parts()) old_parts();
    });
  }

  void publish(const SaveContext& context, const DraftFile& draft) override {
    context.block([&] { or_throw(StoredDriver::begin_file(writer(), call_, draft.path())); });
    draft.read(0, draft.file_bytes(),
               [&](std::string_view part) { context.block([&] { stored_or_throw(writer_->add(part)); }); });
    context.block([&] { stored_or_throw(writer_->end()); });
    written_.insert(stored_path(draft.path()));
  }

  void describe(const std::shared_ptr<const lineage::Origin>& origin) override { origin_ = origin; }

  void commit(const SaveContext& context) override {
    if (origin_)
      context.block([&] {
        lineage::PartRecords records(lineage::StepPool(writer().files()).record_for(*origin_));
        writer().set_lineage([&](std::string_view path) { return records.next(path); });
      });
    if (!has_parts()) return context.block([&] { stored_or_throw(writer().release(other_files())); });
    for (unsigned tries = 1; tries <= commit_tries_max; ++tries) {
      bool is_done = false;
      context.block([&] { is_done = replace_folder(); });
      if (is_done) return;
      context.self.pause(std::chrono::milliseconds(random_below(std::uint64_t{20} * tries)));
    }
    throw Failure{ErrorKind::io_error,
                  "cannot write " + folder() + ": other programs keep saving to it at the same time"};
  }

  bool gives_permits(const SaveContext& context, bool) override {
    context.block([&] {
      if (auto* const shared = dynamic_cast<store::SharedFiles*>(&writer().files()))
        generation_ = stored_or_throw(shared->generation());
    });
    return generation_ != 0;
  }

  PartPermit::Place permit(const SaveContext&, const std::string&, std::uint64_t) override {
    return PartPermit::Store{generation_};
  }

 private:
  void adopt_file(const SaveContext&, const std::string& file, const std::string& proof) override {
    or_throw(StoredDriver::begin_file(*writer_, call_, file));
    if (!writer_->end_as_written(proof)) refuse_report();
    written_.insert(stored_path(file));
  }

  store::FileWriter& writer() {
    if (!writer_) writer_ = or_throw(driver_.make_writer());
    writer_->hold_back();
    return *writer_;
  }

  // Another save must not commit between the listing of the old parts and this commit, or some of its parts would stay.
  // So each save first stores a claim, which is an empty file, and removes the claims of all others. Its commit
  // requires its own claim. Returns false if that is gone.
  bool replace_folder() {
    store::FileStore& files = writer().files();
    const std::string claims = "/.m31-saving/" + syntax::hash_bytes(stored_path(folder())).hex() + "-";
    const std::string own = claims + std::to_string(random_word());
    store::FileWriter claim(files);
    or_throw(StoredDriver::begin_file(claim, call_, own));
    stored_or_throw(claim.end());
    stored_or_throw(claim.flush());
    try {
      std::vector<std::string> removed;
      for (const auto& other : stored_or_throw(files.list(claims, [&](std::string_view path) { return path != own; })))
        removed.emplace_back(other.path());
      if (!removed.empty()) stored_or_throw(files.remove(removed));
      removed = old_parts();
      removed.push_back(own);
      const store::Result<void> released = writer_->release(std::move(removed), own);
      if (released || released.error().code != store::ErrorCode::not_found) stored_or_throw(released);
      return released.has_value();
    } catch (const Failure&) {
      std::ignore = files.remove({own});
      throw;
    }
  }

  std::vector<std::string> other_files() {
    if (other_keys() == OtherKeys::keep) return {};
    const std::string prefix(folder_in(stored_path(path())));
    std::vector<std::string> files;
    stored_or_throw(writer().files().list(prefix, [&](std::string_view file) {
      if (name_in(file) == name_in(path())) files.emplace_back(file.substr(prefix.size()));
      return false;
    }));
    files = files_to_remove(std::move(files));
    for (std::string& file : files) file.insert(0, prefix);
    return files;
  }

  // Returns those that no new part replaces.
  std::vector<std::string> old_parts() {
    const std::string name = stored_path(folder()), prefix = name + "/";
    store::FileStore& files = writer().files();
    if (stored_or_throw(files.find(name))) refuse_file_as_folder();
    std::vector<std::string> paths;
    for (const store::FileRecord& file : stored_or_throw(files.list(prefix, [](std::string_view) { return true; }))) {
      require_part(file.path().substr(prefix.size()));
      if (!written_.contains(file.path())) paths.emplace_back(file.path());
    }
    return paths;
  }

  StoredDriver& driver_;
  const Call call_;
  std::shared_ptr<const lineage::Origin> origin_;
  // A writer that is left unfinished waits for the store when it ends, so it stays here until the job's end.
  std::unique_ptr<store::FileWriter> writer_;
  std::set<std::string, std::less<>> written_;
  std::uint64_t generation_ = 0;
};

}  // namespace

std::shared_ptr<SaveTarget> make_stored_target(const std::string& path, bool has_parts, StoredDriver& driver,
                                               Call call) {
  return std::make_shared<StoredTarget>(path, has_parts, driver, std::move(call));
}

}  // namespace m31::runtime
