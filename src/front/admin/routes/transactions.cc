// Answers the operation of api/transactions.h.
#include "admin/api/transactions.h"

#include "admin/routes/handlers.h"
#include "http/caller.h"
#include "wire/base64.h"

namespace distkv::admin {

namespace {

Task<Result<TransactionList>> list_transactions(const Parts& parts, const ListTransactions& request,
                                                Call& call) {
    CO_TRY(check_ready(parts, call));
    if (request.keyspace) {
        static_cast<void>(CO_TRY(find_keyspace(parts.state(), *request.keyspace)));
    }
    TransactionList list = co_await parts.watch.ask_for_transactions(request, call.turn.budget);
    for (TransactionInfo& one : list.transactions) {
        const auto is_hidden = [&](const HeldKey& held) {
            const auto key = held.key ? held.key : wire::from_base64(held.key_base64.value_or(""));
            return !key || !call.turn.caller->may_see(access::kKeyspaceAdmin, one.keyspace, *key);
        };
        for (TransactionPart& part : one.partitions) {
            std::erase_if(part.keys, is_hidden);
        }
    }
    co_return list;
}

}  // namespace

Routes transaction_routes(const Parts& parts) {
    return {route(kListTransactions, parts, list_transactions)};
}

}  // namespace distkv::admin
