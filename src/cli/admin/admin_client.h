// Calls the admin operations (admin/api) of one node, over HTTP.
#pragma once

#include "admin/api/operation.h"
#include "cli/login.h"
#include "cli/output.h"
#include "world/world.h"

namespace distkv::cli {

class AdminClient {
public:
    AdminClient(World& world, std::string at) : world_(world), at_(std::move(at)) {}
    // The world must be that of calling_node(). The client may ask at the terminal for a missing
    // password, and stores it in `login`.
    AdminClient(World& world, std::string_view at, Login& login, const Output& terminal)
        : world_(world), at_(login.endpoint(at)), login_(&login), terminal_(&terminal) {}

    // An error is the node's own, or says that it did not answer, or not as the operation declares.
    template <class Request, class Answer>
    Task<Result<Answer>> ask(admin::Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request = {}) const {
        const admin::HttpCallResult said =
            CO_TRY(co_await send(admin::question_for(operation, std::move(request), at_)));
        co_return admin::answer_in(operation, said);
    }
    // The question may go to another node of the cluster. A refused login or right is an error.
    Task<Result<admin::HttpCallResult>> send(admin::HttpQuestion question) const;

    [[nodiscard]] Login login() const { return login_ == nullptr ? Login() : *login_; }
    [[nodiscard]] World& world() const { return world_; }
    [[nodiscard]] const std::string& at() const { return at_; }  // May begin with "tls://".
    [[nodiscard]] std::string url() const;                       // As --at takes it.

    // Sets the exit code of a verb that does not fail.
    void exit_with(Exit code) const { exit_ = code; }
    [[nodiscard]] Exit exit_code() const { return exit_; }

private:
    World& world_;
    std::string at_;
    Login* login_ = nullptr;
    const Output* terminal_ = nullptr;
    mutable Exit exit_ = Exit::kFine;
};

using Conversation = std::function<Task<Result<void>>(const AdminClient&, const Output&)>;

// Runs `talk` until it ends. `at` is the value of --at, or empty.
Result<Exit> converse(const std::string& at, const LoginOptions& options, const Output& output,
                      const Conversation& talk);

}  // namespace distkv::cli
