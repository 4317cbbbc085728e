// `distkv doctor`: the checklist for production (docs/operate/doctor.md).

#include "admin/api/cluster.h"
#include "admin/api/nodes.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

namespace {

using Problems = std::vector<std::string>;

// What the checks look at.
struct Patient {
    const admin::ClusterInfo& status;
    const admin::NodeList& list;
};

constexpr std::int64_t kClockApartUsMax = 100'000;  // A fifth of what nodes tolerate.
constexpr std::int64_t kCertificateDaysMin = 30;
constexpr std::uint64_t kFreeBytesMin = std::uint64_t{2} << 30;  // Twice the default disk.reserve.
constexpr std::uint64_t kOwnFiles = 4096;                        // For the store, logs and peers.

// Warnings are appended to the verdict as further sentences. So looking for a second sentence also
// finds the kinds of warning that are added later.
Problems status_problems(const Patient& it) {
    Problems found;
    if (!it.status.healthy || it.status.verdict.contains(". ")) {
        found.push_back(it.status.verdict);
    }
    if (it.status.healing && it.status.healing->paused) {
        found.emplace_back("Healing is paused.");
    }
    return found;
}

Problems unchecked_nodes(const Patient& it) {
    Problems found;
    for (const admin::NodeFacts& node : it.list.nodes) {
        if (!node.vitals) {
            found.push_back(
                fmt::format("Node {} did not answer, so it is not checked.", node.node));
        }
    }
    for (const NodeId node : it.status.cluster.held_back_by) {
        found.push_back(fmt::format("Node {} holds the feature level back.", node));
    }
    return found;
}

Problems small_regions(const Patient& it) {
    std::map<std::string, int> nodes;
    for (const admin::NodeInfo& node : it.status.nodes) {
        if (node.weight > 0 && node.state != "draining") {
            ++nodes[node.region];
        }
    }
    Problems found;
    for (const auto& [region, count] : nodes) {
        if (count == 2) {
            found.push_back(region + " has two nodes, and a majority of two needs both.");
        } else if (count == 1 && nodes.size() == 1) {
            found.emplace_back("One node has the only copy of all data.");
        }
    }
    return found;
}

Problems few_copies(const Patient& it) {
    const bool is_one_region = std::ranges::all_of(
        it.status.nodes,
        [&](const admin::NodeInfo& node) { return node.region == it.status.nodes.front().region; });
    Problems found;
    for (const admin::KeyspaceHealth& each : it.status.keyspaces) {
        if (each.replication < 3 && each.level != "none" &&
            (is_one_region || each.regions.size() == 1)) {
            found.push_back(fmt::format("'{}' has replication={}, so it cannot lose a node.",
                                        each.name, each.replication));
        }
    }
    return found;
}

Problems missing_backups(const Patient& it) {
    Problems found;
    for (const admin::KeyspaceHealth& each : it.status.keyspaces) {
        if (each.backup && each.backup != admin::BackupState::kCurrent && each.level != "none") {
            found.push_back(fmt::format(
                "The last backup of '{}': {}{}.", each.name, backup_age_text(each.backup_age_s),
                each.backup == admin::BackupState::kUnplanned ? ", and no other is planned" : ""));
        }
    }
    return found;
}

// A node knows another's clock only within bounds, which a slow link widens. Only the difference
// that the bounds prove counts, so that a slow link does not look like a wrong clock.
Problems wrong_clocks(const Patient& it) {
    Problems found;
    for (const admin::NodeInfo& node : it.status.nodes) {
        const auto bounds = node.clock_ahead_us.value_or(std::vector<std::int64_t>());
        const std::int64_t apart = bounds.size() == 2 ? std::max(bounds[0], -bounds[1]) : 0;
        if (node.clock_is_off) {
            found.push_back(fmt::format("The clock of node {} is off.", node.node));
        } else if (apart > kClockApartUsMax) {
            found.push_back(fmt::format("The clocks of nodes {} and {} differ by at least {} ms.",
                                        it.list.answered_by, node.node, apart / 1000));
        }
    }
    return found;
}

Problems open_cluster(const Patient& it) {
    if (it.status.cluster.is_open) {
        return {"The user default needs no password."};
    }
    const std::uint64_t open = it.list.users_without_password;
    return open == 0 ? Problems()
                     : Problems{counted(open, "user") +
                                " with nopass can log in with any password; ACL LIST shows which."};
}

// These say what is wrong with one node; empty if nothing is.

std::string expiring_certificate(const admin::NodeVitals& node) {
    const std::int64_t days = node.certificate_expires_in_s.value_or(INT64_MAX) / 86'400;
    if (days >= kCertificateDaysMin) {
        return "";
    }
    return node.certificate_expires_in_s < 0
               ? "has a certificate that has expired"
               : "has a certificate that expires within " + counted(days + 1, "day");
}

std::string insecure_node(const admin::NodeVitals& node) {
    return node.insecure ? "runs with insecure = true" : "";
}

std::string tight_disk(const admin::NodeVitals& node) {
    return node.disk_free_bytes >= std::max(kFreeBytesMin, node.disk_used_bytes / 4)
               ? ""
               : fmt::format("has {} free, beside {} of data", size_text(node.disk_free_bytes),
                             size_text(node.disk_used_bytes));
}

// limits.connections holds for each of the three ports for clients.
std::string few_files(const admin::NodeVitals& node) {
    const std::uint64_t needed =
        std::max((3 * node.connections_max) + kOwnFiles, node.open_files * 5 / 4);
    return node.open_files_max >= needed
               ? ""
               : fmt::format("may open {} files, has {} open, and should be allowed {}",
                             node.open_files_max, node.open_files, needed);
}

template <std::string (*Wrong)(const admin::NodeVitals&)>
Problems on_each_node(const Patient& it) {
    Problems found;
    for (const admin::NodeFacts& node : it.list.nodes) {
        if (const std::string wrong = node.vitals ? Wrong(*node.vitals) : ""; !wrong.empty()) {
            found.push_back(fmt::format("Node {} {}.", node.node, wrong));
        }
    }
    return found;
}

Problems tight_disks(const Patient& it) {
    Problems found = on_each_node<tight_disk>(it);
    for (const admin::NodeInfo& node : it.status.nodes) {
        if (node.disk_is_full || node.disk_hangs) {
            found.push_back(fmt::format("The disk of node {} {}.", node.node,
                                        node.disk_hangs ? "hangs" : "is down to disk.reserve"));
        }
    }
    return found;
}

struct DoctorCheck {
    const char* name;
    Problems (*run)(const Patient&);
    const char* remedy;
};
constexpr DoctorCheck kDoctorChecks[] = {
    {"status", status_problems, "Do what it says; `distkv cluster status` shows more."},
    {"nodes", unchecked_nodes, "Start or upgrade the node, or remove it: distkv cluster remove."},
    {"regions", small_regions, "Add nodes until the region has three: distkv cluster add."},
    {"copies", few_copies, "Keep three: distkv keyspace set NAME replication=3."},
    {"racks", [](const Patient& it) { return it.status.racks; },
     "Spread the region's nodes over three racks or zones, and name each in node.rack."},
    {"backups", missing_backups,
     "Run `distkv backup run PLACE --every INTERVAL` on a schedule, as distkv-backup.timer does."},
    {"clocks", wrong_clocks, "Run chrony on each machine; `distkv clock` there tells more."},
    {"certificates", on_each_node<expiring_certificate>,
     "Replace its files if you supply them, and run `systemctl reload distkv` on its machine."},
    {"insecure", on_each_node<insecure_node>,
     "Remove `insecure` from its settings, and set up TLS as docs/operate/tls.md says."},
    {"password", open_cluster, "Give it one: ACL SETUSER default resetpass >PASSWORD."},
    {"disks", tight_disks, "Make room, add a node, or keep less history; replace a failed disk."},
    {"files", on_each_node<few_files>,
     "Raise LimitNOFILE or `ulimit -n` and restart the node, or lower limits.connections."}};

struct Checkup {
    std::string check;
    std::vector<std::string> problems;  // Empty if the check has passed.
    std::string remedy;
    admin::Fields fields() {
        return {{"check", check}, {"problems", problems}, {"remedy", remedy}};
    }
};

struct DoctorReport {
    bool passed = true;
    std::vector<Checkup> checks;
    admin::Fields fields() { return {{"passed", passed}, {"checks", checks}}; }
};

void print_doctor_report(const DoctorReport& all, const Output& output) {
    std::size_t failed = 0;
    for (const Checkup& each : all.checks) {
        const bool is_ok = each.problems.empty();
        output.out << (is_ok ? output.paint("ok  ", Tone::kGood) : output.paint("FAIL", Tone::kBad))
                   << "  " << each.check << "\n";
        for (const std::string& problem : each.problems) {
            output.out << "      " << printable(problem) << "\n";
        }
        output.out << (is_ok ? "" : "      To mend it: " + each.remedy + "\n");
        failed += is_ok ? 0 : 1;
    }
    output.out << fmt::format("\n{} of {} checks have passed.\n", all.checks.size() - failed,
                              all.checks.size());
}

struct DoctorOptions {
    std::vector<std::string> skipped;
};

Task<Result<void>> run_doctor(const AdminClient& client, const DoctorOptions& options,
                              const Output& output) {
    const admin::ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
    if (!status.writable) {
        co_return fail(Errc::kInvalid, "this node runs release 1.0; upgrade it first");
    }
    const admin::NodeList list = CO_TRY(co_await client.ask(admin::kListNodes));
    DoctorReport all;
    for (const DoctorCheck& each : kDoctorChecks) {
        if (!std::ranges::contains(options.skipped, each.name)) {
            all.checks.push_back({each.name, each.run({status, list}), each.remedy});
            all.passed = all.passed && all.checks.back().problems.empty();
        }
    }
    client.exit_with(all.passed ? Exit::kFine : Exit::kDegraded);
    co_return show(all, print_doctor_report, output);
}

Result<void> check_skipped(const DoctorOptions& options) {
    const auto names = kDoctorChecks | std::views::transform(&DoctorCheck::name);
    for (const std::string& name : options.skipped) {
        if (!std::ranges::contains(names, name)) {
            return fail(Errc::kInvalid, "--skip takes one of " + joined(names, ", "));
        }
    }
    return {};
}

}  // namespace

void add_doctor_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<DoctorOptions>(
        "It checks the status, the sizes of regions, copies, racks, backups, clocks, "
        "certificates, passwords, disks and file limits, and says how to mend each. It changes "
        "nothing. Exit code 3 if a "
        "check fails, and 1 if the cluster could not be asked.",
        R"(Try:
  distkv doctor
  distkv doctor --skip backups --json)");
    verbs
        .add("doctor", "Check a running cluster against a production checklist", options,
             run_doctor)
        .option({"--skip", "CHECK"}, options.skipped, "Leave out this check; may be repeated")
        .one_at_a_time()
        .check([&options] { return check_skipped(options); });
}

}  // namespace distkv::cli
