#include "partition/txn/messages.h"

#include "model/request.h"
#include "storage/change_set.h"

namespace distkv::partition {

using base::kUnbounded;
using base::Like;
using base::limits::kFrameBytesMax;

namespace {

constexpr base::BytesUpTo kKeyOfCall{base::limits::kKeyBytesMax};

constexpr auto kElementNameFields = [](auto& f, auto& name) {
    f.fixed(name.first);
    f.check(crdt::is_known(name.first) && crdt::has_element(name.first), "no tag of an element");
    f.bytes(name.second, kFrameBytesMax);
};

// Cells travel as the change set that would write them.
Bytes encode_cells(const crdt::KeyState& cells) {
    return storage::encode_change_set(
        {{{.effects = {cells.all().begin(), cells.all().end()}, .summary = cells.summary}}});
}

Result<crdt::KeyState> decode_cells(ByteView bytes) {
    storage::ChangeSet set = TRY(storage::decode_change_set(bytes, {1}));
    if (set.keys.size() != 1) {
        return fail(Errc::kCorrupt, "expected the cells of one key");
    }
    crdt::KeyState cells;
    cells.whole = false;
    cells.summary = set.keys[0].summary.value_or(crdt::Summary());
    for (crdt::Effect& effect : set.keys[0].effects) {
        cells.put(std::move(effect));
    }
    return cells;
}

constexpr auto kCellsFields = [](auto& f, auto& cells) {
    f.nested(cells, kFrameBytesMax, decode_cells, encode_cells);
};

// Trials travel as a request.
Bytes encode_trials(const std::vector<model::Op>& ops) {
    return ops.empty() ? Bytes()
                       : model::encode(model::Request{.context = {.keyspace = {1}}, .ops = ops});
}

Result<std::vector<model::Op>> decode_trials(ByteView bytes) {
    return bytes.empty() ? std::vector<model::Op>() : TRY(model::decode_request(bytes)).ops;
}

}  // namespace

void fields(auto& f, Like<Hold> auto& hold) {
    f(hold.term, hold.epoch, hold.number);
}

void fields(auto& f, Like<Wanted> auto& wanted) {
    f(wanted.has_core, wanted.whole_up_to);
    f.list(wanted.elements, kUnbounded, "element", kElementNameFields);
    f.nested(wanted.trials, kFrameBytesMax, decode_trials, encode_trials);
}

void fields(auto& f, Like<Fetch> auto& fetch) {
    f(fetch.age, fetch.hold, fetch.is_shared);
    f.table(fetch.keys, kUnbounded, "key", base::ByType(), kKeyOfCall);
}

void fields(auto& f, Like<FetchPast> auto& fetch) {
    f(fetch.as_of);
    f.table(fetch.keys, kUnbounded, "key", base::ByType(), kKeyOfCall);
}

void fields(auto& f, Like<Prepare> auto& prepare) {
    f(prepare.hold, prepare.committed_until, prepare.expired_until, prepare.needs_room);
    f.maybe(prepare.intent, "intent");
}

void fields(auto& f, Like<Finish> auto& finish) {
    f(finish.decided_at);
}

void fields(auto& f, Like<TxnCall> auto& call) {
    f.version(1);
    f(call.keyspace, call.policy_version);
    f.number(call.slot, model::kSlots - 1, "slot");
    f(call.attempt.coordinator, call.attempt.incarnation, call.attempt.sequence, call.is_strong);
    f.check(call.attempt.sequence != 0, "a step names no attempt");
    f.variant(call.step, 1, "kind of step");
}

void fields(auto& f, Like<FetchedKey> auto& key) {
    f.maybe(key.core, "core", kCellsFields);
    f.table(key.elements, kUnbounded, "element", kCellsFields, kElementNameFields);
    f(key.is_whole, key.last_gone);
}

void fields(auto& f, Like<TxnReply> auto& reply) {
    f.version(1);
    f.choice(reply.status, TxnReply::Status::kLost, "status");
    auto& fetched = reply.fetched;
    f(reply.at, fetched.hold, fetched.floor, fetched.now, fetched.seen);
    f(fetched.origin.region, fetched.origin.incarnation, reply.replicated_to);
    f.table(fetched.keys, kUnbounded, "key", base::ByType(), kKeyOfCall);
}

Bytes encode(const TxnCall& call) {
    return base::to_bytes(call);
}

Result<TxnCall> decode_txn_call(ByteView bytes) {
    return base::from_bytes<TxnCall>(bytes, "a step of a transaction");
}

Bytes encode(const TxnReply& reply) {
    return base::to_bytes(reply);
}

Result<TxnReply> decode_txn_reply(ByteView bytes) {
    return base::from_bytes<TxnReply>(bytes, "the reply to a step of a transaction");
}

}  // namespace distkv::partition
