// PermittedTarget: the SaveTarget of a process that writes one part for the shell (part_permit.h).
#pragma once

#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/saving/save_target.h"
#include "store/files/file_store.h"

namespace m31::runtime {

class PermittedTarget final : public SaveTarget {
 public:
  // A permit is only a request. The shell also needs these rights on the machine that writes.
  struct Rights {
    HttpClient* login = nullptr;  // Without it, neither files nor URLs are allowed.
    store::FileStore* store = nullptr;
    bool is_beside_shell = false;  // Otherwise a loopback address would mean another server.
  };
  PermittedTarget(PartPermit permit, Rights rights)
      : SaveTarget(std::move(permit.path), false), place_(std::move(permit.place)), rights_(rights) {}

  void check(const SaveContext& context) override;  // It has to come before the others.
  Fd open_draft() override;
  void publish(const SaveContext& context, const DraftFile& draft) override;
  const std::vector<WrittenFile>& written() const { return written_; }
  bool has_expired() const { return has_expired_; }  // The failure can be cured by a new permit.

 private:
  // These return why it cannot write there, or an empty string.
  std::string obstacle(const PartPermit::Folder& place) const;
  std::string obstacle(const PartPermit::Store& place) const;
  std::string obstacle(const PartPermit::Upload& place) const;
  // These return the proof.
  static std::string write(const SaveContext& context, const DraftFile& draft, const PartPermit::Folder& place);
  std::string write(const SaveContext& context, const DraftFile& draft, const PartPermit::Store& place) const;
  std::string write(const SaveContext& context, const DraftFile& draft, const PartPermit::Upload& place);

  const PartPermit::Place place_;
  const Rights rights_;
  std::vector<WrittenFile> written_;
  bool has_expired_ = false;
};

}  // namespace m31::runtime
