#include "runtime/cluster/wire/address_list.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "kernel/base/strings.h"
#include "runtime/base/addresses/command_words.h"
#include "runtime/base/addresses/kubernetes_options.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {
namespace {

constexpr std::size_t addresses_max = 4096, host_file_bytes_max = std::size_t{1} << 20;
constexpr std::string_view slurm_prefix = "slurm:", slurm_name = "slurm-";
constexpr std::string_view k8s_prefix = "k8s:", k8s_name = "k8s-", pod_prefix = "pod/";

using Done = std::expected<void, std::string>;

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r")));
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

std::optional<std::size_t> range_bound(std::string_view digits) { return whole_number<std::uint32_t>(digits); }

// Returns where the first address of a line ends.
std::size_t end_of_address(std::string_view line) {
  if (line.starts_with("exec:")) return line.size();
  bool is_in_brackets = false;
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (line[at] == '[' || line[at] == ']') is_in_brackets = line[at] == '[';
    if (line[at] == ',' && !is_in_brackets) return at;
    if (line[at] == ' ' && (line.starts_with(slurm_prefix) || line.starts_with(k8s_prefix))) break;
  }
  return line.size();
}

std::expected<std::string, std::string> read_host_file(const std::string& path) {
  const char* const home = std::getenv("HOME");
  const Fd file(::open((path.starts_with("~/") && home ? home + path.substr(1) : path).c_str(), O_RDONLY | O_CLOEXEC));
  std::string text(host_file_bytes_max + 1, '\0');
  std::size_t size = 0;
  for (ssize_t count = 1; count > 0 && size < text.size(); size += static_cast<std::size_t>(count)) {
    count = file.is_open() ? ::read(file.get(), text.data() + size, text.size() - size) : -1;
    if (count < 0)
      return std::unexpected("cannot read the host file `" + printable(path) + "`: " + system_message(errno));
  }
  text.resize(size);
  if (size > host_file_bytes_max || text.contains('\0'))
    return std::unexpected("`" + printable(path) +
                           "` is not a list of hosts: save it as UTF-8, with one address on each line");
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

// Returns the number of agents that `slurm:` stands for, or nothing outside an allocation.
std::string_view tasks_of_job() {
  for (const char* variable : {"SLURM_NTASKS", "SLURM_JOB_NUM_NODES"})
    if (const char* tasks = std::getenv(variable); tasks && *tasks) return tasks;
  return {};
}

// If there is an agent for each task, they divide the job's cores and GPUs (runtime/cluster/launchers/slurm_step.h).
void share_job(std::vector<Address>& addresses) {
  const auto agents = static_cast<std::size_t>(std::ranges::count(addresses, Address::Kind::slurm, &Address::kind));
  if (range_bound(tasks_of_job()) != agents) return;
  for (Address& address : addresses)
    if (address.kind == Address::Kind::slurm) address.job_shares = agents;
}

class ListParser {
 public:
  explicit ListParser(const IsKnownAgent& is_known) : is_known_(is_known) {}

  Done add_line(std::string_view line) {
    for (bool has_more = true; has_more;) {
      line = trimmed(line);
      const std::size_t end = end_of_address(line);
      has_more = end < line.size();
      if (Done added = add_item(trimmed(line.substr(0, end))); !added) return added;
      if (has_more) line.remove_prefix(end + 1);
    }
    return {};
  }

  std::vector<Address> addresses;
  bool has_numbered_agents = false;  // The list comes from list_of, so the job has been shared already.

 private:
  Done add_item(std::string_view item) {
    if (item.empty()) return {};  // "$A,$B" has such an item if one of the variables is empty.
    if (item.starts_with('@') && !is_in_file_) return add_file(std::string(item.substr(1)));
    if (item.starts_with(slurm_prefix)) return add_slurm(item.substr(slurm_prefix.size()));
    if (item.starts_with(k8s_prefix)) return add_kubernetes(item.substr(k8s_prefix.size()));
    return item.starts_with("exec:") ? add_one(std::string(item)) : add_each(std::string(item));
  }

  Done add_file(const std::string& path) {
    const auto text = read_host_file(path);
    if (!text) return std::unexpected(text.error());
    const std::size_t count_before = addresses.size();
    is_in_file_ = true;
    std::string_view rest = *text;
    for (std::size_t number = 1; !rest.empty(); ++number) {
      std::string_view line = trimmed(take_part(rest, '\n'));
      if (!line.starts_with("exec:")) line = trimmed(line.substr(0, line.find('#')));
      if (const Done added = line.empty() ? Done() : add_line(line); !added)
        return std::unexpected(fmt::format("{}, line {}: {}", printable(path), number, added.error()));
    }
    is_in_file_ = false;
    if (addresses.size() == count_before)
      return std::unexpected("the host file `" + printable(path) + "` is empty: write one address on each line");
    return {};
  }

  // Adds an address for each number of the first range in `item`. The brackets of an IPv6 address hold a colon.
  Done add_each(const std::string& item) {
    const std::size_t open = item.find('['), close = item.find(']', open);
    std::string_view ranges =
        close == std::string::npos ? ":" : std::string_view(item).substr(open + 1, close - open - 1);
    if (ranges.contains(':')) return add_one(item);
    do {
      std::string_view last = take_part(ranges, ',');
      const bool is_single = !last.contains('-');
      const std::string_view first = is_single ? last : take_part(last, '-');
      const auto from = range_bound(first), to = range_bound(last);
      if (!from || !to || *from > *to)
        return std::unexpected("`" + printable(item) +
                               "` has an invalid range: write one like web[1-20] or node[01-04,07]");
      for (std::size_t number = *from; number <= *to; ++number)
        if (Done added =
                add_each(fmt::format("{}{:0{}}{}", item.substr(0, open), number, first.size(), item.substr(close + 1)));
            !added)
          return added;
    } while (!ranges.empty());
    return {};
  }

  Done add_one(const std::string& item) {
    auto address = parse_address(item);
    const bool is_unknown = !address || (address->kind == Address::Kind::member && !(is_known_ && is_known_(item)));
    const auto has_prefix = [&](std::string_view prefix) { return item.starts_with(prefix); };
    if (is_in_file_ && is_unknown &&
        std::ranges::none_of(std::array{"ssh:", "exec:", "m31:", "local:", "@"}, has_prefix))
      if (auto host = parse_address("ssh:" + item)) address = std::move(host);
    return address ? add(std::move(*address)) : std::unexpected(address.error());
  }

  // list_of writes `[K]` in place of a count, which stands for the agent of that number alone. `[K/N]` adds its
  // job_shares.
  Done add_slurm(std::string_view rest) {
    std::string_view count = take_part(rest, ' ');
    const auto options = split_words(rest);
    if (!options) return std::unexpected(options.error());
    if (count.empty()) count = tasks_of_job();
    if (count.empty())
      return std::unexpected(
          "`slurm:` alone only works inside an allocation: write the number of agents, as in slurm:4");
    const bool is_numbered = count.starts_with('[') && count.ends_with(']');
    std::string_view numbers = is_numbered ? count.substr(1, count.size() - 2) : count;
    const auto number = range_bound(is_numbered ? take_part(numbers, '/') : count);
    const std::size_t shares = is_numbered ? std::min(range_bound(numbers).value_or(0), addresses_max) : 0;
    has_numbered_agents |= is_numbered;
    if (!number || *number == 0)
      return std::unexpected("`slurm:" + printable(count) + "` has no number of agents: write one, as in slurm:4");
    if (is_numbered) slurm_agents_ = *number - 1;
    for (std::size_t i = 0; i < (is_numbered ? 1 : *number); ++i) {
      const std::string name = fmt::format("{}{}", slurm_name, ++slurm_agents_);
      Done added = add({.kind = Address::Kind::slurm, .host = name, .words = *options, .job_shares = shares});
      if (!added) return added;
    }
    return {};
  }

  // list_of writes `[FIRST/INDEX/PODS]` in place of a count, which stands for one pod of a Job.
  Done add_kubernetes(std::string_view rest) {
    std::string_view count = take_part(rest, ' ');
    const auto words = split_words(rest);
    const auto options = words ? KubernetesOptions::parse(*words) : std::unexpected(words.error());
    if (!options) return std::unexpected(options.error());
    if (count.starts_with(pod_prefix)) return add_running_pods(count.substr(pod_prefix.size()), *options);
    const std::string wrong_count =
        "`k8s:" + printable(count) + "` has no number of agents: write one, as in 'k8s:4 --image IMAGE'";
    const bool is_numbered = count.starts_with('[') && count.ends_with(']');
    if (is_numbered) count = count.substr(1, count.size() - 2);
    const auto next_number = [&] { return range_bound(is_numbered ? take_part(count, '/') : count).value_or(0); };
    const std::size_t first = is_numbered ? next_number() : kubernetes_agents_ + 1,
                      index = is_numbered ? next_number() : 0;
    const std::size_t pods = next_number();
    if (index >= pods || (is_numbered && pods > addresses_max)) return std::unexpected(wrong_count);
    if (options->image.empty() && options->pod_file.empty())
      return std::unexpected(
          "k8s: needs an image: quote the address with its options, as in 'k8s:4 --image debian:stable-slim'");
    kubernetes_agents_ = first + pods - 1;
    for (std::size_t i = index; i < (is_numbered ? index + 1 : pods); ++i) {
      Done added = add({.kind = Address::Kind::k8s,
                        .host = fmt::format("{}{}", k8s_name, first + i),
                        .words = options->words(),
                        .job_shares = pods,
                        .first_of_job = first,
                        .index_in_job = i});
      if (!added) return added;
    }
    return {};
  }

  Done add_running_pods(std::string_view names, const KubernetesOptions& options) {
    if (!options.image.empty() || !options.pod_file.empty() || options.cores > 0 || options.memory_bytes > 0)
      return std::unexpected("k8s:pod/ enters a pod that is running, so it only takes --namespace and --context");
    const std::string wrong_name =
        "`k8s:pod/" + printable(names) + "` does not name a pod: write one, as in k8s:pod/m31-0";
    const std::size_t count_before = addresses.size();
    if (!add_each("local:" + std::string(names))) return std::unexpected(wrong_name);
    for (Address& address : std::span(addresses).subspan(count_before)) {
      address.kind = Address::Kind::exec;
      address.words = options.kubectl();
      address.words.insert(address.words.end(), {"exec", "--stdin", "--quiet", address.host, "--"});
    }
    return {};
  }

  Done add(Address address) {
    if (addresses.size() == addresses_max)
      return std::unexpected(fmt::format("a shell connects to at most {} agents: name fewer", addresses_max));
    addresses.push_back(std::move(address));
    return {};
  }

  const IsKnownAgent& is_known_;
  bool is_in_file_ = false;
  std::size_t slurm_agents_ = 0, kubernetes_agents_ = 0;
};

std::string spelling_of(const Address& address) {
  if (address.kind == Address::Kind::curve) return address.text() + "/" + key_text(address.key);
  if (address.kind == Address::Kind::exec) return address.text() + "=" + quoted_words(address.words);
  if (address.kind == Address::Kind::k8s)
    return fmt::format("{}[{}/{}/{}] {}", k8s_prefix, address.first_of_job, address.index_in_job, address.job_shares,
                       quoted_words(address.words));
  if (address.kind != Address::Kind::slurm) return address.text();
  const std::string shares = address.job_shares > 0 ? fmt::format("/{}", address.job_shares) : "";
  return fmt::format("{}[{}{}] {}", slurm_prefix, address.host.substr(slurm_name.size()), shares,
                     quoted_words(address.words));
}

}  // namespace

std::expected<std::vector<Address>, std::string> parse_addresses(std::string_view list, const IsKnownAgent& is_known) {
  ListParser parser(is_known);
  do {
    if (const Done added = parser.add_line(take_part(list, '\n')); !added) return std::unexpected(added.error());
  } while (!list.empty());
  if (!parser.has_numbered_agents) share_job(parser.addresses);
  return std::move(parser.addresses);
}

bool is_blank_list(std::string_view list) { return list.find_first_not_of(", \t\r\n") == std::string_view::npos; }

std::string list_of(std::span<const Address> addresses) {
  std::string list;
  for (const Address& address : addresses) list += (list.empty() ? "" : "\n") + spelling_of(address);
  return list;
}

}  // namespace m31::runtime
