// Compares each replica's journal with what all nodes have signed. This runs in the auditor's
// command line, and trusts only the keys and hashes of an anchor, because root on the nodes could
// sign a new history.
#pragma once

#include "admin/calls.h"
#include "audit/api.h"

namespace distkv::audit {

// An anchor holds the statements of all nodes about one keyspace. The auditor keeps it where the
// nodes' administrators cannot change it.

struct Anchor {
    std::string keyspace;
    std::vector<Statement> statements;
    Fields fields() { return {{"keyspace", keyspace}, {"statements", statements}}; }
};

struct Client {
    World& world;
    admin::CopiesClient::Send send;
    std::string keyspace;
    std::function<void(std::uint64_t slots_done)> progress = [](std::uint64_t) {};

    template <class Request, class Answer>
    Task<Result<Answer>> ask(admin::Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request) const {
        co_return admin::answer_in(
            operation, CO_TRY(co_await send(admin::question_for(operation, request, {}))));
    }
};

std::string identity_of(base::ClusterId cluster, KeyspaceId keyspace);

// Joins all pages. With `insists`, it fails unless each partition is signed up to now.
Task<Result<StatementPage>> all_statements(const Client& client, bool insists);

Task<Result<Anchor>> take_anchor(const Client& client);

// In ascending order of severity.
enum class Verdict : std::uint8_t { kIntact, kLost, kUnread, kOversold, kBeforeCause, kTampered };
inline admin::Choices choices_of(Verdict /*any*/) {
    static constexpr std::string_view kNames[] = {"intact",   "lost",         "unread",
                                                  "oversold", "before-cause", "tampered"};
    return kNames;
}

struct Finding {
    Verdict kind = Verdict::kIntact;
    std::string text;
    Fields fields() { return {{"kind", kind}, {"text", text}}; }
    bool operator==(const Finding&) const = default;
};

struct Verified {
    Verdict verdict = Verdict::kIntact;  // The gravest finding.
    std::string anchored_until;
    std::uint64_t changes = 0;
    std::uint64_t copies = 0;       // The replicas whose journals were read to the end.
    std::vector<Finding> findings;  // The first hundred of each kind.
    std::vector<std::string> notes;
    Fields fields() {
        return {{"verdict", verdict},   {"anchored_until", anchored_until},
                {"changes", changes},   {"copies", copies},
                {"findings", findings}, {"notes", notes}};
    }
};

// An optional invariant, such as "stock is never negative": no number in a key that matches the
// pattern may be below the bound.
struct Bound {
    std::optional<double> never_below;
    std::string match = "*";
};

// An error means that the anchor cannot be used, or that the node does not answer.
Task<Result<Verified>> verify(const Client& client, const Anchor& anchor, Bound bound);

}  // namespace distkv::audit
