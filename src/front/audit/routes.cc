#include "audit/routes.h"

#include "admin/routes/routes.h"
#include "audit/verify.h"
#include "consistency/need.h"
#include "http/caller.h"
#include "model/hidden.h"
#include "wire/base64.h"

namespace distkv::audit {

using admin::Call;

namespace {

constexpr std::size_t kPartitionsOfAPage = 32;
constexpr Duration kClocksMayDiffer = std::chrono::seconds(1);

struct RouteParts : admin::Parts {
    Notary& notary;
};

Task<Result<wire::Json>> answer_command(RouteParts parts, service::TraceQuery query) {
    TraceKeys request{.keys = {query.key}};
    request.since = query.since.value_or(request.since);
    request.limit = query.limit.value_or(request.limit);
    co_return admin::to_json(CO_TRY(co_await trace(parts, parts.notary, query.keyspace, request)));
}

Task<Result<Trace>> answer_trace(const RouteParts& parts, const TraceKeys& request, Call& call) {
    if (std::ranges::any_of(request.keys, [&](const std::string& key) {
            return model::is_hidden(key) ||
                   !call.turn.caller->may_see("trace", request.keyspace, key);
        })) {
        co_return call.fail(http::Problem::kForbidden,
                            "a trace needs the right to read each of its keys");
    }
    CO_TRY(admin::check_ready(parts, call));
    const auto keyspace = CO_TRY(admin::find_keyspace(parts.state(), request.keyspace));
    co_return co_await trace(parts, parts.notary, keyspace, request);
}

// Requires the right to read all keys. A journal contains them all, and even a hash would let the
// caller test a guess at a value.
Result<KeyspaceId> keyspace_to_audit(const admin::Parts& parts, auto request, Call& call) {
    TRY(call.authorize(request.fields(), access::KeyUse::kRead));
    TRY(admin::check_ready(parts, call));
    const KeyspaceId id = TRY(admin::find_keyspace(parts.state(), request.keyspace));
    if (!parts.state().find(id)->rules().has_past) {
        TRY(Result<void>(consistency::needs_primary("the audit")));
    }
    return id;
}

Task<Result<StatementPage>> list_statements(const RouteParts& parts, ListStatements request,
                                            Call& call) {
    const KeyspaceId id = CO_TRY(keyspace_to_audit(parts, request, call));
    const directory::State& state = parts.state();
    const Hlc now = parts.service.cluster().now();
    StatementPage page{identity_of(state.cluster().id, id), state.find(id)->is_audited};
    std::set<SlotId> behind;
    const auto add = [&](Notary::Replica replica) -> Task<void> {
        const Result<Statement> statement = co_await parts.notary.statement_of(replica);
        if (const Result<Chain> chain = statement.value_or(Statement()).open()) {
            page.statements.push_back(*statement);
            if (chain->until().ahead_by(kClocksMayDiffer) >= now) {
                behind.erase(chain->slots.from);
            }
        }
    };
    world::Scope asking(parts.world.scheduler());
    for (const GroupId home : state.branches_in(id)) {
        const SlotId slot = state.find(home)->slots.from;
        if (behind.size() == kPartitionsOfAPage) {
            page.next = slot;
            break;
        }
        if (slot.value >= request.slot) {
            behind.insert(slot);
            for (const Notary::Replica replica : voters_of(state, home)) {
                page.copies.push_back({slot, replica.node});
                asking.spawn("statement", add(replica));
            }
        }
    }
    co_await asking.join();
    page.is_current = behind.empty();
    co_return page;
}

Task<Result<JournalCopy>> read_journal_copy(const RouteParts& parts, ReadCopy request, Call& call) {
    const KeyspaceId id = CO_TRY(keyspace_to_audit(parts, request, call));
    CO_TRY(CO_TRY(parts.service.cluster().topology().journal_of(id)).is_kept);
    const auto home = request.copy.slot.value < model::kSlots
                          ? parts.state().branch_of(id, request.copy.slot)
                          : std::nullopt;
    const auto voters = home ? voters_of(parts.state(), *home) : std::vector<Notary::Replica>();
    const auto replica = std::ranges::find(voters, request.copy.node, &Notary::Replica::node);
    if (replica == voters.end()) {
        co_return fail(Errc::kInvalid, "that node has no replica of that slot");
    }
    JournalCopy copy{wire::to_base64(
        encode(CO_TRY(co_await parts.notary.page_of(*replica, {request.after}, std::nullopt))))};
    for (const model::Losses::Loss& loss : parts.service.cluster().losses().all) {
        if (loss.keyspace == request.keyspace && !loss.only_quorum) {
            copy.losses.push_back({loss.revision, loss.kept_until.word});
        }
    }
    co_return copy;
}

}  // namespace

std::vector<http::HttpRoute> routes(const admin::Parts& parts, Notary& notary) {
    const RouteParts all{parts, notary};
    parts.service.trace = std::bind_front(answer_command, all);
    http::HttpRoute trace = admin::route(kTraceKeys, all, answer_trace);
    trace.refuse = [](const http::HttpTurn& turn) {
        const ByteView words[] = {"trace"};
        return turn.caller->check_command(turn.target.segments.at(2), words);
    };
    return {std::move(trace), admin::route(kListStatements, all, list_statements),
            admin::route(kReadJournalCopy, all, read_journal_copy)};
}

}  // namespace distkv::audit
