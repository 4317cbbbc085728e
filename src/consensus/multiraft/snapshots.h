// Brings a whole state to a member whose next entries were cut from the leader's log.
//
// A snapshot is on the disk, whole and verified, before the core hears of it. The machine loads it
// only after an intent is durable in the log, so a start can finish what a crash interrupted.
#pragma once

#include "multiraft/frame.h"
#include "multiraft/fwd.h"
#include "multiraft/machine.h"
#include "multiraft/notes.h"
#include "world/disk.h"
#include "world/world.h"

namespace distkv::multiraft {

// Writes a snapshot to the file in which it travels from one node to another.
class FileSink : public Sink {
public:
    explicit FileSink(world::File& file) : file_(file) {}

    Task<Result<void>> write(Bytes piece) override;

    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] std::uint32_t crc() const { return crc_; }

private:
    world::File& file_;
    std::uint64_t size_ = 0;
    std::uint32_t crc_ = 0;
};

class FileSource : public Source {
public:
    FileSource(world::File& file, std::uint64_t size) : file_(file), size_(size) {}

    Task<Result<Bytes>> read(std::size_t bytes_max) override;

private:
    world::File& file_;
    std::uint64_t size_;
    std::uint64_t at_ = 0;
};

// kCorrupt unless the file's first `size` bytes have this checksum.
Task<Result<void>> verify(world::File& file, std::uint64_t size, std::uint32_t crc);

// A snapshot that is on its way here.
struct Incoming {
    world::Address from;
    SnapshotOffer offer;
    std::uint64_t have = 0;                  // Bytes in the file, perhaps not synced yet.
    std::map<std::uint64_t, Bytes> arrived;  // Pieces not yet written, by offset.
    MonoTime offered{};                      // When the sender last offered it.
    Guard counted;                           // Counts it in Snapshots::incoming_.
};

// A snapshot that is saved once for all members that need it.
struct Outgoing {
    std::uint64_t transfer = 0;
    std::string path;
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    Mark mark;
    bool is_checked = false;  // It was saved after the first commit of the leader of that time.
    std::shared_ptr<world::File> file;
    MonoTime wanted{};                                     // When a member last wanted it.
    std::map<raft::ReplicaId, std::optional<bool>> taken;  // Each receiver's answer.
    int offers = 0;                                        // Offers in progress.
};

class Snapshots {
public:
    struct PerGroup {
        explicit PerGroup(world::Scheduler& scheduler) : progress(scheduler), turn(scheduler) {}

        // The index of the snapshot that is being offered; UINT64_MAX if there is none.
        [[nodiscard]] std::uint64_t offered_index() const {
            return outgoing && outgoing->offers > 0 ? outgoing->mark.at.index : UINT64_MAX;
        }

        std::optional<Staged> staged;  // From the core's acceptance until the intent is cleared.
        std::optional<Incoming> incoming;  // While receive() runs.
        std::optional<Outgoing> outgoing;
        bool saving = false;
        world::Signal progress;  // A piece or an answer has arrived, or `outgoing` has changed.
        // The members that are being sent a snapshot. The learners of a large group take turns.
        std::size_t to_voters = 0;
        std::size_t to_learners = 0;
        world::Signal turn;
    };

    Snapshots(Context& host, Loop& loop, Sleep& sleep, Retention& retention)
        : host_(host), loop_(loop), sleep_(sleep), retention_(retention) {}

    // Ends by telling the core whether the member has got a snapshot.
    Task<void> send(Group& group, raft::ReplicaId to);
    void take(world::Address from, SnapshotWant& item);
    void take(world::Address from, SnapshotTaken& item);

    void take(world::Address from, SnapshotOffer& item);
    void take(world::Address from, SnapshotChunk& item);
    // Returns the intent to install the staged snapshot, and the records that restart the log after
    // it. Call install() when they are durable.
    std::vector<wal::Record> prepare_install(Group& group, const Mark& mark);
    void install(Group& group);

    // Removes the files of an earlier start, except partly received ones that may be resumed. Call
    // it only after all begun installations are finished, and need their files no more.
    Task<Result<void>> sort_out_files();
    // Ignores errors: the next start removes the remaining files.
    Task<void> remove_files(GroupId id);

private:
    // Sending.
    Task<Guard> await_turn(Group& group, raft::ReplicaId to);
    Task<Result<void>> have_outgoing(Group& group);
    Task<Result<void>> save(Group& group);
    Task<bool> offer(Group& group, raft::ReplicaId to, SnapshotOffer what);
    Task<void> send_chunk(Group& group, world::Address to, SnapshotWant want, Guard counted);
    Task<void> drop_outgoing(Group& group);
    Task<void> drop_unwanted(Group& group);

    // Receiving.
    Task<void> receive(Group& group);
    void give_to_core(Group& group, world::Address from, const SnapshotOffer& offer);
    Task<Result<void>> pull(Group& group, std::string path);
    Task<Result<void>> compare(Group& group, Source& snapshot);
    Task<void> want_more(Group& group);
    Task<void> load_staged(Group& group);
    Task<Result<void>> load(Group& group, const Staged& staged);

    Context& host_;
    Loop& loop_;
    Sleep& sleep_;
    Retention& retention_;
    std::map<GroupId, std::string> partial_files_;  // Paths of partly received snapshots.
    MonoTime paid_until_{};  // When the rate limit has allowed all bytes received so far.
    std::size_t chunks_in_flight_ = 0;
    std::size_t incoming_ = 0;
};

}  // namespace distkv::multiraft
