// How clients say how recent answers must be. The words are the same everywhere, spelled to suit
// each protocol.
//
//     CONSISTENCY bounded 500ms ONLAG fail                RESP, for the connection
//     WITH bounded 500ms ONLAG fail GET key               RESP, for one command
//     ?level=bounded&max_staleness=500ms&on_lag=fail      HTTP
//     Consistency: bounded; max-staleness=500ms; on-lag=fail
//
// The level of writes has words of its own, in the same places: WRITE strong, ?write_level=strong,
// write-level=strong. So has the choice between cp and ap: ONPARTITION ap.
#pragma once

#include "access/users.h"
#include "consistency/need.h"
#include "service/cluster.h"
#include "wire/resp/resp_request.h"

namespace distkv::service {

struct Consistency {
    std::optional<model::Level> level;
    std::uint64_t age_max_ms = 0;  // Only for kBounded.
    std::optional<model::OnLag> on_lag;
    std::optional<model::WriteLevel> write_level;
    std::optional<model::OnPartition> on_partition = {};
    std::uint64_t versions_max = 0;  // For kBounded, instead of the age.
    // The client has brought a session token, which matters if it names no level.
    bool has_token = false;

    [[nodiscard]] model::Level level_in(model::Level of_keyspace) const {
        return level       ? *level
               : has_token ? consistency::level_with_token(of_keyspace)
                           : of_keyspace;
    }

    // Fills in the user's level, which counts as if the client had named it. So a keyspace that
    // cannot provide that level refuses the request, even one that would otherwise answer from a
    // stale replica (ap).
    [[nodiscard]] Consistency or_level_of(const access::User& user) const {
        Consistency all = *this;
        if (!level && user.level) {
            all.level = user.level;
            all.age_max_ms = user.age_max_ms;
            all.on_partition = on_partition.value_or(model::OnPartition::kConsistent);
        }
        return all;
    }

    // Leaves those members of the context as they are that the client did not name.
    void apply(model::Context& context) const;
    bool operator==(const Consistency&) const = default;
};

ByteView word_for(model::WriteLevel level);  // "quorum"

// Parses and removes the leading words that it understands. `words` must not be empty. Returns
// kInvalid if it does not understand the first word.
Result<Consistency> take_consistency(wire::RespArguments& words);

// Parses the value of the HTTP field `Consistency`.
Result<Consistency> parse_consistency(ByteView field);

// Parses the query parameter level, max_staleness, max_versions, on_lag, on_partition or
// write_level. Returns false for others.
Result<bool> take_parameter(ByteView name, ByteView value, Consistency& into);

// Refuses kBounded without exactly one bound, and a bound without kBounded.
Result<void> check(const Consistency& consistency);
// Refuses what a single write cannot ask for.
Result<void> check_for_write(const Consistency& consistency);

// Returns the session joined with that of the token, or kInvalid with what is wrong with the token.
Result<model::SessionToken> seen_with(Cluster& cluster, model::SessionToken session,
                                      ByteView token);

}  // namespace distkv::service
