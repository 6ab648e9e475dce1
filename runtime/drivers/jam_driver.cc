// The driver `jam`: packed data, unpacked by the parse helper, which also serves documents, workbooks, sql and host.sql.
#include <algorithm>
#include <filesystem>

#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/lineage/reads.h"
#include "runtime/drivers/parse_client.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

ParseClient::Done answer_with_payload(Answer answer) {
  return [answer = std::move(answer)](std::expected<data::Text, Failure> payload) {
    answer(payload ? Reply(data::Datum::of_text(std::move(*payload))) : std::unexpected(payload.error()));
  };
}

// The two arguments of these operations are the base and the body of the request, and their result is its payload.
constexpr std::pair<std::string_view, ParseTask> direct_parse_tasks[] = {
    {"jam.document", ParseTask::document}, {"jam.member", ParseTask::member}, {"jam.members", ParseTask::members}};

class JamDriver final : public Driver {
 public:
  JamDriver(IoThread& io, std::shared_ptr<ParseClient> parsers) : io_(io), parsers_(std::move(parsers)) {}
  ~JamDriver() override { io_.stop(); }

  std::string_view name() const override { return "jam"; }

  void call(Call call, Answer answer) override {
    if (!io_.post([this, call = std::move(call), answer]() mutable { start(std::move(call), std::move(answer)); }))
      answer(std::unexpected(node_is_stopping()));
  }

  void cancel(std::uint64_t fibril) override {
    io_.post([this, fibril] {
      for (ParseClient* each : {parsers_.get(), queries_.get(), with_files_.get()}) each->cancel(fibril);
    });
  }

 private:
  void start_table_task(const Call& call, Answer answer) {
    const ParseTask task = call.operation == "jam.xlsx" ? ParseTask::read_xlsx : call.operation == "jam.toXlsx" ? ParseTask::write_xlsx : ParseTask::sql;
    const bool is_of_file = call.operation == "host.sql";
    if (call.note_read) call.note_read(lineage::read_of_local_file(call.args[0].text.view()));
    std::error_code ignored;
    // The helper may have started in another folder; and SQLite takes no absolute path for a URI.
    std::string path = is_of_file ? std::filesystem::absolute(with_home(std::string(call.args[0].text.view())), ignored).native() : "";
    // For a sandbox, the helper follows no link, so it opens the file that is checked here.
    if (is_of_file && call.sandbox && !may_use_resolved(call.sandbox.get(), path = resolved_path(path)))
      return answer(std::unexpected(Failure{ErrorKind::denied, "cannot read " + std::string(call.args[0].text.view()) + ": " + not_granted_text}));
    data::Text base = task == ParseTask::sql ? data::Text((call.sandbox ? "" : time_zone()) + "\n" + path)
                      : task == ParseTask::read_xlsx ? call.args[0].text : data::Text();
    auto done = answer_with_payload(std::move(answer));
    ParseClient& client = task == ParseTask::read_xlsx ? *parsers_ : is_of_file || task == ParseTask::write_xlsx ? *with_files_ : *queries_;
    client.submit({task, std::move(base), call.args[1].text, call.fibril, std::move(done), task != ParseTask::read_xlsx && !call.sandbox});
  }

  void start(Call call, Answer answer) {
    const auto* const direct = std::ranges::find_if(direct_parse_tasks, [&](const auto& each) { return each.first == call.operation; });
    if (direct != std::end(direct_parse_tasks) && call.args.size() == 2)
      return parsers_->submit({direct->second, call.args[0].text, call.args[1].text, call.fibril, answer_with_payload(std::move(answer))});
    if (call.args.size() == 2 && (call.operation.ends_with(".sql") || call.operation == "jam.xlsx" || call.operation == "jam.toXlsx")) return start_table_task(call, std::move(answer));
    ParseTask task = call.operation == "jam.unzip" ? ParseTask::unzip
                     : call.operation == "jam.gunzip" ? ParseTask::gunzip
                                                      : ParseTask::files;
    if ((task == ParseTask::files && call.operation != "jam.files") || call.args.size() != 1 ||
        call.args[0].kind != data::DatumKind::text)
      return answer(std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation of jam with these arguments"}));
    auto done = [task, answer = std::move(answer)](std::expected<data::Text, Failure> payload) {
      if (!payload) return answer(std::unexpected(std::move(payload.error())));
      if (task != ParseTask::files) return answer(data::Datum::of_text(std::move(*payload)));
      auto items = items_of(*payload);
      if (!items) return answer(std::unexpected(std::move(items.error())));
      if (items->size() % 2 != 0) return answer(std::unexpected(Failure{ErrorKind::bad_data, "the parser's answer is damaged"}));
      answer(data::Datum::of_pairs(std::move(*items)));
    };
    parsers_->submit({task, {}, call.args[0].text, call.fibril, std::move(done)});
  }

  IoThread& io_;
  std::shared_ptr<ParseClient> parsers_;
  // A long query holds up no page or archive.
  std::unique_ptr<ParseClient> queries_ = parsers_->another(false), with_files_ = parsers_->another(true);
};

}  // namespace

std::unique_ptr<Driver> make_jam_driver(IoThread& io, std::shared_ptr<ParseClient> parsers) {
  return std::make_unique<JamDriver>(io, std::move(parsers));
}

}  // namespace m31::runtime
