#include "store/records/preview.h"

#include "store/records/prepare.h"
#include "store/records/record_edit.h"
#include "store/records/search.h"

namespace m31::store {

Result<Preview> preview_commands(Tables& tables, const KnownSpace& space, const data::Datum& key,
                                 const std::vector<const Command*>& commands, const ViewReader* view) {
  if (auto fault = fault_of_key(space, key)) return std::unexpected(std::move(*fault));
  const std::string record_key = space.key_of(key);
  const std::string_view stored =
      view ? view->read(record_key) : tables.get(Database::records, record_key).value_or("");
  RecordEdit edit;
  if (stored.empty())
    edit.begin(space, !view && space.space.options.versioning ? version_at_delete(tables, record_key) : 0);
  else if (auto fault = edit.begin(space, stored, key))
    return std::unexpected(std::move(*fault));
  return preview_from(edit, space, commands);
}

Preview preview_from(RecordEdit& edit, const KnownSpace& space, const std::vector<const Command*>& commands) {
  Preview preview{.stamp_read = edit.stamp()};
  for (const Command* const command : commands) {
    const std::string fault = fault_of(space, *command);
    preview.refusal = fault.empty() ? edit.apply(*command, {}, 0) : in_space(space, ErrorCode::bad_record, fault);
    if (preview.refusal) return preview;
  }
  if (edit.exists()) preview.refusal = edit.check_size();
  if (edit.exists() && !preview.refusal) preview.record = edit.decoded();
  return preview;
}

}  // namespace m31::store
