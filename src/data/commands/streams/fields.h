// The values that a stream stores. Each is a version byte, then its fields.
#pragma once

#include "commands/streams/group.h"

namespace distkv::commands {

// Big-endian, so that ids sort as their bytes do.
void fields(auto& f, base::Like<EntryId> auto& id) {
    for (auto* const number : {&id.ms, &id.sequence}) {
        std::uint64_t word = std::byteswap(*number);
        f.fixed(word);
        f.derive(*number, std::byteswap(word));
    }
}

void fields(auto& f, base::Like<Archived> auto& archived) {
    f(archived.version, archived.bytes);
    f.bytes(archived.pack, 64);
}

void fields(auto& f, base::Like<StreamFacts> auto& facts) {
    f(facts.last_id, facts.deleted_id_max, facts.removed);
    if (f.goes_on(facts.start.has_value())) {
        auto& start = f.present(facts.start);
        f(start.version, start.at);
        if (f.goes_on(start.archived.version > 0)) {
            f(start.archived);
        }
    }
}

void fields(auto& f, base::Like<GroupFacts> auto& facts) {
    std::uint64_t read = facts.entries_read ? *facts.entries_read + 1 : 0;
    f(facts.last_id, read);
    f.derive(facts.entries_read, read > 0 ? std::optional(read - 1) : std::nullopt);
}

void fields(auto& f, base::Like<ConsumerTimes> auto& times) {
    f(times.seen_ms);
    if (f.goes_on(times.served_ms != times.seen_ms)) {
        f(times.served_ms);
    } else {
        f.derive(times.served_ms, times.seen_ms);
    }
}

// Its id is in the name of the element.
void fields(auto& f, base::Like<PendingEntry> auto& entry) {
    f.bytes(entry.consumer, base::limits::kValueBytesMax);
    f(entry.delivered_ms, entry.deliveries);
}

inline constexpr auto kFieldsAndValues = [](auto& f, auto& words) {
    f.until_end(words, [&words](auto& f, auto& word) {
        f.bytes(word, base::limits::kValueBytesMax);
        f.check(words.size() <= base::limits::kRespArgumentsMax, "too many fields");
    });
    f.check(words.size() % 2 == 0, "a field has no value");
};

auto versioned(auto each) {
    return [each](auto& f, auto& value) {
        f.version(1);
        each(f, value);
    };
}

template <class Each = base::ByType>
Bytes to_stream_value(const auto& value, Each each = {}) {
    return base::to_bytes(value, versioned(each));
}

template <class T, class Each = base::ByType>
Result<T> from_stream_value(ByteView stored, Each each = {}) {
    Result<T> value = base::from_bytes<T>(stored, {}, versioned(each));
    return value ? std::move(value) : damaged_stream();
}

}  // namespace distkv::commands
