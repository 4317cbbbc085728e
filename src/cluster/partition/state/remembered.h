// Recognises retries. A coordinator that gets no answer cannot know whether its write has happened,
// so it sends the write again, perhaps to another leader or another region. The write must take
// effect once, and every attempt must get the first answer. The method is that of Raft's client
// sessions (Ongaro, 2014, section 6.3) and of RIFL (Lee et al., 2015).
//
// All attempts at a write carry one id. The leader looks for it in Writes::check_and_append, before
// it evaluates anything, in two places. If an entry with that id is appended and not yet applied
// (WritesInFlight::index_of), the attempt waits for it and begins again. If Remembered has the id,
// the attempt gets the stored answer, and waits for the standbys as the first one did. A
// transaction asks the same before it logs its decision (Participant::has_run).
//
// No attempt falls between the two. A leader knows its own pending entries, and evaluates nothing
// until it has applied all those of earlier terms (LocalReplicas::lead). The id and the answer are
// in the same entry as the changes, so a replica remembers a write exactly if it has applied it.
// Remembered is part of the record: snapshots, copies, the branches of other regions and both
// halves of a split all have it. A write that a cut takes back is forgotten with its changes. In an
// active keyspace a merge does not note the id, so only the branch that has run a write recognises
// its retry.
//
// Memory is bounded without giving that up. A coordinator numbers its requests by its clock (the
// word of a stamp), so the numbers ascend, and each request says below which number it needs no
// more answers. Beyond that, RememberedLimits drops answers in three ways. A coordinator that
// exceeds its own bounds loses its lowest numbers first. If all coordinators together exceed their
// common bound, the one that has been silent longest loses all its answers at once, however recent.
// And a coordinator is forgotten as a whole if it has long been silent, or if there are too many
// and it has been silent longest.
//
// In each case the highest dropped number is kept: with its coordinator, or in one number for all
// that were forgotten. An unknown request at or below that number is never run. It is answered
// kUnknown, since it may have happened.
//
//     byte    version, 1
//     varint  number of coordinators, then of each, ascending:
//       varint coordinator, incarnation, highest number that has gone; 8 bytes stamp of its last
//       varint number of answers, then of each, ascending: varint number, bytes answer
//     varint  highest number of a coordinator that was forgotten as a whole
#pragma once

#include <boost/container/devector.hpp>

#include "model/entry_header.h"
#include "partition/state/reigns.h"

namespace distkv::partition {

// The error for a request that Remembered has dropped. A leader returns it before it runs the
// request, so this attempt has had no effect, although an earlier one may have.
inline constexpr std::string_view kTooOldToDeduplicate =
    "the request is too old to be deduplicated; it may have been applied";

struct RememberedLimits {
    std::size_t answers_max = 4096;                  // Per coordinator.
    std::size_t bytes_max = std::size_t{256} << 10;  // Per coordinator.
    std::size_t coordinators_max = 4096;  // For each 32 nodes: their reactors, and earlier lives.
    // Bounds the answers of all coordinators together. They are all in one record, which is written
    // with every flush, and must fit into a piece of a saved state.
    std::size_t all_bytes_max = std::size_t{4} << 20;
    Duration forgotten_after = std::chrono::minutes(10);  // Far longer than any retry.
};

class Remembered {
public:
    Remembered() = default;
    explicit Remembered(RememberedLimits limits) : limits_(limits) {}

    // Returns the answer if the proposal was applied, nullopt if not, kUnknown if it is forgotten.
    [[nodiscard]] Result<std::optional<Bytes>> find(const model::ProposalId& id) const;

    // Records a proposal applied at `at`. Its coordinator needs no answers below `needs_from`.
    void add(const model::ProposalId& id, std::uint64_t needs_from, Hlc at, Bytes answer);

    // Forgets a proposal that was taken back, so that it may run again.
    void remove(const model::ProposalId& id);

    [[nodiscard]] std::size_t answers() const;

    void encode(base::Encoder& out) const;
    static Result<Remembered> decode(base::Decoder& in, RememberedLimits limits = {});

