#include "runtime/cluster/constellation/announcer.h"

#include <ranges>
#include <utility>

#include "kernel/data/codec.h"

namespace m31::runtime {

namespace {
// Releases up to 15f4807 refuse a longer list, but they merge any number of them.
constexpr std::size_t lines_for_other_builds_max = 1000;
}  // namespace

struct Announcer::News {
  enum class Kind : std::uint8_t {
    no_list,
    first,
    changes,
    whole,
    same_as_yours,  // This takes the place of `whole` if the other side has just told the same list.
    last = same_as_yours
  } kind = Kind::no_list;
  Membership::Digest digest;
  bool asks_for_list = false;
  auto fields() { return std::tie(kind, digest, asks_for_list); }
};

struct Announcer::Notice {
  Announcement said;
  News news;
  std::optional<Summons> summons;
  auto fields() { return std::tie(said, news, summons); }
};

std::uint64_t Summons::mark_of(const Key& key) {
  std::uint64_t mark = 0;
  for (const std::uint8_t byte : key | std::views::take(sizeof mark)) mark = mark << 8 | byte;
  return mark;
}

std::vector<std::string> Announcer::say(Announcement about_self, const SharedList& own,
                                        std::optional<Summons> summons) {
  owes_answer_ = false;
  if (own && *told_ == *own) told_ = own;
  if (!sends_changes_) return say_whole(std::move(about_self), own);
  Notice notice{std::move(about_self), {}, std::move(summons)};
  News& news = notice.news;
  const bool is_asked = std::exchange(is_asked_, false);
  if (own) {
    using enum News::Kind;
    news.kind = is_asked ? (told_ == own && gap_ == Gap::none ? same_as_yours : whole) : sent_ ? changes : first;
    news.digest = own->digest();
    news.asks_for_list = gap_ == Gap::noticed;
    if (news.kind == whole) notice.said.members = own->text();
    if (news.kind == changes) notice.said.members = own->changes_since(*sent_);
  }
  if (gap_ == Gap::noticed) gap_ = own ? Gap::reported : Gap::none;
  sent_ = own;
  return {codec::encode(notice)};
}

std::vector<std::string> Announcer::say_whole(Announcement about_self, const SharedList& own) const {
  if (!own || own->all().empty() || (has_dialled_ && told_ == own)) return {codec::encode(about_self)};
  std::vector<std::string> notices;
  for (std::size_t count = 0; const Member& member : own->all() | std::views::values) {
    about_self.members += member.line();
    ++count;
    if (count % lines_for_other_builds_max != 0 && count != own->all().size()) continue;
    notices.push_back(codec::encode(about_self));
    about_self.members.clear();
  }
  return notices;
}

std::optional<Announcement> Announcer::hear(std::string_view bytes, const SharedList& own) {
  std::optional<Notice> notice = codec::decode<Notice>(bytes);
  std::optional<Announcement> said = notice ? std::move(notice->said) : codec::decode<Announcement>(bytes);
  std::optional<Membership> lines = said ? Membership::parse(said->members) : std::nullopt;
  if (!lines) return std::nullopt;
  sends_changes_ = notice.has_value() && (has_dialled_ || sends_changes_);
  if (notice && sends_changes_) {
    heard_summons_ = std::move(notice->summons);
    if (heard_summons_ && (heard_summons_->members.size() > member_lines_max || !parse_key(heard_summons_->by)))
      return std::nullopt;
    return take(notice->news, std::move(*lines), own) ? said : std::nullopt;
  }
  // NOLINTNEXTLINE(performance-move-const-arg): make_shared forwards it to the move constructor
  if (!lines->all().empty()) told_ = *lines == *own ? own : std::make_shared<const Membership>(std::move(*lines));
  owes_answer_ = has_dialled_;
  is_asked_ = false;
  gap_ = Gap::none;
  return said;
}

bool Announcer::take(const News& news, Membership lines, const SharedList& own) {
  using enum News::Kind;
  if (news.kind != changes) gap_ = Gap::none;
  if (has_dialled_ && (news.kind == first || news.kind == no_list)) {
    sent_.reset();  // The listener may have been restarted.
    owes_answer_ = true;
    is_asked_ = false;
  }
  is_asked_ |= news.asks_for_list;
  if (news.kind == no_list) return true;
  for (const SharedList& known : {own, sent_}) {
    if (!known || known->digest() != news.digest) continue;
    told_ = known;
    if (gap_ == Gap::noticed) gap_ = Gap::none;
    return true;
  }
  Membership told = news.kind == whole ? Membership() : *told_;
  if (!told.overwrite(std::move(lines))) return false;
  const bool is_exact = told.digest() == news.digest;
  if (!is_exact && news.kind == whole) return false;
  if (!is_exact && gap_ == Gap::none) gap_ = Gap::noticed;
  told_ = std::make_shared<const Membership>(std::move(told));
  return true;
}

}  // namespace m31::runtime
