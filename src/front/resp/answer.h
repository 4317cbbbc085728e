// Answers commands by their plans: hands their operations to the cluster, and writes its answers as
// replies.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// Fills an empty plan for a command that is_planned(). kInvalid has the text for the client.
Result<void> make_plan(const Turn& turn, Plan& plan);

// PUBLISH, or a script without keys: any node and any partition may run it.
bool is_keyless(const model::Op& op);

// Returns the client's keyspace; fails with kNotFound or kRetry like Cluster::find_keyspace().
Result<KeyspaceId> keyspace_of(const Turn& turn);
// Like keyspace_of(), for a request that is about to be sent. This settles the connection's choice
// of keyspace, or closes it if its first SELECT was refused (note_refused_select() in rights.h).
Result<KeyspaceId> use_keyspace(const Turn& turn);

// Returns the consistency level of the client's reads.
model::Level level_of(const Connection& client);

// Returns the context for the client's next request, which must see all that its session has.
// Errors are those of keyspace_of().
Result<model::Context> context_of(const Turn& turn);
// Returns the context for these operations. If they only read, the context leaves out the client's
// writes to other slots, so that a lagging replica does not make the read wait for them.
Result<model::Context> context_of(const Turn& turn, std::span<const model::Op> ops);

// Adds the result of an operation to the client's session.
void learn(Connection& client, const model::Action& action, SlotId slot, const model::Done& done);

// Records the level of a read or a write. Read-modify-write on a stale value is a common mistake,
// so a metric counts each write that follows a read weaker than the keyspace's own level.
void note_level(const Turn& turn, model::Level level, bool writes);

// If the answers belong to IDEMPOTENT or FENCE, counts the guard's verdict in the metrics.
void count_guard(RespService& service, const Connection& client, commands::SayAnswers say,
                 std::span<const model::OpReply> answers);

// For a client that chooses its nodes: returns "MOVED 3999 10.0.0.7:6479" if another node leads the
// keys of the plan. Returns nullopt if this node handles the plan, wherever the keys are.
std::optional<std::string> moved(const Turn& turn, const Plan& plan);

// The fast path of GET: answers from a local replica's memory, without a plan or a request. Returns
// false, and writes nothing, if the key needs the ordinary path.
bool answer_plain_get(Turn& turn, ByteView key, SlotId slot);

// Runs a plan outside of any pipeline. It takes the operations out of the plan.
Task<void> answer_plan(Turn& turn, Plan& plan, model::Context context);

// Counts the read of a single key as a hit or a miss, and notifies of a miss.
void count_lookup(RespService& service, const Connection& client, const model::Op& op,
                  const model::OpReply& answer);

// Returns the counters of the protocol in which the client's commands arrived, RESP or HTTP.
service::Counters& counters_of(RespService& service, const Connection& client);

}  // namespace distkv::resp
