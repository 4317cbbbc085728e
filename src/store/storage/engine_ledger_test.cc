// The expected state of a store under test: its batches, and the entries that result from them.

#include "storage/engine_conformance_test.h"
#include "storage/version_key.h"

namespace distkv::storage::conformance {

using base::Rng;

namespace {

// There are few keys, so they are often overwritten and removed. Some bytes missort if signed.
Bytes random_bytes(Rng& rng) {
    static constexpr char kBytes[] = {'\0', '\1', 'a', 'm', 'z', '\x7f', '\x80', '\xff'};
    Bytes bytes;
    for (auto left = rng.below(4); left > 0; --left) {
        bytes += kBytes[rng.below(sizeof kBytes)];
    }
    return bytes;
}

}  // namespace

// Most keys are plain bytes. Some follow storage/version_key.h, which engines may know about.
Bytes random_key(Rng& rng) {
    return rng.chance(600'000) ? random_bytes(rng) : random_range_of_key(rng).from;
}

Range random_range_of_key(Rng& rng) {
    const model::KeyName name{{1}, {0}, random_bytes(rng)};
    const Bytes key = rng.chance(600'000)
                          ? key_prefix(name)
                          : element_prefix(name, crdt::Tag::kMember, Bytes(rng.below(3), '\0'));
    return {key + random_bytes(rng), rng.chance(300'000) ? behind(key) : key + random_bytes(rng)};
}

namespace {

Bytes random_value(Rng& rng) {
    const std::size_t size = rng.chance(50'000) ? rng.below(20'000) : rng.below(120);
    Bytes value = std::to_string(rng.next());
    value.resize(size, static_cast<char>(rng.below(256)));
    return value;
}

}  // namespace

void apply_to(Entries& entries, const Batch& batch) {
    for (const Batch::Change& change : batch.changes()) {
        const Bytes key(change.key);
        switch (change.kind) {
            case Batch::Kind::kPut:
                entries[key] = change.value;
                break;
            case Batch::Kind::kRemove:
                entries.erase(key);
                break;
            case Batch::Kind::kRemoveRange:
                if (change.key < change.value) {
                    entries.erase(entries.lower_bound(key),
                                  entries.lower_bound(Bytes(change.value)));
                }
                break;
        }
    }
}

Batch Ledger::batch(std::uint64_t index) const {
    Rng rng = Rng(seed).fork(std::to_string(index) + "/" + std::to_string(lives[index - 1]));
    Batch batch;
    for (auto left = rng.below(8); left > 0; --left) {
        const auto drawn = rng.below(20);
        if (drawn < 14) {
            batch.put(random_key(rng), random_value(rng));
        } else if (drawn < 18) {
            batch.remove(random_key(rng));
        } else {
            batch.remove_range(random_key(rng), random_key(rng));
        }
    }
    if (large_values_every > 0 && rng.below(large_values_every) == 0) {
        batch.put(random_key(rng),
                  Bytes(base::limits::kValueBytesMax, static_cast<char>(rng.below(256))));
    }
    return batch;
}

Entries Ledger::entries_after(std::uint64_t index) const {
    Entries entries;
    for (std::uint64_t i = 1; i <= index; ++i) {
        apply_to(entries, batch(i));
        entries[kMark] = std::to_string(i);
    }
    return entries;
}

void Ledger::problem(std::string what) {
    problems.push_back("seed " + std::to_string(seed) + ", life " + std::to_string(life) +
                       ", batch " + std::to_string(lives.size()) + ": " + std::move(what));
}

}  // namespace distkv::storage::conformance
