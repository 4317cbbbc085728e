// `distkv secrets`: replaces the cluster's secrets, and revokes certificates and join tokens.
#include "admin/api/secrets.h"

#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "node/joining/token.h"
#include "os/tls/certificates.h"

namespace distkv::cli {

using admin::SecretsStatus;
using admin::SecretsStep;

namespace {

struct SecretsOptions {
    std::vector<std::string> signers;
    bool clients_ready = false;
    std::string subject;
    Duration timeout = std::chrono::minutes(1);
};

std::string_view text_of(SecretsStep step) {
    constexpr std::string_view kTexts[] = {"1 of 6: making a new authority",
                                           "2 of 6: all nodes trust it",
                                           "3 of 6: each node gets a new key and certificate",
                                           "4 of 6: all nodes drop the old authority",
                                           "5 of 6: a new secret, and new keys for the audit",
                                           "6 of 6: a new key for tokens",
                                           "done"};
    return kTexts[std::to_underlying(step)];
}

Result<std::vector<NodeId>> signers_in(const SecretsOptions& options) {
    std::vector<NodeId> nodes;
    for (const std::string& word : options.signers) {
        nodes.push_back({TRY(parse_whole(word, {.min = 1}))});
    }
    return nodes;
}

void print_secrets(const SecretsStatus& status, const Output& output) {
    output.out << (status.step != SecretsStep::kDone
                       ? fmt::format("A replacement is at step {}.\n", text_of(status.step))
                   : status.replacements == 0
                       ? "The cluster has its first secrets.\n"
                       : "The last replacement of the secrets is complete.\n");
    for (const std::string& warning : status.warnings) {
        output.out << output.paint(shown(warning), Tone::kWarn) << "\n";
    }
    output.out << (status.clients_need.empty() ? "" : shown(status.clients_need) + "\n");
    Table nodes({"node", "secrets", "authority's key", "certificate until", ""});
    for (const admin::NodeSecrets& each : status.nodes) {
        const bool is_named = std::ranges::contains(status.signers, each.node);
        nodes.row({shown(each.node),
                   each.current ? Cell(each.up ? "current" : "current; it is away")
                                : Cell(each.up ? "changing" : "old; it is away", Tone::kWarn),
                   each.signs == is_named ? (is_named ? "holds it" : "")
                                          : (is_named ? "will get it" : "will give it up"),
                   shown(each.certificate_expires),
                   each.brings_certificate && each.trouble.empty() ? "its own certificate"
                                                                   : shown(each.trouble)});
    }
    nodes.print_after_blank_line(output);
    Table revoked({"revoked", "expires", "key"});
    for (const admin::RevokedCertificate& each : status.revoked) {
        revoked.row({shown(each.name), shown(each.expires), shown(each.key.substr(0, 16))});
    }
    revoked.print_after_blank_line(output);
}

// Polls the status until `pending` finds nothing missing in it. A node that does not answer for a
// while, as when it restarts, does not end the wait.
Task<Result<SecretsStatus>> await_secrets(
    const AdminClient& client, const SecretsOptions& options, const Output& output,
    std::function<admin::PendingList(const SecretsStatus&)> pending) {
    SecretsStatus last;
    const auto look = [&]() -> Task<Result<admin::PendingList>> {
        last = CO_TRY(co_await client.ask(admin::kSecretsStatus));
        co_return pending(last);
    };
    CO_TRY(co_await await_nothing_pending(client.world(), look, options.timeout, output));
    co_return last;
}

// Returns nothing when the replacement is done, or waits for the operator.
admin::PendingList pending_steps(const SecretsStatus& status) {
    if (status.step == SecretsStep::kDone || !status.clients_need.empty()) {
        return {};
    }
    const std::uint64_t steps_left =
        std::to_underlying(SecretsStep::kDone) - std::to_underlying(status.step);
    admin::PendingList list{
        {{fmt::format("step {}", text_of(status.step)), steps_left * (status.nodes.size() + 1)}}};
    for (const admin::NodeSecrets& each : status.nodes) {
        if (!each.trouble.empty() || (each.up && !each.current)) {
            list.pending.push_back({fmt::format(
                "node {}{}{}", each.node, each.trouble.empty() ? "" : ": ", shown(each.trouble))});
        }
    }
    return list;
}

Task<Result<void>> secrets_replace(const AdminClient& client, const SecretsOptions& options,
                                   const Output& output) {
    const admin::ReplaceSecrets request{CO_TRY(signers_in(options)), options.clients_ready};
    CO_TRY(co_await client.ask(admin::kReplaceSecrets, request));
    const SecretsStatus status =
        CO_TRY(co_await await_secrets(client, options, output, pending_steps));
    if (status.step != SecretsStep::kDone) {
        co_return fail(Errc::kRetry, "the replacement waits for you. " + status.clients_need);
    }
    CO_TRY(show(status, print_secrets, output));
    output.err << "\nOld login tokens and join tokens have ended.\n";
    if (!std::ranges::all_of(status.nodes, &admin::NodeSecrets::current)) {
        output.err
            << (status.vouched_for || status.authority.empty()
                    ? "A node that is away catches up when it returns, or logs what it needs.\n"
                    : "Before a node that is away returns, append what `distkv secrets "
                      "authority` prints to its tls/ca.pem.\n");
    }
    if (!status.authority.empty()) {
        output.err << "Give your clients the new ca.pem, which `distkv secrets authority` prints: "
                      "until then, a thief\nof the old key can pose as a node to them.\n";
    }
    co_return Result<void>();
}

admin::PendingList pending_signers(const SecretsStatus& status) {
    admin::PendingList list;
    for (const admin::NodeSecrets& each : status.nodes) {
        const bool is_named = std::ranges::contains(status.signers, each.node);
        if (each.signs != is_named) {
            list.pending.push_back(
                {fmt::format("node {} {} the key {}", each.node, is_named ? "lacks" : "holds",
                             shown(each.trouble))});
        }
    }
    return list;
}

Task<Result<void>> secrets_signers(const AdminClient& client, const SecretsOptions& options,
                                   const Output& output) {
    const std::vector<NodeId> signers = CO_TRY(signers_in(options));
    const admin::SetSigners request{signers};
    CO_TRY(co_await client.ask(admin::kSetSigners, request));
    co_return show(CO_TRY(co_await await_secrets(client, options, output, pending_signers)),
                   print_secrets, output);
}

// Sends only the certificate. The file may also hold its private key, which must not leave this
// machine.
Task<Result<void>> secrets_revoke(const AdminClient& client, const SecretsOptions& options,
                                  const Output& output) {
    const std::vector<std::string> all =
        os::certificates_in(CO_TRY(read_config_file(options.subject)));
    if (all.empty()) {
        co_return fail(Errc::kInvalid, options.subject + " has no certificate in PEM");
    }
    const admin::RevokeCertificate request{all.front()};
    const admin::RevokedCertificate done =
        CO_TRY(co_await client.ask(admin::kRevokeCertificate, request));
    co_return report(
        admin::to_json(done),
        fmt::format("The certificate of {} is revoked, and so is any other with its key.",
                    shown(done.name.empty() ? options.subject : done.name)),
        output);
}

void print_authority(const SecretsStatus& status, const Output& output) {
    output.out << status.authority;
    output.err << (status.authority.empty() ? "This cluster has no authority of its own.\n" : "");
}

void print_join_tokens(const admin::JoinTokenList& list, const Output& output) {
    Table table({"id", "made by", "expires", right("used"), ""});
    for (const admin::JoinTokenInfo& each : list.tokens) {
        table.row({shown(each.id), shown(each.made_by), shown(each.expires.substr(0, 19) + "Z"),
                   fmt::format("{} of {}", each.used, each.uses), each.revoked ? "revoked" : ""});
    }
    table.print_or("There are no join tokens.", output);
}

Task<Result<void>> secrets_revoke_token(const AdminClient& client, const SecretsOptions& options,
                                        const Output& output) {
    admin::RevokeJoinToken request{options.subject};
    if (!node::is_token_id(options.subject)) {
        const Result<std::string> token = read_config_file(options.subject);
        if (!token) {
            co_return fail(Errc::kInvalid,
                           "give an id that `distkv secrets tokens` lists, or a file that "
                           "holds only the token");
        }
        request = {node::id_of_token(token->substr(0, token->find_first_of("\r\n"))), true};
    }
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kRevokeJoinToken, request));
    co_return report(admin::to_json(done), "The token " + request.id + " admits no more nodes.",
                     output);
}

}  // namespace

