// Reads an RDB of Redis or Valkey, or a payload of DUMP, from bytes that arrive in pieces of any
// size. It gives each key as changes that commands::write_piece() takes: a whole one, and further
// ones if the key is large. It is pure, and its memory is bounded whatever the bytes are.
//
// The checksum is at the end. So nothing that it has given is certain until it is done.
#pragma once

#include "commands/copies/stream_parts.h"
#include "crdt/field.h"
#include "migrate/rdb/input.h"
#include "model/journal.h"
#include "wire/receive_buffer.h"

namespace distkv::migrate {

// An RDB says which consumer owns a pending entry only after it has listed all pending entries of
// the group. So the reader must hold them in memory, up to this many.
inline constexpr std::size_t kPendingEntriesMax = 1'000'000;

// Makes a HyperLogLog of a string that is one.
model::Change change_of_string(Bytes key, Bytes value);

class RdbReader {
public:
    RdbReader() = default;
    static RdbReader of_dump(Bytes key, std::optional<std::uint64_t> expires_ms);

    void feed(ByteView bytes) { buffer_.feed(bytes); }
    // Returns nullopt if it needs more bytes, or is done. kCorrupt: the bytes are damaged.
    // kInvalid: they have what DistKV cannot hold. Do not go on after an error.
    Result<std::optional<model::Change>> next();

    [[nodiscard]] bool is_done() const { return step_ == nullptr && ready_.empty(); }
    // Known once it is done. Without a checksum, a damaged key or value may have passed.
    [[nodiscard]] bool has_checksum() const { return has_checksum_; }
    [[nodiscard]] ByteView rest() const { return buffer_.view(); }      // What follows the end.
    [[nodiscard]] std::uint64_t database() const { return database_; }  // Of the last change.
    [[nodiscard]] const std::vector<Bytes>& libraries() const { return libraries_; }
    // The database of the commands that follow the RDB on a replica's connection.
    [[nodiscard]] std::uint64_t selected() const { return selected_; }

private:
    using Done = Result<void>;
    // A step reads a bounded part, and names the next step. It reads all before it changes
    // anything, so after kRetry it runs again when more bytes have come.
    using Step = Done (RdbReader::*)(RdbInput& in);
    struct Unowned {
        commands::stream_parts::Id id;
        std::uint64_t delivered_ms = 0;
        std::uint64_t deliveries = 0;
        bool is_taken = false;
    };

    // Records and keys.
    Done read_header(RdbInput& in);
    Done read_record(RdbInput& in);
    Done read_remark(RdbInput& in);
    Done read_dump_type(RdbInput& in);
    Done read_dump_version(RdbInput& in);
    Done read_checksum(RdbInput& in);
    Done begin_key(std::uint64_t form, Bytes key);
    Done add(model::Change::Element element);
    void end_piece();
    Done end_key();

    // Values.
    Done read_value(RdbInput& in);
    Done read_element(RdbInput& in);
    Done read_expiring_field(RdbInput& in);
    Done read_node(RdbInput& in);
    Done read_packed(RdbInput& in, Packing packing);
    Done add_item(Bytes first, Bytes second = {});
    Done add_score(Bytes member, double score);

    // Streams.
    Done read_stream_node(RdbInput& in);
    Done read_stream_head(RdbInput& in);
    Done read_group(RdbInput& in);
    Done read_pending(RdbInput& in);
    Done read_consumer(RdbInput& in);
    Done read_owned(RdbInput& in);
    Done read_stream_end(RdbInput& in);
    Done add_part(const commands::stream_parts::Part& part);

    wire::ReceiveBuffer buffer_;
    Step step_ = &RdbReader::read_header;
    bool is_dump_ = false;
    bool is_valkey_ = false;
    bool has_checksum_ = true;
    std::uint64_t crc_ = 0;
    std::uint64_t database_ = 0;
    std::uint64_t selected_ = 0;
    std::vector<Bytes> libraries_;
    std::size_t library_bytes_ = 0;
    std::deque<model::Change> ready_;
    std::size_t ready_bytes_ = 0;

    // Of the key that is being read.
    bool is_in_key_ = false;
    std::uint64_t form_ = 0;  // Its type byte.
    model::Change piece_;
    std::size_t piece_bytes_ = 0;
    std::int64_t list_index_ = 0;
    std::uint64_t first_field_expiry_ms_ = 0;
    std::uint64_t left_ = 0;  // Elements, nodes or pending entries.
    std::uint64_t groups_left_ = 0;
    std::uint64_t consumers_left_ = 0;
    Bytes group_;
    Bytes consumer_;
    std::vector<Unowned> pending_;  // By id.
};

}  // namespace distkv::migrate
