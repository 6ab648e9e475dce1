#include "runtime/isolation/sandbox/policy.h"

#include <algorithm>

#include "runtime/isolation/sandbox/attenuation.h"

namespace m31::runtime {

using data::Datum;

namespace {

constexpr std::size_t grants_max = 1000;

Datum texts(const std::vector<std::string>& all) {
  std::vector<Datum> items;
  for (const std::string& each : all) items.push_back(Datum::of_text(std::string_view(each)));
  return Datum::of_items(std::move(items));
}

}  // namespace

Datum policy_of(const Sandbox& sandbox) {
  std::vector<Datum> grants, limits;
  for (const std::string& name : sandbox.names_granted()) {
    bool writes = true;
    std::vector<Datum> only;
    for (const Attenuation* restriction : sandbox.attenuations(name)) {
      writes = writes && restriction->writes();
      for (const std::vector<std::string>& names : restriction->only()) only.push_back(texts(names));
    }
    grants.push_back(Datum::of_items({Datum::of_text(std::string_view(name)), Datum::of_bool(writes), Datum::of_items(std::move(only))}));
  }
  for (std::size_t i = 0; i < resource_count; ++i) {
    const std::int64_t least = sandbox.least(static_cast<Resource>(i));
    if (least == INT64_MAX) continue;
    limits.push_back(Datum::of_text(name_of(static_cast<Resource>(i))));
    limits.push_back(Datum::of_int(least));
  }
  return Datum::of_items({Datum::of_items(std::move(grants)), Datum::of_pairs(std::move(limits))});
}

std::expected<Policy, std::string> read_policy(const types::Type* type, const Datum& value) {
  Policy policy;
  policy.limits.fill(no_limit);
  const types::Type* grant_type = type->constructors[0].types[0]->args[0];
  if (value.items[0].items.size() > grants_max) return std::unexpected("it grants more than " + std::to_string(grants_max) + " names");
  for (const Datum& each : value.items[0].items) {
    Grant& grant = policy.grants.emplace_back();
    grant.name = std::string(each.items[0].text.view());
    auto restriction = Attenuation::read(grant.name, grant_type, each);
    if (!restriction) return std::unexpected(restriction.error());
    if (!(*restriction)->writes() || !(*restriction)->only().empty()) grant.restriction = std::move(*restriction);
  }
  std::ranges::sort(policy.grants, {}, &Grant::name);
  const auto twice = std::ranges::adjacent_find(policy.grants, {}, &Grant::name);
  if (twice != policy.grants.end()) return std::unexpected("it grants `" + twice->name + "` twice");
  const std::vector<Datum>& limits = value.items[1].items;
  for (std::size_t i = 0; i + 1 < limits.size(); i += 2) {
    const std::string_view name = limits[i].text.view();
    std::size_t at = 0;
    while (at < resource_count && name_of(static_cast<Resource>(at)) != name) ++at;
    if (at == resource_count) return std::unexpected("there is no limit `" + std::string(name) + "`");
    if (limits[i + 1].integer < 0) return std::unexpected("a limit cannot be negative");
    policy.limits[at] = limits[i + 1].integer;
  }
  return policy;
}

}  // namespace m31::runtime