void add_secrets_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<SecretsOptions>(
        "secrets", "Replace the cluster's secrets; revoke certificates and tokens",
        "Every node knows secrets that let it in, and a removed one keeps them on its disk. They "
        "can be replaced while the cluster serves.",
        R"(Try:
  distkv secrets status             who signs? Does a removed node know too much?
  distkv secrets replace            after a node was removed, or a disk was lost
  distkv secrets signers 1 4        only these nodes hold the key of the authority
  distkv secrets revoke alice.pem)");
    const auto timed = [&options](Verb verb) { return with_timeout(verb, options.timeout); };
    verbs
        .add("status", "Show signers, revoked certificates, and the progress of a replacement",
             showing(admin::kSecretsStatus, print_secrets))
        .help("It also says what a removed node still knows, and which nodes have old secrets.",
              {"", "--json"});
    timed(verbs.add("replace", "Replace all secrets of the cluster", options, secrets_replace))
        .option({"--signers", "NODE"}, options.signers,
                "The nodes that hold the new authority's key (default: the present ones)")
        .flag("--clients-ready", options.clients_ready,
              "Do not wait until clients have new certificates")
        .help(
            "Replaces the authority, the nodes' certificates, the cluster's secret, and the keys "
            "of tokens and of the audit. The cluster goes on if you quit; run it again to watch.",
            {"", "--signers 2 5"});
    timed(verbs.add("signers", "Name the nodes that hold the key of the authority", options,
                    secrets_signers))
        .required({"nodes", "NODE"}, options.signers, "Their ids")
        .help("One of them must be up when a node joins, or renews its certificate.", {"1 4"});
    verbs
        .add("authority", "Print what clients should have as ca.pem",
             showing(admin::kSecretsStatus, print_authority))
        .help("During a replacement that is the new authority and the old one.", {">new.pem"});
    verbs.add("revoke", "Revoke a certificate", options, secrets_revoke)
        .required({"file", "FILE"}, options.subject, "The certificate, as PEM")
        .help("Its connections end. That of a node is revoked when the node is removed.",
              {"alice.pem"});
    verbs.add("tokens", "List the join tokens", showing(admin::kListJoinTokens, print_join_tokens))
        .help("`distkv cluster add` makes them. The list has their ids, and no secret.", {""});
    verbs.add("revoke-token", "Revoke a join token", options, secrets_revoke_token)
        .required({"token", "ID|FILE"}, options.subject, "Its id, or a file that holds it")
        .help("A token of `distkv init` is listed only once it is used, so name its file.",
              {"3f9a0c41b7de", "cluster/10.0.2.1/token"});
}

}  // namespace distkv::cli
