#include "cli/dev/planet.h"

#include <ostream>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/text/table.h"
#include "wire/json.h"

namespace distkv::cli {

using base::Result;
using wire::Json;
using world::Task;

namespace {

Json as_json(const PlanetFault& wanted) {
    Json::Array regions;
    for (const std::string& region : {wanted.region, wanted.other}) {
        if (!region.empty()) {
            regions.emplace_back(region);
        }
    }
    Json::Object members{{"fault", wanted.fault}, {"regions", std::move(regions)}};
    if (!wanted.by.empty()) {
        members.emplace_back("by", wanted.by);
    }
    return members;
}

void print_planet(const Json& answer, const Output& output) {
    const Json* const faults = answer.find("faults");
    if (faults == nullptr || faults->items() == nullptr || faults->items()->empty()) {
        output.out << "There are no faults.\n";
        return;
    }
    for (const Json& fault : *faults->items()) {
        output.out << fault_text(fault) << ".\n";
    }
}

}  // namespace

std::string fault_text(const Json& fault) {
    const auto text = [](const Json* found) {
        return found == nullptr || found->text() == nullptr ? "" : printable(*found->text());
    };
    const std::string kind = text(fault.find("fault"));
    const std::string by = text(fault.find("by"));
    std::string regions;
    for (const Json& region : *fault.find("regions")->items()) {
        regions += (regions.empty() ? "" : " and ") + text(&region);
    }
    return regions + (kind == "cut"         ? " do not hear each other"
                      : kind == "kill"      ? " is dead"
                      : kind == "slow"      ? " are " + by + " farther apart, there and back"
                      : by.starts_with('-') ? ": clocks are " + by.substr(1) + " behind"
                                            : ": clocks are " + by + " ahead");
}

Exit run_planet(const PlanetFault& wanted, const Output& output) {
    return converse(wanted.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const bool asks = wanted.fault.empty();
        const Json answer = CO_TRY(co_await asker.ask(asks ? "GET" : "POST", "/v1/dev/faults",
                                                      asks ? "" : as_json(wanted).line()));
        if (wanted.json) {
            output.out << answer.line() << "\n";
        } else {
            print_planet(answer, output);
        }
        co_return Result<void>();
    });
}

}  // namespace distkv::cli
