#include "runtime/cluster/wire/address_list.h"

#include <catch2/catch.hpp>

#include "runtime/base/addresses/command_words.h"

namespace m31::runtime {
namespace {

using Texts = std::vector<std::string>;

Texts texts_in(std::string_view list) {
  const auto addresses = parse_addresses(list);
  REQUIRE(addresses);
  Texts texts;
  for (const Address& address : *addresses) texts.push_back(address.text());
  return texts;
}

}  // namespace

TEST_CASE("ranges keep their leading zeros, and the brackets of IPv6 are not a range") {
  CHECK(texts_in("ssh:n[08-10,3],local") == Texts{"ssh:n08", "ssh:n09", "ssh:n10", "ssh:n3", "local"});
  CHECK(texts_in("ssh:r[1-2]n[1-2]:22") == Texts{"ssh:r1n1:22", "ssh:r1n2:22", "ssh:r2n1:22", "ssh:r2n2:22"});
  CHECK(texts_in("ssh:ann@[::1]:22,ssh:[::1],ssh:fe80::1%eth0") ==
        Texts{"ssh:ann@[::1]:22", "ssh:::1", "ssh:fe80::1%eth0"});
  CHECK(texts_in("ssh://ann@box:2222/") == Texts{"ssh:ann@box:2222"});
}

TEST_CASE("a list is read back as the same addresses") {
  const auto addresses = parse_addresses("slurm:2,big,ssh:[::1]:22,m31://h:1/" + std::string(64, 'a') +
                                         "\nslurm:1 -w 'n[1,2]'\nlocal:x,exec:p=env \"A=it's\" '' x,y");
  REQUIRE(addresses);
  REQUIRE(addresses->size() == 8);
  CHECK((*addresses)[5].host == "slurm-3");
  CHECK(addresses->back().words == Texts{"env", "A=it's", "", "x,y"});
  const std::span rest = std::span(*addresses).subspan(1);
  CHECK(parse_addresses(list_of(rest)).value() == std::vector(rest.begin(), rest.end()));
}

TEST_CASE("nothing that a shell or ssh would interpret is a host") {
  for (const char* list :
       {"ssh:-oProxyCommand=x", "ssh:a@-x", "ssh:a b", "ssh:a;b", "ssh:`a`", "ssh:a[1", "ssh:a[]", "ssh:", "ssh://"})
    CHECK_FALSE(parse_addresses(list));
}

TEST_CASE("empty items of a list are skipped") {
  CHECK(texts_in(",a,, b ,\n\nc,") == Texts{"a", "b", "c"});
  CHECK(texts_in(" , ").empty());
  CHECK(is_blank_list(" ,\n"));
  CHECK_FALSE(is_blank_list(",a"));
}

TEST_CASE("the shares of a Slurm job are kept in a list") {
  const auto addresses = parse_addresses("slurm:[2/3]");
  REQUIRE(addresses);
  CHECK(addresses->front().job_shares == 3);
  CHECK(parse_addresses(list_of(*addresses)).value() == *addresses);
}

TEST_CASE("the pods of each Job on Kubernetes are numbered, and are kept in a list") {
  const auto addresses = parse_addresses("local,k8s:2 --image 'a, b' --memory=8Gi -n data\nk8s:1 --image c --cores 4");
  REQUIRE(addresses);
  REQUIRE(addresses->size() == 4);
  CHECK((*addresses)[2].words == Texts{"--lease=180", "--namespace=data", "--image=a, b", "--memory=8192MB"});
  const Address& last = addresses->back();
  CHECK(std::tie(last.host, last.job_shares, last.index_in_job) == std::tuple("k8s-3", 1, 0));
  CHECK(parse_addresses(list_of(*addresses)).value() == *addresses);
}

TEST_CASE("a pod that runs is entered with kubectl") {
  const auto addresses = parse_addresses("k8s:pod/m31-[0-1] --context lab");
  REQUIRE(addresses);
  REQUIRE(addresses->size() == 2);
  CHECK(addresses->back().words == Texts{"kubectl", "--context=lab", "exec", "--stdin", "--quiet", "m31-1", "--"});
}

TEST_CASE("a mistake in an address of Kubernetes is named") {
  const auto [list, said] = GENERATE(table<const char*, const char*>({{"k8s:4", "needs an image"},
                                                                      {"k8s: --image a", "no number of agents"},
                                                                      {"k8s:[1/2/2] --image a", "no number of agents"},
                                                                      {"k8s:99999 --image a", "at most 4096"},
                                                                      {"k8s:2 --image", "needs a value"},
                                                                      {"k8s:2 --image --cores 2", "needs a value"},
                                                                      {"k8s:2 --image a --cores 0", "from 1"},
                                                                      {"k8s:2 --image a --memory 8", "such as 8GB"},
                                                                      {"k8s:2 --image a --gpus 1", "not an option"},
                                                                      {"k8s:pod/--all", "does not name a pod"},
                                                                      {"k8s:pod/a --image b", "only takes"}}));
  CHECK_THAT(parse_addresses(list).error(), Catch::Contains(said));
}

TEST_CASE("words are split as a shell does, without expansion") {
  CHECK(split_words(R"( a\ b "c\"\d"'$e' ~ * )").value() == Texts{"a b", R"(c"\d$e)", "~", "*"});
  CHECK_FALSE(split_words("a 'b"));
}

}  // namespace m31::runtime
