// An RDB is a header, records, and a checksum. A record is a key, or begins with one of the bytes
// below. A payload of DUMP is a type byte, a value, a version and a checksum.
#include "migrate/rdb/reader.h"

#include "base/digits.h"
#include "commands/words.h"
#include "model/hidden.h"
#include "model/shared_settings.h"

namespace distkv::migrate {

using base::limits::kElementBytesMax;

namespace {

constexpr std::uint64_t kSlotSizes = 244;
constexpr std::uint64_t kLibrary = 245;
constexpr std::uint64_t kDataOfModule = 247;
constexpr std::uint64_t kIdleTime = 248;
constexpr std::uint64_t kFrequency = 249;
constexpr std::uint64_t kRemark = 250;
constexpr std::uint64_t kDatabaseSizes = 251;
constexpr std::uint64_t kExpiryMs = 252;
constexpr std::uint64_t kExpirySeconds = 253;
constexpr std::uint64_t kDatabase = 254;
constexpr std::uint64_t kEndOfRdb = 255;

constexpr unsigned kRedisRdbMax = 14;   // Redis 8.8
constexpr unsigned kValkeyRdbMax = 80;  // Valkey 9
constexpr unsigned kFirstWithChecksum = 5;

constexpr std::size_t kImportedPieceBytes = std::size_t{128} << 10;
constexpr std::size_t kBesideElementBytes = 64;
// One node of a stream may repeat its fields in each entry.
constexpr std::size_t kReadyBytesMax = 4 * kRdbStringBytesMax;

Result<void> skip_lengths(RdbInput& in, int count) {
    for (int i = 0; i < count; ++i) {
        static_cast<void>(TRY(in.length()));
    }
    return {};
}

}  // namespace

RdbReader RdbReader::of_dump(Bytes key, std::optional<std::uint64_t> expires_ms) {
    RdbReader reader;
    reader.is_dump_ = true;
    reader.step_ = &RdbReader::read_dump_type;
    reader.piece_ = {.key = std::move(key), .expires_ms = expires_ms};
    return reader;
}

Result<std::optional<model::Change>> RdbReader::next() {
    while (ready_.empty() && step_ != nullptr) {
        ready_bytes_ = 0;
        RdbInput in(buffer_.view());
        if (Done done = (this->*step_)(in); !done) {
            if (done.error().code == Errc::kRetry) {
                return std::nullopt;
            }
            if (is_in_key_) {
                done.error().detail.insert(0, "key " + commands::in_quotes(piece_.key) + ": ");
            }
            return std::unexpected(std::move(done).error());
        }
        const std::size_t taken = buffer_.size() - in.rest().size();
        crc_ = crc64(crc_, buffer_.view().substr(0, taken));
        buffer_.take(taken);
    }
    if (ready_.empty()) {
        return std::nullopt;
    }
    model::Change change = std::move(ready_.front());
    ready_.pop_front();
    return change;
}

Result<void> RdbReader::read_header(RdbInput& in) {
    const ByteView header = TRY(in.take(9));
    is_valkey_ = header.starts_with("VALKEY");
    const auto version = base::to_number<unsigned>(header.substr(is_valkey_ ? 6 : 5));
    if (!version || (!is_valkey_ && !header.starts_with("REDIS"))) {
        return fail(Errc::kCorrupt, "this is no RDB: one begins with REDIS or VALKEY");
    }
    if (*version > (is_valkey_ ? kValkeyRdbMax : kRedisRdbMax)) {
        return fail(Errc::kInvalid,
                    "the RDB has version {}; this program reads up to {} of Redis "
                    "and {} of Valkey",
                    *version, kRedisRdbMax, kValkeyRdbMax);
    }
    has_checksum_ = *version >= kFirstWithChecksum;
    step_ = &RdbReader::read_record;
    return {};
}

Result<void> RdbReader::read_record(RdbInput& in) {
    switch (const std::uint64_t first = TRY(in.big(1))) {
        case kSlotSizes:
            return skip_lengths(in, 3);
        case kDatabaseSizes:
            return skip_lengths(in, 2);
        case kIdleTime:
            return skip_lengths(in, 1);
        case kFrequency:
            static_cast<void>(TRY(in.take(1)));
            return {};
        case kRemark:
            return read_remark(in);
        case kLibrary:
            libraries_.push_back(TRY(in.string()));
            library_bytes_ += libraries_.back().size() + 1;
            return library_bytes_ <= model::kSharedBytesMax
                       ? Done()
                       : fail(Errc::kInvalid, "its functions exceed the 1 MiB that DistKV holds");
        case kDataOfModule:
            return needs_module(TRY(in.length()));
        case kExpiryMs:
            piece_.expires_ms = std::max<std::int64_t>(1, TRY(in.signed_little(8)));
            return {};
        case kExpirySeconds:
            piece_.expires_ms = std::max<std::int64_t>(1, 1000 * TRY(in.signed_little(4)));
            return {};
        case kDatabase:
            database_ = TRY(in.length());
            return {};
        case kEndOfRdb:
            step_ = has_checksum_ ? &RdbReader::read_checksum : nullptr;
            return {};
        default:
            if (first >= 0x80) {
                return fail(Errc::kInvalid, "it has a record of the unknown kind {}", first);
            }
            return begin_key(first, TRY(in.string()));
    }
}

Result<void> RdbReader::read_remark(RdbInput& in) {
    const Bytes name = TRY(in.string());
    const Bytes text = TRY(in.string());
    if (name == "repl-stream-db") {
        selected_ = base::to_number<std::uint64_t>(text).value_or(0);
    }
    return {};
}

Result<void> RdbReader::read_dump_type(RdbInput& in) {
    return begin_key(TRY(in.big(1)), piece_.key);
}

Result<void> RdbReader::read_dump_version(RdbInput& in) {
    static_cast<void>(TRY(in.take(2)));
    step_ = &RdbReader::read_checksum;
    return {};
}

// With `rdbchecksum no` it is 0.
Result<void> RdbReader::read_checksum(RdbInput& in) {
    const std::uint64_t said = TRY(in.little(8));
    step_ = nullptr;
    return said == crc_ || said == 0 ? Done() : damaged_rdb("its checksum is wrong");
}

Result<void> RdbReader::begin_key(std::uint64_t form, Bytes key) {
    is_in_key_ = true;
    form_ = form;
    list_index_ = 0;
    piece_.key = std::move(key);
    piece_.is_whole = true;
    step_ = &RdbReader::read_value;
    if (piece_.key.size() > base::limits::kKeyBytesMax || model::is_hidden(piece_.key)) {
        return fail(Errc::kInvalid, "its name is reserved, or longer than 64 KiB");
    }
    return {};
}

Result<void> RdbReader::add(model::Change::Element element) {
    if (element.name.size() > kElementBytesMax ||
        element.value->size() > base::limits::kValueBytesMax - kElementBytesMax) {
        return fail(Errc::kInvalid,
                    "DistKV holds members and fields of up to 64 KiB, and values of up to 16 MiB");
    }
    if (piece_bytes_ >= kImportedPieceBytes) {
        end_piece();
    }
    const std::size_t bytes = kBesideElementBytes + element.name.size() + element.value->size();
    piece_bytes_ += bytes;
    ready_bytes_ += bytes;
    piece_.elements.push_back(std::move(element));
    return ready_bytes_ <= kReadyBytesMax
               ? Done()
               : fail(Errc::kInvalid, "one compact string of it unpacks to over 64 MiB");
}

void RdbReader::end_piece() {
    model::Change next{.key = piece_.key, .type = piece_.type, .expires_ms = piece_.expires_ms};
    ready_.push_back(std::exchange(piece_, std::move(next)));
    piece_bytes_ = 0;
}

Result<void> RdbReader::end_key() {
    ready_.push_back(std::exchange(piece_, {}));
    piece_bytes_ = 0;
    is_in_key_ = false;
    step_ = is_dump_ ? &RdbReader::read_dump_version : &RdbReader::read_record;
    return {};
}

}  // namespace distkv::migrate
