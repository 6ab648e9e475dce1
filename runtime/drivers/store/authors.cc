#include "runtime/drivers/store/authors.h"

#include <algorithm>

#include "runtime/drivers/store/fs_call.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {

store::Author author_of_write(const vm::Fibril& fibril) {
  constexpr std::size_t name_bytes_max = 200;
  for (const vm::FrameInfo& frame : vm::trace(fibril)) {
    if (!frame.function || !is_users(*frame.function)) continue;
    const core::FnInstance& function = *frame.function;
    const std::string_view own = std::string_view(function.name).substr(0, function.name.find(".<"));
    // The end of a script's path says the most.
    const std::string_view name = own.empty() || own.starts_with('<') ? function.source->name() : own;
    return {"", std::string(name.substr(name.size() - std::min(name.size(), name_bytes_max))),
            function.fingerprint.high, function.fingerprint.low};
  }
  return {};
}

std::optional<Failure> add_authors(store::Store& store, const store::KeyInView& record, const store::Versions& page,
                                   std::vector<data::Datum>& rows) {
  std::vector<std::uint64_t> stamps(page.versions.size());
  std::ranges::transform(page.versions, stamps.begin(), &store::Version::stamp);
  auto authors = store.authors(record, stamps);
  if (!authors) return failure_of(authors.error());
  authors->resize(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const store::Author& author = (*authors)[i];
    const syntax::Fingerprint fingerprint{author.fingerprint_high, author.fingerprint_low};
    for (const std::string& text : {author.node, author.function, author.function.empty() ? "" : fingerprint.hex()})
      rows[i].items.push_back(data::Datum::of_text(std::string_view(text)));
  }
  return std::nullopt;
}

void complete_authors(store::Batch& batch, const std::vector<store::Space>& spaces, std::string_view own_node) {
  const auto is_versioned = [](const store::Space& space) { return space.options.versioning; };
  const auto writes_version = [&](const store::Command& command) {
    return !command.only_checks && is_versioned(spaces[command.space]);
  };
  if (std::ranges::none_of(spaces, is_versioned) || std::ranges::none_of(batch.commands, writes_version))
    batch.authors.clear();
  for (store::Author& author : batch.authors)
    if (author.node.empty()) author.node = own_node;
}

}  // namespace m31::runtime
