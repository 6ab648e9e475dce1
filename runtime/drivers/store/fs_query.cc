#include "runtime/drivers/store/fs_query.h"

#include <algorithm>

#include "kernel/data/row_query.h"
#include "kernel/data/typed_json.h"
#include "runtime/drivers/store/fs_reply.h"

namespace m31::runtime {
namespace {

using data::CellCondition;
using data::Datum;

std::unexpected<Failure> bad_query(std::string message) {
  return std::unexpected(Failure{ErrorKind::bad_data, std::move(message)});
}

// Reads one page of a space. The store tests the conditions that an index can serve, and the others are tested here.
class SpaceReader {
 public:
  SpaceReader(store::Store& store, const store::Space& space, const store::View& view)
      : store_(store), space_(space), view_(view), type_(space.record_type()) {}

  Reply read(std::string_view query_text) {
    auto query = data::RowQuery::read(data::read_query_pairs(query_text), data::columns_of_record(type_));
    if (!query) return bad_query(query.error());
    for (CellCondition& condition : query->conditions)
      if (const auto failure = add(condition)) return std::unexpected(*failure);
    std::optional<Datum> after;
    if (const std::optional<std::string>& text = query->after) {
      auto key = data::read_parameter(space_.key.type, *text, "after");
      if (!key) return bad_query(key.error());
      after = std::move(*key);
    }
    // One record more shows that there is another page.
    if (const auto failure = collect(std::move(after), query->limit + 1)) return std::unexpected(*failure);
    Datum next;
    if (rows_.size() > query->limit) {
      rows_.resize(query->limit);
      const std::string key = data::parameter_text({space_.key.type, rows_.back().items.data()});
      next = Datum::of_box(types::basic(types::TypeKind::string), Datum::of_text(std::string_view(key)));
    }
    std::vector<Datum> page;
    page.push_back(Datum::of_box(types::list_of(type_), Datum::of_items(std::move(rows_))));
    page.push_back(std::move(next));
    return Datum::of_items(std::move(page));
  }

 private:
  std::optional<Failure> add(CellCondition& condition) {
    const auto column = static_cast<std::size_t>(types::field_index(type_, condition.column));
    const types::Type* const type = type_->args[column];
    const types::TypeKind kind = types::without_none(type)->kind;
    const auto bound = data::read_parameter(type, condition.text, condition.column);
    if (!bound || condition.sign == CellCondition::Sign::ne || kind == types::TypeKind::any ||
        kind == types::TypeKind::union_ || bound->kind == data::DatumKind::none) {
      tested_here_.emplace_back(column, std::move(condition));
      return std::nullopt;
    }
    using enum store::Comparison;
    constexpr std::array by_sign{equal, less, less_equal, greater, greater_equal};
    const data::Typed value = data::unboxed({type, &*bound});
    return add_condition(indexed_, condition.column, by_sign[static_cast<std::size_t>(condition.sign)], value.type,
                         *value.value);
  }

  std::optional<Failure> collect(std::optional<Datum> after, std::size_t wanted) {
    const std::size_t batch = tested_here_.empty() ? wanted : std::max(wanted, store::page_records_max);
    for (bool has_more = true; has_more && rows_.size() < wanted;) {
      std::vector<store::Condition> conditions = indexed_.conditions;
      if (after) conditions.push_back({space_.key.name, *after, store::Comparison::greater});
      const auto records = store_.search(space_.id, conditions, batch, view_);
      if (!records) return failure_of(records.error());
      if (records->type != type_) return Failure{ErrorKind::conflict, "the space " + space_.name + " was altered"};
      has_more = records->count == batch;
      std::vector<Datum> found = records->decoded();
      if (has_more) after = found.back().items[0];
      for (Datum& record : found) {
        const auto holds = [&](auto& test) {
          return test.second.holds({type_->args[test.first], &record.items[test.first]});
        };
        if (std::ranges::all_of(tested_here_, holds)) rows_.push_back(std::move(record));
      }
    }
    return std::nullopt;
  }

  store::Store& store_;
  const store::Space& space_;
  const store::View& view_;
  const types::Type* const type_;
  Query indexed_{&space_};
  std::vector<std::pair<std::size_t, CellCondition>> tested_here_;  // by column
  std::vector<Datum> rows_;
};

}  // namespace

Reply named_read(store::Store& store, const std::vector<store::Space>& spaces, const Call& call) {
  const auto space = find_space(spaces, call.args[0].text.view());
  if (!space) return std::unexpected(space.error());
  const std::string_view text = call.args[1].text.view();
  if (call.operation == "fs.query") return SpaceReader(store, **space, call.view).read(text);
  const auto key = data::read_parameter((*space)->key.type, text, (*space)->key.name);
  if (!key) return bad_query(key.error());
  auto record = store.get((*space)->id, *key, call.view);
  if (!record) return std::unexpected(failure_of(record.error()));
  return RecordReplies(store, **space, call).record(std::move(*record));
}

}  // namespace m31::runtime
