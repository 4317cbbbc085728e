// `distkv trace` and `distkv audit`: who wrote a key, and whether the journal is what was signed.
#include <filesystem>
#include <fstream>

#include "audit/verify.h"
#include "cli/admin/verbs.h"
#include "cli/server/private_file.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"

namespace distkv::cli {

namespace {

constexpr std::uintmax_t kAnchorBytesMax = std::uintmax_t{512} << 20;

struct TraceOptions {
    std::optional<std::string> keyspace;
    audit::TraceKeys asked;
    std::string cone;
};

struct AuditOptions {
    std::string keyspace;
    std::string file;
    std::optional<std::string> never_below;
    std::optional<std::string> match;
};

void print_notes(const std::vector<std::string>& notes, const Output& output) {
    for (const std::string& note : notes) {
        output.out << printable(note) << "\n";
    }
}

void print_trace(const audit::Trace& trace, const Output& output) {
    Table table(
        {right("#"), "time", "home", "client", "from", "key", "event", "value", "after", ""});
    for (const audit::TracedWrite& one : trace.writes) {
        const std::string causes = shown(one.causes) + (!one.other_cause     ? ""
                                                        : one.causes.empty() ? "other"
                                                                             : ", other");
        const Cell mark = one.is_before_its_cause
                              ? Cell("BEFORE ITS CAUSE", Tone::kBad)
                              : Cell(one.is_concurrent ? "concurrent" : "", Tone::kWarn);
        for (const audit::TracedChange& change : one.changes) {
            table.row({shown(one.number), shown(one.time), shown(one.home), shown(one.client),
                       shown(one.client_region), shown(change.key), shown(change.event),
                       shown(change.value), causes, mark});
        }
    }
    table.print_or("There is no write in that time; --since looks further back than an hour.\n",
                   output);
    output.out << "\n";
    print_notes(trace.notes, output);
    if (const auto& cone = trace.cone) {
        output.out << "\n"
                   << output.paint(shown(cone->verdict), Tone::kBold) << ": " << shown(cone->why)
                   << "\n";
    }
}

Task<Result<void>> show_trace(const AdminClient& client, const TraceOptions& options,
                              const Output& output) {
    audit::TraceKeys asked = options.asked;
    asked.keyspace = CO_TRY(co_await keyspace_or_own(client, options.keyspace));
    for (const auto word : std::views::split(options.cone, ',')) {
        asked.cone.push_back(base::to_number<std::uint64_t>(ByteView(word)).value_or(0));
    }
    co_return show(CO_TRY(co_await client.ask(audit::kTraceKeys, asked)), print_trace, output);
}

audit::Client auditing(const AdminClient& client, std::string keyspace, Progress& progress) {
    World& world = client.world();
    return {world,
            [&client](admin::HttpQuestion question) {
                question.endpoint = client.at();
                return client.send(std::move(question));
            },
            std::move(keyspace),
            [&world, &progress, began = world.mono_now()](std::uint64_t slots) {
                progress.show(slots, world.mono_now() - began);
            }};
}

Task<Result<void>> write_anchor(const AdminClient& client, const AuditOptions& options,
                                const Output& output) {
    if (std::error_code ignored; std::filesystem::exists(options.file, ignored)) {
        co_return fail(Errc::kInvalid, options.file +
                                           " exists; an old anchor proves more than a new one, so "
                                           "choose another name");
    }
    std::optional<Progress> progress(std::in_place, output, "slots signed", model::kSlots);
    const audit::Client nodes = auditing(client, options.keyspace, *progress);
    const audit::Anchor anchor = CO_TRY(co_await audit::take_anchor(nodes));
    progress.reset();
    CO_TRY(write_private(std::filesystem::absolute(options.file),
                         admin::to_json(anchor).line() + '\n'));
    std::set<NodeId> signers;
    for (const audit::Statement& statement : anchor.statements) {
        signers.insert(statement.node);
    }
    const std::vector<NodeId> all(signers.begin(), signers.end());
    co_return report(
        wire::Json::Object{{"file", options.file}, {"nodes", admin::to_json(all)}},
        fmt::format("Wrote {}, signed by node {}. Keep it where the cluster's operators cannot "
                    "change it.",
                    options.file, shown(all)),
        output);
}

Result<audit::Anchor> read_anchor(const std::string& file) {
    std::error_code error;
    const std::uintmax_t bytes = std::filesystem::file_size(file, error);
    std::string text(error || bytes > kAnchorBytesMax ? 0 : bytes, '\0');
    if (error || !std::ifstream(file).read(text.data(), std::ssize(text))) {
        return fail(Errc::kNotFound, "cannot read " + file + "; check its name and rights");
    }
    Result<audit::Anchor> anchor = admin::from_json<audit::Anchor>(text);
    return anchor ? std::move(anchor)
                  : fail(Errc::kInvalid, file + " is no anchor; `distkv audit anchor` makes one");
}

void print_verified(const audit::Verified& verified, const Output& output) {
    for (const auto& [kind, text] : verified.findings) {
        output.out << output.paint(shown(kind), Tone::kBad) << ": " << shown(text) << "\n";
    }
    print_notes(verified.notes, output);
    output.out << fmt::format("Checked {} in {} of partitions. The anchor reaches to {}.\n",
                              counted(verified.changes, "change"),
                              counted(verified.copies, "replica"), verified.anchored_until);
    if (verified.verdict == audit::Verdict::kIntact) {
        output.out << output.paint("intact", Tone::kGood) << "\n";
    }
}

Task<Result<void>> verify_journal(const AdminClient& client, const AuditOptions& options,
                                  const Output& output) {
    const audit::Bound bound{base::to_number<double>(options.never_below.value_or("")),
                             options.match.value_or("*")};
    if ((options.never_below || options.match) && !std::isfinite(bound.never_below.value_or(NAN))) {
        co_return fail(Errc::kInvalid, "a bound needs a number, like --never-below 0");
    }
    const audit::Anchor anchor = CO_TRY(read_anchor(options.file));
    std::optional<Progress> progress(std::in_place, output, "slots checked", model::kSlots);
    const audit::Client nodes = auditing(client, options.keyspace, *progress);
    const audit::Verified verified = CO_TRY(co_await audit::verify(nodes, anchor, bound));
    progress.reset();
    CO_TRY(show(verified, print_verified, output));
    if (verified.verdict == audit::Verdict::kLost) {
        co_return fail(Errc::kInvalid,
                       "nothing shows tampering, but signed changes are lost; compare with "
                       "`distkv failover report`, and take a new anchor");
    }
    co_return verified.verdict == audit::Verdict::kIntact
        ? Result<void>()
        : fail(Errc::kInvalid, "the audit has failed: " + shown(verified.verdict));
}

void add_trace_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<TraceOptions>(
        "It lists the writes to some keys, causes first. `after` names the causes of each; `other` "
        "is a write to another key. Name that key too, and it shows. The keyspace needs a journal, "
        "or must be active.",
        R"(Try:
  distkv trace greeting
  distkv trace order:1 stock:tea --keyspace shop --since -24h
  distkv trace stock:tea --keyspace shop --cone 2,3)");
    audit::TraceKeys& asked = options.asked;
    verbs.add("trace", "Tell who wrote a key, where, and after what", options, show_trace)
        .required({"keys", "KEY"}, asked.keys, "Up to 16 keys")
        .option({"--keyspace", "NAME"}, options.keyspace, kKeyspaceHelp)
        .option({"--since", "MOMENT"}, asked.since, "Only writes after it (default: -1h)")
        .option({"--limit", "N"}, asked.limit, "Show the latest N writes (default: 50)")
        .option({"--cone", "A,B"}, options.cone, "Had light the time to go from write A to B?");
}

}  // namespace

