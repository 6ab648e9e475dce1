// The bytes of the store's structures, for kernel/data/codec.h. They travel between machines and stay in the logs of
// replicas, so a change to them needs a new level (protocol.h).
#pragma once

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/data/codec.h"
#include "store/entry.h"

namespace m31::runtime::replication {

// Returns references to the members of an aggregate. A member that is added later breaks the build until its count is
// corrected below, which is the moment to think of the level.
template <std::size_t count>
auto members_of(auto& value) {
  if constexpr (count == 1) {
    auto& [a] = value;
    return std::tie(a);
  } else if constexpr (count == 2) {
    auto& [a, b] = value;
    return std::tie(a, b);
  } else if constexpr (count == 3) {
    auto& [a, b, c] = value;
    return std::tie(a, b, c);
  } else if constexpr (count == 4) {
    auto& [a, b, c, d] = value;
    return std::tie(a, b, c, d);
  } else if constexpr (count == 5) {
    auto& [a, b, c, d, e] = value;
    return std::tie(a, b, c, d, e);
  } else if constexpr (count == 6) {
    auto& [a, b, c, d, e, f] = value;
    return std::tie(a, b, c, d, e, f);
  } else if constexpr (count == 7) {
    auto& [a, b, c, d, e, f, g] = value;
    return std::tie(a, b, c, d, e, f, g);
  }
}

template <class T>
inline constexpr std::size_t member_count = 0;
template <>
inline constexpr std::size_t member_count<store::Error> = 2;
template <>
inline constexpr std::size_t member_count<store::Attribute> = 7;
template <>
inline constexpr std::size_t member_count<store::SpaceOptions> = 5;
template <>
inline constexpr std::size_t member_count<store::Space> = 6;
template <>
inline constexpr std::size_t member_count<store::AttributeChange> = 3;
template <>
inline constexpr std::size_t member_count<store::Token> = 6;
template <>
inline constexpr std::size_t member_count<store::View> = 3;
template <>
inline constexpr std::size_t member_count<store::KeyInView> = 3;
template <>
inline constexpr std::size_t member_count<store::Record> = 4;
template <>
inline constexpr std::size_t member_count<store::BatchResult> = 2;
template <>
inline constexpr std::size_t member_count<store::Condition> = 3;
template <>
inline constexpr std::size_t member_count<store::Records> = 3;
template <>
inline constexpr std::size_t member_count<store::Page> = 2;
template <>
inline constexpr std::size_t member_count<store::Preview> = 3;
template <>
inline constexpr std::size_t member_count<store::Version> = 4;
template <>
inline constexpr std::size_t member_count<store::Versions> = 3;
template <>
inline constexpr std::size_t member_count<store::Mark> = 2;
template <>
inline constexpr std::size_t member_count<store::MergeConflict> = 6;
template <>
inline constexpr std::size_t member_count<store::Subject> = 3;
template <>
inline constexpr std::size_t member_count<store::Label> = 2;
template <>
inline constexpr std::size_t member_count<store::Outcome> = 3;
template <>
inline constexpr std::size_t member_count<store::Redundancy> = 3;
template <>
inline constexpr std::size_t member_count<store::Provenance> = 4;
template <>
inline constexpr std::size_t member_count<store::FileRecord> = 7;
template <>
inline constexpr std::size_t member_count<store::Incarnation> = 2;
template <>
inline constexpr std::size_t member_count<store::Writes> = 1;
template <>
inline constexpr std::size_t member_count<store::RetireSessions> = 2;
template <>
inline constexpr std::size_t member_count<store::AddSpace> = 2;
template <>
inline constexpr std::size_t member_count<store::AlterSpace> = 7;
template <>
inline constexpr std::size_t member_count<store::SetDefaults> = 1;
template <>
inline constexpr std::size_t member_count<store::AddTag> = 1;
template <>
inline constexpr std::size_t member_count<store::RemoveTag> = 1;
template <>
inline constexpr std::size_t member_count<store::AddBranch> = 1;
template <>
inline constexpr std::size_t member_count<store::DropBranch> = 1;
template <>
inline constexpr std::size_t member_count<store::MergeBranch> = 2;
template <>
inline constexpr std::size_t member_count<store::Watch> = 1;
template <>
inline constexpr std::size_t member_count<store::SetLabels> = 2;
template <>
inline constexpr std::size_t member_count<store::RemoveLabel> = 2;
template <>
inline constexpr std::size_t member_count<store::Chunk> = 2;
template <>
inline constexpr std::size_t member_count<store::PutChunks> = 1;
template <>
inline constexpr std::size_t member_count<store::BeginUpload> = 2;
template <>
inline constexpr std::size_t member_count<store::PutFile> = 2;
template <>
inline constexpr std::size_t member_count<store::RemoveFiles> = 1;
template <>
inline constexpr std::size_t member_count<store::DropUploads> = 1;
template <>
inline constexpr std::size_t member_count<store::Placement> = 4;
template <>
inline constexpr std::size_t member_count<store::Place> = 1;
template <>
inline constexpr std::size_t member_count<store::Unplace> = 1;
template <>
inline constexpr std::size_t member_count<store::AddBlock> = 4;
template <>
inline constexpr std::size_t member_count<store::ChangeCopies> = 1;
template <>
inline constexpr std::size_t member_count<store::DropChunks> = 1;
template <>
inline constexpr std::size_t member_count<store::AbandonUploads> = 1;
template <>
inline constexpr std::size_t member_count<store::SessionOwner> = 3;
template <>
inline constexpr std::size_t member_count<store::SessionHead> = 6;
template <>
inline constexpr std::size_t member_count<store::SessionPiece> = 3;
template <>
inline constexpr std::size_t member_count<store::SessionPage> = 4;
template <>
inline constexpr std::size_t member_count<store::AdoptSession> = 6;
template <>
inline constexpr std::size_t member_count<store::CheckpointId> = 3;
template <>
inline constexpr std::size_t member_count<store::StagePieces> = 2;
template <>
inline constexpr std::size_t member_count<store::CommitCheckpoint> = 4;
template <>
inline constexpr std::size_t member_count<store::EndSession> = 2;

// These return whether what was read can be used without further checks.
bool is_sound(const store::Record& record);
bool is_sound(const store::Records& records);
bool is_sound(const store::Versions& versions);
bool is_sound(const store::Attribute& attribute);

}  // namespace m31::runtime::replication

