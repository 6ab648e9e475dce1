#include "runtime/drivers/tasks/task_driver.h"

#include <algorithm>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sh/sh_driver.h"
#include "runtime/drivers/tasks/content_cache.h"
#include "runtime/drivers/tasks/node_ledger.h"
#include "runtime/drivers/tasks/output_claims.h"
#include "runtime/drivers/tasks/task_files.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

using data::Datum;

constexpr unsigned task_calls_at_once_max = 4096;
constexpr std::chrono::milliseconds task_wait_min{1000}, task_wait_for_each_other{250};

std::string string_in(const Datum& record, std::size_t field) {
  return std::string(record.items.at(field).text.view());
}

std::vector<std::string> names_in(const Datum& list) {
  std::vector<std::string> names(list.items.size());
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = string_in(list, i);
  return names;
}

// A sandbox can only check absolute paths, so the outputs are passed in that form.
std::vector<std::string> outputs_in(const Datum& list) {
  std::vector<std::string> names = names_in(list);
  const std::string folder = working_folder().value_or("/");
  for (std::string& name : names) name = std::filesystem::path(name).lexically_relative(folder);
  return names;
}

std::vector<TaskFile> files_in(const Datum& list) {
  std::vector<TaskFile> files;
  files.reserve(list.items.size());
  for (const Datum& file : list.items)
    files.push_back({string_in(file, 0), string_in(file, 1), string_in(file, 2), string_in(file, 3)});
  return files;
}

Datum strings_as_datum(const std::vector<std::string>& strings) {
  Datum all = Datum::of_items({});
  for (const std::string_view each : strings) all.items.push_back(Datum::of_text(each));
  return all;
}

Reply files_as_reply(const TaskFiles::Files& files) {
  if (!files) return std::unexpected(files.error());
  Datum all = Datum::of_items({});
  for (const TaskFile& file : *files)
    all.items.push_back(strings_as_datum({file.name, file.place, file.stamp, file.hash}));
  return all;
}

class TaskDriver final : public Driver {
 public:
  TaskDriver(IoThread& io, std::string jail_path, EndSandbox end_sandbox)
      : io_(io),
        programs_(io, std::move(jail_path), std::move(end_sandbox)),
        files_(io),
        queue_(io, task_calls_at_once_max, std::bind_front(&TaskDriver::perform, this)) {}
  ~TaskDriver() override { io_.stop(); }

