// When keys were last written to that are not there any more. A transaction that watches a missing
// key must hear of one that came and went, and in the store nothing is left of such a key.
//
// In the memory of the leader that saw them go; what went before it began to lead, it takes to have
// gone just then. Keys share places: one that goes may stand for another, and a transaction be
// refused that need not be. Its client tries again, as it must in any case.
#pragma once

#include <cstddef>
#include <vector>

#include "crdt/header.h"
#include "crdt/key_state.h"
#include "model/request.h"

namespace distkv::partition {

// When keys were last written, at the latest. Keys share places, so its size is fixed.
class LastWrites {
public:
    LastWrites() = default;
    explicit LastWrites(time::Hlc all_before) : all_(all_before) {}

    void add(base::ByteView key, time::Hlc written);
    void add_all(time::Hlc written) { all_ = written; }

    // Not earlier than the last write that was added for the key.
    [[nodiscard]] time::Hlc last_written(base::ByteView key) const;

private:
    static constexpr std::size_t kPlaces = 1024;  // 8 KiB, once a key was added.

    time::Hlc all_;
    std::vector<time::Hlc> places_;
};

// Since when a key is gone that has had its time by `now`; zero: it lives, or never did. Whoever
// says so binds all later leaders: none may live by an earlier time.
time::Hlc gone_since(const crdt::Header& header, time::Hlc now);

// The watched key is what it was; `now` is what keys live by.
bool is_as_it_was(const model::Watched& watched, const crdt::KeyState& state, time::Hlc now,
                  const LastWrites& gone);

}  // namespace distkv::partition
