// The conversation of `distkv cli` with a server: sends a command, and prints its reply.
//
// No command is sent twice, and none in another state than the person has set up. A new
// connection gets the login, keyspace, region and level of the old one. A transaction cannot be
// carried over, so its remaining commands are refused.
#pragma once

#include "cli/resp_link.h"

namespace distkv::cli {

class ShellSession {
public:
    struct Options {
        std::vector<std::string> addresses;  // The first that answers is used.
        Login login;
        std::vector<CommandWords> settings;  // Each connection begins with these commands.
        bool is_interactive = false;
    };
    ShellSession(World& world, Options options, const Output& output)
        : world_(world), options_(std::move(options)), output_(output) {}

    // Does nothing if it is connected. After a lost connection it says what is gone.
    Task<Result<void>> connect();

    // An error is the server's own, or says what became of the command. It is not printed.
    Task<Result<void>> run(CommandWords words);

    [[nodiscard]] std::string prompt() const;
    [[nodiscard]] std::string place() const;  // "127.0.0.1:7001 in us-east". Must be connected.

private:
    Task<Result<RespLink>> open(std::string address);
    Task<void> catch_up();
    Result<void> refuse_rest_of_transaction(std::string_view name);
    Task<Result<void>> execute(CommandWords words);
    Task<Result<wire::RespValue>> exchange(const CommandWords& sent, const CommandWords& typed);
    Task<Result<void>> listen(CommandWords words);
    Task<Result<void>> stop_listening(std::string command);
    [[nodiscard]] bool has_begun_after(const CommandWords& words) const;
    void note_effect(const CommandWords& words, const wire::RespValue& reply);
    std::unexpected<Error> lose(const std::string& why);

    struct Answered {
        Duration after;
        const wire::RespValue* certificate = nullptr;
    };
    void print(const wire::RespValue& reply, std::optional<Answered> answered = {}) const;

    World& world_;
    Options options_;
    const Output& output_;
    std::optional<RespLink> link_;
    std::string address_;  // Of the latest connection.
    bool certifies_ = false;
    bool is_in_multi_ = false;
    bool is_watching_ = false;
    bool has_begun_ = false;
    bool is_tracking_ = false;
    bool has_lost_transaction_ = false;  // Until EXEC, DISCARD, COMMIT or ROLLBACK.
};

}  // namespace distkv::cli
