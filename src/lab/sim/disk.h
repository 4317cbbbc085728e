// A simulated disk that keeps its promises to the letter and no further: what was not synced may be
// there after a crash, or not, or in part; a name whose directory was not synced may be gone.
//
// DiskImage is the device and survives its node; Disk and its Files are what one running reactor
// sees of it.
#pragma once

#include "sim/stage.h"
#include "world/disk.h"
#include "world/world.h"

namespace distkv::sim {

class DiskImage {
public:
    explicit DiskImage(Stage& stage, NodeId node) : stage_(stage), node_(node) {}

    // The power fails: decides the fate of everything that was not synced.
    void crash();

    void set_full(bool full) { full_ = full; }

    // No operation that begins from now on ends sooner than this.
    void hang_for(Duration length) { hangs_until_ = stage_.now() + length; }

    // A backup of all files at one instant. restore() takes the disk back to it; the node is down.
    using Backup = std::map<std::string, Bytes>;
    [[nodiscard]] Backup back_up() const;
    void restore(const Backup& backup);

    // Calls `act` once, when the next write has begun: a crash in mid-write tests the most.
    void on_next_write(std::function<void()> act) { on_next_write_ = std::move(act); }

    // Flips one bit of one file at rest. Returns false if no file has content.
    bool flip_bit(const std::string& directory = {});  // An empty `directory` means any.

    [[nodiscard]] NodeId node() const { return node_; }

private:
    friend class Disk;
    friend class SimFile;

    struct Write {  // A write, or a truncation to `offset`.
        std::uint64_t offset = 0;
        Bytes data;
        bool truncate = false;
    };
    struct Inode {
        Bytes content;  // What readers see.
        Bytes durable;  // What survives a crash.
        std::deque<Write> unsynced;
        std::uint64_t synced = 0;  // The number of writes before the first of `unsynced`.
    };
    using InodeRef = std::shared_ptr<Inode>;  // A file may be open after its name is gone.
    struct NameChange {
        std::uint64_t number = 0;  // Sequence number among all changes of names.
        std::string path;
        InodeRef now;              // Null if the name was removed.
        std::string renamed_from;  // Empty unless this is a rename.
    };

    static void apply(Bytes& content, const Write& write);
    void change(Inode& inode, Write write);
    enum class Fate : std::uint8_t { kKept, kLost, kTorn };
    Fate settle(Inode& inode);
    void settle_after_crash(Inode& inode);
    void settle_after_failed_sync(Inode& inode, std::uint64_t until);
    void change_name(const std::string& path, InodeRef inode, std::string renamed_from = {});
    void apply(const NameChange& change);
    void sync_names(const std::string& directory, std::uint64_t until);

    Stage& stage_;
    NodeId node_;
    std::map<std::string, InodeRef> names_;
    std::map<std::string, InodeRef> durable_names_;
    std::vector<NameChange> unsynced_names_;  // In order, like the journal of a file system.
    std::uint64_t name_changes_ = 0;          // The total so far.
    bool full_ = false;
    TrueTime hangs_until_{};
    std::function<void()> on_next_write_;
};

class Disk : public world::Disk {
public:
    Disk(DiskImage& image, World& world) : image_(image), world_(world) {}

    Task<Result<std::unique_ptr<world::File>>> open(std::string path,
                                                    world::OpenMode mode) override;
    Task<Result<void>> remove(std::string path) override;
    Task<Result<void>> rename(std::string from, std::string to) override;
    Task<Result<void>> sync_directory(std::string directory) override;
    Task<Result<std::uint64_t>> room() override;
    Task<Result<std::vector<std::string>>> list(std::string directory) override;

private:
    friend class SimFile;

    // Sleeps for as long as an operation takes, which the slow-disk fault may lengthen.
    [[nodiscard]] World::Sleep latency(Duration usual);
    void done(std::string_view what);

    DiskImage& image_;
    World& world_;
};

}  // namespace distkv::sim
