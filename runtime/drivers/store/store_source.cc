#include "runtime/drivers/store/store_source.h"

#include <unistd.h>

#include "store/files/files.h"

namespace m31::runtime {
namespace {

class LocalStoreSource final : public StoreSource {
 public:
  explicit LocalStoreSource(std::string directory) : directory_(std::move(directory)) {}
  std::string name() const override { return directory_; }
  bool may_exist() const override { return ::access(directory_.c_str(), F_OK) == 0; }
  store::Result<std::unique_ptr<store::Store>> open() override {
    return directory_.empty() ? no_directory() : store::Store::open(directory_);
  }
  store::Result<std::unique_ptr<store::FileStore>> open_files() override {
    if (directory_.empty()) return no_directory();
    return store::Files::open(directory_);
  }

 private:
  static std::unexpected<store::Error> no_directory() {
    return std::unexpected(store::Error{store::ErrorCode::cannot_open,
                                        "there is no directory for the store: neither XDG_DATA_HOME nor HOME is set"});
  }

  const std::string directory_;
};

}  // namespace

std::shared_ptr<StoreSource> local_store_source(const std::string& directory) {
  return std::make_shared<LocalStoreSource>(directory.empty() ? default_store_directory() : directory);
}

std::string default_store_directory() {
  const std::string data = data_directory();
  return data.empty() ? data : data + "/store";
}

}  // namespace m31::runtime
