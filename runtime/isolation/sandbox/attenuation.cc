#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/isolation/sandbox/sandbox.h"

#include <algorithm>
#include <filesystem>

#include "kernel/code/operations.h"
#include "runtime/base/addresses/database_address.h"

namespace m31::runtime {

namespace {

const data::Datum* field_of(const types::Type* type, const data::Datum& value, std::string_view name) {
  const int at = types::field_index(type, name);
  return at < 0 || static_cast<std::size_t>(at) >= value.items.size() ? nullptr : &value.items[static_cast<std::size_t>(at)];
}

// Returns the pattern with the links in its leading folders resolved, or in all of it if it is a plain path.
std::string resolved_pattern(const std::string& written) {
  const std::size_t special = written.find_first_of("*?[{\\");
  const std::size_t end = special == std::string::npos ? written.size() : written.rfind('/', special);
  std::string pattern;
  for (const char c : resolved_path(written.substr(0, end) + "/")) {
    if (std::string_view("*?[{\\").contains(c)) pattern += '\\';
    pattern += c;
  }
  return stored_path(pattern + written.substr(end));
}

// A pattern that begins with `~`, a choice or an escape need not be relative, so it is returned as it is.
std::string from_working_folder(std::string_view path) {
  if (path.empty() || std::string_view("/~{\\").contains(path[0])) return std::string(path);
  std::error_code error;
  std::filesystem::path folder = std::filesystem::current_path(error);
  for (; path.starts_with("../"); path.remove_prefix(3)) folder = folder.parent_path();
  return folder.native() + "/" + std::string(path);
}

// On this machine `..` behind a link leads elsewhere, and `.*` finds `..`.
bool is_whole_path(std::string_view operation, std::string_view path) {
  if (!operation.starts_with("host.")) return true;
  if (!path.starts_with('/') || (std::string(path) + "/").find("/../") != std::string::npos) return false;
  const auto pattern = PathPattern::read(path);
  return pattern && (pattern->is_plain() || !pattern->may_climb());
}

std::string listed(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& each : all) text += (text.empty() ? "`" : ", `") + each + "`";
  return text;
}

}  // namespace

std::expected<std::shared_ptr<const Attenuation>, std::string> Attenuation::read(std::string_view capability, const types::Type* type,
                                                                                  const data::Datum& limited) {
  if (const data::Datum* less = field_of(type, limited, "less")) {
    const auto inner = read(capability, type->constructors[0].types[0], *less);
    if (!inner) return inner;
    auto made = std::make_shared<Attenuation>(**inner);
    made->type_ = type;
    made->value_ = limited;
    const std::int64_t at = field_of(type, limited, "at")->integer;
    made->view_ = {std::string(field_of(type, limited, "branch")->text.view()), static_cast<std::uint64_t>(at)};
    if (at < 0 || (at > 0 && !made->view_.branch.empty())) return std::unexpected("this is not a view of the store: make one with fs.at or fs.branch");
    made->writes_ = made->writes_ && at == 0;
    return made;
  }
  auto made = std::make_shared<Attenuation>();
  made->type_ = type;
  made->value_ = limited;
  made->is_http_ = capability == "http";
  if (const data::Datum* writes = field_of(type, limited, "writes")) made->writes_ = writes->integer != 0;
  const data::Datum* only = field_of(type, limited, "only");
  std::size_t count = 0;
  for (std::size_t i = 0; only && i < only->items.size(); ++i) {
    std::vector<Name>& names = made->only_.emplace_back();
    for (const data::Datum& each : only->items[i].items) {
      if (++count > names_max) return std::unexpected("`only` accepts at most " + std::to_string(names_max) + " names");
      Name& name = names.emplace_back();
      name.written = std::string(each.text.view());
      if (made->is_http_) {
        auto url = parse_request_url(name.written);
        if (!url) return std::unexpected("`" + name.written + "` is not a valid URL: " + url.error());
        name.url.push_back(std::move(*url));
      } else if (capability == "db") {
        const auto address = DatabaseAddress::parse(name.written);
        if (!address) return std::unexpected("db.only: " + address.error());
        if (address->has_password()) return std::unexpected("db.only: leave the password out of this address, because a sandbox can read its grants");
        name.written = address->shown();
      } else if (name.written.starts_with('/')) {
        auto pattern = PathPattern::read(name.written);
        if (!pattern) return std::unexpected("`" + name.written + "` is not a valid file pattern: " + pattern.error());
        name.path.push_back(std::move(*pattern));
        // The links in a grant count as they are now, so that changing one later cannot widen it.
        name.resolved = capability == "host" ? resolved_pattern(name.written) : name.written;
        if (auto real = PathPattern::read(name.resolved); real && name.resolved != name.written) name.path.push_back(std::move(*real));
      } else if (capability != "fs" || name.written.find('/') != std::string::npos) {
        return std::unexpected("`" + name.written + "` is not an absolute path: start it with `/`");
      }
    }
  }
  return made;
}

