#include "partition/machine/past.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"

namespace distkv::partition {

using base::Bytes;

namespace {

// A chunk is removed as a whole, once its last version may go. So it must span little time.
constexpr std::size_t kChunkBytes = std::size_t{64} << 10;
constexpr time::Duration kChunkSpan = std::chrono::milliseconds(500);

}  // namespace

void Past::note(time::Hlc at, const storage::ChangeSet& changes,
                std::optional<std::uint64_t> epoch) {
    if (std::ranges::all_of(changes.keys, [](const auto& key) { return key.superseded.empty(); })) {
        return;
    }
    if (epoch) {
        noted_.varint(*epoch);
        noted_.fixed(at.word);
        noted_.nested([&] { storage::encode_superseded(changes, noted_); });
    } else {
        storage::encode_superseded(changes, noted_);
    }
    const Bytes& names = noted_.view();
    if (chunks_.empty() || chunks_.back().names.size() + names.size() > kChunkBytes ||
        at >= chunks_.back().first.ahead_by(kChunkSpan) ||
        chunks_.back().has_epochs != epoch.has_value()) {
        chunks_.push_back({.first = at, .has_epochs = epoch.has_value()});
    }
    Chunk& chunk = chunks_.back();
    if (epoch && chunk.names.empty()) {
        base::Encoder out;
        out.varint(model::kSlots);
        chunk.names = out.view();
        bytes_ += chunk.names.size();
    }
    bytes_ += names.size();
    chunk.names += names;
    chunk.last = at;
    noted_.clear();
}

base::Result<void> Past::remove(base::ByteView names, model::SpaceId space, const Cuts& cuts,
                                storage::Batch& batch) {
    base::Decoder in(names);
    if (TRY(in.varint()) != model::kSlots) {
        return storage::remove_superseded(names, space, batch);
    }
    while (!in.rest().empty()) {
        const std::uint64_t epoch = TRY(in.varint());
        const time::Hlc at{TRY(in.fixed<std::uint64_t>())};
        const base::ByteView its = TRY(in.bytes(names.size()));
        if (!cuts.took_back(epoch, at) || MUTANT(partition_trims_what_shows_again)) {
            TRY(storage::remove_superseded(its, space, batch));
        }
    }
    return {};
}

void Past::write_down(storage::GroupId group, storage::Batch& batch) const {
    for (const Chunk& chunk : chunks_) {
        CHECK(!chunk.names.empty());
        batch.put(storage::past_key(group, chunk.last, chunk.first), chunk.names);
    }
}

const Past::Chunk* Past::due(time::Hlc until) const {
    return !chunks_.empty() && chunks_.front().last <= until ? &chunks_.front() : nullptr;
}

void Past::drop_first() {
    CHECK(!chunks_.empty());
    CHECK(bytes_ >= chunks_.front().names.size());
    bytes_ -= chunks_.front().names.size();
    chunks_.pop_front();
    CHECK(!chunks_.empty() || bytes_ == 0);
}

}  // namespace distkv::partition
