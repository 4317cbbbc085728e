// Serves the page that browsers get at "/": it shows the planet, and lets users try it. Its files
// are in console/ and are compiled into the program. They load nothing from elsewhere, and browsers
// are told to enforce that.
#include "http/problem.h"
#include "http/routes/routes.h"
#include "wire/http.h"

namespace distkv::http {
namespace {

struct PageFile {
    ByteView name;
    ByteView text;
};
#include "http/console_files.h"

Bytes type_of(ByteView name) {
    return name.ends_with(".html")  ? "text/html; charset=utf-8"
           : name.ends_with(".css") ? "text/css; charset=utf-8"
           : name.ends_with(".js")  ? "text/javascript; charset=utf-8"
                                    : "text/plain; charset=utf-8";
}

constexpr ByteView kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

HttpReply page_file(ByteView name) {
    const auto* const file = std::ranges::find(kPageFiles, name, &PageFile::name);
    if (file == std::end(kPageFiles)) {
        return http_problem(Problem::kNoSuchPath, "the console has no such file");
    }
    return {.fields = {{"Content-Type", type_of(name)},
                       {"Content-Security-Policy", Bytes(kPolicy)},
                       {"X-Content-Type-Options", "nosniff"},
                       {"Referrer-Policy", "no-referrer"}},
            .body = Bytes(file->text)};
}

}  // namespace

HttpAnswer for_browsers(HttpAnswer for_programs) {
    return [for_programs = std::move(for_programs)](const HttpTurn& turn) -> Task<HttpReply> {
        const auto accepted = wire::find_field(turn.request.fields, "Accept").value_or("");
        if (accepted.contains("text/html")) {
            co_return page_file("index.html");
        }
        co_return co_await for_programs(turn);
    };
}

HttpRoute page_files_route() {
    return {
        {"getConsoleFile", "GET", "/page/{file}", Permission::kAnyone,
         "Returns a file of the console."},
        {},
        {{200,
          {media("text/html"), media("text/css"), media("text/javascript"), media("text/plain")}}},
        [](const HttpTurn& turn) -> Task<HttpReply> {
            co_return page_file(turn.target.segments[1]);
        }};
}

}  // namespace distkv::http
