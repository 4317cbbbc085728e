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

    // An error is either the node's own, or says that the node did not answer, or that its answer
    // does not have the form that the operation declares.
    template <class Request, class Answer>
    Task<Result<Answer>> ask(admin::Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request = {}) const {
        const admin::HttpCallResult said =
            CO_TRY(co_await send(admin::question_for(operation, std::move(request), at_)));
        co_return admin::answer_in(operation, said);
    }
    // Sends any request with the login of this client. The question may name another node of the
    // cluster. A refused login or a missing right is an error; any other status is a result.
    Task<Result<admin::HttpCallResult>> send(admin::HttpQuestion question) const;

    [[nodiscard]] Login login() const { return login_ == nullptr ? Login() : *login_; }
    [[nodiscard]] World& world() const { return world_; }
    [[nodiscard]] const std::string& at() const { return at_; }  // May begin with "tls://".
    [[nodiscard]] std::string url() const;                       // As --at takes it.

    // Sets the exit code for a verb that has printed its answer, but whose answer is bad news, such
    // as a degraded cluster.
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

// Makes a world that can call the node at `at`, and runs `talk` in it until that ends. `at` is the
// value of --at, or empty.
Result<Exit> converse(const std::string& at, const LoginOptions& options, const Output& output,
                      const Conversation& talk);

}  // namespace distkv::cli