void add_audit_verbs(AdminVerbs& verbs) {
    add_trace_verb(verbs);
    auto& options = verbs.family<AuditOptions>(
        "audit", "Prove that nobody has changed the journal of a keyspace",
        "With audit=on, each node signs a hash chain over the journal. An anchor keeps these "
        "signatures outside of the cluster. For logins and refusals, see `distkv cluster audit`.",
        R"(Try:
  distkv keyspace set shop journal=30d audit=on
  distkv audit anchor shop monday.anchor
  distkv audit verify shop --anchor monday.anchor)");
    verbs
        .add("anchor", "Have the nodes sign up to now, and keep that in a file", options,
             write_anchor)
        .required({"keyspace", "KEYSPACE"}, options.keyspace, "It needs audit=on")
        .required({"file", "FILE"}, options.file, "A new file")
        .help("`distkv backup run` keeps one too.", {"shop monday.anchor"});
    verbs
        .add("verify", "Look for tampering, effects before causes, and overselling", options,
             verify_journal)
        .required({"keyspace", "KEYSPACE"}, options.keyspace, "The keyspace of the anchor")
        .required({"--anchor", "FILE"}, options.file, "From `audit anchor`, or from a backup")
        .option({"--never-below", "N"}, options.never_below, "Report each number below this")
        .option({"--match", "PATTERN"}, options.match, "The keys that the bound is for")
        .help("It reads the journal of every replica. The exit code is 0 only if all is intact.",
              {"shop --anchor monday.anchor",
               "shop --anchor monday.anchor --never-below 0 --match 'stock:*'"});
}

}  // namespace distkv::cli
