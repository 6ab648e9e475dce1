#include "jupyter/comms.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

namespace m31::jupyter {

using data::Datum;
using runtime::Answer;
using runtime::Call;
using runtime::Failure;
using runtime::Reply;

namespace {

std::string text_of(const Call& call, std::size_t index) {
  return index < call.args.size() && call.args[index].kind == data::DatumKind::text ? std::string(call.args[index].text.view()) : std::string();
}

// The protocol's data is an object: any other value goes as {"value": x}.
Json data_of(const std::string& text) {
  Json data = Json::parse(text, nullptr, false);
  return data.is_object() ? data : Json{{"value", std::move(data)}};
}

Reply failed(ErrorKind kind, std::string message) { return std::unexpected(Failure{kind, std::move(message)}); }

// What fibrils were told, said outside the lock.
struct Told {
  Answer answer;
  Reply reply;
};

}  // namespace

class Comms::CommDriver final : public runtime::Driver {
 public:
  explicit CommDriver(Comms& comms) : comms_(comms) {}
  std::string_view name() const override { return "comm"; }
  void call(Call call, Answer answer) override { comms_.perform(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { comms_.cancel(fibril); }

 private:
  Comms& comms_;
};

std::unique_ptr<runtime::Driver> Comms::make_driver() { return std::make_unique<CommDriver>(*this); }

std::string Comms::Comm::deliver(Message message, std::uint64_t fibril) {
  last_receiver = fibril;
  unanswered = std::move(message.header);
  return std::move(message.data);
}

std::string Comms::Comm::deliver_next(std::uint64_t fibril) {
  std::string data = deliver(std::move(messages.front()), fibril);
  messages.pop_front();
  bytes -= data.size();
  return data;
}

void Comms::publish(const char* type, Json content, const Json& parent) {
  // Front ends refuse a widget that does not say its protocol.
  Json metadata = content.value("target_name", "") == WidgetState::comm_target ? Json{{"version", "2.1.0"}} : Json::object();
  publisher_.message(parent, {.type = type, .content = std::move(content), .metadata = std::move(metadata)});
}

void Comms::perform(Call call, Answer answer) {
  const std::string operation = call.operation.substr(call.operation.find('.') + 1);
  const std::string first = text_of(call, 0), second = text_of(call, 1);
  std::unique_lock lock(mutex_);
  const auto found = comms_.find(first);
  const auto reply = [&](Reply said) {
    lock.unlock();
    answer(std::move(said));
  };
  if (operation == "open") {
    if (comms_.size() >= comms_max) return reply(failed(ErrorKind::limit_exceeded, "comm.open: " + std::to_string(comms_max) + " comms are already open, which is the limit"));
    Json data = data_of(second);
    char id[40];
    std::snprintf(id, sizeof id, "m31-%016llx%08llx", static_cast<unsigned long long>(call.session_low), static_cast<unsigned long long>(++opened_));
    comms_[id].target = first;
    comms_[id].ends_with_receiver = first == WidgetState::comm_target && data.erase("endsWithReceiver") > 0;
    if (first == WidgetState::comm_target) comms_[id].widget.emplace(data);
    lock.unlock();
    publish("comm_open", {{"comm_id", id}, {"target_name", first}, {"data", std::move(data)}});
    return answer(Datum::of_text(std::string_view(id)));
  }
  if (operation == "listen") {
    targets_.try_emplace(first);
    return reply(Datum());
  }
  if (operation == "accept") {
    Target& target = targets_[first];
    if (target.opened.empty()) return void(target.acceptors.push_back({call.fibril, std::move(answer)}));
    const std::string id = std::move(target.opened.front());
    target.opened.pop_front();
    const std::string data = comms_[id].deliver_next(call.fibril);
    return reply(Datum::of_items({Datum::of_text(std::string_view(id)), Datum::of_text(std::string_view(data))}));
  }
  if (operation != "send" && operation != "receive" && operation != "close") return reply(failed(ErrorKind::unknown, call.operation + " is not a comm operation"));
  if (found == comms_.end()) return reply(failed(ErrorKind::closed, "comm." + operation + ": this comm is closed"));
  Comm& comm = found->second;
  if (operation == "receive") {
    if (comm.messages.empty() && comm.is_closed) {
      comms_.erase(found);
      return reply(failed(ErrorKind::ended, "comm.receive: the front end has closed the comm"));
    }
    if (comm.messages.empty()) return void(comm.receivers.push_back({call.fibril, std::move(answer)}));
    const std::string data = comm.deliver_next(call.fibril);
    return reply(Datum::of_text(std::string_view(data)));
  }
  const bool is_closed = comm.is_closed;
  const Json parent = comm.last_receiver == call.fibril ? std::exchange(comm.unanswered, Json()) : Json();
  Json data = operation == "send" ? data_of(second) : Json::object();
  if (comm.widget) comm.widget->observe(data);
  std::deque<Waiting> receivers;
  if (operation == "close") {
    receivers.swap(comm.receivers);
    comms_.erase(found);
  }
  lock.unlock();
  if (operation == "send" && is_closed) return answer(failed(ErrorKind::closed, "comm.send: the front end has closed the comm"));
  if (!is_closed) publish(operation == "send" ? "comm_msg" : "comm_close", {{"comm_id", first}, {"data", std::move(data)}}, parent);
  for (Waiting& each : receivers) each.answer(failed(ErrorKind::ended, "comm.receive: the comm was closed"));
  answer(Datum());
}

void Comms::cancel(std::uint64_t fibril) {
  std::vector<Answer> gone;
  const auto take = [&](std::deque<Waiting>& all) {
    std::erase_if(all, [&](Waiting& each) {
      if (each.fibril != fibril) return false;
      gone.push_back(std::move(each.answer));
      return true;
    });
  };
  std::vector<std::string> ended;
  {
    const std::lock_guard lock(mutex_);
    for (auto& [id, comm] : comms_) {
      const std::size_t receivers = comm.receivers.size();
      take(comm.receivers);
      if (comm.ends_with_receiver && receivers == 1 && comm.receivers.empty()) ended.push_back(id);
    }
    for (const std::string& id : ended) comms_.erase(id);
    for (auto& [name, target] : targets_) take(target.acceptors);
  }
  for (const std::string& id : ended) publish("comm_close", {{"comm_id", id}, {"data", Json::object()}});
  for (Answer& each : gone) each(failed(ErrorKind::unknown, "comm: cancelled"));
}

void Comms::on_message(const Request& request) {
  const std::string type = request.type(), id = request.content().value("comm_id", std::string());
  if (id.empty() || id.size() > 256) return;
  const Json sent = request.content().value("data", Json::object());
  std::string data = sent.dump(-1, ' ', false, Json::error_handler_t::replace);
  std::optional<Json> widget_reply;
  std::vector<Told> told;
  bool refuse = false;
  {
    const std::lock_guard lock(mutex_);
    const auto found = comms_.find(id);
    if (type == "comm_open") {
      const std::string name = request.content().value("target_name", std::string());
      const auto target = targets_.find(name);
      // Nobody accepts there, or there are too many: it is closed, as the protocol has it.
      if (found != comms_.end() || target == targets_.end() || comms_.size() >= comms_max || data.size() > waiting_bytes_max) {
        refuse = found == comms_.end();
      } else {
        Comm& comm = comms_[id];
        comm.target = name;
        if (!target->second.acceptors.empty()) {
          Waiting first = std::move(target->second.acceptors.front());
          target->second.acceptors.pop_front();
          data = comm.deliver({std::move(data), request.header()}, first.fibril);
          told.push_back({std::move(first.answer), Datum::of_items({Datum::of_text(std::string_view(id)), Datum::of_text(std::string_view(data))})});
        } else {
          comm.bytes = data.size();
          comm.messages.push_back({std::move(data), request.header()});
          target->second.opened.push_back(id);
        }
      }
    } else if (found != comms_.end() && !found->second.is_closed) {
      Comm& comm = found->second;
      if (comm.widget && type == "comm_msg") {
        comm.widget->observe(sent);
        widget_reply = comm.widget->reply_to(sent);
      }
      if (type == "comm_close") {
        comm.is_closed = true;
        for (Waiting& each : comm.receivers) told.push_back({std::move(each.answer), failed(ErrorKind::ended, "comm.receive: the front end has closed the comm")});
        comm.receivers.clear();
      } else if (!comm.receivers.empty()) {
        Waiting first = std::move(comm.receivers.front());
        comm.receivers.pop_front();
        data = comm.deliver({std::move(data), request.header()}, first.fibril);
        told.push_back({std::move(first.answer), Datum::of_text(std::string_view(data))});
      } else if (comm.bytes + data.size() <= waiting_bytes_max) {
        comm.bytes += data.size();
        comm.messages.push_back({std::move(data), comm.messages.size() < waiting_headers_max ? request.header() : Json()});
      } else {                                   // nobody receives, and the front end goes on
        comm.is_closed = refuse = true;
      }
    }
  }
  if (widget_reply) {
    publish("comm_msg", {{"comm_id", id}, {"data", std::move(*widget_reply)}}, request.header());
    publisher_.repeat_widget_outputs();
  }
  if (refuse) publish("comm_close", {{"comm_id", id}, {"data", Json::object()}}, request.header());
  for (Told& each : told) each.answer(std::move(each.reply));
}

Json Comms::info(const Json& content) const {
  const std::string wanted = content.value("target_name", std::string());
  const std::lock_guard lock(mutex_);
  Json all = Json::object();
  for (const auto& [id, comm] : comms_)
    if (!comm.is_closed && (wanted.empty() || comm.target == wanted)) all[id] = {{"target_name", comm.target}};
  return {{"status", "ok"}, {"comms", std::move(all)}};
}

}  // namespace m31::jupyter
