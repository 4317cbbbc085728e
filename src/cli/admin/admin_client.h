// Calls the admin operations (admin/api) of one node, over HTTP.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "admin/api/operation.h"
#include "cli/output.h"
#include "world/world.h"

namespace distkv::cli {

class AdminClient {
public:
    AdminClient(world::World& world, std::string at) : world_(world), at_(std::move(at)) {}

    // An error is the node's own, or says that it did not answer, or not as the operation declares.
    template <class Request, class Answer>
    world::Task<base::Result<Answer>> ask(admin::Operation<Request, Answer> operation,
                                          std::type_identity_t<Request> request = {}) const {
        const admin::HttpCallResult said =
            CO_TRY(co_await send(admin::question_for(operation, std::move(request), at_)));
        co_return admin::answer_in(operation, said);
    }
    world::Task<base::Result<admin::HttpCallResult>> send(admin::HttpQuestion question) const;

    [[nodiscard]] world::World& world() const { return world_; }
    [[nodiscard]] const std::string& at() const { return at_; }

private:
    world::World& world_;
    std::string at_;
};

using Conversation =
    std::function<world::Task<base::Result<void>>(const AdminClient&, const Output&)>;

// Runs `talk` until it ends. `at` is the node's HTTP endpoint.
Exit converse(const std::string& at, const Output& output, const Conversation& talk);

}  // namespace distkv::cli
