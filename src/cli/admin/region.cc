#include "cli/admin/region.h"

#include <ostream>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "geo/geography.h"
#include "wire/http/http_target.h"

namespace distkv::cli {

using base::Result;
using wire::Json;
using world::Task;

namespace {

std::string way_between(const Json& regions, const std::string& here, const std::string& there) {
    for (const Json& way : items_of(regions, "round_trips")) {
        const std::string from = text_of(way, "from");
        const std::string to = text_of(way, "to");
        if ((from == here && to == there) || (from == there && to == here)) {
            const std::string ms = text_of(way, "ms");
            return ms.empty() ? "?" : fixed_decimals(std::stod(ms), 1) + "ms";
        }
    }
    return "";
}

// "Tokyo, Japan", or the coordinates that an operator gave: "50.11,8.68".
std::string place_of(const Json& region) {
    const std::string latitude = text_of(region, "latitude");
    const std::string city = text_of(region, "place");
    return city.empty() && !latitude.empty() ? latitude + "," + text_of(region, "longitude") : city;
}

void print_regions(const Json& regions, const Output& output) {
    const Json::Array all = items_of(regions, "regions");
    std::vector<Column> columns{{"region"}, {"place"}, {"nodes up", Align::kRight}, {"home of"}};
    for (const Json& region : all) {
        columns.push_back({"to " + printable(text_of(region, "name")), Align::kRight});
    }
    Table table(std::move(columns));
    for (const Json& region : all) {
        const std::string name = text_of(region, "name");
        const bool is_whole = text_of(region, "nodes_up") == text_of(region, "nodes");
        std::vector<Cell> cells{
            printable(name), printable(place_of(region)),
            Cell(text_of(region, "nodes_up") + " of " + text_of(region, "nodes"),
                 is_whole ? Tone::kPlain : Tone::kBad),
            printable(list_of(region, "home_of"))};
        for (const Json& other : all) {
            cells.emplace_back(way_between(regions, name, text_of(other, "name")));
        }
        table.row(std::move(cells));
    }
    table.print(output.out, output.out_colours);
}

void print_lag(const Json& lag, const Output& output) {
    Table table({{"keyspace"},
                 {"home"},
                 {"copy in"},
                 {"state"},
                 {"at most so old", Align::kRight},
                 {"entries behind", Align::kRight}});
    for (const Json& keyspace : items_of(lag, "keyspaces")) {
        for (const Json& region : items_of(keyspace, "regions")) {
            const std::string state = text_of(region, "state");
            const std::string age = text_of(region, "age_ms");
            table.row({printable(text_of(keyspace, "keyspace")),
                       printable(text_of(keyspace, "home")), printable(text_of(region, "region")),
                       Cell(state, state == "following" ? Tone::kGood
                                   : state == "silent"  ? Tone::kBad
                                                        : Tone::kWarn),
                       age.empty() ? "?"
                                   : short_text(std::chrono::microseconds(
                                         static_cast<std::int64_t>(std::stod(age) * 1000))),
                       text_of(region, "behind").empty() ? "?" : text_of(region, "behind")});
        }
    }
    if (!table.empty()) {
        output.out << "\n";
        table.print(output.out, output.out_colours);
    }
}

Exit set_paused(const RegionQuestion& question, const Output& output, bool paused) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        std::string target = "/v1/regions";
        wire::append_path_segment(target, question.region);
        target += paused ? "/pause" : "/resume";
        if (!question.keyspace.empty()) {
            target += "?";
            wire::append_query_parameter(target, "keyspace", question.keyspace);
        }
        const Json done = CO_TRY(co_await asker.ask("POST", target));
        if (question.json) {
            output.out << done.line() << "\n";
            co_return Result<void>();
        }
        const std::string region = printable(question.region);
        const std::string already = is_yes(done, "changed") ? "" : " already";
        output.out << (paused ? region + " is sent nothing" + already +
                                    "; what it has grows old until distkv region resume " + region
                              : region + " is sent everything" + already +
                                    "; distkv region status shows how it catches up")
                   << ".\n";
        co_return Result<void>();
    });
}

}  // namespace

Exit run_region_status(const RegionQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json regions = CO_TRY(co_await asker.ask("GET", "/v1/regions"));
        const Json lag = CO_TRY(co_await asker.ask("GET", "/v1/lag"));
        if (question.json) {
            Json::Object both = *regions.members();
            both.insert(both.end(), lag.members()->begin(), lag.members()->end());
            output.out << Json(std::move(both)).line() << "\n";
            co_return Result<void>();
        }
        print_regions(regions, output);
        print_lag(lag, output);
        co_return Result<void>();
    });
}

Exit run_region_add(const RegionQuestion& question, const Output& output) {
    if (geo::parse_coordinates(question.at)) {
        return complain(
            output, Exit::kBadUsage,
            "--at names the node that is asked; --place " + question.at + " would be right");
    }
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        Json::Object body{{"name", question.region}};
        if (!question.place.empty()) {
            body.emplace_back("place", question.place);
        }
        const Json done =
            CO_TRY(co_await asker.ask("POST", "/v1/regions", Json(std::move(body)).line()));
        if (question.json) {
            output.out << done.line() << "\n";
        } else {
            output.out << printable(question.region)
                       << (is_yes(done, "changed")
                               ? " is known; nodes with region = \"" + printable(question.region) +
                                     "\" in their settings come to it.\n"
                               : " was known already.\n");
        }
        co_return Result<void>();
    });
}

Exit run_region_pause(const RegionQuestion& question, const Output& output) {
    return set_paused(question, output, true);
}

Exit run_region_resume(const RegionQuestion& question, const Output& output) {
    return set_paused(question, output, false);
}

}  // namespace distkv::cli
