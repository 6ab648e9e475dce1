#include "runtime/shared_store/queries/queries.h"

#include "runtime/shared_store/protocol/protocol.h"
#include "store/lmdb/formats.h"
#include "store/records/catalogue.h"

namespace m31::runtime::replication {

std::vector<const store::Command*> queries::Preview::each_command() const {
  std::vector<const store::Command*> each(commands.size());
  std::ranges::transform(commands, each.begin(), [](const store::Command& command) { return &command; });
  return each;
}

store::Result<bool> queries::IsSpread::run(const Sources& from) const {
  auto txn = from.environment.read();
  if (!txn) return std::unexpected(txn.error());
  store::Catalogue catalogue;
  store::Tables tables(*txn);
  return catalogue.refresh(*txn).and_then([&] {
    const store::KnownSpace* const space = catalogue.find(name);
    return tables.checked<bool>(space ? space->is_spread
                                      : tables.get(store::Database::meta, store::spread_default_row).has_value());
  });
}

store::Result<std::string> queries::ReadFile::run(const Sources&) const {
  return std::unexpected(store::Error{store::ErrorCode::older_format, "this shell " + std::string(outdated_member)});
}

std::string encode_query(const queries::Query& query) { return codec::encode(query); }

std::string encode_failure(store::Error error) {
  return codec::encode(store::Result<bool>(std::unexpected(std::move(error))));
}

std::string within_limit(std::string result) {
  if (result.size() <= response_bytes_max / 2) return result;
  return encode_failure({store::ErrorCode::too_large,
                         "the result has more than " + std::to_string(response_bytes_max >> 21) +
                             " MiB, which is the limit of the shared store; use fs.space to read it page by page"});
}

std::string run_query(std::string_view bytes, const Sources& from) try {
  const auto query = codec::decode<queries::Query>(bytes);
  if (!query)
    return encode_failure({store::ErrorCode::bad_record,
                           "the shared store does not understand this query; its agents may need an upgrade"});
  return within_limit(std::visit([&](const auto& held) { return codec::encode(held.run(from)); }, *query));
} catch (const std::bad_alloc&) {
  return encode_failure({store::ErrorCode::no_memory, "the shared store does not have enough memory for the result"});
}

}  // namespace m31::runtime::replication
