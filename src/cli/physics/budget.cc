#include "cli/physics/budget.h"

#include <ostream>

#include "cli/physics/budget_file.h"
#include "cli/read_file.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "wire/json.h"

namespace distkv::cli {

using wire::Json;
namespace {

Tone tone_of(geo::Compliance compliance) {
    switch (compliance) {
        case geo::Compliance::kCompliant:
            return Tone::kGood;
        case geo::Compliance::kTight:
            return Tone::kWarn;
        case geo::Compliance::kImpossible:
            return Tone::kBad;
    }
    return Tone::kPlain;
}

void print_table(const geo::ServiceTreeReport& report, const Output& output) {
    Table table({{"service"},
                 {"region"},
                 {"floor", Align::kRight},
                 {"processing", Align::kRight},
                 {"calls", Align::kRight},
                 {"required", Align::kRight},
                 {"buffer", Align::kRight},
                 {"timeout", Align::kRight},
                 {"verdict"}});
    for (const geo::ServiceRow& row : report.rows) {
        table.row({std::string(2 * row.depth, ' ') + printable(row.name),
                   printable(row.region),
                   short_text(row.floor),
                   short_text(row.processing),
                   short_text(row.children),
                   short_text(row.required),
                   short_text(row.buffer),
                   short_text(row.timeout) + (row.timeout_given ? "" : "*"),
                   {std::string(geo::name_of(row.compliance)), tone_of(row.compliance)}});
    }
    table.print(output);
    output.out << "floor: the round trip of light; required = floor + processing + "
                  "calls;\ntimeout: of the caller, * suggested because none was given\n";
}

void print_budget_json(const geo::ServiceTreeReport& report, const Output& output) {
    const auto ms = [](Duration duration) { return Json(time::to_millis(duration)); };
    Json::Array rows;
    for (const geo::ServiceRow& row : report.rows) {
        rows.emplace_back(Json::Object{{"service", printable(row.name)},
                                       {"region", printable(row.region)},
                                       {"depth", static_cast<std::uint64_t>(row.depth)},
                                       {"floor_ms", ms(row.floor)},
                                       {"processing_ms", ms(row.processing)},
                                       {"calls_ms", ms(row.children)},
                                       {"required_ms", ms(row.required)},
                                       {"buffer_ms", ms(row.buffer)},
                                       {"suggested_ms", ms(row.suggested)},
                                       {"timeout_ms", ms(row.timeout)},
                                       {"timeout_given", row.timeout_given},
                                       {"verdict", geo::name_of(row.compliance)},
                                       {"why", printable(row.why)}});
    }
    output.out << Json(Json::Object{{"verdict", geo::name_of(report.compliance)},
                                    {"services", std::move(rows)}})
                      .line()
               << '\n';
}

}  // namespace

Result<Exit> run_budget(const PhysicsBudget& options, const Output& output) {
    const BudgetFile file = TRY(parse_budget(TRY(read_config_file(options.file)), options.file));
    const geo::ServiceTreeReport report = TRY(geo::check_services(file.root, file.options));
    const bool fine = report.compliance == geo::Compliance::kCompliant;
    if (output.json) {
        print_budget_json(report, output);
        return fine ? Exit::kFine : Exit::kRefused;
    }
    print_table(report, output);
    for (const geo::ServiceRow& row : report.rows) {
        if (!row.why.empty()) {
            output.out << '\n'
                       << output.paint(printable(row.name), tone_of(row.compliance)) << ": "
                       << printable(row.why) << '\n';
        }
    }
    output.out << '\n'
               << output.paint("verdict  ", Tone::kBold)
               << output.paint(geo::name_of(report.compliance), tone_of(report.compliance)) << '\n';
    return fine ? Exit::kFine : Exit::kRefused;
}

}  // namespace distkv::cli
