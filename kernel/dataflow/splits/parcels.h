// A parcel is the records that an end has made of one split. In an exchange (kernel/dataflow/exchange), a mapper on an
// agent leaves it in the depot of that agent, and the owner only gets a receipt.
//
// The part of such an end begins with a summary and its size, which the owner always gets. The rest is the parcel.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "kernel/vm/depot_proxies.h"

namespace m31::dataflow {

struct Receipt {
  vm::DepotId depot = 0;
  std::uint64_t ticket = 0;  // The depot knows the parcel by this number.
  std::uint64_t bytes = 0, checksum = 0;
  auto fields() { return std::tie(depot, ticket, bytes, checksum); }
};

// It returns nothing if the depot has no room.
using DepositParcel = std::function<std::optional<Receipt>(std::string_view parcel)>;

std::uint64_t checksum_of_parcel(std::string_view parcel);
std::string_view parcel_of_part(std::string_view part);  // It is empty if the part is malformed.
inline std::string part_of_parcel(std::string_view parcel) {
  return std::string(1, 0).append(parcel);
}  // It has no summary.
inline std::string_view part_without_parcel(std::string_view part) {
  return part.substr(0, part.size() - parcel_of_part(part).size());
}

}  // namespace m31::dataflow
