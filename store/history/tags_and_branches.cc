#include "store/history/tags_and_branches.h"

#include <algorithm>

#include "store/history/authors.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::string_view next_branch_key = "n/branch";

bool is_mark_name(const std::string& name) { return !name.empty() && name.size() <= mark_name_bytes_max; }

std::unexpected<Error> wrong_mark_name(std::string_view kind) {
  return std::unexpected(Error{ErrorCode::bad_record, "the name of a " + std::string(kind) + " must have from 1 to " +
                                                          std::to_string(mark_name_bytes_max) + " bytes"});
}

// Both kinds of rows end with the stamp.
std::vector<Mark> all_marks(Tables& tables, std::string_view letter, std::size_t value_bytes) {
  std::vector<Mark> marks;
  tables.each(Database::meta, letter, {}, [&](std::string_view key, std::string_view value) {
    if (value.size() == value_bytes)
      marks.push_back({std::string(key.substr(1)), read_u64(value.substr(value_bytes - 8))});
    else
      tables.damaged("a tag or branch cannot be read");
    return true;
  });
  return marks;
}

Error no_such_mark(const std::string& kind, const std::string& name, const std::vector<Mark>& marks) {
  constexpr std::size_t shown_max = 10;
  std::string text = "there is no " + kind + " " + name.substr(0, mark_name_bytes_max) + "; ";
  if (marks.empty()) return {ErrorCode::not_found, text + "the store has none, and `fs." + kind + "(name)` makes one"};
  for (std::size_t i = 0; i < std::min(marks.size(), shown_max); ++i)
    text.append(i ? ", " : "use one of ").append(marks[i].name);
  if (marks.size() > shown_max) text += " and " + std::to_string(marks.size() - shown_max) + " more";
  return {ErrorCode::not_found, text};
}

void write_branch(Tables& tables, const std::string& name, const Branch& branch) {
  std::string value = branch.prefix();
  append_u64(branch.base, value);
  tables.put(Database::meta, 'b' + name, value);
}

}  // namespace

std::string Branch::prefix() const {
  std::string bytes;
  append_u32(number, bytes);
  return bytes;
}

std::string Branch::row_of(std::string_view record_key) const { return prefix() + short_key(record_key); }

std::vector<Mark> all_tags(Tables& tables) { return all_marks(tables, "k", 8); }
std::vector<Mark> all_branches(Tables& tables) { return all_marks(tables, "b", 12); }

std::vector<std::uint64_t> pinned_stamps(Tables& tables) {
  std::vector<std::uint64_t> stamps;
  for (const auto& marks : {all_tags(tables), all_branches(tables)})
    std::ranges::transform(marks, std::back_inserter(stamps), &Mark::stamp);
  std::ranges::sort(stamps);
  return stamps;
}

Result<void> add_tag(Tables& tables, const std::string& name, std::uint64_t stamp) {
  if (!is_mark_name(name)) return wrong_mark_name("tag");
  if (tables.get(Database::meta, 'k' + name))
    return std::unexpected(
        Error{ErrorCode::conflict,
              "the tag " + name + " already exists; choose another name, or remove it first with fs.untag"});
  tables.set_number('k' + name, stamp);
  return {};
}

Result<void> remove_tag(Tables& tables, const std::string& name) {
  if (is_mark_name(name) && tables.remove(Database::meta, 'k' + name)) return {};
  return std::unexpected(no_such_tag(name, all_tags(tables)));
}

Error no_such_tag(const std::string& name, const std::vector<Mark>& tags) { return no_such_mark("tag", name, tags); }

Result<Branch> find_branch(Tables& tables, const std::string& name) {
  const auto value = is_mark_name(name) ? tables.get(Database::meta, 'b' + name) : std::nullopt;
  if (value && value->size() == 12) return Branch{read_u32(*value), read_u64(value->substr(4))};
  return std::unexpected(no_such_mark("branch", name, all_branches(tables)));
}

Result<void> add_branch(Tables& tables, const std::string& name, std::uint64_t stamp) {
  if (!is_mark_name(name)) return wrong_mark_name("branch");
  if (tables.get(Database::meta, 'b' + name)) return {};
  const auto number = static_cast<std::uint32_t>(tables.number(next_branch_key) + 1);
  tables.set_number(next_branch_key, number);
  write_branch(tables, name, {number, stamp});
  return {};
}

void reset_branch(Tables& tables, const std::string& name, const Branch& branch, std::uint64_t stamp) {
  tables.remove_all(Database::branches, branch.prefix());
  forget_authors_of_branch(tables, branch.number);
  write_branch(tables, name, {branch.number, stamp});
}

Result<void> drop_branch(Tables& tables, const std::string& name) {
  return find_branch(tables, name).transform([&](const Branch& branch) {
    tables.remove_all(Database::branches, branch.prefix());
    forget_authors_of_branch(tables, branch.number);
    tables.remove(Database::meta, 'b' + name);
  });
}

}  // namespace m31::store
