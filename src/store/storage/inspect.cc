#include "storage/inspect.h"

#include "crdt/key_state.h"
#include "storage/key_load.h"
#include "storage/version_key.h"

namespace distkv::storage {

namespace {

constexpr std::size_t kOwnKeyBytes = 4 + 1 + 8;
constexpr std::size_t kShownBytes = 48;

std::string shown(ByteView key) {
    const std::string out = base::hex(key.substr(0, kShownBytes));
    return key.size() > kShownBytes ? fmt::format("{}... ({} bytes)", out, key.size()) : out;
}

}  // namespace

void Inspection::row(ByteView key, ByteView value) {
    if (const Result<void> fine = look(key, value); !fine) {
        ++problems_found_;
        if (problems_.size() < kProblemsMax) {
            problems_.push_back("row " + shown(key) + ": " + fine.error().detail);
        }
    }
}

Result<void> Inspection::look(ByteView key, ByteView value) {
    if (key.starts_with(ByteView("\0\0\0\0", 4))) {
        return own_record(key, value);
    }
    VersionKey name = TRY(decode_version_key(key));
    SpaceCensus& census = spaces_[name.name.space.value];
    census.bytes += key.size() + value.size();
    const bool same_key = last_ && last_->name == name.name;
    census.keys += same_key ? 0 : 1;
    const bool same_cell = same_key && last_->field == name.field;
    last_ = name;
    if (name.is_summary()) {
        ++census.summaries;
        static_cast<void>(TRY(crdt::decode_summary(value)));
        return {};
    }
    census.cells += same_cell ? 0 : 1;
    return version(std::move(name), value, census);
}

Result<void> Inspection::version(VersionKey key, ByteView value, SpaceCensus& census) {
    ++census.versions;
    const crdt::Effect effect = TRY(decode_effect(std::move(key), value));
    census.gone += effect.cell.kind == crdt::Kind::kGone ? 1 : 0;
    return {};
}

Result<void> Inspection::own_record(ByteView key, ByteView value) {
    if (last_of_past_key(key) || place_of_journal_key(key)) {
        return {};
    }
    if (key.size() != kOwnKeyBytes) {
        return fail(Errc::kCorrupt, "a record of the store's own with a name of another length");
    }
    std::uint64_t id = 0;
    for (const char byte : key.substr(5)) {
        id = id << 8U | static_cast<unsigned char>(byte);
    }
    if (key == threshold_key({id})) {
        collected_[id] = TRY(decode_threshold(value));
        return {};
    }
    if (key == partition_key({id})) {
        return {};  // Only the partition module, a higher layer, can decode it.
    }
    return fail(Errc::kCorrupt, "a record of the store's own of an unknown kind");
}

}  // namespace distkv::storage
