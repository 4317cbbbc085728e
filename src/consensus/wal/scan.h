// Reads a log from its bytes, segment by segment, oldest first, and tells what is whole, what is
// damaged, and where the unfinished tail begins. Pure.
//
//   * A block that is not whole, with a valid block somewhere behind it (or a later segment), is
//     damage: it had been durable. What is still whole in it counts; what is lost is named, by the
//     records' own headers and by the summary in the block behind.
//   * A block that is not whole with nothing valid behind it was never acknowledged: the tail. It
//     is cut, even if parts of it, also later ones, did reach the disk.
#pragma once

#include "wal/format.h"

namespace distkv::wal {

struct Damage {
    Location at;
    std::uint64_t bytes = 0;
    std::vector<SummaryLine> lost;
    bool all_named = false;  // If false, more may be lost than `lost` says.
};

std::string to_string(const Damage& damage);

class Scanner {
public:
    struct Found {
        Record record;
        Location at;
        std::size_t size;
    };
    using OnRecord = std::function<void(Found)>;

    // Called in place of the lost records, between the records before and after them: the order of
    // the log decides which record still counts.
    using OnLoss = std::function<void(const SummaryLine&)>;

    // For the report: all that was lost in one place. Called after OnLoss for each of its losses.
    using OnDamage = std::function<void(const Damage&)>;

    Scanner(std::uint64_t log_id, OnRecord on_record, OnLoss on_loss, OnDamage on_damage)
        : log_id_(log_id),
          on_record_(std::move(on_record)),
          on_loss_(std::move(on_loss)),
          on_damage_(std::move(on_damage)) {}

    // Scans the next segment. `bytes` is all of it, up to the size that the following segment
    // records. `last` means that there is no later one.
    void segment(std::uint64_t number, ByteView bytes, bool last);

    // The same for a segment that cannot be read at all.
    void lost_segment(std::uint64_t number, std::uint64_t bytes);

    // For the last segment: where its valid blocks end, and where the last of them begins (nullopt
    // if it has none).
    [[nodiscard]] std::uint64_t valid_bytes() const { return valid_bytes_; }
    [[nodiscard]] std::optional<std::uint64_t> last_block() const { return last_block_; }
    [[nodiscard]] std::uint64_t blocks() const { return blocks_; }

    // The summary of the last block, for the next block to be written.
    [[nodiscard]] const Summary& summary() const { return summary_; }

    // Call once all segments have been scanned.
    void finish() { tell_damage(); }

private:
    struct Block {
        Location at;
        BlockHeader header;
        std::vector<std::variant<Found, SummaryLine>>
            records;          // A SummaryLine is a record whose body is lost.
        std::size_t end = 0;  // In the segment.
        bool intact = false;
        bool names_its_losses = true;
    };

    [[nodiscard]] std::optional<Block> read_block(ByteView bytes, Location at) const;
    [[nodiscard]] std::size_t next_block(ByteView bytes, Location after) const;
    std::vector<SummaryLine> take(Block block);
    void begin_damage(Damage damage, std::uint64_t parsed);
    void name_damage(const Summary& summary);
    void tell_damage();

    std::uint64_t log_id_;
    OnRecord on_record_;
    OnLoss on_loss_;
    OnDamage on_damage_;
    std::optional<Damage> untold_;        // Not reported yet: waits for a summary.
    std::uint64_t parsed_in_untold_ = 0;  // Its leading records that are accounted for.
    std::uint64_t valid_bytes_ = 0;
    std::optional<std::uint64_t> last_block_;
    std::uint64_t blocks_ = 0;
    Summary summary_;
};

}  // namespace distkv::wal
