#include "workloads/support/own_replica.h"

namespace distkv::workloads {

std::optional<std::int64_t> count_at_own_replica(node::Running& node, const model::Context& context,
                                                 const Bytes& key) {
    std::optional<std::int64_t> least;
    const auto note = [&least](ByteView text) {
        const std::int64_t count = text.empty() ? 0 : std::stoll(std::string(text));
        least = std::min(least.value_or(count), count);
    };
    if (const auto value = node.coordinator.get_now(context, model::slot_of(key), key)) {
        note(value->bytes);
    }
    // The replicas of other partitions refuse the key.
    for (const GroupId group : node.host.groups()) {
        const partition::StoreMachine* const machine = node.partitions.replicas.store().find(group);
        if (machine == nullptr) {
            continue;
        }
        const model::Request request{.context = context,
                                     .policy_version = machine->now().state.policy_version,
                                     .ops = {{key, model::GetRange{}}}};
        if (const auto reply = node.partitions.reads.read_now(group, request); reply && *reply) {
            if (const auto* text = std::get_if<model::MaybeBytes>(&(*reply)->answers[0].answer)) {
                note(text->value_or(""));
            }
        }
    }
    return least;
}

}  // namespace distkv::workloads
