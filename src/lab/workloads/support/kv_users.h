// RESP clients that record what they do and see, so that it can be checked. They work against
// simulated nodes and against real ones.
#pragma once

#include "sim/report.h"
#include "workloads/support/kv_history.h"
#include "workloads/support/resp_client.h"

namespace distkv::workloads {

class KvUsers {
public:
    struct Options {
        // A client uses one endpoint at a time. It moves on if that one does not answer.
        std::vector<std::string> endpoints;
        std::string prefix = {};            // Starts every key. No other client may use these keys.
        std::uint64_t database = 0;         // Holds all the keys.
        std::function<std::int64_t()> now;  // True time in nanoseconds, the same for all.
        std::function<bool()> is_quiet;     // Clients send nothing while this returns true.
        std::function<void()> answered = [] {};
        std::function<void()> ended = [] {};  // After each request, however it ended.
        // The server at that endpoint has closed the connection before its answer.
        std::function<void(const std::string&)> cut_off = [](const std::string&) {};
        bool looks_nearby = false;  // Some reads go to a near replica, however stale.
        bool homes_fail = false;
        bool pipelines_increments = false;
    };
    explicit KvUsers(Options options) : options_(std::move(options)) {}

    // Runs one client until the task is cancelled.
    Task<void> be_client(World& world, std::uint64_t number);
    // Deletes the clients' keys, if any node answers.
    Task<void> clean_up(World& world);

    [[nodiscard]] std::size_t busy() const { return busy_; }  // Clients that wait for an answer.
    [[nodiscard]] const KvHistory& history() const { return history_; }
    [[nodiscard]] const sim::Operations& operations() const { return operations_; }

private:
    struct Client {
        World& world;
        RespClient connection;
        std::uint64_t number;
        std::string endpoint = {};
    };
    using Words = std::vector<std::string>;

    Task<void> connect(Client& client);
    Task<void> use_something(Client& client);
    Task<void> use_register(Client& client);
    Task<void> swap_register(Client& client, history::Op op, std::string key);
    Task<void> use_counter(Client& client, std::uint64_t key);
    Task<void> use_pair(Client& client);
    Task<void> use_lifetime(Client& client);
    Task<void> use_own_keys(Client& client);
    Task<void> look_nearby(Client& client);
    Task<Result<wire::RespValue>> ask(Client& client, Words words);
    void note(const Client& client, const Result<wire::RespValue>& outcome);

    Options options_;
    KvHistory history_;
    std::uint64_t next_value_ = 1;
    sim::Operations operations_;
    std::size_t busy_ = 0;
};

}  // namespace distkv::workloads
