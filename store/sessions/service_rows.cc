#include "store/sessions/service_rows.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/sessions/session_rows.h"

namespace m31::store {
namespace {

constexpr std::uint32_t service_row_version = 1;

struct ServiceRow {
  std::uint32_t version = service_row_version;
  ServiceOffer offer;
  std::string session, public_key;  // The key is empty if the session has ended the service.
  auto fields() { return std::tie(version, offer, session, public_key); }
};

// No session has an empty name, so none of their rows begins like this.
std::string key_of_service(const std::string& name) { return '\0' + name; }

void write_service(Tables& tables, const ServiceRow& row) {
  tables.put(Database::sessions, key_of_service(row.offer.name), codec::encode(row));
}

// A service also ends with its session, which does not change this row.
NamedService with_owner(Tables& tables, ServiceRow row) {
  const auto head = read_session(tables, row.session, std::nullopt).value_or(SessionPage()).head;
  const SessionOwner owner = head && head->public_key == row.public_key ? head->owner : SessionOwner();
  return {std::move(row.offer), std::move(row.session), std::move(row.public_key), owner.agent, owner.lease};
}

bool is_usable_offer(const ServiceOffer& offer) {
  return !offer.name.empty() && offer.name.size() <= session_name_bytes_max &&
         std::max(offer.question.size(), offer.answer.size()) <= service_type_bytes_max;
}

}  // namespace

std::string signed_bytes(const NameServices& change) {
  return "m31 services" + codec::encode(change.session) + codec::encode(change.lease) + codec::encode(change.offers);
}

Result<void> name_services(Tables& tables, const NameServices& change) {
  if (!std::ranges::all_of(change.offers, is_usable_offer))
    return std::unexpected(Error{ErrorCode::bad_record, "the name or a type of a service is malformed"});
  const auto head = head_of_signer(tables, change);
  if (!head) return std::unexpected(head.error());
  std::vector<NamedService> ended;
  std::size_t running = change.offers.size();
  for (NamedService& other : read_services(tables, {}).value_or(std::vector<NamedService>())) {
    const bool is_offered = std::ranges::count(change.offers, other.offer.name, &ServiceOffer::name) > 0;
    const bool runs_elsewhere = other.lease != 0 && other.session != change.session;
    if (is_offered && runs_elsewhere)
      return std::unexpected(Error{ErrorCode::conflict, "the session " + other.session + " at " + other.agent +
                                                            " has a service called " + other.offer.name +
                                                            ": stop that one, or choose another name"});
    running += runs_elsewhere;
    if (!is_offered && !runs_elsewhere) ended.push_back(std::move(other));
  }
  if (running > service_names_max)
    return std::unexpected(Error{ErrorCode::too_large, "a store can have at most 1,000 running services"});
  for (; running + ended.size() > service_names_max; ended.pop_back())
    tables.remove(Database::sessions, key_of_service(ended.back().offer.name));
  for (const NamedService& each : ended)
    if (each.lease != 0) write_service(tables, {.offer = each.offer, .session = each.session});
  for (const ServiceOffer& offer : change.offers)
    write_service(tables, {.offer = offer, .session = change.session, .public_key = head->public_key});
  return {};
}

Result<std::vector<NamedService>> read_services(Tables& tables, const std::string& name) {
  std::vector<ServiceRow> rows;
  const std::string prefix = key_of_service(name.substr(0, session_name_bytes_max + 1));
  tables.each(Database::sessions, prefix, {}, [&](std::string_view key, std::string_view bytes) {
    if (!name.empty() && key != prefix) return false;
    auto row = codec::decode<ServiceRow>(bytes);
    if (row && row->version == service_row_version)
      rows.push_back(std::move(*row));
    else
      tables.damaged("the row of a service is malformed");
    return true;
  });
  std::vector<NamedService> services;
  services.reserve(rows.size());
  for (ServiceRow& row : rows) services.push_back(with_owner(tables, std::move(row)));
  return services;
}

}  // namespace m31::store