std::vector<std::vector<std::string>> Attenuation::only() const {
  std::vector<std::vector<std::string>> all;
  for (const std::vector<Name>& names : only_) {
    all.emplace_back();
    for (const Name& name : names) all.back().push_back(name.written);
  }
  return all;
}

// Whether all that the pattern may match is allowed by each list. Where that cannot be seen it is not.
bool Attenuation::names_file(std::string_view pattern, bool is_prefix) const {
  const std::string path = stored_path(pattern);
  auto asked = PathPattern::read(path);
  if (!asked) return false;
  const auto includes = [&](const std::string& whole) {
    if (!is_prefix && whole == path) return true;
    // All below a folder: "/books/**" covers "/books/a*.txt".
    if (!whole.ends_with("/**") || whole.find_first_of("*?[{\\") != whole.size() - 2) return false;
    const std::string_view folder(whole.data(), whole.size() - 2);
    if (!is_prefix) return std::string_view(asked->prefix()).starts_with(folder);
    return path.starts_with(folder) || (pattern.ends_with('/') && path + "/" == folder);
  };
  const auto covers = [&](const Name& name) {
    if (name.path.empty()) return false;
    if (!is_prefix && asked->is_plain()) return name.path.front().matches(path) || name.path.back().matches(path);
    return includes(stored_path(name.written)) || includes(stored_path(name.resolved));
  };
  return std::ranges::all_of(only_, [&](const std::vector<Name>& names) { return std::ranges::any_of(names, covers); });
}

bool Attenuation::allows_file(std::string_view real) const {
  const auto covers = [&](const Name& name) { return !name.path.empty() && name.path.back().matches(real); };
  return std::ranges::all_of(only_, [&](const std::vector<Name>& names) { return std::ranges::any_of(names, covers); });
}

bool is_at_or_below(const Url& url, const Url& whole, std::string_view written) {
  if (whole.host != url.host || whole.port != url.port) return false;
  if (written.contains("://") && whole.scheme != url.scheme) return false;
  if (whole.path == "/" || whole.path == url.path) return true;
  const std::string folder = whole.path.ends_with('/') ? whole.path : whole.path + "/";
  return url.path.starts_with(folder);
}

bool Attenuation::allows(const Url& url) const {
  const auto covers = [&](const Name& name) { return !name.url.empty() && is_at_or_below(url, name.url[0], name.written); };
  return std::ranges::all_of(only_, [&](const std::vector<Name>& names) { return std::ranges::any_of(names, covers); });
}

std::string Attenuation::refusal(std::string_view operation, std::string_view subject) const {
  using Subject = code::OperationSubject;
  const code::HostOperation& declared = *code::find_operation(operation);
  if (declared.access == code::OperationAccess::unlimited) return {};
  std::string database;
  if (declared.subject == Subject::database) {
    database = DatabaseAddress::parse(subject).transform(&DatabaseAddress::shown).value_or("");
    subject = database;
  }
  if (is_http_) {
    auto url = parse_request_url(subject);
    if (!url || allows(*url)) return {};             // what is no address fails by itself
  } else {
    if (!view_.is_present() && !declared.works_in_view)
      return std::string(view_.at ? "as it was at an earlier time" : "on a branch") + ", where only the records of spaces with versioning can be used; do this outside the sandbox, which `:leave` leaves at the prompt";
    if (!writes_ && declared.access != code::OperationAccess::reads) return "for reading only";
    if (only_.empty()) return {};
    if (declared.subject == Subject::space || declared.subject == Subject::database) {
      const bool fits = std::ranges::all_of(only_, [&](const std::vector<Name>& names) {
        return std::ranges::any_of(names, [&](const Name& name) { return name.written == subject; });
      });
      if (fits) return {};
    } else if (declared.subject == Subject::file || declared.subject == Subject::files) {
      const std::string path = declared.capability == "host" ? from_working_folder(subject) : std::string(subject);
      if (is_whole_path(operation, path) && names_file(path, false)) return {};
    } else if (declared.subject == Subject::prefix) {
      if (names_file(subject, subject.find_first_of("*?[{") == std::string_view::npos)) return {};
    }
  }
  std::vector<std::string> all;
  for (const std::vector<Name>& names : only_)
    for (const Name& name : names)
      if (all.size() < 8) all.push_back(name.written);
  const std::string shown = is_http_ ? without_secrets(subject) : std::string(subject);
  return "for " + (all.empty() ? "nothing" : listed(all)) + " only" + (shown.empty() ? "" : ", not for `" + shown.substr(0, 200) + "`");
}

bool may_read_below(const Sandbox* sandbox, bool is_stored, const std::string& folder) {
  const auto allows_all = [&](const Attenuation* each) { return each->refusal(is_stored ? "stored.files" : "host.files", folder + "/**").empty(); };
  return !sandbox || std::ranges::all_of(sandbox->attenuations(is_stored ? "fs" : "host"), allows_all);
}

store::View view_in(const Sandbox* sandbox) {
  if (sandbox)
    for (const Attenuation* const restriction : sandbox->attenuations("fs"))
      if (!restriction->view().is_present()) return restriction->view();
  return {};
}

}  // namespace m31::runtime
