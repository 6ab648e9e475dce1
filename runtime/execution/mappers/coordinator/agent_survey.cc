#include "runtime/execution/mappers/coordinator/agent_survey.h"

#include <map>

#include "kernel/data/codec.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/execution/mappers/coordinator/agent_report.h"
#include "runtime/execution/mappers/map_request.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::seconds survey_time_max{3};
constexpr std::size_t ready_bytes_max = 64;

// Its timer keeps it alive.
class AgentSurvey : public std::enable_shared_from_this<AgentSurvey> {
 public:
  AgentSurvey(IoThread& io, Constellation& constellation, std::shared_ptr<FlowSharing> sharing,
              const SurveyOptions& options, std::function<void(std::string)> done)
      : io_(io),
        constellation_(constellation),
        sharing_(std::move(sharing)),
        options_(options),
        done_(std::move(done)) {}

  void start() {
    agents_ = constellation_.working(sharing_->slice());
    for (const Constellation::Working& agent : agents_) reports_.push_back({agent.name, Kind::is_silent, agent.cores});
    timer_ = io_.loop().add_timer(deadline_after(survey_time_max), [self = shared_from_this()] { self->finish(); });
    sharing_->take_sample([self = shared_from_this()] { self->ask_all(); });
  }

 private:
  using Kind = AgentReport::Kind;

  void ask_all() {
    if (!done_) return;
    raise_descriptor_limit(8 * agents_.size());
    for (std::size_t i = 0; i < agents_.size(); ++i) {
      const StartMapper request = sharing_->request_for(agents_[i]);
      if (agents_[i].is_on_this_machine && !options_.uses_this_machine)
        reports_[i].kind = Kind::shares_cores;
      else if (sharing_->needs_logins() && !agents_[i].gives_login)
        reports_[i].kind = Kind::runs_no_program;
      else if (!request.sample)
        reports_[i].kind = agents_[i].gives_login ? Kind::is_not_told : Kind::gives_no_login;
      else
        ask(i, request);
    }
    if (streams_.empty()) finish();
  }

  void ask(std::size_t agent, const StartMapper& request) {
    TunnelEnd end = constellation_.open(agents_[agent].worker, Service::map, codec::encode(MapRequest()));
    if (!end.socket.is_open()) return;
    FrameStream::Handlers handlers{
        [this, agent](std::string_view frame) { note(agent, codec::decode<FromMapper>(frame)); },
        [this, agent](const std::string&) { note(agent, std::nullopt); }};
    streams_.try_emplace(agent, io_.loop(), std::move(end.socket), Fd(), ready_bytes_max, std::move(handlers))
        .first->second.send(codec::encode(request));
  }

  void note(std::size_t agent, const std::optional<FromMapper>& message) {
    if (const auto* const answer = message ? std::get_if<MapperReady>(&*message) : nullptr)
      reports_[agent].kind = answer->shares_files ? Kind::shares : Kind::lacks_files;
    streams_.erase(agent);
    if (streams_.empty()) finish();
  }

  void finish() {
    const auto self = shared_from_this();
    io_.loop().cancel_timer(timer_);
    streams_.clear();
    const Flow& flow = sharing_->flow();
    std::exchange(
        done_, nullptr)(describe_agents(reports_, {flow.total, flow.from == Flow::From::objects, options_.cores_here}));
  }

  IoThread& io_;
  Constellation& constellation_;
  const std::shared_ptr<FlowSharing> sharing_;
  const SurveyOptions options_;
  std::function<void(std::string)> done_;
  std::vector<Constellation::Working> agents_;
  std::vector<AgentReport> reports_;
  std::map<std::size_t, FrameStream> streams_;
  EventLoop::TimerId timer_;
};

}  // namespace

void survey_agents(IoThread& io, Constellation& constellation, std::shared_ptr<FlowSharing> sharing,
                   const SurveyOptions& options, std::function<void(std::string)> done) {
  std::make_shared<AgentSurvey>(io, constellation, std::move(sharing), options, std::move(done))->start();
}

}  // namespace m31::runtime
