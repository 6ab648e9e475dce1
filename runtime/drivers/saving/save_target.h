// SaveTarget: where the files of one `host.save` or `fs.save` go. Its functions throw a Failure.
#pragma once

#include <memory>
#include <string>

#include "runtime/drivers/saving/draft_file.h"

namespace m31::runtime {

class StoredDriver;

class SaveTarget {
 public:
  explicit SaveTarget(std::string path) : path_(std::move(path)) {}
  virtual ~SaveTarget() = default;

  // Returns the path of the file that has the rows with these keys, such as "year=2026/". They may be empty.
  std::string path_in(const std::string& keys) const { return folder() + keys + path_.substr(folder().size()); }

  // These two wait for the disk.
  virtual void check() = 0;  // Fails if it is clear already that nothing can be written there.
  virtual Fd open_draft() = 0;
  // Makes the draft appear, or replace what is there, at once.
  virtual void publish(const SaveContext& context, const std::string& keys, const DraftFile& draft) = 0;

 protected:
  const std::string& path() const { return path_; }
  std::string folder() const { return path_.substr(0, path_.rfind('/') + 1); }  // It is empty, or ends in a slash.

 private:
  const std::string path_;
};

// With keys, the folder of the path is created if it is missing.
std::shared_ptr<SaveTarget> make_local_target(const std::string& path, bool has_keys);
// `call` says who the author is.
std::shared_ptr<SaveTarget> make_stored_target(const std::string& path, StoredDriver& driver, Call call);

}  // namespace m31::runtime
