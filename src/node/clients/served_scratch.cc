// The keys of the level `none`. The first reactor holds them for all.
#include "node/clients/served_cluster.h"

namespace distkv::node {

using model::Op;
using model::Reply;

Result<Reply> ServedCluster::run_in_own_scratch(const model::Context& context,
                                                std::span<const Op> ops,
                                                std::span<const model::Watched> watched) {
    for (const Op& op : ops) {
        TRY(check_is_here(copy_.state().holder_of(context.keyspace, op.key)));
    }
    return scratch_.run(context, ops, watched);
}

Task<Result<Reply>> ServedCluster::run_in_scratch(model::Context context, std::vector<Op> ops,
                                                  std::vector<model::Watched> watched) {
    model::Context sent = context;
    sent.explanation = nullptr;
    sent.certificate = nullptr;
    sent.session = nullptr;
    auto run = [sent, ops = std::move(ops),
                watched = std::move(watched)](ServedCluster& first) -> Task<Result<Reply>> {
        co_return first.run_in_own_scratch(sent, ops, watched);
    };
    Reply reply = CO_TRY(co_await reactors_.ask(world::kFirstReactor, std::move(run)));
    scratch_.certify(context);
    co_return reply;
}

Task<std::vector<Result<model::Done>>> ServedCluster::run_each_in_scratch(model::Context context,
                                                                          std::span<const Op> ops) {
    Result<Reply> reply = co_await run_in_scratch(std::move(context), {ops.begin(), ops.end()}, {});
    std::vector<Result<model::Done>> done;
    done.reserve(ops.size());
    for (std::size_t i = 0; i < ops.size(); ++i) {
        done.push_back(reply ? Result<model::Done>({std::move(reply->answers[i]), reply->at, {}})
                             : std::unexpected(reply.error()));
    }
    co_return done;
}

Task<Result<service::ScanPage>> ServedCluster::scan_scratch(KeyspaceId keyspace,
                                                            service::ScanFrom from) {
    return reactors_.ask(world::kFirstReactor,
                         [=](ServedCluster& first) { return first.scratch_.scan(keyspace, from); });
}

}  // namespace distkv::node
