// A change tells a result, so most can be said twice, or to a key that is already ahead. For the
// others the key is read again.
#include "migrate/export.h"

#include <map>
#include <set>
#include <utility>

#include "base/format.h"
#include "base/log.h"
#include "commands/streams/archive.h"
#include "migrate/redis_writer.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "service/feed.h"

namespace distkv::migrate {

using base::Bytes;
using base::Errc;
using base::Result;
using crdt::Type;
using service::CopyPage;
using world::Task;

namespace {

constexpr time::Duration kExportPatience = std::chrono::milliseconds(200);

class Exporter {
public:
    explicit Exporter(const Export& job) : job_(job) {}

    Task<Result<Exported>> run();

private:
    // A key that was read again may have another type than the changes before that stamp.
    struct Ahead {
        std::uint8_t type = 0;
        time::Hlc until;
    };

    [[nodiscard]] bool needs_reading(const model::Change& change) const;
    Task<Result<void>> take(const CopyPage& page);
    Task<Result<void>> read_again(Words keys);
    Result<void> start_over(const std::string& why);
    Task<Result<void>> look_for_end();

    const Export& job_;
    RedisWriter writer_;
    Exported counts_;
    std::string cursor_ = "snapshot";
    std::optional<time::Hlc> mark_;  // Until there is one, any key may be ahead.
    std::map<Bytes, Ahead> ahead_;
    std::optional<time::Hlc> end_;  // No write is above it.
    time::MonoTime looks_at_;
};

Task<Result<Exported>> Exporter::run() {
    const std::optional<Keyspace::Settings> settings = CO_TRY(co_await job_.from.settings());
    if (!settings || settings->access == "closed") {
        co_return base::fail(Errc::kInvalid,
                             fmt::format("keyspace '{}' {}", job_.from.name(),
                                         settings ? "has access=closed" : "does not exist"));
    }
    for (;;) {
        const Result<CopyPage> page = co_await job_.from.copies().read(cursor_, kExportPatience);
        if (!page && page.error().code == Errc::kSessionLost) {
            CO_TRY(start_over("A failover has lost writes"));
            continue;
        }
        if (!page) {
            co_return std::unexpected(page.error());
        }
        if (job_.follows && !page->has_journal) {
            co_return base::fail(Errc::kInvalid,
                                 fmt::format("--follow needs a journal; run `distkv keyspace set "
                                             "{} journal=1h`",
                                             job_.from.name()));
        }
        CO_TRY(co_await take(*page));
        if (job_.follows ? end_ && mark_ >= end_
                         : mark_ || (!page->has_journal && page->scanned_slots == model::kSlots)) {
            co_return counts_;
        }
        if (job_.follows && mark_) {
            CO_TRY(co_await look_for_end());
        }
    }
}

// The elements of a list have no names in Redis, and XADD only appends. Redis may have expired a
// key whose lifetime was changed just in time. A field's new lifetime comes with its value.
bool Exporter::needs_reading(const model::Change& change) const {
    const auto type = static_cast<Type>(change.type);
    const auto ahead = ahead_.find(change.key);
    const Bytes events = " " + change.event;
    return !change.is_whole &&
           (!mark_ ||
            (type != Type::kMap && type != Type::kAddWinsSet && type != Type::kSortedSet) ||
            events.contains(" expire") || events.contains(" persist") ||
            (ahead != ahead_.end() && ahead->second.type != change.type));
}

Task<Result<void>> Exporter::take(const CopyPage& page) {
    std::set<Bytes> again;
    for (const model::Change& change : page.changes) {
        const bool is_scanned = change.event == service::kSnapshotEvent;
        if (change.is_flush()) {  // It comes by partition, and Redis cannot flush a part.
            co_return start_over("The keyspace was flushed");
        }
        if (model::is_hidden(change.key)) {
            counts_.hidden += is_scanned && change.is_whole ? 1 : 0;
            continue;
        }
        if (is_scanned) {
            if (commands::archived_in(change).version > 0) {
                job_.report.say(fmt::format(
                    "Stream {} lacks its archived events; `distkv stream recall` brings them back.",
                    base::quoted(change.key)));
            }
            counts_.keys += change.is_whole ? 1 : 0;
            CO_TRY(writer_.add(change));
            continue;
        }
        ++counts_.changes;
        writer_.end_key();
        if (again.contains(change.key) || needs_reading(change)) {
            again.insert(change.key);
        } else {
            if (change.is_whole) {
                ahead_.erase(change.key);
            }
            CO_TRY(writer_.add(change));
        }
    }
    cursor_ = page.cursor;
    if (page.scanned_slots < model::kSlots) {
        job_.report.progress("slots", page.scanned_slots, model::kSlots);
    } else {
        CO_TRY(co_await read_again({again.begin(), again.end()}));
        writer_.end_key();
    }
    if (!std::exchange(mark_, page.mark) && mark_ && job_.follows) {
        job_.report.say(fmt::format(
            "It has written all keys, and follows. It ends after `distkv keyspace set {} "
            "access=readonly`.",
            job_.from.name()));
    }
    std::erase_if(ahead_,
                  [this](const auto& each) { return !mark_ || each.second.until <= mark_; });
    co_return job_.write(writer_.take());
}

Task<Result<void>> Exporter::read_again(Words keys) {
    const Keyspace::Sink write = [this](const model::Change& piece) -> Result<void> {
        if (piece.is_whole) {
            ahead_[piece.key].type = piece.type;
        }
        TRY(writer_.add(piece));
        return job_.write(writer_.take());
    };
    const time::Hlc until = CO_TRY(co_await job_.from.read(keys, write));
    for (const Bytes& key : keys) {
        ahead_[key].until = until;
    }
    co_return Result<void>();
}

Result<void> Exporter::start_over(const std::string& why) {
    if (!job_.follows) {
        return base::fail(Errc::kInvalid, why + " during the export; empty Redis and run it again");
    }
    job_.report.say(why + ". It empties the database, and writes all keys again.");
    writer_ = {};
    writer_.command({"FLUSHDB"});
    counts_ = {};
    cursor_ = "snapshot";
    mark_.reset();
    ahead_.clear();
    return job_.write(writer_.take());
}

// A partition answers for its cursor only once it knows the new setting.
Task<Result<void>> Exporter::look_for_end() {
    const time::MonoTime now = job_.from.world().mono_now();
    if (end_ || now < looks_at_) {
        co_return Result<void>();
    }
    looks_at_ = now + kExportPatience;
    const auto settings = co_await job_.from.settings();  // The next page tells of an error.
    if (settings && *settings && (*settings)->access != "readwrite") {
        static_cast<void>(CO_TRY(co_await job_.from.copies().fill_cursor()));
        end_ = CO_TRY(co_await job_.from.copies().read("now")).now;
    }
    co_return Result<void>();
}

}  // namespace

Task<Result<Exported>> export_keyspace(const Export& job) {
    Exporter exporter(job);
    co_return co_await exporter.run();
}

}  // namespace distkv::migrate
