#include "runtime/drivers/publish/pages.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/data/markup.h"
#include "kernel/data/query_text.h"
#include "kernel/data/typed_json.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/publish/accept.h"

namespace m31::runtime::publish {
namespace {

using data::escaped;

constexpr std::string_view page_style = R"(
:root { color-scheme: light dark }
body { font: 15px/1.5 system-ui, sans-serif; margin: 2em auto; max-width: 64em; padding: 0 1em }
h1 { font-size: 1.4em } h2 { font: 600 1.05em ui-monospace, monospace; margin: 0 }
section { border-top: 1px solid #8884; padding: .8em 0 } section p { margin: .3em 0 }
small, .type { color: gray; font-weight: normal } label { margin-right: 1em; white-space: nowrap }
table { border-collapse: collapse } th, td { border-bottom: 1px solid #8884; padding: .2em .8em; text-align: left }
th { background: Canvas; position: sticky; top: 0 } .number { font-variant-numeric: tabular-nums; text-align: right }
.top { display: block; margin: 1em 0; overflow-x: auto; white-space: nowrap } img, svg { max-width: 100% }
.top th, .top td { padding: .2em .6em } .note { color: #c60; margin: 0 }
pre, ol { font-family: ui-monospace, monospace; overflow-wrap: anywhere; white-space: pre-wrap }
)";

constexpr std::string_view events_script = R"(
const source = new EventSource(location.href), list = document.querySelector("ol");
const say = text => document.querySelector("#state").textContent = text;
const stop = text => { source.close(); say(text); };
source.onopen = () => say("Listening.");
source.onerror = () => stop("The connection has ended.");
source.addEventListener("end", () => stop("The stream has ended."));
source.addEventListener("failure", event => stop(JSON.parse(event.data).detail));
source.onmessage = event => {
  list.appendChild(document.createElement("li")).textContent = event.data;
  if (list.children.length > 1000) { list.firstChild.remove(); list.start += 1; }
};
)";

// Links are relative, so that they stay below the prefix at which a proxy serves the pages. `path` begins with a slash.
std::string link_target(std::string_view path, const Request& request) {
  std::string root = ".";
  for (auto depth = std::ranges::count(request.path, '/'); depth > 1; --depth) root += "/..";
  return escaped(
      fmt::format("{}{}{}", root, path, request.token.empty() ? "" : "?token=" + data::percent_encoded(request.token)));
}

Response whole_page(const Request& request, std::string_view content, std::string_view script = "") {
  const std::string nonce = fmt::format("{:016x}{:016x}", random_word(), random_word());
  const bool is_index = request.path == "/";
  std::string text = fmt::format(
      "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" "
      "content=\"width=device-width\">\n"
      "<title>{0}</title><link rel=\"icon\" href=\"data:,\"><style>{1}</style>\n<h1>{0}</h1>\n{2}{3}",
      is_index ? "Published with M31" : escaped(percent_decoded(request.path)), page_style, content,
      is_index ? "" : fmt::format("<p><a href=\"{}\">All routes</a></p>\n", link_target("/", request)));
  if (!script.empty()) text += fmt::format("<script nonce=\"{}\">{}</script>\n", nonce, script);
  const std::string policy = fmt::format(
      "default-src 'none'; style-src 'unsafe-inline'; img-src data:; connect-src 'self'; form-action 'self'; "
      "base-uri 'none'; frame-ancestors 'none'{}",
      script.empty() ? "" : "; script-src 'nonce-" + nonce + "'");
  return {request.id,
          200,
          {{"Content-Type", "text/html; charset=utf-8"},
           {"Referrer-Policy", "same-origin"},  // With no-referrer, a form would send no origin.
           {"Content-Security-Policy", policy}},
          std::move(text)};
}

std::string call_form(const Route& route, const Request& request) {
  std::string fields;
  for (const Parameter& parameter : route.parameters) {
    const auto fallback = parameter.constant_fallback();
    fields +=
        fmt::format(R"(<label>{0} <span class="type">{1}</span> <input name="{0}" size="12" value="{2}"></label> )",
                    escaped(parameter.name), escaped(types::show(parameter.type)),
                    fallback && fallback->kind != data::DatumKind::none
                        ? escaped(data::parameter_text({parameter.type, &*fallback}))
                        : "");
  }
  if (route.may_need_post && route.kind == Route::Kind::function)
    return fmt::format(R"(<form action="{}" method="post">{}<button>Call</button></form>)",
                       link_target("/" + data::percent_encoded(route.name), request), fields);
  // The server takes the first `token` as its own, so a parameter of that name still arrives.
  return fmt::format(
      R"(<form action="./{}">{}{}<button>Call</button></form>)", data::percent_encoded(route.name),
      request.token.empty() ? "" : R"(<input type="hidden" name="token" value=")" + escaped(request.token) + "\">",
      fields);
}

std::string route_section(const Route& route, const Request& request) {
  constexpr std::array<std::string_view, 7> what_by_kind{
      "",          "GET or POST, returns ", "GET or POST, a stream of ", "events of ",
      "POST one ", "the store, read-only",  "what the session is doing"};
  const bool has_type = route.kind < Route::Kind::store;
  std::string body = route.doc.empty() ? "" : "<p>" + escaped(route.doc) + "</p>";
  if (route.kind == Route::Kind::function || route.kind == Route::Kind::stream) body += call_form(route, request);
  for (const std::string& path : route.links)
    body += fmt::format("<p><a href=\"{}\">{}</a></p>", link_target(path, request), escaped(percent_decoded(path)));
  const bool is_link = route.kind == Route::Kind::value || route.kind == Route::Kind::events;
  const std::string name = (route.kind == Route::Kind::session ? "" : "/") + escaped(route.name);
  return fmt::format(
      "<section><h2>{} <small>{}{}</small></h2>{}</section>\n",
      is_link
          ? fmt::format("<a href=\"{}\">{}</a>", link_target("/" + data::percent_encoded(route.name), request), name)
          : name,
      what_by_kind[static_cast<std::size_t>(route.kind)], has_type ? escaped(types::show(route.type), 200) : "", body);
}

}  // namespace

Response value_page(const Request& request, std::string_view content, std::string_view next) {
  if (next.empty()) return whole_page(request, content);
  return whole_page(request, fmt::format("{}<p><a href=\"?{}\">Next rows</a></p>\n", content, escaped(next)));
}

Response with_page_for_browser(const Request& request, Response response) {
  const bool is_problem = std::ranges::contains(response.headers, "application/problem+json", &Header::value);
  if ((response.status != 204 && !is_problem) || accepted_format(request.accept) != data::TextFormat::html ||
      accepts_events(request.accept))
    return response;
  if (!is_problem) return whole_page(request, "<p>Done.</p>\n");
  // These are its status, title and detail.
  const std::vector<data::Datum> parts = data::read_json_tree(response.text).value().items;
  const auto text_at = [&](std::size_t i) {
    return escaped(data::unboxed({types::basic(types::TypeKind::any), &parts.at(i)}).value->text.view());
  };
  Response page = whole_page(request, fmt::format("<p class=\"note\">{}</p><pre>{}</pre>\n", text_at(3), text_at(5)));
  page.status = response.status;
  std::ranges::copy_if(response.headers, std::back_inserter(page.headers),
                       [](const Header& each) { return each.name != "Content-Type"; });
  return page;
}

Response report_response(const Request& request, std::string_view text) {
  if (request.path == "/metrics")
    return {request.id, 200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}, std::string(text)};
  Response page = whole_page(request, text);
  page.headers.push_back({"Refresh", "1"});
  return page;
}

Response index_page(const Request& request, std::span<const Route> routes) {
  std::string sections;
  for (const Route& route : routes) sections += route_section(route, request);
  return whole_page(
      request, fmt::format("{}<section><a href=\"{}\">/openapi.json</a> describes these routes.</section>\n", sections,
                           link_target("/openapi.json", request)));
}

Response events_page(const Request& request) {
  return whole_page(request, "<p id=\"state\">Connecting.</p><ol></ol>\n", events_script);
}

}  // namespace m31::runtime::publish
