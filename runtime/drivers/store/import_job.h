// ImportJob: one call of `fs.import`. It publishes what agents have written, and then stores the other files itself, so
// their errors come from the shell. Like a FileImport, it works in short steps that block.
#pragma once

#include "runtime/drivers/lineage/step_pool.h"
#include "runtime/drivers/store/import_agents.h"

namespace m31::runtime {

struct ImportRequest {
  std::vector<ImportItem> items;         // Their targets do not begin with `under` yet.
  OpenedFlow objects;                    // Its members are null for files.
  std::unique_ptr<ImportAgents> agents;  // It may be null.
  const std::shared_ptr<Flow> progress = std::make_shared<Flow>();
};

class ImportJob {
 public:
  // REQUIRES: labels_of accepts the labels.
  ImportJob(store::FileStore& files, ImportRequest& request, store::Provenance author,
            std::shared_ptr<const lineage::Origin> origin, data::Datum labels);

  std::expected<bool, Failure> step();  // Returns true when all files are durable.
  const std::vector<FileImport::Row>& rows() const { return rows_; }

 private:
  std::expected<void, Failure> start_agents();
  std::expected<void, Failure> follow_agents(store::FileWriter& writer);
  std::expected<void, Failure> start_own_share();
  std::string origin_of(const ImportItem& item) const;
  void begin_file(store::FileWriter& writer, std::size_t number);

  store::FileStore& files_;
  ImportRequest& request_;
  const store::Provenance author_;
  const std::shared_ptr<const lineage::Origin> origin_;
  lineage::StepPool steps_;
  const data::Datum given_labels_;
  const std::vector<store::Label> labels_;
  const std::string folder_;
  std::vector<FileImport::Row> rows_;  // The path of each is empty until its file is stored.
  std::optional<store::FileWriter> publisher_;
  std::vector<std::size_t> own_items_;
  std::optional<FileImport> own_share_;
  std::uint64_t published_bytes_ = 0;
};

}  // namespace m31::runtime
