#include "runtime/execution/mappers/agent/split_server.h"

#include <poll.h>
#include <sys/prctl.h>

#include <chrono>
#include <semaphore>

#include "kernel/base/memory.h"
#include "kernel/data/codec.h"
#include "kernel/dataflow/splits/agent_side_mapper.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/formats/segments/segment_reader.h"
#include "kernel/shipping/received_code.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/beside.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/json_loader.h"
#include "runtime/drivers/parquet/parquet_batches.h"
#include "runtime/drivers/sh/mapped_program.h"
#include "runtime/execution/depots/depot_messages.h"
#include "runtime/execution/mappers/agent/relayed_files.h"
#include "runtime/execution/mappers/agent/shared_texts.h"
#include "runtime/execution/mappers/agent/split_inputs.h"
#include "runtime/execution/mappers/split_messages.h"
#include "runtime/shared_store/client/held_files.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t look_for_stop_every_ns = 1'000'000;
constexpr std::chrono::milliseconds longest_wait_for_text{10}, longest_wait_for_range{2};

words::Counted<vm::ChunkSource> open_held_texts(replication::HeldFiles& held, std::vector<StoredText> texts) {
  auto flow = std::make_shared<Flow>();
  flow->from = Flow::From::stored;
  flow->paths.resize(texts.size());
  for (const StoredText& text : texts) flow->sizes.push_back(text.size_bytes);
  auto read = [&held, texts = std::move(texts)](std::size_t text, std::uint64_t at, std::span<char> to) {
    return held.read(texts[text].upload, at, to);
  };
  auto producer =
      make_stored_producer(nullptr, std::make_shared<StoredTexts>(StoredTexts{flow->sizes, std::move(read)}), 0);
  return words::Counted<vm::ChunkSource>(make_source(std::move(producer), std::move(flow), nullptr));
}

// Whichever range of its inputs is opened, it gives the rows that the shell has asked for.
class RequestedRows final : public SplitInputs {
 public:
  RequestedRows(words::Counted<vm::ChunkSource> files, RowRequest request, std::shared_ptr<RangeCache> cache)
      : SplitInputs(std::vector<std::uint64_t>(files->inputs().count())),
        files_(std::move(files)),
        request_(std::move(request)),
        cache_(std::move(cache)) {}

 private:
  ChunkSource* open(const vm::TextRange&, const std::function<void()>& wake) const override {
    return new ParquetBatches(request_, {words::retained(*files_), cache_, wake});
  }

  const words::Counted<vm::ChunkSource> files_;
  const RowRequest request_;
  const std::shared_ptr<RangeCache> cache_;
};

class SplitServer {
 public:
  // `texts` is null in a confined process, and `held` in any but that of a holder.
  SplitServer(int socket, SharedTexts* texts, replication::HeldFiles* held, std::string name = {})
      : socket_(socket), texts_(texts), held_(held), name_(std::move(name)) {}

  // The shell takes the end of this process for any kind of failure, and has the split read elsewhere.
  [[noreturn]] void serve() {
    keep_memory_reserve();
    try {
      start(await<StartMapper>());
      while (!mapper_->is_broken() && !(held_ && held_->has_lost_store()))
        if (ToMapper message = await<ToMapper>(); auto* const order = std::get_if<ReadSplit>(&message))
          send(read(std::move(*order)));
    } catch (const std::bad_alloc&) {
      leave(1);
    }
    leave(0);
  }

 private:
  using Request = depot::InletRequest::Kind;

  [[noreturn]] void leave(int status) {
    programs_.reset();
    sent_files_.reset();
    ::_exit(status);
  }

  std::shared_ptr<dataflow::BlockProgram> make_program(std::string_view encoded) {
    if (!texts_) return nullptr;
    programs_ = make_sh_driver(texts_->io(), beside_executable("m31-jail"));
    return MappedProgram::unpack(encoded, *programs_, name_, sent_files_);
  }

  void send(const FromMapper& message) const { write_frame(socket_, codec::encode(message)); }

  template <class Message>
  Message await() {
    const auto frame = await_frame(socket_, reader_);
    auto message = frame ? codec::decode<Message>(*frame) : std::nullopt;
    if (!message) leave(0);
    if (reader_.empty()) reader_.drop_used();
    return std::move(*message);
  }

  // The shell only stops a block by closing the tunnel.
  [[noreturn]] void serve_blocks(const std::shared_ptr<dataflow::BlockProgram>& program) {
    if (!program) leave(1);
    send(MapperReady());
    for (;;)
      if (const ToMapper message = await<ToMapper>(); const auto* const order = std::get_if<ReadSplit>(&message))
        program->start(program->new_group(), data::Text(order->split),
                       [this](const dataflow::BlockProgram::Result& result) { send(SplitAnswer{result.encode()}); });
  }

  void start(const StartMapper& request) {
    const auto job = codec::decode<dataflow::SentJob>(request.job);
    if (job && job->identity.empty()) serve_blocks(make_program(job->program));
    code_.add(request.code);
    mapper_ = dataflow::AgentSideMapper::make(request.job, shipping::ReceivedCode::find_in, &code_, make_json_parser,
                                              std::bind_front(&SplitServer::make_program, this));
    if (!mapper_ && !request.job.empty()) leave(1);
    if (texts_) texts_->set_terms(request.terms);
    const bool shares_files =
        held_ || (texts_ && request.sample && texts_->has_sample(*request.sample, request.sample_hash));
    if (request.reads_parquet) cache_ = std::make_shared<RangeCache>();
    send(MapperReady{shares_files});
    if (!mapper_) leave(0);
    mapper_->look_up_with([this](std::size_t table, const std::string& lookup, const auto& answered) {
      answered(ask_depot(1 + table, {Request::lookup, lookup}));
    });
  }

