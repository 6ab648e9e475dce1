#include "runtime/drivers/publish/exchange.h"

#include "kernel/base/strings.h"
#include "runtime/drivers/publish/pages.h"

namespace m31::runtime::publish {
namespace {

std::string query_of_next_page(const Request& request, const std::string& after) {
  data::QueryPairs pairs = data::read_query_pairs(request.query);
  std::erase_if(pairs, [](const data::QueryPair& pair) { return pair.name == "after"; });
  if (!request.token.empty()) pairs.insert(pairs.begin(), {"token", request.token});
  pairs.push_back({"after", after});
  return data::query_text(pairs);
}

Header attachment_header(const Request& request, std::string_view suffix) {
  const std::string path = percent_decoded(request.path);
  return {"Content-Disposition", "attachment; filename*=UTF-8''" +
                                     data::percent_encoded(path.substr(path.rfind('/') + 1, 200)).append(suffix)};
}

}  // namespace

Response response_with(const Asked& asked, data::Typed value, const std::optional<std::string>& next) {
  const Request& request = asked.request;
  value = data::unboxed(value);
  if (asked.is_file && value.type->kind == types::TypeKind::bytes)
    return {request.id,
            200,
            {{"Content-Type", "application/octet-stream"}, attachment_header(request, "")},
            std::string(value.value->text.view())};
  const data::TextFormat format = asked.wanted_format().value_or(data::TextFormat::json);
  const bool is_download = format == data::TextFormat::csv && asked.is_of_browser();
  Written text = value_text(value, format);
  if (!text) return problem(request.id, 406, "WrongFormat", text.error() + "; try fmt=m31");
  const std::string query = next ? query_of_next_page(request, *next) : "";
  Response response =
      format == data::TextFormat::html
          ? value_page(request, *text, query)
          : Response{request.id, 200, {{"Content-Type", std::string(content_type_of(format))}}, std::move(*text)};
  if (is_download) response.headers.push_back(attachment_header(request, ".csv"));
  if (next) response.headers.push_back({"Link", "<?" + query + ">; rel=\"next\""});
  return response;
}

Response response_with_rows(const Asked& asked, data::Typed value) {
  const auto selected = data::select_rows(value, data::read_query_pairs(asked.request.query));
  if (!selected) return problem(asked.request.id, 400, "BadData", selected.error());
  const std::optional<data::RowPage>& page = *selected;
  return page ? response_with(asked, {data::unboxed(value).type, &page->rows}, page->next)
              : response_with(asked, value, {});
}

}  // namespace m31::runtime::publish
