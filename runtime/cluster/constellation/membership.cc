#include "runtime/cluster/constellation/membership.h"

#include <fmt/format.h>
#include <sodium/crypto_hash_sha256.h>

#include <algorithm>
#include <ranges>
#include <sstream>

namespace m31::runtime {

namespace {

constexpr std::array<std::string_view, 4> role_names = {"run", "work", "login", "untrusted"};
constexpr std::array<std::string_view, 4> member_state_names = {"active", "draining", "left", "removed"};
constexpr std::size_t member_line_bytes_max = 2048;

std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

std::vector<std::string> items_of(const std::string& list) {
  std::vector<std::string> items;
  std::istringstream stream(list == "-" ? "" : list);
  for (std::string item; std::getline(stream, item, ',');) items.push_back(item);
  return items;
}

auto precedence_of(const Member& member) {
  return std::tuple(member.generation, std::max(member.state, Member::State::draining), member.stamp, member.state,
                    member.name, member.address, member.has_agent, member.labels);
}

// A member chooses its own labels, so with a weaker hash it could make a list with a removal look like one without.
Membership::Digest digest_of(const Member& member) {
  const std::string line = member.line();
  std::array<std::uint64_t, crypto_hash_sha256_BYTES / sizeof(std::uint64_t)> hash{};
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()), reinterpret_cast<const unsigned char*>(line.data()),
                     line.size());
  return {hash[0], hash[1]};
}

}  // namespace

std::string roles_text(Roles roles) {
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < role_names.size(); ++i)
    if (roles >> i & 1) names.push_back(role_names[i]);
  return or_dash(fmt::format("{}", fmt::join(names, ",")));
}

std::string_view Member::state_text() const { return member_state_names[static_cast<std::size_t>(state)]; }

std::string Member::line() const {
  return fmt::format("{} {} {} {} {} {} {} {} {}\n", key_text(key), name, state_text(), generation, stamp,
                     roles_text(roles), or_dash(address), has_agent ? "agent" : "shell",
                     or_dash(fmt::format("{}", fmt::join(labels, ","))));
}

std::optional<Member> Member::parse(std::string_view line) {
  if (line.size() > member_line_bytes_max) return std::nullopt;
  std::istringstream words{std::string(line)};
  Member member;
  std::string key_word, state, roles, kind, labels;
  words >> key_word >> member.name >> state >> member.generation >> member.stamp >> roles >> member.address >> kind >>
      labels;
  const auto key = parse_key(key_word);
  const auto* state_name = std::ranges::find(member_state_names, state);
  if (!words || !key || !is_agent_name(member.name) || state_name == member_state_names.end()) return std::nullopt;
  member.key = *key;
  member.state = static_cast<State>(state_name - member_state_names.begin());
  for (const std::string& role : items_of(roles))
    member.roles |= (1 << (std::ranges::find(role_names, role) - role_names.begin())) & (all_roles | untrusted_role);
  if (member.address == "-") member.address.clear();
  member.has_agent = kind == "agent";
  member.labels = items_of(labels);
  if (member.labels.size() > labels_max || !std::ranges::all_of(member.labels, is_agent_name)) return std::nullopt;
  if (!member.address.empty() && !parse_host_and_port(member.address)) return std::nullopt;
  return member;
}

std::optional<Membership> Membership::parse(std::string_view text) {
  Membership list;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines >> std::ws, line);) {
    auto member = Member::parse(line);
    if (!member || !list.has_room_for(member->key)) return std::nullopt;
    list.put(std::move(*member));
  }
  return list;
}

std::string Membership::text() const {
  std::string text;
  for (const auto& [key, member] : members_) text += member.line();
  return text;
}

std::string Membership::changes_since(const Membership& earlier) const {
  std::string text;
  if (*this == earlier) return text;
  for (auto before = earlier.members_.begin(); const auto& [key, member] : members_) {
    while (before != earlier.members_.end() && before->first < key) ++before;
    if (before == earlier.members_.end() || before->second != member) text += member.line();
  }
  return text;
}

bool Membership::overwrite(Membership lines) {
  for (auto& [key, member] : lines.members_) {
    if (!has_room_for(key)) return false;
    put(std::move(member));
  }
  return true;
}

void Membership::put(Member member) {
  const auto [place, is_new] = members_.try_emplace(member.key);
  const Digest removed = is_new ? Digest() : digest_of(place->second), added = digest_of(member);
  digest_.low += added.low - removed.low;
  digest_.high += added.high - removed.high;
  place->second = std::move(member);
}

const Member* Membership::find(const Key& key) const {
  const auto found = members_.find(key);
  return found == members_.end() || found->second.is_gone() ? nullptr : &found->second;
}

const Member* Membership::named(std::string_view name) const {
  if (const auto key = parse_key(name)) return find(*key);
  for (const auto& [key, member] : members_)
    if (member.name == name && !member.is_gone()) return &member;
  return nullptr;
}

bool Membership::is_removed(const Key& key) const {
  return members_.contains(key) && members_.at(key).state == Member::State::removed;
}

std::expected<void, std::string> Membership::join(Member member) {
  if (const Member* const known = find(member.key)) {  // whoever says this key has not shown that it is theirs
    Member granted = *known;
    granted.roles |= member.roles;
    put(std::move(granted));
    return {};
  }
  if (named(member.name) || member.name == "here" || member.name == "local")
    return std::unexpected("the name " + member.name + " is taken: choose another with `--name NAME`");
  const auto gone = static_cast<std::size_t>(std::ranges::count_if(members_ | std::views::values, &Member::is_gone));
  if (members_.size() - gone >= members_max)
    return std::unexpected(fmt::format(
        "the constellation has reached its limit of {} members: make room with `m31d remove NAME`", members_max));
  if (!has_room_for(member.key))
    return std::unexpected(fmt::format(
        "the constellation has reached its limit of {} keys, including those of former members: start a new one",
        member_lines_max));
  member.state = Member::State::active;
  member.generation = (members_.contains(member.key) ? members_.at(member.key).generation : 0) + 1;
  member.stamp = 0;
  put(std::move(member));
  return {};
}

void Membership::change(Member member) {
  const Member& kept = members_.at(member.key);
  if (member == kept) return;
  member.stamp = kept.stamp + 1;
  put(std::move(member));
}

void Membership::merge(const Membership& told, const Key& teller) {
  if (!find(teller)) return;
  const Roles granted = find(teller)->roles | (find(teller)->roles & work_role ? untrusted_role : 0);
  const bool speaks_for_all = find(teller)->speaks_for_all();
  const Member unknown;
  for (const auto& [key, member] : told.members_) {
    const auto found = members_.find(key);
    const Member& kept = found == members_.end() ? unknown : found->second;
    if (key == teller ? member.generation != kept.generation : !speaks_for_all) continue;
    if (member.generation == 0 || member.generation < kept.generation || member == kept || !has_room_for(key)) continue;
    Member merged = precedence_of(member) > precedence_of(kept) ? member : kept;
    merged.roles = (member.generation == kept.generation ? kept.roles : 0) | (member.roles & granted);
    put(std::move(merged));
  }
}

}  // namespace m31::runtime
