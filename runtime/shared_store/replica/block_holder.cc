#include "runtime/shared_store/replica/block_holder.h"

namespace m31::runtime::replication {
namespace {

// A client waits for as long as it hears that its request is being worked on, which on a hung disk would be for ever.
constexpr std::uint64_t disk_patience_ns = 60 * second_ns;
constexpr std::size_t shelf_page_blocks = 1 << 14;

}  // namespace

BlockShelf::Written BlockHolder::answer_when_written(Ticket ticket, GenerationId generation) {
  return [this, ticket, generation](const store::Result<void>& written) {
    keeper_.expect_block_of(generation);
    if (written) return tickets_.answer(ticket, Response::Status::done);
    if (written.error().code == store::ErrorCode::conflict)
      return tickets_.answer(ticket, Response::Status::not_taken, written.error().message);
    tickets_.fail(ticket, written.error());
  };
}

void BlockHolder::serve(Ticket ticket, Question question) {
  if (holder_of(question)->disk != shelf_.folder().id())
    return tickets_.fail(ticket, {store::ErrorCode::not_found, "the member has another disk by now"});
  deadlines_.emplace_back(host_.now_ns() + disk_patience_ns, ticket);
  if (auto* const put = std::get_if<PutBlock>(&question)) {
    shelf_.write({put->block, shelf_.lineage_in(put->generation), put->size_bytes}, put->at, std::move(put->chunks),
                 answer_when_written(ticket, put->generation));
  } else if (auto* const pull = std::get_if<PullBlock>(&question)) {
    if (pull->size_bytes == 0 || pull->size_bytes > store::block_bytes_max)
      return tickets_.fail(ticket, {store::ErrorCode::bad_record, "a block has an impossible size"});
    pulls_.pull({pull->block, shelf_.lineage_in(pull->generation), pull->size_bytes}, {std::move(pull->from)},
                answer_when_written(ticket, pull->generation));
  } else if (const auto* const read = std::get_if<ReadBlock>(&question)) {
    shelf_.read(read->block, read->chunk, read->count, [this, ticket](store::Result<std::string> chunks) {
      chunks ? tickets_.answer(ticket, Response::Status::done, std::move(*chunks))
             : tickets_.fail(ticket, chunks.error());
    });
  } else if (const auto* const check = std::get_if<CheckBlocks>(&question)) {
    tickets_.answer(ticket, Response::Status::done, codec::encode(scrubber_.check(check->id)));
  } else {
    serve_restore(ticket, question);
  }
}

void BlockHolder::serve_restore(Ticket ticket, const Question& question) {
  const auto answer = [this, ticket](const auto& value) {
    tickets_.answer(ticket, Response::Status::done, codec::encode(value));
  };
  if (const auto* const list = std::get_if<ListBlocks>(&question)) {
    ShelfPage page;
    auto at = shelf_.all().lower_bound(list->first);
    for (; at != shelf_.all().end() && page.blocks.size() < shelf_page_blocks; ++at)
      page.blocks.push_back({at->first, at->second.file.size_bytes});
    if (at != shelf_.all().end()) page.next = at->first;
    answer(page);
  } else if (const auto* const verify = std::get_if<VerifyBlock>(&question)) {
    const BlockShelf::Shelved* const shelved = shelf_.find(verify->block);
    shelved && shelved->health == BlockShelf::Health::sound && !verify->reads_again
        ? answer(true)
        : shelf_.verify(verify->block, answer);
  } else if (const auto* const drop = std::get_if<DropFormerBlock>(&question)) {
    const BlockShelf::Shelved* const shelved = shelf_.find(drop->block);
    if (shelved && shelved->file.lineage != shelf_.lineage_in(drop->present))
      shelf_.remove(drop->block, shelf_.version());
    answer(shelf_.find(drop->block) == nullptr);
  }
}

void BlockHolder::tick(const Report* leader) {
  for (; !deadlines_.empty() && deadlines_.front().first <= host_.now_ns(); deadlines_.pop_front())
    tickets_.fail(deadlines_.front().second, {store::ErrorCode::io, "the member's disk does not answer"});
  shelf_.tick();
  scrubber_.tick();
  keeper_.tick(leader);
}

}  // namespace m31::runtime::replication
