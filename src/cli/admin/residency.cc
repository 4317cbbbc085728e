// `distkv residency`: prints the pin of a keyspace, and the ledger of every node.
#include "admin/api/residency.h"

#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

namespace {

void print_ledgers(const admin::Residency& all, const Output& output) {
    Table nodes({right("node"), "region", "pin", right("replicas"), "counts since"});
    Table ledger({right("node"), "region", "keyspace", "way", right("calls"), right("sent"),
                  right("received"), right("refused")});
    for (const admin::NodeLedger& one : all.nodes) {
        nodes.row({shown(one.node), shown(one.region),
                   all.state == "not pinned" ? ""
                   : one.inside              ? "inside"
                                             : "outside",
                   Cell(shown(one.replicas),
                        one.inside || one.replicas == 0 ? Tone::kPlain : Tone::kWarn),
                   shown(one.since.value_or("its start"))});
        for (const admin::LedgerLine& line : one.lines) {
            ledger.row(
                {shown(one.node),
                 shown(one.region == line.region ? one.region : one.region + " to " + line.region),
                 shown(line.keyspace), shown(line.way), grouped(line.calls),
                 size_text(line.sent_bytes), size_text(line.received_bytes),
                 grouped(line.refused)});
        }
    }
    nodes.print_after_blank_line(output);
    ledger.print_after_blank_line(output);
}

void print_residency(const admin::Residency& all, const Output& output) {
    output.out << fmt::format(
        "Keyspace {} is {}{}.\n", shown(all.name), shown(all.state),
        all.state == "not pinned" ? "" : " to " + shown(all.pins.back().allow));
    const std::pair<const char*, std::string> sentences[] = {
        {"It waits for these nodes", shown(all.waits_for)},
        {"These have the same pin", shown(all.same_pin)},
        {"Its children have their own", shown(all.children)},
        {"These nodes did not answer", shown(all.unanswered)}};
    for (const auto& [begin, names] : sentences) {
        output.out << (names.empty() ? "" : fmt::format("{}: {}.\n", begin, names));
    }
    Table pins({"allow", "asked for", "holds since"});
    for (const admin::PinInfo& pin : all.pins) {
        pins.row({pin.allow.empty() ? "any" : shown(pin.allow), shown(pin.since),
                  shown(pin.holds_since)});
    }
    pins.print_after_blank_line(output);
    print_ledgers(all, output);
}

}  // namespace

void add_residency_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<admin::KeyspaceRequest>(
        "Each node says which replicas it has, and what its calls have carried. It keeps these "
        "counts over a restart. "
        "`distkv keyspace set NAME allow=REGION,...` pins a keyspace.",
        R"(Try:
  distkv residency patients)");
    verbs
        .add("residency", "Show where a pinned keyspace is, and has been sent",
             showing(admin::kGetResidency, print_residency, &options))
        .required({"name", "KEYSPACE"}, options.name, "The keyspace");
}

}  // namespace distkv::cli
