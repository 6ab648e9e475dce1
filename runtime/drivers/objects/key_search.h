// KeySearch: finds the keys of a bucket that match a pattern. It is used by a native fibril, and throws a Failure.
//
// A bucket can only be listed by prefix. If the first page shows that there are many keys in few folders, the search
// goes on level by level, and only lists the folders that can match, side by side.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/objects/bucket_listing.h"
#include "runtime/drivers/tables/table_search.h"

namespace m31::runtime {

class KeySearch {
 public:
  using Levels = std::map<std::string, std::vector<std::string>>;  // It has the names that begin with each prefix.

  // A key that ends in a slash names a table's folder. The known levels are not listed again.
  KeySearch(BucketListing::Place place, const std::string& key, Levels known);

  TableListing run(NativeFibril& self, IoThread& io);                       // It is called once.
  std::vector<ListedObject> take_matches() { return std::move(matches_); }  // They are in the order of their keys.
  const ListedObject& match(std::size_t number) const { return matches_[number]; }
  Levels take_plain_levels() { return std::move(plain_levels_); }  // These contain no folder of a key.
  Failure none_matches() const;

 private:
  // The pattern up to `offset` has matched this folder.
  struct Branch {
    std::string folder;
    std::size_t offset = 0;
  };
  void search(NativeFibril& self, const Branch& branch);
  void add_branches(NativeFibril& self, const std::string& prefix, std::size_t slash);
  void add_page(std::vector<ListedObject> page);

  const BucketListing::Place place_;
  const std::string written_;
  const PathPattern pattern_;
  const bool is_folder_;
  Levels plain_levels_;
  TableListing listing_;
  std::vector<Branch> branches_;
  std::vector<ListedObject> matches_, literal_;
  bool has_hidden_match_ = false;
};

}  // namespace m31::runtime
