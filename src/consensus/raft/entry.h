// What a group agrees on: a sequence of entries, each with the term of the leader that made it.
//
// On the wire, and as the body of a record of the shared log (which has index and term of its own):
//     byte    version, 1
//     byte    kind
//     ...     body
#pragma once

#include "base/prelude.h"

namespace distkv::raft {

// Identifies one replica of one group for its whole life. A replica that lost its disk comes back
// under a new id, because it no longer knows what it has promised. 0 means no replica.
using ReplicaId = base::Id<struct ReplicaTag>;
inline constexpr ReplicaId kNobody{};

// A place in the log. {0, 0} is the place before the first entry.
struct Position {
    std::uint64_t index = 0;
    std::uint64_t term = 0;

    auto operator<=>(const Position&) const = default;
};

enum class EntryKind : std::uint8_t {
    kNormal = 1,      // The owner defines the body.
    kNoop = 2,        // The first of a term; no body.
    kMembership = 3,  // The body is a complete Membership.
};

// The log, messages under way and the state machine share the bytes of an entry, which may be
// 16 MiB. The bytes never change once they are shared.
class Body {
public:
    Body() = default;
    explicit Body(Bytes bytes)
        : bytes_(bytes.empty() ? nullptr : std::make_shared<Bytes>(std::move(bytes))) {}

    void extend(ByteView more) {
        CHECK(bytes_.use_count() == 1);
        bytes_->append(more);
    }

    [[nodiscard]] ByteView view() const { return bytes_ ? ByteView(*bytes_) : ByteView(); }
    [[nodiscard]] std::size_t size() const { return bytes_ ? bytes_->size() : 0; }

    bool operator==(const Body& other) const { return view() == other.view(); }

private:
    std::shared_ptr<Bytes> bytes_;
};

struct Entry {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    EntryKind kind = EntryKind::kNormal;
    Body body;

    [[nodiscard]] Position position() const { return {index, term}; }
    bool operator==(const Entry&) const = default;
};

// Every byte limit counts an entry as its body plus this fixed overhead.
inline constexpr std::size_t kEntryOverheadBytes = 32;
inline std::size_t cost_of(const Entry& entry) {
    return entry.body.size() + kEntryOverheadBytes;
}

// The body of the record in the shared log.
Bytes encode_for_log(const Entry& entry);
Result<Entry> decode_from_log(Position position, ByteView record_body);

}  // namespace distkv::raft
