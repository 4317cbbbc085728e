// The verbs that ask a running node. Each family has one file, which declares its verbs with their
// help and options, and prints the answers. Every such verb takes --at, --json and a login.
#pragma once

#include "admin/api/cluster.h"
#include "admin/api/failover.h"
#include "admin/calls.h"
#include "cli/admin/admin_client.h"
#include "cli/options.h"

namespace distkv::cli {

class AdminVerbs {
public:
    explicit AdminVerbs(Verb program) : program_(program) {}

    // The verbs that are added next belong to this family. Returns the place for their options.
    template <class Options>
    Options& family(const char* name, const char* one_line, std::string_view text,
                    std::string examples) {
        begin_family(name, one_line, text, std::move(examples));
        return more_options<Options>();
    }
    template <class Options>
    Options& more_options() {
        return program_.keep<Options>();
    }

    // The same for a verb that follows `distkv` directly.
    template <class Options>
    Options& no_family(std::string_view text, std::string examples) {
        return family<Options>(nullptr, nullptr, text, std::move(examples));
    }

    template <class Options>
    Verb add(const char* name, const char* one_line, const Options& options,
             Task<Result<void>> (*run)(const AdminClient&, const Options&, const Output&)) {
        return add(name, one_line,
                   [&options, run](const AdminClient& client, const Output& output) {
                       return run(client, options, output);
                   });
    }
    Verb add(const char* name, const char* one_line, Conversation talk);

    [[nodiscard]] const std::string& at() const { return at_; }
    LoginOptions& login() { return login_; }  // A Check may change it.

private:
    void begin_family(const char* name, const char* one_line, std::string_view text,
                      std::string examples);

    Verb program_;
    std::optional<Verb> family_;
    std::string_view text_;
    std::string examples_;
    std::string at_;
    LoginOptions login_;
};

void add_planet_verbs(AdminVerbs& verbs);  // `distkv planet` and `distkv demo` act on `distkv dev`.
void add_demo_verbs(AdminVerbs& verbs);
void add_cluster_verbs(AdminVerbs& verbs);
void add_heal_verb(AdminVerbs& verbs);    // To the family that add_cluster_verbs() begins.
void add_nodes_verbs(AdminVerbs& verbs);  // To the same.
void add_secrets_verbs(AdminVerbs& verbs);
void add_keyspace_verbs(AdminVerbs& verbs);
void add_delete_keys_verb(AdminVerbs& verbs);  // To the family of add_keyspace_verbs().
void add_region_verbs(AdminVerbs& verbs);
void add_failover_verbs(AdminVerbs& verbs);
void add_orphans_verbs(AdminVerbs& verbs);
void add_conflicts_verbs(AdminVerbs& verbs);
void add_backup_verbs(AdminVerbs& verbs);
void add_restore_verb(AdminVerbs& verbs);
void add_audit_verbs(AdminVerbs& verbs);    // With `distkv trace`.
void add_explain_verbs(AdminVerbs& verbs);  // With `distkv requests`.
void add_feed_verb(AdminVerbs& verbs);
void add_migrate_verbs(AdminVerbs& verbs);
void add_debug_verbs(AdminVerbs& verbs);
void add_doctor_verb(AdminVerbs& verbs);
void add_hot_verb(AdminVerbs& verbs);
void add_residency_verb(AdminVerbs& verbs);
void add_txn_verbs(AdminVerbs& verbs);
void add_idempotency_verbs(AdminVerbs& verbs);
void add_lock_verbs(AdminVerbs& verbs);
void add_reservation_verbs(AdminVerbs& verbs);
void add_id_verbs(AdminVerbs& verbs);
void add_saga_verbs(AdminVerbs& verbs);
void add_stream_verbs(AdminVerbs& verbs);
void add_stream_archive_verbs(AdminVerbs& verbs);
void add_view_verbs(AdminVerbs& verbs);
void add_index_verbs(AdminVerbs& verbs);
void add_index_query_verb(AdminVerbs& verbs);  // To the family that add_index_verbs() begins.

namespace advise {
void add_verbs(AdminVerbs& verbs);
}

admin::Calls calls_by(const AdminClient& client);

// Returns the keyspace that an option has named. Without one, it asks the node for the user's own.
Task<Result<std::string>> keyspace_or_own(const AdminClient& client,
                                          std::optional<std::string> named);
inline constexpr const char* kKeyspaceHelp = "The keyspace (default: the user's own, or `default`)";

// ---- Printing

// Prints a sentence or, with --json, the answer.
Result<void> report(const wire::Json& answer, const std::string& sentence, const Output& output);

// Prints an answer by `print` or, with --json, as it is.
template <class Answer>
Result<void> show(const Answer& answer, void (*print)(const Answer&, const Output&),
                  const Output& output) {
    if (output.json) {
        return report(admin::to_json(answer), "", output);
    }
    print(answer, output);
    return {};
}

// The whole of a verb that asks one question, and shows the answer.
template <class Request, class Answer>
Conversation showing(admin::Operation<Request, Answer> operation,
                     void (*print)(const Answer&, const Output&),
                     const Request* request = nullptr) {
    return [=](const AdminClient& client, const Output& output) -> Task<Result<void>> {
        const Request asked = request == nullptr ? Request() : *request;
        co_return show(CO_TRY(co_await client.ask(operation, asked)), print, output);
    };
}

// Any field as text that is safe for a terminal: "7", "us-east, eu-west", and "" for null.
std::string shown(const wire::Json& value);
std::string shown(const auto& value) {
    return shown(admin::to_json(value));
}

// "never", "2h ago".
std::string backup_age_text(std::optional<std::uint64_t> seconds);

// "0", "130 ms, 4 writes", "unknown".
std::string rpo_text(const admin::RpoInfo& rpo);
// "8,130 ms, about 250 writes".
std::string rpo_text(const admin::CutOffRpo& rpo);

// `distkv cluster recover`: asks all nodes, shows the plan, and hands it to the survivors.

// Only shows the plan, unless `confirm` is its code.
Task<Result<void>> cluster_recover(const AdminClient& client, const std::string& confirm,
                                   const Output& output);

// How a verb waits for a change that it has made, and that the cluster carries out by itself.

struct WaitOptions {
    bool is_wanted = false;
    Duration timeout = std::chrono::minutes(1);  // Any progress starts it anew.
};

Verb with_wait(Verb verb, WaitOptions& options);  // Adds --wait and --timeout.
Verb with_timeout(Verb verb, Duration& timeout);  // Adds only --timeout.

// Says what is missing now. An error ends the wait if it is kInvalid, and else counts as missing.
using LookForPending = std::function<Task<Result<admin::PendingList>>()>;

// Calls `look` until nothing is missing. After two seconds it shows what still is. If there is no
// progress for `timeout`, it fails with an error that names the same.
Task<Result<void>> await_nothing_pending(World& world, LookForPending look, Duration timeout,
                                         const Output& output);

// With --wait, returns when every region serves the keyspace as it is set now, and has the writes
// that were made before this call. Without a keyspace, the same for all.
Task<Result<void>> wait_if_wanted(const AdminClient& client, std::optional<std::string> keyspace,
                                  const WaitOptions& options, const Output& output);

}  // namespace distkv::cli
