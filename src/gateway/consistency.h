// What clients say about how recent answers must be: the same words everywhere, in the spelling of
// each place.
//
//     CONSISTENCY bounded 500ms ONLAG fail                RESP, for the connection
//     WITH bounded 500ms ONLAG fail GET key               RESP, for one command
//     ?level=bounded&max_staleness=500ms&on_lag=fail      HTTP
//     Consistency: bounded; max-staleness=500ms; on-lag=fail
//
// The level of writes has words of its own, in the same places: WRITE strong, ?write_level=strong,
// write-level=strong.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "gateway/cluster.h"
#include "model/context.h"
#include "wire/resp_request.h"

namespace distkv::gateway {

struct Consistency {
    std::optional<model::Level> level;
    std::uint64_t age_max_ms = 0;  // Of kBounded.
    std::optional<model::OnLag> on_lag;
    std::optional<model::WriteLevel> write_level;

    // Leaves those members of the context as they are that the client did not name.
    void apply(model::Context& context) const;
    bool operator==(const Consistency&) const = default;
};

base::ByteView word_for(model::WriteLevel level);  // "quorum"

// Takes what it understands from the beginning of `words`, which are not empty. kInvalid: the first
// word says nothing of the kind.
base::Result<Consistency> take_consistency(wire::RespArguments& words);

// The value of the field `Consistency`.
base::Result<Consistency> parse_consistency(base::ByteView field);

// One parameter of a query: level, max_staleness, on_lag or write_level. False: it is another.
base::Result<bool> take_parameter(base::ByteView name, base::ByteView value, Consistency& into);

// Refuses kBounded without an age, and an age without kBounded.
base::Result<void> check(const Consistency& consistency);

// Returns the session joined with that of the token. kInvalid: the text says what is wrong with it.
base::Result<model::SessionToken> seen_with(Cluster& cluster, model::SessionToken session,
                                            base::ByteView token);

}  // namespace distkv::gateway