namespace m31::codec {

template <>
struct Format<data::Datum> {
  static void write(const data::Datum& value, std::string& to);
  static bool read(std::string_view& bytes, data::Datum& value);
};

template <class T>
requires(runtime::replication::member_count<T> > 0) struct Format<T> {
  static auto members(auto& value) {
    return runtime::replication::members_of<runtime::replication::member_count<T>>(value);
  }
  static void write(const T& value, std::string& to) {
    std::apply([&](const auto&... each) { (codec::write(each, to), ...); }, members(value));
  }
  static bool read(std::string_view& bytes, T& value) {
    if (!std::apply([&](auto&... each) { return (codec::read(bytes, each) && ...); }, members(value))) return false;
    if constexpr (requires { runtime::replication::is_sound(value); }) return runtime::replication::is_sound(value);
    return true;
  }
};

template <class T>
requires std::same_as<T, store::Sweep> || std::same_as<T, store::Upgrade> || std::same_as<T, store::KeepDeadUploads>
struct Format<T> {
  static void write(const T&, std::string&) {}
  static bool read(std::string_view&, T&) { return true; }
};

// The released bytes have no room for `spread`, for which there is a change of its own.
template <>
struct Format<store::GivenOptions> {
  static void write(const store::GivenOptions& options, std::string& to);
  static bool read(std::string_view& bytes, store::GivenOptions& options);
};

// Batches have many thousand of these, so their flags share a byte.
template <>
struct Format<store::Command> {
  static void write(const store::Command& command, std::string& to);
  static bool read(std::string_view& bytes, store::Command& command);
};

// The authors of a batch are sent in a change of their own.
template <>
struct Format<store::Batch> {
  static void write(const store::Batch& batch, std::string& to);
  static bool read(std::string_view& bytes, store::Batch& batch);
};

template <>
struct Format<store::Change> {
  static void write(const store::Change::variant& change, std::string& to);
  static bool read(std::string_view& bytes, store::Change::variant& change);
};

// These lists may have more than items_max items. Each item takes some bytes, so the size of the message bounds them.
template <class T>
requires std::same_as<T, store::Command> || std::same_as<T, store::Subject> || std::same_as<T, store::FileRecord> ||
    std::same_as<T, store::MergeConflict>
struct Format<std::vector<T>> {
  static bool read(std::string_view& bytes, std::vector<T>& items) {
    std::uint64_t count = 0;
    if (!codec::read(bytes, count) || count > bytes.size()) return false;
    items.reserve(std::min<std::uint64_t>(count, 1 << 16));
    for (; count > 0; --count)
      if (!codec::read(bytes, items.emplace_back())) return false;
    return true;
  }
};

template <class T>
struct Format<store::Items<T>> {
  static bool read(std::string_view& bytes, store::Items<T>& items) {
    const auto owned = std::make_shared<std::vector<T>>();
    if (!codec::read(bytes, *owned)) return false;
    items = store::Items<T>(owned);
    return true;
  }
};

template <class T>
struct Format<store::Result<T>> {
  static void write(const store::Result<T>& result, std::string& to) {
    codec::write(result.has_value(), to);
    result ? codec::write(*result, to) : codec::write(result.error(), to);
  }
  static bool read(std::string_view& bytes, store::Result<T>& result) {
    bool has_value = false;
    if (!codec::read(bytes, has_value)) return false;
    if (has_value) return codec::read(bytes, *result);
    result = std::unexpected(store::Error{});
    return codec::read(bytes, result.error());
  }
};

template <>
struct Format<store::UploadId> {
  static void write(const store::UploadId& id, std::string& to) { to.append(id.data(), id.size()); }
  static bool read(std::string_view& bytes, store::UploadId& id) {
    if (bytes.size() < id.size()) return false;
    bytes.remove_prefix(bytes.copy(id.data(), id.size()));
    return true;
  }
};

template <>
struct Format<std::pair<std::string, std::string>> {
  static void write(const std::pair<std::string, std::string>& pair, std::string& to) {
    codec::write(pair.first, to);
    codec::write(pair.second, to);
  }
  static bool read(std::string_view& bytes, std::pair<std::string, std::string>& pair) {
    return codec::read(bytes, pair.first) && codec::read(bytes, pair.second);
  }
};

}  // namespace m31::codec
