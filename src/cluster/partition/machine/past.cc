#include "partition/machine/past.h"

namespace distkv::partition {

namespace {

// A chunk is removed as a whole, once its last version may go. So it must span little time.
constexpr std::size_t kChunkBytes = std::size_t{32} << 10;
constexpr Duration kChunkSpan = std::chrono::milliseconds(500);

}  // namespace

void Past::note(Hlc at, std::span<const storage::EncodedChange> changes,
                std::optional<std::uint64_t> epoch, bool is_transacted) {
    std::uint64_t piece = 0;
    for (const storage::EncodedChange& change : changes) {
        storage::encode_superseded(change, noted_);
        if (is_transacted && noted_.view().size() > kChunkBytes) {
            take_noted(at, epoch, piece++);
        }
    }
    if (!noted_.view().empty()) {
        take_noted(at, epoch, piece);
    }
}

// The chunks of one entry need names that ascend, so `first` counts their pieces.
void Past::take_noted(Hlc at, std::optional<std::uint64_t> epoch, std::uint64_t piece) {
    const ByteView names = noted_.view();
    if (chunks_.empty() || chunks_.back().names.size() + names.size() > kChunkBytes ||
        at >= chunks_.back().first.ahead_by(kChunkSpan) ||
        chunks_.back().has_epochs != epoch.has_value()) {
        chunks_.push_back({.first = {at.word + piece}, .has_epochs = epoch.has_value()});
    }
    Chunk& chunk = chunks_.back();
    base::Encoder head;
    if (epoch) {
        if (chunk.names.empty()) {
            head.varint(model::kSlots);
        }
        head.varint(*epoch);
        head.fixed(at.word);
        head.varint(names.size());
    }
    bytes_ += head.view().size() + names.size();
    chunk.names.append(head.view()).append(names);
    chunk.last = at;
    noted_.clear();
}

Result<void> Past::remove(ByteView names, model::SpaceId space, const Cuts& cuts,
                          storage::Batch& batch) {
    base::Decoder in(names);
    if (TRY(in.varint()) != model::kSlots) {
        return storage::remove_superseded(names, space, batch);
    }
    while (!in.rest().empty()) {
        const std::uint64_t epoch = TRY(in.varint());
        const Hlc at{TRY(in.fixed<std::uint64_t>())};
        const ByteView its = TRY(in.bytes(names.size()));
        if (!cuts.took_back(epoch, at) || MUTANT(partition_trims_what_shows_again)) {
            TRY(storage::remove_superseded(its, space, batch));
        }
    }
    return {};
}

void Past::write_down(GroupId group, storage::Batch& batch) const {
    for (const Chunk& chunk : chunks_) {
        CHECK(!chunk.names.empty());
        batch.put(storage::past_key(group, chunk.last, chunk.first), chunk.names);
    }
}

const Past::Chunk* Past::due(Hlc until) const {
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
