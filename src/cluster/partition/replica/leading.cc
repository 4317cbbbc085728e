#include "partition/replica/leading.h"

#include "commands/table.h"
#include "model/slot.h"

namespace distkv::partition {

void Proposals::note_state(const GroupState& state, std::uint64_t index) {
    CHECK(state.is_decided());
    CHECK(index > std::max(state_index_, last_index_));
    state_ = state;
    state_index_ = index;
}

// The retries of a request without an id cannot be recognised.
void WritesInFlight::note_request(std::uint64_t index, const model::ProposalId& id) {
    const Request last = requests_.empty() ? Request() : requests_.back();
    CHECK(last.index <= index);
    if (id.sequence != 0) {
        requests_.push_back({id, index, std::max(id.sequence, last.sequence_max)});
    }
}

// Requests are numbered by clocks, so the search for a new one ends after a few steps.
std::optional<std::uint64_t> WritesInFlight::index_of(const model::ProposalId& id) const {
    for (auto each = requests_.rbegin();
         id.sequence != 0 && each != requests_.rend() && each->sequence_max >= id.sequence;
         ++each) {
        if (each->id == id) {
            return each->index;
        }
    }
    return std::nullopt;
}

void Following::inherit(const Following& before) {
    permitted_at_ = before.permitted_at_;
    heard_at_ = before.heard_at_;
    is_verified_ = before.is_verified_;
}

consistency::Freshness Leading::freshness(MonoTime now) const {
    const std::optional<MonoTime> current_at = following.current_at();
    return {.age = current_at ? now - *current_at : consistency::kAnyAge,
            .closed = promises.closed(),
            .acknowledged = acknowledgements.until(),
            .safe = safe_time.safe(),
            .safe_age = safe_time.age(now)};
}

namespace {

bool is_same_command(const model::Op& one, const model::Op& other) {
    const auto* const call = std::get_if<model::Call>(&one.action);
    return one.action.index() == other.action.index() &&
           (call == nullptr ||
            call->words.front() == std::get<model::Call>(other.action).words.front());
}

// A pipeline of one command, as a bulk load sends it, goes to all partitions at once.
bool is_one_run(const model::Request& request) {
    const model::Op* first = nullptr;
    for (const model::Op& op : request.ops) {
        if (model::is_wide(op)) {
            return false;
        }
        if (!model::writes(op.action) || std::holds_alternative<model::Expire>(op.action)) {
            continue;
        }
        first = first != nullptr ? first : &op;
        if (!is_same_command(op, *first)) {
            return false;
        }
    }
    return request.is_pipeline;
}

bool has_several_slots(const model::Request& request) {
    const SlotId first = model::slot_of(request.first_key());
    return std::ranges::any_of(request.ops, [first](const model::Op& op) {
        return std::ranges::any_of(commands::keys_named_by(op),
                                   [first](ByteView key) { return model::slot_of(key) != first; });
    });
}

}  // namespace

Traffic::Sample& Traffic::Sample::operator+=(const Sample& more) {
    keys = {keys[0] + more.keys[0], keys[1] + more.keys[1]};
    writes += more.writes;
    crossing += more.crossing;
    return *this;
}

void Traffic::add(model::SlotRange slots, SlotId slot) {
    ++sample_.keys[2 * slot.value < slots.from.value + slots.until.value ? 0 : 1];
}

void Traffic::add(model::SlotRange slots, const model::Request& request) {
    const bool writes = request.writes();
    const bool is_upkeep = writes && request.id.sequence == 0;
    const bool crosses = writes && !is_one_run(request) && has_several_slots(request);
    for (; to_skip_ < request.ops.size(); to_skip_ += kSampledEvery) {
        if (!is_upkeep) {
            add(slots, model::slot_of(request.ops[to_skip_].key));
            sample_.writes += writes ? 1 : 0;
            sample_.crossing += crosses ? 1 : 0;
        }
    }
}

}  // namespace distkv::partition
