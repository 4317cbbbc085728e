#include "http/server.h"

#include "http/caller.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "http/session.h"
#include "wire/http/http_writer.h"

namespace distkv::http {

namespace {

std::vector<HttpRoute> all_routes(service::Service& service, NodeHooks node,
                                  std::vector<HttpRoute> more) {
    std::vector<HttpRoute> all = node_routes(service, std::move(node));
    all.push_back(page_files_route());
    all.push_back(login_route(service));
    all.push_back(logout_route(service));
    all.push_back(keys_route(service));
    all.push_back(feeds_route(service));
    for (auto& routes : {kv_routes(service), copies_routes(service), std::move(more)}) {
        all.insert(all.end(), routes.begin(), routes.end());
    }
    return all;
}

}  // namespace

Bytes too_many_clients(World& world) {
    Bytes out;
    append_http_reply(out, http_problem(Problem::kTooManyClients, {}), {.keep_alive = false},
                      world.wall_now());
    return out;
}

HttpServer::HttpServer(service::Service& service, service::Server::Options options, NodeHooks node,
                       std::vector<HttpRoute> more_routes)
    : routes_(all_routes(service, std::move(node), std::move(more_routes))),
      server_(service.world(), std::move(options),
              {.name = "http",
               .counters = service.http_counters(),
               .refusal = [&service] { return too_many_clients(service.world()); },
               .begin =
                   [this, &service, unchecked = world::Tally()](world::Stream& stream,
                                                                std::uint64_t /*id*/) {
                       return std::make_unique<HttpSession>(service, routes_, stream, unchecked);
                   }}) {}

void append_http_reply(Bytes& out, const HttpReply& reply, const wire::HttpManner& manner,
                       WallTime now, wire::HttpStreamWriter* stream) {
    const Bytes date = http_date(now);
    // A cache may keep an answer, but must revalidate it before each use.
    std::vector<wire::HttpField> fields = {{"Date", date}, {"Cache-Control", "no-cache"}};
    for (const HttpReply::Field& field : reply.fields) {
        fields.push_back({field.name, field.value});
    }
    const wire::HttpAnswer answer{
        .status = reply.status, .fields = fields, .body = reply.body, .manner = manner};
    stream == nullptr ? wire::append_http_answer(out, answer) : stream->begin(out, answer);
}

Bytes http_date(WallTime wall) {
    using std::chrono::days;
    const auto day = std::chrono::floor<days>(wall.time_since_epoch());
    const std::chrono::sys_days date(day);
    const std::chrono::year_month_day parts(date);
    const std::chrono::hh_mm_ss clock(
        std::chrono::floor<std::chrono::seconds>(wall.time_since_epoch() - day));
    const unsigned weekday = std::chrono::weekday(date).c_encoding();
    const unsigned month = static_cast<unsigned>(parts.month()) - 1;

    constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
    constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
    return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                       kDays.substr(std::size_t{3} * weekday, 3),
                       static_cast<unsigned>(parts.day()),
                       kMonths.substr(std::size_t{3} * month, 3), static_cast<int>(parts.year()),
                       clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

}  // namespace distkv::http
