// Carries out plans: hands their operations to the cluster and says what it answers.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "gateway/command.h"

namespace distkv::gateway {

// Fills an empty plan for a command that is_planned(). kInvalid: as the client is told.
base::Result<void> make_plan(const Turn& turn, const Command& command, Plan& plan);

// PUBLISH, or a script without keys: any node and any partition may run it.
bool is_keyless(const model::Op& op);

// The client's keyspace; kNotFound or kRetry as Cluster::find_keyspace().
base::Result<model::KeyspaceId> keyspace_of(const Turn& turn);

// What its reads must have seen.
model::Level level_of(const Connection& client);

// Returns the context for the client's next request, which must see all that its session has.
// Errors are those of keyspace_of().
base::Result<model::Context> context_of(const Turn& turn);
// The same for these operations: if they only read, they need not have what the client has written
// to other keys.
base::Result<model::Context> context_of(const Turn& turn, std::span<const model::Op> ops);

// Makes what came of an operation a part of the client's session.
void learn(Connection& client, const model::Action& action, model::SlotId slot,
           const model::Done& done);

// For a client that chooses the node it asks: "MOVED 3999 10.0.0.7:6479" when another one leads the
// keys of the plan. Nothing: it is done from here, wherever they are.
std::optional<std::string> moved(const Turn& turn, const Plan& plan);

// True: the reply is written. False: nothing is, and it has to be waited for.
bool answer_at_once(Turn& turn, const Plan& plan);
// The same for GET of that key, without a plan. Returns false if it takes more than a look at
// memory.
bool answer_plain_get(Turn& turn, base::ByteView key, model::SlotId slot);
bool answer_at_once(Turn& turn, const Plan& plan, const model::Context& context);

// Takes the operations out of the plan.
world::Task<void> answer_after_waiting(Turn& turn, Plan& plan, model::Context context);

}  // namespace distkv::gateway
