#include "cli/bench/load_report.h"

#include <ostream>

#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "wire/json.h"

namespace distkv::cli {

using wire::Json;
namespace {

using load::Action;
using load::Outcome;
using load::Tally;

// Above this share of a core, the single-threaded client may be the bottleneck.
constexpr double kBusyShare = 0.9;

constexpr std::pair<const char*, double> kShares[] = {
    {"p50", 0.5}, {"p95", 0.95}, {"p99", 0.99}, {"p99.9", 0.999}};

double rate_of(const Outcome& outcome) {
    return static_cast<double>(outcome.done) / time::to_seconds(outcome.took);
}

double busy_share(const Outcome& outcome) {
    return time::to_seconds(outcome.processor_time) / time::to_seconds(outcome.took);
}

// Failed operations count too: they cost the client as well.
double client_us(const Outcome& outcome) {
    const std::uint64_t answered = outcome.done + outcome.tally.errors();
    return 1e6 * time::to_seconds(outcome.processor_time) /
           static_cast<double>(std::max<std::uint64_t>(1, answered));
}

std::string_view distribution_of(const BenchLoad& options) {
    return load::kDistributionNames[static_cast<std::size_t>(
        options.distribution.value_or(options.recipe.distribution))];
}

struct Row {
    std::string_view name;
    double per_second;
    Tally::Kind kind;
};

// One for each action that was part of it, and one for all when there are several.
std::vector<Row> rows_of(const BenchLoad& options, const Outcome& outcome) {
    const Tally& tally = outcome.tally;
    const double all_done = static_cast<double>(std::max<std::uint64_t>(1, tally.done()));
    std::vector<Row> rows;
    Row all{.name = "all", .per_second = rate_of(outcome), .kind = {}};
    for (std::size_t i = 0; i < load::kActions; ++i) {
        if (options.recipe.percent[i] > 0) {
            const Tally::Kind& kind = tally.of(static_cast<Action>(i));
            const double share = static_cast<double>(kind.done) / all_done;
            rows.push_back({load::kActionNames[i], share * all.per_second, kind});
            all.kind.done += kind.done;
            all.kind.latencies.add(kind.latencies);
            all.kind.worst = std::max(all.kind.worst, kind.worst);
        }
    }
    if (rows.size() > 1) {
        rows.push_back(std::move(all));
    }
    return rows;
}

void print_rows(const std::vector<Row>& rows, const Output& output) {
    std::vector<Column> columns = {{"operation"}, {"a second", Align::kRight}};
    for (const auto& [name, share] : kShares) {
        columns.push_back({name, Align::kRight});
    }
    columns.push_back({"worst", Align::kRight});
    Table table(std::move(columns));
    for (const Row& row : rows) {
        std::vector<Cell> cells = {std::string(row.name),
                                   grouped(static_cast<std::uint64_t>(row.per_second))};
        for (const auto& [name, share] : kShares) {
            cells.emplace_back(short_text(row.kind.latencies.at_share(share)));
        }
        cells.emplace_back(short_text(row.kind.worst));
        table.row(std::move(cells));
    }
    table.print(output);
}

// What did not go as it should, a line each.
void print_troubles(const LoadReport& report, const Output& output) {
    const Tally& tally = report.outcome.tally;
    const auto line = [&output](const std::string& text, Tone tone) {
        output.out << output.paint(text, tone) << '\n';
    };
    for (const auto& [word, count] : tally.errors_by_word()) {
        line(counted(count, "error") + ": " + printable(word), Tone::kBad);
    }
    if (tally.errors() > 0) {
        line("the first one: " + printable(tally.first_error()), Tone::kPlain);
    }
    if (tally.unknown() > 0) {
        line(grouped(tally.unknown()) + " without an answer: whether they took effect is unknown",
             Tone::kBad);
    }
    if (tally.unsent() > 0) {
        line(grouped(tally.unsent()) + " were due and never sent: the rate was too high",
             Tone::kBad);
    }
    if (!report.outcome.trouble.empty()) {
        line("the last connection that failed: " + printable(report.outcome.trouble), Tone::kPlain);
    }
    if (tally.nothing() > 0) {
        line(grouped(tally.nothing()) + " reads found no such key" +
                 (report.options.load ? "" : "; --load writes all of them first"),
             Tone::kWarn);
    }
    if (busy_share(report.outcome) > kBusyShare) {
        line("the client was busy all the time: the servers may be able to do more", Tone::kWarn);
    }
}

Json row_json(const Row& row) {
    Json::Object object{{"done", row.kind.done}, {"per_second", row.per_second}};
    for (const auto& [name, share] : kShares) {
        object.emplace_back(std::string(name) + "_ms",
                            time::to_millis(row.kind.latencies.at_share(share)));
    }
    object.emplace_back("worst_ms", time::to_millis(row.kind.worst));
    return object;
}

void print_load_json(const LoadReport& report, const Output& output) {
    const BenchLoad& options = report.options;
    const Outcome& outcome = report.outcome;
    const Tally& tally = outcome.tally;
    Json::Array endpoints(options.endpoints.begin(), options.endpoints.end());
    Json::Object operations;
    for (const Row& row : rows_of(options, outcome)) {
        operations.emplace_back(std::string(row.name), row_json(row));
    }
    const Json::Object errors(tally.errors_by_word().begin(), tally.errors_by_word().end());
    Json::Object object{{"server", options.server == BenchLoad::Server::kEtcd ? "etcd" : "redis"},
                        {"endpoints", std::move(endpoints)},
                        {"workload", options.workload},
                        {"distribution", distribution_of(options)},
                        {"keys", options.keys},
                        {"size", Json::Array{options.size.min, options.size.max}},
                        {"clients", options.clients},
                        {"pipeline", options.pipeline},
                        {"rate", options.rate},
                        {"seconds", time::to_seconds(outcome.took)},
                        {"per_second", rate_of(outcome)},
                        {"operations", std::move(operations)},
                        {"errors", errors},
                        {"unknown", tally.unknown()},
                        {"unsent", tally.unsent()},
                        {"not_found", tally.nothing()},
                        {"client_us", client_us(outcome)},
                        {"client_busy", busy_share(outcome)}};
    if (report.loaded) {
        object.emplace_back("loaded_per_second", rate_of(*report.loaded));
    }
    output.out << Json(std::move(object)).line() << std::endl;
}

}  // namespace

void print_load(const LoadReport& report, const Output& output) {
    if (output.json) {
        print_load_json(report, output);
        return;
    }
    const BenchLoad& options = report.options;
    const Outcome& outcome = report.outcome;
    output.out << output.paint("workload " + options.workload, Tone::kBold) << ": "
               << grouped(options.keys) << " keys, " << distribution_of(options) << "; "
               << counted(options.clients, "client");
    if (options.pipeline > 1) {
        output.out << ", pipelines of " << grouped(options.pipeline);
    }
    output.out << "; " << short_text(outcome.took) << "\n\n";
    if (report.loaded) {
        output.out << "loaded " << grouped(report.loaded->done) << " keys, "
                   << grouped(static_cast<std::uint64_t>(rate_of(*report.loaded)))
                   << " a second\n\n";
    }
    print_rows(rows_of(options, outcome), output);
    output.out << "\nthe client took " << fixed_decimals(client_us(outcome), 1)
               << "us of CPU an operation, " << fixed_decimals(100 * busy_share(outcome), 0)
               << " % of a core\n";
    print_troubles(report, output);
    output.out << std::flush;
}

}  // namespace distkv::cli
