// `distkv planet ...`: cuts links, moves clocks and kills regions of a running `distkv dev`.

#include "cli/admin/verbs.h"
#include "cli/dev/faults.h"
#include "cli/text/format.h"

namespace distkv::cli {

namespace {

struct PlanetOptions {
    std::string region;
    std::string other;
    std::optional<std::string> by;
    WaitOptions wait;
};

std::string regions_of(const Fault& fault) {
    return printable(joined(fault.regions, " and "));
}

void print_fault_list(const FaultList& list, const Output& output) {
    output.out << (list.faults.empty() ? "There are no faults.\n" : "");
    for (const Fault& fault : list.faults) {
        output.out << fault_text(fault) << ".\n";
    }
}

Task<Result<void>> inject(const AdminClient& client, Fault fault, const WaitOptions& wait,
                          const Output& output) {
    std::erase(fault.regions, "");
    const FaultList list = CO_TRY(co_await client.ask(kInjectFault, fault));
    CO_TRY(co_await wait_if_wanted(client, std::nullopt, wait, output));
    co_return show(list, print_fault_list, output);
}

}  // namespace

std::string fault_text(const Fault& fault) {
    const std::string by = shown(fault.by);
    if (fault.fault.starts_with("disk-")) {
        return regions_of(fault) +
               (fault.fault == "disk-full" ? ": disks are full" : ": disks hang");
    }
    return regions_of(fault) + (fault.fault == "cut"    ? " are cut off from each other"
                                : fault.fault == "kill" ? " is dead"
                                : fault.fault == "slow" ? " have " + by + " more per round trip"
                                : by.starts_with('-')   ? ": clocks are " + by.substr(1) + " behind"
                                                        : ": clocks are " + by + " ahead");
}

std::string healed_text(const Fault& fault) {
    return regions_of(fault) + (fault.fault == "cut"         ? " are connected again"
                                : fault.fault == "kill"      ? " starts again"
                                : fault.fault == "slow"      ? " have their usual round trip again"
                                : fault.fault == "skew"      ? ": clocks are right again"
                                : fault.fault == "disk-full" ? ": disks have room again"
                                                             : ": disks work again");
}

void add_planet_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<PlanetOptions>(
        "planet", "Inject faults into `distkv dev`, and heal them",
        "Injects faults into the regions that `distkv dev` runs, like the buttons of its page at "
        "http://localhost:8009. Each verb then lists the active faults.",
        R"(Try:
  distkv planet cut us-east eu-west          cut the link between them
  distkv planet cut asia-pac                 cut it off from all others
  distkv planet slow us-east asia-pac 300ms  add 300 ms to their round trip
  distkv planet skew eu-west 2s              set its clocks 2 s ahead; -2s: behind
  distkv planet disk-full eu-west            leave its disks no room; disk-hang: stall them
  distkv planet kill us-east                 crash its nodes
  distkv planet revive us-east               restart them, with their data
  distkv planet heal)");
    const auto add = [&](const char* name, const char* one_line) {
        return verbs
            .add(name, one_line,
                 [name, &options](const AdminClient& client, const Output& output) {
                     return inject(client, {name, {options.region, options.other}, options.by},
                                   options.wait, output);
                 })
            .option({"region", "REGION"}, options.region, "The region");
    };
    const OptionName other{"other", "REGION"};
    const OptionName by{"by", "TIME"};
    add("cut", "Cut the link between two regions, or all links of one")
        .required()
        .option(other, options.other, "The other end (default: all others)")
        .help("Nodes lose each other; clients still reach every region. `planet heal` ends it.",
              {"us-east eu-west", "asia-pac"});
    add("slow", "Add latency between two regions")
        .required()
        .required(other, options.other, "The other end")
        .required(by, options.by, "The time added to a round trip; 0ms: none")
        .help("The time comes on top of the usual round trip. `planet heal` ends it.",
              {"us-east asia-pac 300ms"});
    add("skew", "Set the clocks of a region ahead or behind")
        .required()
        .required(by, options.by, "How far ahead; -2s: behind")
        .help("`cluster status` shows the nodes that notice it. `planet heal` ends it.",
              {"eu-west 2s", "eu-west -2s"});
    add("disk-full", "Leave the disks of a region no room")
        .required()
        .help("The nodes act as on a full disk, but yours is not filled. `planet heal` ends it.",
              {"eu-west"});
    add("disk-hang", "Stall the disks of a region")
        .required()
        .help("No sync of the nodes' logs returns, until `planet heal`.", {"eu-west"});
    add("kill", "Crash the nodes of a region")
        .required()
        .help(
            "The nodes hand nothing over, and their ports close. The last living region cannot be "
            "killed.",
            {"us-east"});
    with_wait(add("revive", "Restart the nodes of a dead region, with their data").required(),
              options.wait)
        .help("The nodes get their old ports, and catch up with the others.", {"us-east"});
    with_wait(add("heal", "End all faults, or those of a region or link"), options.wait)
        .option(other, options.other, "Only the link to this one")
        .help("It also revives dead regions.", {"", "us-east eu-west"});
    verbs.add("status", "List the active faults", showing(kListFaults, print_fault_list))
        .help("Shows what `planet cut` and the other verbs have done, until it is healed.", {""});
}

}  // namespace distkv::cli
