#include "runtime/execution/mappers/agent/split_server.h"

#include <poll.h>
#include <sys/prctl.h>

#include <chrono>
#include <semaphore>

#include "kernel/base/memory.h"
#include "kernel/data/codec.h"
#include "kernel/words/flows/agent_side_mapper.h"
#include "kernel/words/flows/split_codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/beside.h"
#include "runtime/cluster/offload/code_cache.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/json_loader.h"
#include "runtime/drivers/sh/mapped_program.h"
#include "runtime/execution/mappers/agent/shared_texts.h"
#include "runtime/execution/mappers/split_messages.h"
#include "runtime/shared_store/client/held_files.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t look_for_stop_every_ns = 1'000'000;
constexpr std::chrono::milliseconds longest_wait_for_text{10};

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

// The plugin has to be loaded while files can still be opened.
void load_json_plugin() {
  if (data::JsonParser* const parser = make_json_parser(data::json_plugin_version)) parser->destroy();
}

class SplitServer {
 public:
  // `texts` is null in a confined process, and `held` in any but that of a holder.
  SplitServer(int socket, SharedTexts* texts, replication::HeldFiles* held = nullptr, std::string name = {})
      : socket_(socket), texts_(texts), held_(held), name_(std::move(name)) {}

  // The shell takes the end of this process for any kind of failure, and has the split read elsewhere.
  [[noreturn]] void serve() {
    keep_memory_reserve();
    try {
      start(await<StartMapper>());
      while (!mapper_->is_broken() && !(held_ && held_->has_lost_store()))
        if (ToMapper message = await<ToMapper>(); auto* const order = std::get_if<ReadSplit>(&message))
          write_frame(socket_, codec::encode(read(std::move(*order))));
    } catch (const std::bad_alloc&) {
      leave(1);
    }
    leave(0);
  }

 private:
  [[noreturn]] void leave(int status) {
    programs_.reset();
    sent_files_.reset();
    ::_exit(status);
  }

  std::shared_ptr<words::BlockProgram> make_program(std::string_view encoded) {
    if (!texts_) return nullptr;
    programs_ = make_sh_driver(texts_->io(), beside_executable("m31-jail"));
    return MappedProgram::unpack(encoded, *programs_, name_, sent_files_);
  }

  template <class Message>
  Message await() {
    const auto frame = await_frame(socket_, reader_);
    auto message = frame ? codec::decode<Message>(*frame) : std::nullopt;
    if (!message) leave(0);
    if (reader_.empty()) reader_.drop_used();
    return std::move(*message);
  }

  // The shell only stops a block by closing the tunnel.
  [[noreturn]] void serve_blocks(const std::shared_ptr<words::BlockProgram>& program) {
    if (!program) leave(1);
    write_frame(socket_, codec::encode(MapperReady()));
    for (;;)
      if (const ToMapper message = await<ToMapper>(); const auto* const order = std::get_if<ReadSplit>(&message))
        program->start(program->new_group(), data::Text(order->split),
                       [this](const words::BlockProgram::Result& result) {
                         write_frame(socket_, codec::encode(SplitAnswer{result.encode()}));
                       });
  }

  void start(const StartMapper& request) {
    if (const auto job = codec::decode<words::SentJob>(request.job); job && job->identity.empty())
      serve_blocks(make_program(job->program));
    for (const std::string& cell : request.cells) code_.add(cell);
    mapper_ = words::AgentSideMapper::make(request.job, CodeCache::find_in, &code_, make_json_parser,
                                           std::bind_front(&SplitServer::make_program, this));
    if (!mapper_ && !request.job.empty()) leave(1);
    const bool shares_files =
        held_ || (texts_ && request.sample && texts_->has_sample(*request.sample, request.sample_hash));
    write_frame(socket_, codec::encode(MapperReady{shares_files}));
    if (!mapper_) leave(0);
  }

  SplitAnswer read(ReadSplit order) {
    words::Counted<vm::ChunkSource> files;
    if (order.sent) files.reset(make_range_source(std::move(*order.sent)));
    if (texts_ && !order.addresses.empty()) files = texts_->open(order.addresses);
    if (held_ && !order.stored.empty()) files = open_held_texts(*held_, std::move(order.stored));
    if (!mapper_->begin(order.split, std::move(files), [this] { has_text_.release(); })) return {};
    using Progress = words::Mapper::Progress;
    for (Progress progress = mapper_->run(); progress != Progress::finished; progress = mapper_->run()) {
      if (progress == Progress::waiting) has_text_.try_acquire_for(longest_wait_for_text);
      if (is_told_to_stop()) mapper_->cancel();
    }
    return {mapper_->take_outcome()};
  }

  // While a split is being read, the shell sends nothing but StopSplit.
  bool is_told_to_stop() {
    const std::uint64_t now_ns = monotonic_ns();
    if (now_ns < looked_ns_ + look_for_stop_every_ns) return false;
    looked_ns_ = now_ns;
    pollfd readable{.fd = socket_, .events = POLLIN};
    if (const timespec at_once{}; reader_.empty() && ::ppoll(&readable, 1, &at_once, nullptr) <= 0) return false;
    return std::holds_alternative<StopSplit>(await<ToMapper>());
  }

  const int socket_;
  SharedTexts* const texts_;
  replication::HeldFiles* const held_;
  const std::string name_;
  std::unique_ptr<Driver> programs_;
  std::unique_ptr<PrivateFolder> sent_files_;
  FrameReader reader_{split_message_bytes_max};
  CodeCache code_;
  std::unique_ptr<words::AgentSideMapper> mapper_;
  std::counting_semaphore<> has_text_{0};
  std::uint64_t looked_ns_ = 0;
};

}  // namespace

void confined_mapper_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-blocks");
  load_json_plugin();
  SplitServer(confine_as_turn_process(parent_pid, memory_bytes_max), nullptr).serve();
}

void holding_mapper_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-stored");
  load_json_plugin();
  replication::HeldFiles held{Fd(lender_fd)};
  SplitServer(confine_as_turn_process(parent_pid, memory_bytes_max, lender_fd), nullptr, &held).serve();
}

void serve_splits_with_files(int socket, const std::string& agent_name, bool has_lender) {
  ::prctl(PR_SET_NAME, has_lender ? "m31d-stored" : "m31d-splits");
  SharedTexts texts;
  replication::HeldFiles held{Fd(has_lender ? lender_fd : -1)};
  SplitServer(socket, &texts, has_lender ? &held : nullptr, agent_name).serve();
}

}  // namespace m31::runtime