    bool operator==(const Remembered& other) const {
        return lives_ == other.lives_ && forgotten_ == other.forgotten_;
    }

private:
    struct Name {
        std::uint64_t coordinator = 0;
        std::uint64_t incarnation = 0;
        auto operator<=>(const Name&) const = default;
    };
    struct Answer {
        std::uint64_t sequence = 0;
        Bytes bytes;
        bool operator==(const Answer&) const = default;
    };
    using Answers = boost::container::devector<Answer>;  // An array that shrinks at its front too.
    struct Life {
        std::uint64_t gone = 0;  // Answers up to this number were dropped.
        Hlc last;
        Answers answers;  // Their numbers ascend.
        std::size_t bytes = 0;
        bool operator==(const Life&) const = default;
    };

    static Answers::const_iterator place_of(const Answers& answers, std::uint64_t sequence);
    void drop_first(Life& life);
    void keep_within_bounds();
    void forget_the_silent(Hlc now);
    [[nodiscard]] std::size_t room_for_coordinators() const;

    RememberedLimits limits_;
    std::map<Name, Life> lives_;
    std::size_t bytes_ = 0;        // The total size of all answers.
    std::uint64_t forgotten_ = 0;  // The highest number of any coordinator forgotten as a whole.
};

// ---- Retries that crossed a failover

// The requests that began before a home took over, and took effect after that. A former home may
// hold the same requests; they are no orphans. Remembered drops a request as soon as its client has
// the answer, but a former home may return after weeks. Part of the replicated state.
//
//     varint  last reign that was dropped; number of reigns, then of each, ascending:
//       varint epoch, number of requests, then of each, ascending: sequence, coordinator,
//       incarnation
class Retries {
public:
    static constexpr std::size_t kRequestsMax = 4096;  // Per reign. The oldest ones stay.
    static constexpr std::size_t kReignsMax = 16;

    [[nodiscard]] static bool began_before(const model::ProposalId& id, const Reign& reign) {
        return id.sequence > 0 && id.sequence <= reign.above.word;
    }

    // Notes a request that has taken effect in that reign, if it began before.
    void add(const model::ProposalId& id, const Reign& reign);
    void remove(const model::ProposalId& id);

    [[nodiscard]] bool has(const model::ProposalId& id) const;
    // Whether the request would be here if it had taken effect in that reign.
    [[nodiscard]] bool covers(const model::ProposalId& id, const Reign& reign) const;
    [[nodiscard]] bool empty() const { return reigns_.empty(); }

    void encode(base::Encoder& out) const;
    static Result<Retries> decode(base::Decoder& in);

    bool operator==(const Retries&) const = default;

private:
    using Name = std::array<std::uint64_t, 3>;
    static Name name_of(const model::ProposalId& id) {
        return {id.sequence, id.coordinator, id.incarnation};
    }

    std::map<std::uint64_t, std::set<Name>> reigns_;  // By epoch.
    std::uint64_t dropped_ = 0;
};

// ---- Long replies

// The long replies to writes, for their retries. A partition's record is written with every flush,
// so it remembers only a *digest* of such a reply: byte 255, and the reply's CRC-32C. Each replica
// that applies the entry keeps the reply itself here, in memory. So the next leader or home can
// still give a popped element to its client.
//
// A reply that is not in the log is remembered as empty, and only its leader has it. That is so
// below feature level 2, if the request has changed nothing, and if the entry has no room for it.
class LongReplies {
public:
    static bool is_long(ByteView answer) { return answer.size() > kShortBytesMax; }

    // Keeps a reply that this leader has made.
    void keep(GroupId group, const Tenure& tenure, const model::ProposalId& request, Bytes answer);
    // Keeps the reply in an entry that is being applied, and returns its digest.
    Bytes keep_logged(GroupId group, const model::ProposalId& request, Bytes answer);

    // Returns the answer that `remembered` stands for; nullopt if it is long, and not here.
    [[nodiscard]] std::optional<ByteView> find(GroupId group, const Tenure& tenure,
                                               const model::ProposalId& request,
                                               ByteView remembered) const;

private:
    static constexpr std::size_t kShortBytesMax = 4096;
    static constexpr std::size_t kBytesMax = std::size_t{32} << 20;  // For all groups of a reactor.

    struct Kept {
        Tenure tenure;
        Bytes answer;
    };
    // The stamp of the request comes first, so that the oldest does.
    using OfGroup = std::map<std::pair<Hlc, model::ProposalId>, Kept>;

    void drop_one(Hlc now);

    std::map<GroupId, OfGroup> kept_;  // Invariant: none is empty.
    std::size_t bytes_ = 0;  // Invariant: the sum of the answers' sizes, at most kBytesMax.
};

}  // namespace distkv::partition
