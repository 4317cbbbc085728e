#include "commands/keys/whole_value.h"

#include "crdt/position.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {

using crdt::Type;

namespace {

Result<void> put_items(Workspace& keys, ByteView key, const WholeValue& value) {
    Collection collection = TRY(Collection::open(keys, key, value.type));
    crdt::Position position = crdt::position_between(nullptr, nullptr, keys.writer().dot);
    for (const Item& item : value.items) {
        if (value.type == Type::kList) {
            TRY(collection.put_fresh(crdt::encode_position(position), item.value));
            ++position.steps.back().index;
        } else if (value.type == Type::kSortedSet) {
            static_cast<void>(TRY(collection.put_score(item.element, item.score)));
        } else {
            static_cast<void>(TRY(collection.put(item.element, item.value, item.expires_ms)));
        }
    }
    return {};
}

}  // namespace

bool is_collection(Type type) {
    return type == Type::kMap || type == Type::kAddWinsSet || type == Type::kSortedSet ||
           type == Type::kList || type == Type::kStream;
}

Result<model::MaybeBytes> string_of(Workspace& keys, ByteView key) {
    model::OpReply reply = TRY(keys.act(key, model::Get{}));
    return std::get<model::MaybeBytes>(std::move(reply.answer));
}

Result<WholeValue> whole_value_of(Workspace& keys, ByteView key) {
    WholeValue value{.type = TRY(keys.type_of(key))};
    if (is_collection(value.type)) {
        Collection collection = TRY(Collection::open(keys, key, value.type));
        value.items = collection.without_expired(TRY(collection.items(0, collection.size())));
    } else if (value.type == Type::kHyperLogLog) {
        value.bytes = TRY(crdt::sketch_of(TRY(keys.open(key))->core, keys.now())).encode();
    } else {
        value.bytes = TRY(string_of(keys, key)).value_or("");
    }
    return value;
}

Result<void> replace_value(Workspace& keys, ByteView key, const WholeValue& value) {
    if (value.type == Type::kString) {
        static_cast<void>(TRY(keys.act(key, model::Set{.value = value.bytes})));
        return {};
    }
    static_cast<void>(TRY(keys.act(key, model::Remove{})));
    if (value.type == Type::kHyperLogLog) {
        OpenKey& open = *TRY(keys.open(key));
        const crdt::Sketch sketch = TRY(crdt::Sketch::decode(value.bytes));
        return keys.merge(open,
                          TRY(crdt::sketch_merge(open.core, sketch, keys.next_writer())).effects);
    }
    return value.items.empty() ? Result<void>() : put_items(keys, key, value);
}

Result<void> expire_at(Workspace& keys, ByteView key, std::optional<std::uint64_t> moment_ms) {
    if (moment_ms) {
        const model::Lifetime until{.kind = model::Lifetime::Kind::kUntil,
                                    .ms = static_cast<std::int64_t>(*moment_ms)};
        static_cast<void>(TRY(keys.act(key, model::Expire{.lifetime = until})));
    }
    return {};
}

Result<void> convert_to_sketch(Workspace& keys, ByteView key, const crdt::Sketch& sketch) {
    const std::optional<std::uint64_t> expires_ms = TRY(keys.open(key))->header.expires_ms;
    TRY(replace_value(keys, key, {.type = Type::kHyperLogLog, .bytes = sketch.encode()}));
    return expire_at(keys, key, expires_ms);
}

Result<void> store_result(Invocation& call, ByteView key, const WholeValue& result, char kind,
                          ByteView event) {
    const std::int64_t size = std::ssize(result.bytes) + std::ssize(result.items);
    if (size > 0) {
        TRY(replace_value(call.keys, key, result));
        call.keys.notify(kind, event, key);
    } else if (TRY(call.keys.type_of(key)) != Type::kNone) {
        TRY(replace_value(call.keys, key, {}));
        call.keys.notify('g', "del", key);
    }
    call.out.integer(size);
    return {};
}

}  // namespace distkv::commands