  std::string_view name() const override { return "task"; }
  void call(Call call, Answer answer) override { queue_.call(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { queue_.cancel(fibril); }

 private:
  struct Task {
    std::string token;
    std::unique_ptr<PrivateFolder> folder;
    std::vector<std::string> claims;
    std::vector<NodeLedger::Share> nodes;
    std::vector<TaskInput> inputs;
    ShDriver::Log log;
    std::filesystem::path place_for_failure;
    NativeFibril* caller = nullptr;  // A task has one call at a time.
    bool is_on_agent = false, may_be_running = false, has_succeeded = false;
  };

  Reply perform(NativeFibril& self, const Call& call) {
    const std::string_view operation = call.operation;
    if (operation == "task.look")
      return files_as_reply(files_.look_at(self, names_in(call.args.at(0)), files_in(call.args.at(1))));
    if (operation == "task.contents") return files_as_reply(files_.contents_of(self, outputs_in(call.args.at(0))));
    if (operation == "task.tools")
      return files_as_reply(
          files_.tools(self, call.args.at(0).text.view(), call.args.at(2).text.view(), files_in(call.args[1])));
    if (operation == "task.forgetFailure")
      return files_.on_pool(self, [place = place_for_failure(".", outputs_in(call.args.at(0)).at(0), false)] {
        return remove_whole(place), Reply(Datum());
      });
    if (operation == "task.find") return files_as_reply(files_.find(self, files_in(call.args.at(0))));
    if (operation == "task.makeRoom" || operation == "task.admit") return use_cache(self, call);
    const std::string token(call.args.at(operation == "task.begin" || operation == "task.end" ? 0 : 1).text.view());
    if (operation == "task.begin") return tasks_[token].token = token, Datum();
    if (operation == "task.end") return end(self, token);
    if (!tasks_.contains(token) || tasks_[token].caller || tasks_[token].may_be_running)
      return std::unexpected(Failure{ErrorKind::unknown, "sh.task: the task was interrupted"});
    Task& task = tasks_[token];
    task.caller = &self;
    const std::unique_ptr<Task, decltype([](Task* it) { it->caller = nullptr; })> until_return(&task);
    if (operation == "task.claim") return claim(self, task, names_in(call.args[0]));
    if (operation == "task.reserve") return reserve(self, task, call);
    if (operation.starts_with("task.prepare")) return prepare(self, task, call);
    if (!task.folder) return std::unexpected(Failure{ErrorKind::value_error, "sh.task: the task has no folder"});
    if (operation == "task.setTimes")
      return files_.on_pool(self, [&]() -> Reply {
        const auto set = set_times_in_order(*task.folder, names_in(call.args[0]));
        return set ? Reply(Datum()) : std::unexpected(set.error());
      });
    if (operation == "task.made")
      return keep_if_failed(self, task, files_as_reply(files_.made_in(self, *task.folder, outputs_in(call.args[0]))));
    return keep_if_failed(self, task, operation == "sh.task" ? run(self, task, call) : collect(self, task, call));
  }

  // Waiting calls return after a while, so that they cannot take all places, and so that changes are noticed. However
  // many wait for the same thing, only a few do so each second.
  std::chrono::milliseconds time_to_wait(std::size_t waiting) const {
    const bool is_crowded = queue_.at_once() > task_calls_at_once_max / 8 * 7;
    return task_wait_min + task_wait_for_each_other * (is_crowded ? 0 : random_word() % waiting);
  }

  // Returns false if another task still holds one of the paths.
  Reply claim(NativeFibril& self, Task& task, const std::vector<std::string>& names) {
    if (const std::string* const held = claims_.try_to_take(names)) {
      // Another shell cannot wake this one.
      const auto waiting = claimers_.emplace(*held, &self);
      self.park(deadline_after(time_to_wait(claimers_.size()) / 32));
      claimers_.erase(waiting);
      return Datum::of_bool(false);
    }
    task.claims.insert(task.claims.end(), names.begin(), names.end());
    return Datum::of_bool(true);
  }

  // args: the nodes, the token, the cores and the memory. Returns the name of a node, or an empty string.
  Reply reserve(NativeFibril& self, Task& task, const Call& call) {
    const auto amount = [](const Datum& number) { return std::clamp<std::int64_t>(number.integer, 0, INT64_MAX / 4); };
    NodeLedger::Request request{task.token, amount(call.args.at(2)), amount(call.args.at(3))};
    for (const Datum& node : call.args[0].items)
      request.nodes.push_back({string_in(node, 0), amount(node.items.at(1)), amount(node.items.at(2))});
    // If the nodes of this task have changed, so have those of the others that had the same.
    if (const auto before = std::exchange(task.nodes, request.nodes); before != task.nodes)
      for (NativeFibril* const other : std::exchange(reservers_[before], {})) other->wake();
    wake(ledger_.ask(std::move(request)), self);
    if (ledger_.node_of(task.token).empty()) {
      std::set<NativeFibril*>& alike = reservers_[task.nodes];
      alike.insert(&self);
      self.park(deadline_after(time_to_wait(alike.size())));
      alike.erase(&self);
    }
    return Datum::of_text(std::string_view(ledger_.node_of(task.token)));
  }

  void wake(const std::vector<std::string>& tokens, const NativeFibril& self) {
    for (const std::string& token : tokens)
      if (NativeFibril* const caller = tasks_.at(token).caller; caller && caller != &self) caller->wake();
  }

  // args: the outputs, the token, the inputs and the jail. Returns the folder in which the command runs.
  Reply prepare(NativeFibril& self, Task& task, const Call& call) {
    task.is_on_agent = call.operation == "task.prepareOnAgent";
    const std::vector<std::string> outputs = outputs_in(call.args[0]);
    const std::string& first_output = outputs.at(0);
    const bool in_jail = call.args.at(3).integer != 0;
    for (const TaskFile& file : files_in(call.args.at(2))) {
      task.inputs.push_back({file.name, file.place});
      if (!in_jail) files_.expect_links_to(file);
    }
    return files_.on_pool(self, [&]() -> Reply {
      const auto parent = task.is_on_agent ? folder_for_sent_files() : std::filesystem::path(".");
      auto folder = parent ? PrivateFolder::make_in(*parent) : std::unexpected(parent.error());
      if (!folder) return std::unexpected(folder.error());
      if (const auto made = prepare_task(**folder, task.inputs, outputs, in_jail); !made)
        return std::unexpected(made.error());
      task.folder = std::move(*folder);
      task.place_for_failure = place_for_failure(task.folder->path().parent_path(), first_output, task.is_on_agent);
      return Datum::of_text(std::string_view(work_folder_of(*task.folder).native()));
    });
  }

  // args: the command, the token, the cores, the memory, the strictness and the jail. Returns a `_Log`.
  Reply run(NativeFibril& self, Task& task, const Call& call) {
    ShCommand command{std::string(call.args[0].text.view()), call.args.at(5).integer != 0, call.program};
    command.strictness = static_cast<Strictness>(call.args[4].integer);
    command.options.task_folder = task.folder->path();
    command.options.task_memory_bytes = call.args[3].integer;
    command.options.folder = work_folder_of(*task.folder);
    command.options.variables.try_emplace("M31_CORES", std::to_string(call.args[2].integer));
    command.options.variables.try_emplace("TMPDIR", task.folder->path() / task_scratch_folder);
    const auto started = std::chrono::system_clock::now().time_since_epoch();
    const SteadyTime began = std::chrono::steady_clock::now();
    const auto ended = programs_.run_with_log(self, std::move(command), call.sandbox, task.log);
    task.may_be_running = !ended;
    if (!ended) return std::unexpected(ended.error());
    Reply log = strings_as_datum({task.log.output, task.log.errors, task.log.warning});
    log->items.push_back(Datum::of_int(std::chrono::nanoseconds(started).count()));
    log->items.push_back(Datum::of_int(std::chrono::nanoseconds(std::chrono::steady_clock::now() - began).count()));
    return log;
  }

  // args: the outputs, the token, and the entries of their old folders that may be removed. Returns the outputs, and
  // the files that were set aside.
  Reply collect(NativeFibril& self, Task& task, const Call& call) {
    const std::vector<std::string> own = names_in(call.args.at(2));
    Replacement replacement{{own.begin(), own.end()}, call.sandbox.get()};
    Reply files =
        files_as_reply(files_.collect(self, *task.folder, outputs_in(call.args[0]), task.is_on_agent, replacement));
    task.has_succeeded = files.has_value();
    return files ? Datum::of_items({std::move(*files), strings_as_datum(replacement.set_aside)}) : files;
  }

  Reply keep_if_failed(NativeFibril& self, const Task& task, Reply reply) {
    if (reply || self.cancelled() || reply.error().kind == ErrorKind::denied) return reply;
    // A program that is still being stopped could redirect the removal of an input.
    const bool has_ended = !task.may_be_running || reply.error().kind == ErrorKind::shell_error;
    self.run_blocking(io_.pool(), [&] {
      const std::filesystem::path& place = task.place_for_failure;
      if (keep_failed_task(*task.folder, place, std::span(task.inputs).first(has_ended ? task.inputs.size() : 0),
                           task.log.output, task.log.errors))
        reply.error().message +=
            "; its files and logs are in " + (task.is_on_agent ? place : place.filename()).native();
    });
    return reply;
  }

  Reply use_cache(NativeFibril& self, const Call& call) {
    return files_.on_pool(self, [&]() -> Reply {
      const auto cache = ContentCache::open();
      if (!cache) return std::unexpected(cache.error());
      const auto place = call.args.empty()
                             ? cache->make_room()
                             : cache->admit(call.args[0].text.view(), std::string(call.args.at(1).text.view()));
      return place ? Reply(Datum::of_text(std::string_view(*place))) : std::unexpected(place.error());
    });
  }

  // The last call of a killed fibril may still be under way.
  Reply end(NativeFibril& self, const std::string& token) {
    while (tasks_.contains(token) && tasks_[token].caller) self.pause(cleanup_look_every);
    auto task = tasks_.extract(token);
    if (!task) return Datum();
    claims_.release(task.mapped().claims);
    for (const std::string& name : task.mapped().claims)
      for (auto [each, last] = claimers_.equal_range(name); each != last; ++each) each->second->wake();
    wake(ledger_.release(token), self);
    if (task.mapped().folder)
      self.run_blocking(io_.pool(), [&] {
        task.mapped().folder.reset();
        if (task.mapped().has_succeeded) remove_whole(task.mapped().place_for_failure);
      });
    return Datum();
  }

  IoThread& io_;
  ShDriver programs_;
  TaskFiles files_;
  NodeLedger ledger_;
  std::map<std::string, Task> tasks_;
  OutputClaims claims_;
  // These calls wait for a path, and for one of a list of nodes.
  std::multimap<std::string, NativeFibril*> claimers_;
  std::map<std::vector<NodeLedger::Share>, std::set<NativeFibril*>> reservers_;
  CallQueue queue_;
};

}  // namespace

std::unique_ptr<Driver> make_task_driver(IoThread& io, std::string jail_path, EndSandbox end_sandbox) {
  return std::make_unique<TaskDriver>(io, std::move(jail_path), std::move(end_sandbox));
}

}  // namespace m31::runtime
