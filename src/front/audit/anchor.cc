#include "audit/anchor.h"

namespace distkv::audit {

namespace {

constexpr Duration kSignedWithin = std::chrono::seconds(30);

}  // namespace

std::string identity_of(base::ClusterId cluster, KeyspaceId keyspace) {
    return fmt::format("{}/{}", cluster, keyspace);
}

Task<Result<StatementPage>> all_statements(const Client& client, bool insists) {
    StatementPage all{.next = SlotId{}};
    for (auto due = client.world.mono_now() + kSignedWithin; all.next;) {
        const SlotId slot = *all.next;
        client.progress(slot.value);
        const ListStatements request{client.keyspace, slot.value};
        StatementPage page = CO_TRY(co_await client.ask(kListStatements, request));
        if (insists && !page.is_audited) {
            co_return fail(Errc::kInvalid,
                           "keyspace '{0}' is not audited; `distkv keyspace set "
                           "{0} journal=30d audit=on` begins that",
                           client.keyspace);
        }
        if (insists && !page.is_current) {
            if (client.world.mono_now() > due) {
                co_return fail(Errc::kRetry,
                               "no node has signed a partition up to now; see `distkv "
                               "cluster status`, and try again");
            }
            co_await client.world.sleep_for(std::chrono::milliseconds(200));
            continue;
        }
        if (page.next && (*page.next <= slot || page.next->value >= model::kSlots)) {
            co_return fail(Errc::kInvalid, "the node's pages of statements do not end");
        }
        std::ranges::move(page.statements, std::back_inserter(all.statements));
        std::ranges::copy(page.copies, std::back_inserter(all.copies));
        all.identity = page.identity;
        all.is_audited = page.is_audited;
        all.next = page.next;
        due = client.world.mono_now() + kSignedWithin;
    }
    co_return all;
}

Task<Result<Anchor>> take_anchor(const Client& client) {
    auto statements = CO_TRY(co_await all_statements(client, true)).statements;
    co_return Anchor{client.keyspace, std::move(statements)};
}

}  // namespace distkv::audit
