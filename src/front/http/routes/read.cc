#include "http/routes/read.h"

#include "commands/plan.h"
#include "consistency/need.h"

namespace distkv::http {

Task<Result<model::Reply>> http_read(service::Service& service, model::Context context,
                                     std::vector<model::Op> ops) {
    service::Cluster& cluster = service.cluster();
    if (consistency::need_of(context).needs_home()) {
        co_return co_await cluster.keys().run(std::move(context), std::move(ops), {});
    }
    model::Reply reply;  // All operations are on one key, and so answered together.
    auto results = co_await cluster.keys().run_each(std::move(context), ops);
    for (auto& each : results) {
        model::Done done = CO_TRY(std::move(each));
        reply.answers.push_back(std::move(done.reply));
        reply.at = done.at;
        reply.age_us = done.age_us;
    }
    co_return reply;
}

HttpReply no_single_string(const model::KeyInfo& info, const model::OpReply& got) {
    const auto* const error = std::get_if<Error>(&got.answer);
    if (error != nullptr && error->detail.starts_with("SIBLINGS ")) {
        return http_problem(Problem::kSiblings, error->detail);
    }
    return http_problem(Problem::kWrongType,
                        "the key holds a value of type " + Bytes(commands::type_name(info.type)));
}

}  // namespace distkv::http
