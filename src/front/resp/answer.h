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
// The same for a request that is about to go there. See note_refused_select() in rights.h.
Result<KeyspaceId> use_keyspace(const Turn& turn);

// Returns the consistency level of the client's reads.
model::Level level_of(const Connection& client);

// Returns the context for the client's next request, which must see all that its session has.
// Errors are those of keyspace_of().
Result<model::Context> context_of(const Turn& turn);
// The same for these operations. If they only read, they need not see what the client has written
// to other keys.
Result<model::Context> context_of(const Turn& turn, std::span<const model::Op> ops);

// Adds the result of an operation to the client's session.
void learn(Connection& client, const model::Action& action, SlotId slot, const model::Done& done);

// Notes the level of a read. Counts a write if the read before it was weaker than the level of the
// keyspace that it goes to.
void note_level(const Turn& turn, model::Level level, bool writes);

// Counts the verdict, if the answers are those of a guard.
void count_guard(RespService& service, const Connection& client, commands::SayAnswers say,
                 std::span<const model::OpReply> answers);

// For a client that chooses its nodes: returns "MOVED 3999 10.0.0.7:6479" if another node leads the
// keys of the plan. Returns nullopt if this node handles the plan, wherever the keys are.
std::optional<std::string> moved(const Turn& turn, const Plan& plan);

// The short way of GET: it answers from memory, without a plan or a request. Returns false, and
// writes nothing, if that is not enough.
bool answer_plain_get(Turn& turn, ByteView key, SlotId slot);

// Runs a plan outside of any pipeline. It takes the operations out of the plan.
Task<void> answer_plan(Turn& turn, Plan& plan, model::Context context);

// Counts the read of a single key as a hit or a miss, and notifies of a miss.
void count_lookup(RespService& service, const Connection& client, const model::Op& op,
                  const model::OpReply& answer);

// Commands that have come in an HTTP request count for that protocol.
service::Counters& counters_of(RespService& service, const Connection& client);

}  // namespace distkv::resp