  // If the depot has ended, only a new process gets a connection to the next one.
  std::string ask_depot(std::size_t inlet, depot::InletRequest request) {
    const int socket = depot::inlet_fd + static_cast<int>(inlet);
    FrameReader reader(depot::message_bytes_max);
    const auto answer = write_frame(socket, codec::encode(request)) ? await_frame(socket, reader) : std::nullopt;
    if (!answer) leave(1);
    return std::string(*answer);
  }

  std::optional<dataflow::Receipt> deposit(std::string_view parcel) {
    return codec::decode<std::optional<dataflow::Receipt>>(ask_depot(0, {Request::parcel, parcel}))
        .value_or(std::nullopt);
  }

  // The table that a flow reads is the first of its distant tables. The request has a lookup for each segment.
  vm::ChunkSource* segments_of(std::string_view request) {
    const auto lookups = codec::decode<std::vector<std::string>>(request).value_or(std::vector<std::string>());
    const auto fetch = [this, lookups](std::size_t segment) {
      std::string bytes = ask_depot(1, {Request::lookup, lookups[segment]});
      if (bytes.empty()) throw vm::RowsLost("a segment is lost");
      return bytes;
    };
    return new formats::SegmentReader(fetch, 0, lookups.size());
  }

  vm::ChunkSource* rows_of(words::Counted<vm::ChunkSource> files, std::string_view encoded) {
    auto request = codec::decode<RowRequest>(encoded);
    const auto is_known = [&](const FileOrder& file) {
      return file.text < files->inputs().count() && (!file.schema || *file.schema < request->schemas.size());
    };
    if (!request || !std::ranges::all_of(request->files, is_known)) leave(1);
    return new RequestedRows(std::move(files), std::move(*request), cache_);
  }

  SplitAnswer read(ReadSplit order) {
    mapper_->deposit_with(order.has_depot ? std::bind_front(&SplitServer::deposit, this) : dataflow::DepositParcel());
    words::Counted<vm::ChunkSource> files;
    if (order.sent) files.reset(make_range_source(std::move(*order.sent)));
    if (texts_ && !order.addresses.empty()) files = texts_->open(order.addresses);
    if (cache_)
      files.reset(rows_of(files ? std::move(files) : relayed_.open(order), order.row_request));
    else if (!order.row_request.empty())
      files.reset(segments_of(order.row_request));
    else if (held_ && !order.stored.empty())
      files = open_held_texts(*held_, std::move(order.stored));
    if (!mapper_->begin(order.split, std::move(files), [this] { has_text_.release(); })) return {};
    using Progress = dataflow::Mapper::Progress;
    for (Progress progress = mapper_->run(); progress != Progress::finished; progress = mapper_->run()) {
      if (progress == Progress::waiting) await_input();
      if (monotonic_ns() >= looked_ns_ + look_for_stop_every_ns) hear_shell({});
    }
    return {mapper_->take_outcome()};
  }

  void await_input() {
    if (relayed_.is_waiting()) return hear_shell(longest_wait_for_range);
    has_text_.try_acquire_for(longest_wait_for_text);
  }

  // While a split is being read, the shell sends no other one.
  void hear_shell(std::chrono::milliseconds longest_wait) {
    looked_ns_ = monotonic_ns();
    if (reader_.empty() && !await_descriptor(socket_, POLLIN, longest_wait)) return;
    const ToMapper message = await<ToMapper>();
    if (const auto* const fetched = std::get_if<FetchedBytes>(&message)) relayed_.take(*fetched);
    if (std::holds_alternative<StopSplit>(message)) mapper_->cancel();
  }

  const int socket_;
  SharedTexts* const texts_;
  replication::HeldFiles* const held_;
  const std::string name_;
  RelayedFiles relayed_{socket_, held_, [this](std::string_view range) {
                          return ask_depot(0, {Request::stored_range, range});
                        }};
  std::shared_ptr<RangeCache> cache_;  // It is null unless the flow reads Parquet files.
  std::unique_ptr<Driver> programs_;
  std::unique_ptr<PrivateFolder> sent_files_;
  FrameReader reader_{split_message_bytes_max};
  shipping::ReceivedCode code_;
  std::unique_ptr<dataflow::AgentSideMapper> mapper_;
  std::counting_semaphore<> has_text_{0};
  std::uint64_t looked_ns_ = 0;
};

}  // namespace

void confined_mapper_main(int parent_pid, std::size_t memory_bytes_max, bool has_lender) {
  const int lender = has_lender ? lender_fd : -1;
  ::prctl(PR_SET_NAME, lender >= 0 ? "m31d-stored" : "m31d-blocks");
  load_json_plugin();
  replication::HeldFiles held{Fd(lender)};
  const int socket = confine_as_turn_process(parent_pid, memory_bytes_max, lender);
  SplitServer(socket, nullptr, lender >= 0 ? &held : nullptr).serve();
}

void serve_splits_with_files(int socket, const std::string& agent_name, bool has_lender) {
  ::prctl(PR_SET_NAME, has_lender ? "m31d-stored" : "m31d-splits");
  SharedTexts texts;
  replication::HeldFiles held{Fd(has_lender ? lender_fd : -1)};
  SplitServer(socket, &texts, has_lender ? &held : nullptr, agent_name).serve();
}

}  // namespace m31::runtime
