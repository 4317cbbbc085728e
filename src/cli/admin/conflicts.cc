// `distkv conflicts`: shows the values that have lost in an active keyspace, and brings them back.
#include "admin/api/conflicts.h"

#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "model/version_vector.h"

namespace distkv::cli {

using admin::ConflictInfo;
using admin::ConflictList;

namespace {

struct ConflictOptions {
    admin::ListConflicts asked;
    std::uint64_t limit = 10'000;
    bool force = false;
    std::string vector;
    std::string other_vector;
};

std::string conflict_text(const admin::TextOrBase64& bytes) {
    return bytes.text ? shown(bytes.text) : "base64:" + shown(bytes.base64);
}

std::string conflict_text(const admin::ConflictSide& side) {
    constexpr std::size_t kWidth = 32;
    const std::string value = conflict_text(side.value);
    return fmt::format("{} ({})",
                       side.type == "none"     ? "nothing"
                       : value.empty()         ? "a " + shown(side.type)
                       : value.size() > kWidth ? grouped(side.bytes) + " bytes"
                                               : value,
                       shown(side.region));
}

void print_conflict_gaps(const admin::ConflictGaps& list, const Output& output) {
    const auto warn = [&output](bool applies, const std::string& text) {
        output.out << (applies ? output.paint(text, Tone::kWarn) + "\n" : "");
    };
    warn(list.next.has_value(), "There are more: --from " + shown(list.next));
    warn(list.dropped_until.has_value(),
         "The log has dropped rows up to " + shown(list.dropped_until));
    warn(!list.unanswered.empty(), "These regions did not answer: " + shown(list.unanswered));
}

void print_conflicts(const ConflictList& list, const Output& output) {
    Table table({"id", "key", "element", "rule", "lost", "won"});
    for (const ConflictInfo& one : list.conflicts) {
        table.row({shown(one.id), conflict_text(one.key), conflict_text(one.element),
                   shown(one.rule), conflict_text(one.loser), conflict_text(one.winner)});
    }
    table.print_or("No value has lost a conflict.\n", output);
    print_conflict_gaps(list.gaps, output);
}

void print_conflict_report(const admin::ConflictReport& all, const Output& output) {
    Table table({"key", "rule", "written in", "since", right("losers"), "last lost", "to"});
    for (const admin::DivergedKey& one : all.keys) {
        const bool has_lost = one.last && one.losers > 0;
        table.row({conflict_text(one.key), shown(one.rule), shown(one.regions),
                   shown(one.since.substr(0, one.since.find('.')) + "Z"), grouped(one.losers),
                   has_lost ? conflict_text(one.last->loser) : "",
                   has_lost ? conflict_text(one.last->winner) : ""});
    }
    table.print_or("No key has diverged.\n", output);
    if (!table.empty()) {
        output.out << "\nTo bring a loser back: distkv conflicts list KEY, then restore ID\n";
    }
    print_conflict_gaps(all.gaps, output);
}

void print_conflict(const ConflictInfo& one, const Output& output) {
    output.out << fmt::format("key      {}\nelement  {}\nrule     {}\n", conflict_text(one.key),
                              conflict_text(one.element), shown(one.rule));
    for (const auto& [name, side] : {std::pair("lost", one.loser), {"won", one.winner}}) {
        output.out << fmt::format("{:9}{}\n         {}, {} bytes, written in {}, vector {}\n", name,
                                  conflict_text(side.value), shown(side.type), side.bytes,
                                  shown(side.region), shown(side.vector));
    }
}

Task<Result<void>> compare_vectors(const AdminClient& /*client*/, const ConflictOptions& options,
                                   const Output& output) {
    constexpr const char* kOrders[] = {"before", "after", "equal", "concurrent"};
    const auto one = CO_TRY(model::RegionStamps::parse(options.vector));
    const auto other = CO_TRY(model::RegionStamps::parse(options.other_vector));
    const std::string order = kOrders[std::to_underlying(one.compared_to(other))];
    co_return report(wire::Json::Object{{"order", order}}, order, output);
}

Task<Result<void>> show_conflicts(const AdminClient& client, const ConflictOptions& options,
                                  const Output& output) {
    admin::ListConflicts asked = options.asked;
    ConflictList all = CO_TRY(co_await client.ask(admin::kListConflicts, asked));
    while (all.gaps.next && all.conflicts.size() < options.limit) {
        asked.from = all.gaps.next;
        ConflictList page = CO_TRY(co_await client.ask(admin::kListConflicts, asked));
        std::ranges::move(page.conflicts, std::back_inserter(all.conflicts));
        all.gaps.next = page.gaps.next;
        all.gaps.unanswered = std::max(all.gaps.unanswered, page.gaps.unanswered);
    }
    if (all.conflicts.size() > options.limit) {
        all.gaps.next = all.conflicts[options.limit].id;
        all.conflicts.resize(options.limit);
    }
    co_return show(all, print_conflicts, output);
}

Task<Result<void>> show_conflict(const AdminClient& client, const ConflictOptions& options,
                                 const Output& output) {
    const ConflictList list = CO_TRY(co_await client.ask(admin::kListConflicts, options.asked));
    if (list.conflicts.empty()) {
        co_return fail(Errc::kNotFound, "there is no such conflict; see `distkv conflicts list`");
    }
    co_return show(list.conflicts.front(), print_conflict, output);
}

Task<Result<void>> restore_loser(const AdminClient& client, const ConflictOptions& options,
                                 const Output& output) {
    const admin::RestoreConflict asked{options.asked.keyspace, options.asked.id.value_or(""),
                                       options.force};
    const ConflictInfo one = CO_TRY(co_await client.ask(admin::kRestoreConflict, asked));
    co_return report(
        admin::to_json(one),
        fmt::format("Restored {} in {}.", conflict_text(one.loser), conflict_text(one.key)),
        output);
}

}  // namespace

void add_conflicts_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<ConflictOptions>(
        "conflicts", "Show and restore values that lost to concurrent writes",
        "In an active keyspace, two regions may write one value at the same time. One write wins, "
        "and the other is logged.",
        R"(Try:
  distkv conflicts report --keyspace carts --since -1h
  distkv conflicts list cart:1
  distkv conflicts restore 6639bf9fc164c0003f9a1c0b7d2e)");
    admin::ListConflicts& asked = options.asked;
    const char* const which = "The keyspace, if several are active";
    const auto of_many = [&](Verb verb) {
        return verb.option({"--keyspace", "NAME"}, asked.keyspace, which)
            .option({"name", "KEY"}, asked.key, "Only those of this key")
            .option({"--since", "MOMENT"}, asked.since, "Only losers written since, like -10m")
            .option({"--from", "ID"}, asked.from, "Begin with this one");
    };
    const auto of_one = [&](Verb verb) {
        return verb.required({"id", "ID"}, asked.id, "As `conflicts list` shows it")
            .option({"--keyspace", "NAME"}, asked.keyspace, which);
    };
    of_many(verbs.add("report", "Tell what diverged, how it was merged, and what lost",
                      showing(admin::kReportConflicts, print_conflict_report, &asked)))
        .help("Run it after regions were cut off from each other.", {"--since -1h"});
    of_many(verbs.add("list", "List the losers and their winners", options, show_conflicts))
        .option({"--limit", "N"}, options.limit, "At most this many (default 10,000)")
        .help("The oldest loser comes first.", {"cart:1"});
    of_one(verbs.add("show", "Show both values and their version vectors", options, show_conflict))
        .help("The log has up to 256 KiB of the loser, and 256 bytes of the winner.",
              {"6639bf9fc164c0003f9a1c0b7d2e"});
    verbs.add("compare", "Compare two version vectors", options, compare_vectors)
        .required({"first", "VECTOR"}, options.vector,
                  "From a certificate, or from `conflicts show`")
        .required({"second", "VECTOR"}, options.other_vector, "Another")
        .help("The first is before, after or equal to the second, or they are concurrent.",
              {"1=2026-11-20T10:15:00.000000Z+0 3=2026-11-20T10:15:02.000000Z+0"});
    of_one(verbs.add("restore", "Write a loser again", options, restore_loser))
        .flag("--force", options.force, "Even if the winner has changed since")
        .help("This is a new write, which reaches all regions.", {"6639bf9fc164c0003f9a1c0b7d2e"});
}

}  // namespace distkv::cli
