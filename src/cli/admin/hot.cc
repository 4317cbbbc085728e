// `distkv hot`: names the busiest partitions and keys, and says what would relieve them.

#include "admin/api/requests.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

using admin::HotList;
using admin::HotSpot;

namespace {

void print_spots(const char* what, const std::vector<HotSpot>& spots, const Output& output) {
    Table table({what, "keyspace", right("reads/s"), right("writes/s"), right("leader"),
                 "clients at nodes"});
    for (const HotSpot& spot : spots) {
        table.row({spot.key          ? shown(spot.key)
                   : spot.key_base64 ? "base64:" + shown(spot.key_base64)
                                     : fmt::format("slots {}-{}", spot.first_slot, spot.last_slot),
                   shown(spot.keyspace), grouped(spot.reads_per_s), grouped(spot.writes_per_s),
                   shown(spot.leader), shown(spot.via)});
    }
    if (!table.empty()) {
        table.print(output);
        output.out << "\n";
    }
}

std::string_view relief_for(const HotList& list) {
    if (list.keys.empty()) {
        return list.partitions.empty() ? "No partition is busy." : "No key stands out.";
    }
    if (list.keys.front().writes_per_s > list.keys.front().reads_per_s) {
        return "The first key is mostly written. No replica can relieve that: split it into "
               "several keys.";
    }
    return "The first key is mostly read. Below the level quorum every replica answers, so spread\n"
           "its clients over the nodes, or let them cache it (CLIENT TRACKING).";
}

void print_hot(const HotList& list, const Output& output) {
    print_spots("partition", list.partitions, output);
    print_spots("key", list.keys, output);
    output.out << relief_for(list) << "\n";
    if (!list.unanswered.empty()) {
        output.out << output.paint("These nodes did not answer: " + shown(list.unanswered),
                                   Tone::kWarn)
                   << "\n";
    }
}

}  // namespace

void add_hot_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<admin::ListHot>(
        "Each node samples the requests of its clients. The rates are estimates for the last 5 to "
        "10 seconds.",
        R"(Try:
  distkv hot
  distkv hot --keyspace shop --limit 3)");
    verbs
        .add("hot", "Show the busiest partitions and keys",
             showing(admin::kListHot, print_hot, &options))
        .option({"--keyspace", "NAME"}, options.keyspace, "Only those of this keyspace")
        .option({"--limit", "N"}, options.limit, "At most this many of each (default 10)");
}

}  // namespace distkv::cli
