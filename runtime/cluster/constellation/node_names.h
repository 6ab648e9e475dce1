// NodeNames: gives each node a name that no other has. A second node that claims "pi" is called "pi-2".
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

namespace m31::runtime {

class NodeNames {
 public:
  // Returns the node's name, which stays the same for as long as it claims the same.
  const std::string& claim(std::size_t node, const std::string& wanted);
  // Returns its name without a suffix, if that is free now. REQUIRES: the node has a claim.
  const std::string& claim_again(std::size_t node);
  void release(std::size_t node);
  // Hands out all names again, as if the nodes had claimed them in the order of their numbers. Members come first.
  void reorder(const std::set<std::size_t>& members);
  const std::string* name_of(std::size_t node) const;  // It is null if the node has no claim.

 private:
  struct Claim {
    std::string wanted, given;
  };
  void give(Claim& claim);

  std::map<std::size_t, Claim> claims_;
  std::set<std::string> given_{"here"};
};

}  // namespace m31::runtime
