// Writes changes as commands of Redis 7, in RESP. It does no I/O.
//
// A change states a result and not an operation, so most changes can be written twice, or to a key
// that is already ahead of them. For the others, the Exporter reads the key again.

#include "migrate/export.h"

#include "base/log.h"
#include "base/overloaded.h"
#include "commands/copies/pieces.h"
#include "commands/copies/stream_parts.h"
#include "commands/streams/archive.h"
#include "commands/words.h"
#include "crdt/field.h"
#include "crdt/types/hyperloglog.h"
#include "migrate/link.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "service/feed.h"
#include "wire/resp.h"

namespace distkv::migrate {

// Says changes as commands of Redis 7, in RESP. It is pure.

namespace {

class RedisWriter {
public:
    // Takes a whole change, or a further piece of the last one, or a change to some elements of a
    // hash, set or sorted set. kInvalid: Redis has no such type.
    Result<void> add(const model::Change& change);
    // No further piece of the last key follows.
    void end_key();
    // Deletes what was written of the last key, and ignores its further pieces.
    void drop_key();
    void command(const Words& words);

    Bytes take() { return std::exchange(out_, {}); }

private:
    using Id = commands::stream_parts::Id;
    // The parts of a stream arrive with the entries last, but Redis needs the entries first. So the
    // other parts wait here.
    struct Stream {
        commands::stream_parts::Head head;
        std::uint64_t length = 0;
        std::optional<Id> first;
        std::vector<Words> groups;
        std::vector<Words> readers;  // Consumers and their claims.
        std::map<Id, bool> pending;  // Whether the stream has that entry.
        std::optional<Id> written;   // The last id that Redis has.
        std::size_t bytes = 0;
    };

    void add_elements(const model::Change& change);
    Result<void> add_part(const commands::stream_parts::Part& part);
    void add_entry(const commands::stream_parts::Entry& entry);
    void add_placeholders(std::optional<Id> below);
    void end_stream();

    Bytes out_;
    std::optional<Bytes> key_;
    crdt::Type type_ = crdt::Type::kNone;
    std::optional<std::uint64_t> expires_ms_;
    Stream stream_;
};

using crdt::Type;
namespace parts = commands::stream_parts;

constexpr std::size_t kWaitingBytesMax = std::size_t{256} << 20;
constexpr std::size_t kWaitingPartBytes = 512;  // Beside its names.

// A client can set the counters of a stream so high that they pass what Redis parses.
std::string count_text(std::uint64_t count) {
    return std::to_string(std::min<std::uint64_t>(count, INT64_MAX));
}

void RedisWriter::command(const Words& words) {
    wire::append_resp_command(out_, words);
}

Result<void> RedisWriter::add(const model::Change& change) {
    const auto type = static_cast<Type>(change.type);
    if (change.is_whole || change.key != key_) {
        end_key();
        key_ = change.key;
        type_ = type;
    } else if (type != type_) {
        return {};  // The key was replaced between two pieces. The journal has that.
    }
    expires_ms_ = change.expires_ms;
    if (type == Type::kString || type == Type::kHyperLogLog) {
        Bytes value = change.value.value_or("");
        if (type == Type::kHyperLogLog) {
            value = TRY(crdt::Sketch::decode(value)).to_redis_string();
        }
        command({"SET", change.key, value});
        return {};
    }
    if (type != Type::kNone && type < Type::kAddWinsSet) {
        return commands::refuse("key {} has the type '{}', which Redis lacks",
                                commands::in_quotes(change.key), crdt::name_of(type));
    }
    if (change.is_whole) {
        command({"DEL", change.key});
    }
    if (type != Type::kStream) {
        add_elements(change);
        return {};
    }
    for (const model::Change::Element& element : change.elements) {
        if (const std::optional<parts::Part> part = TRY(parts::part_in(element))) {
            TRY(add_part(*part));
        }
    }
    return {};
}

void RedisWriter::end_key() {
    if (key_ && type_ == Type::kStream) {
        end_stream();
    }
    if (key_ && expires_ms_) {
        command({"PEXPIREAT", *key_, std::to_string(*expires_ms_)});
    }
    key_.reset();
}

void RedisWriter::drop_key() {
    command({"DEL", key_.value()});
    type_ = Type::kNone;
    expires_ms_.reset();
    stream_ = {};
}

void RedisWriter::add_elements(const model::Change& change) {
    const bool is_hash = type_ == Type::kMap;
    const bool is_sorted = type_ == Type::kSortedSet;
    const bool is_list = type_ == Type::kList;
    Words adding{is_hash ? "HSET" : is_sorted ? "ZADD" : is_list ? "RPUSH" : "SADD", change.key};
    Words removing{is_hash ? "HDEL" : is_sorted ? "ZREM" : "SREM", change.key};
    for (commands::ShownElement& element : commands::shown_elements(change)) {
        if (element.is_removed) {
            removing.push_back(std::move(element.name));
            continue;
        }
        if (!is_list) {
            element.values.insert(is_hash ? element.values.begin() : element.values.end(),
                                  std::move(element.name));
        }
        std::ranges::move(element.values, std::back_inserter(adding));
    }
    if (adding.size() > 2) {
        command(adding);
    }
    if (removing.size() > 2 && !change.is_whole) {
        command(removing);
    }
    for (const auto& [name, value, expires_ms] : change.elements) {
        if (expires_ms != 0) {
            command({"HPEXPIREAT", change.key, std::to_string(expires_ms), "FIELDS", "1", name});
        }
    }
}

Result<void> RedisWriter::add_part(const parts::Part& part) {
    const auto wait = [this](std::vector<Words>& among, Words words) {
        stream_.bytes += kWaitingPartBytes + key_->size() + words[2].size() + words[3].size();
        among.push_back(std::move(words));
    };
    const auto group = [&](const parts::Group& one) {
        wait(stream_.groups, {"XGROUP", "CREATE", *key_, one.name, one.last.text(), "ENTRIESREAD",
                              one.entries_read ? count_text(*one.entries_read) : "-1"});
    };
    const auto consumer = [&](const parts::Consumer& one) {
        wait(stream_.readers, {"XGROUP", "CREATECONSUMER", *key_, one.group, one.name});
    };
    const auto pending = [&](const parts::Pending& one) {
        stream_.pending.emplace(one.id, false);
        wait(stream_.readers, {"XCLAIM", *key_, one.group, one.consumer, "0", one.id.text(), "TIME",
                               std::to_string(one.delivered_ms), "RETRYCOUNT",
                               count_text(one.deliveries), "FORCE", "JUSTID"});
    };
    std::visit(base::Overloaded{group, consumer, pending,
                                [this](const parts::Head& one) { stream_.head = one; },
                                [this](const parts::Entry& one) { add_entry(one); }},
               part);
    if (stream_.bytes > kWaitingBytesMax) {
        return commands::refuse("stream {} has too many pending entries; XACK some",
                                commands::in_quotes(*key_));
    }
    return {};
}

void RedisWriter::add_entry(const parts::Entry& entry) {
    add_placeholders(entry.id);
    Words words{"XADD", *key_, entry.id.text()};
    words.insert(words.end(), entry.words.begin(), entry.words.end());
    command(words);
    if (const auto found = stream_.pending.find(entry.id); found != stream_.pending.end()) {
        found->second = true;
    }
    stream_.first = stream_.first.value_or(entry.id);
    stream_.written = entry.id;
    ++stream_.length;
}

// An entry may be pending although it has been deleted. XCLAIM can only make an existing entry
// pending, so an empty one is added with that id, and end_stream() removes it again.
void RedisWriter::add_placeholders(std::optional<Id> below) {
    auto& pending = stream_.pending;
    for (auto each = stream_.written ? pending.upper_bound(*stream_.written) : pending.begin();
         each != pending.end() && (!below || each->first < *below); ++each) {
        command({"XADD", *key_, each->first.text(), "", ""});
    }
}

// Placeholders before the first real entry are removed by XTRIM, which unlike XDEL does not raise
// the stream's highest deleted id.
void RedisWriter::end_stream() {
    add_placeholders(std::nullopt);
    const Stream stream = std::exchange(stream_, {});
    if (stream.length == 0) {
        command({"XGROUP", "CREATE", *key_, "", "0", "MKSTREAM"});
        command({"XGROUP", "DESTROY", *key_, ""});
    }
    for (const auto* const all : {&stream.groups, &stream.readers}) {
        std::ranges::for_each(*all, [this](const Words& words) { command(words); });
    }
    command(stream.first ? Words{"XTRIM", *key_, "MINID", stream.first->text()}
                         : Words{"XTRIM", *key_, "MAXLEN", "0"});
    for (const auto& [id, is_there] : stream.pending) {
        if (!is_there && stream.first && id > *stream.first) {
            command({"XDEL", *key_, id.text()});
        }
    }
    const Id last =
        std::max({stream.head.last, stream.head.deleted_max, stream.written.value_or(Id())});
    command({"XSETID", *key_, last.text(), "ENTRIESADDED",
             count_text(stream.head.removed + stream.length), "MAXDELETEDID",
             stream.head.deleted_max.text()});
}

using service::CopyPage;

constexpr Duration kExportPatience = std::chrono::milliseconds(200);

// Exports one keyspace, page by page.
class Exporter {
public:
    Exporter(const Export& job, Keyspace from, Exported& counts)
        : job_(job), from_(std::move(from)), counts_(counts) {}

    // kSessionLost: what was written no longer holds, so the whole export must begin again.
    Task<Result<void>> step(Duration patience);
    void give_up(const std::string& why);

    [[nodiscard]] const std::string& name() const { return from_.name(); }
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] bool has_all_keys() const { return is_done_ || mark_; }

private:
    // A key that was read again may have another type than the changes before that stamp.
    struct Ahead {
        std::uint8_t type = 0;
        Hlc until;
    };

    [[nodiscard]] bool needs_reading(const model::Change& change) const;
    void add(const model::Change& change);
    void leave_out(const Bytes& key, const std::string& why);
    Task<Result<void>> take(const CopyPage& page);
    Task<Result<void>> read_again(Words keys);
    Task<Result<void>> look_for_end();

    const Export& job_;
    const Keyspace from_;
    Exported& counts_;
    RedisWriter writer_;
    bool is_done_ = false;
    std::string cursor_ = "snapshot";
    std::optional<Hlc> mark_;  // The journal's. Until there is one, any key may be ahead.
    std::map<Bytes, Ahead> ahead_;
    std::optional<Hlc> end_;  // Set once the keyspace is read-only. No write is above it.
    MonoTime looks_at_;
};

Task<Result<void>> Exporter::step(Duration patience) {
    if (cursor_ == "snapshot") {
        const std::optional<Keyspace::Settings> settings = CO_TRY(co_await from_.settings());
        if (!settings || settings->access == "closed") {
            co_return fail(Errc::kInvalid, "keyspace '{}' {}", name(),
                           settings ? "has access=closed" : "does not exist");
        }
        if (job_.follows && !rules_of(settings->mode).has_one_order) {
            co_return fail(Errc::kInvalid,
                           "--follow cannot tell when it has the last write of every region; run "
                           "`distkv keyspace set {} mode=primary --wait` first",
                           name());
        }
    }
    Result<CopyPage> read = co_await from_.copies().read(cursor_, patience);
    if (!read && read.error().code == Errc::kSessionLost) {
        read.error().detail = "A failover has lost writes, or a region was dropped";
    }
    const CopyPage page = CO_TRY(std::move(read));
    if (job_.follows && !page.has_journal) {
        co_return fail(Errc::kInvalid,
                       "--follow needs a journal; run `distkv keyspace set {} journal=1h`", name());
    }
    CO_TRY(co_await take(page));
    is_done_ = job_.follows ? end_ && mark_ >= end_
                            : mark_ || (!page.has_journal && page.scanned_slots == model::kSlots);
    if (job_.follows && mark_) {
        CO_TRY(co_await look_for_end());
    }
    co_return Result<void>();
}

void Exporter::give_up(const std::string& why) {
    job_.report.say(fmt::format("Child {} is left out: {}.", name(), why));
    ++counts_.omitted;
    is_done_ = true;
}

void Exporter::leave_out(const Bytes& key, const std::string& why) {
    job_.report.say(fmt::format("Key {} is left out: {}.", base::quoted(key), why));
    ++counts_.omitted;
}

void Exporter::add(const model::Change& change) {
    const auto type = static_cast<Type>(change.type);
    const std::string why = change.event == service::kOmittedEvent ? change.value.value_or("")
                            : type == Type::kSiblings
                                ? "it has several values; replace them by SIBLINGS SET"
                            : type == Type::kFlag || type == Type::kRemoveWinsSet
                                ? fmt::format("Redis lacks the type '{}'", crdt::name_of(type))
                                : "";
    if (why.empty()) {
        const bool is_scanned = change.event == service::kSnapshotEvent;
        counts_.keys += change.is_whole && is_scanned ? 1 : 0;
        if (const Result<void> added = writer_.add(change); !added) {
            writer_.drop_key();
            counts_.keys -= is_scanned ? 1 : 0;
            leave_out(change.key, added.error().detail);
        }
    } else if (change.is_whole || type == Type::kNone) {
        leave_out(change.key, why);
    }
}

// Whether a change cannot be written as it is, so that its key must be read again as a whole: the
// elements of a list have no names in Redis, and XADD can only append. Redis may already have
// expired a key whose lifetime was extended just in time. And the journal has siblings, whereas
// Redis must get what their merge function makes of them.
//
// A field's new lifetime needs no reading, because it comes with the field's value.
bool Exporter::needs_reading(const model::Change& change) const {
    const auto type = static_cast<Type>(change.type);
    const auto ahead = ahead_.find(change.key);
    const Bytes events = " " + change.event;
    if (type == Type::kSiblings) {
        return true;
    }
    return !change.is_whole &&
           (!mark_ ||
            (type != Type::kMap && type != Type::kAddWinsSet && type != Type::kSortedSet) ||
            events.contains(" expire") || events.contains(" persist") ||
            (ahead != ahead_.end() && ahead->second.type != change.type));
}

Task<Result<void>> Exporter::take(const CopyPage& page) {
    std::set<Bytes> again;
    for (const model::Change& change : page.changes) {
        const bool is_scanned =
            change.event == service::kSnapshotEvent || change.event == service::kOmittedEvent;
        if (change.is_flush()) {  // It comes by partition, and Redis cannot flush a part.
            co_return fail(Errc::kSessionLost, "The keyspace was flushed");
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
                ++counts_.omitted;
            }
            add(change);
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
            add(change);
        }
    }
    cursor_ = page.cursor;
    if (page.scanned_slots < model::kSlots) {
        job_.report.progress("slots", page.scanned_slots, model::kSlots);
    } else {
        CO_TRY(co_await read_again({again.begin(), again.end()}));
        writer_.end_key();
    }
    mark_ = page.mark;
    std::erase_if(ahead_,
                  [this](const auto& each) { return !mark_ || each.second.until <= mark_; });
    co_return job_.write(writer_.take());
}

Task<Result<void>> Exporter::read_again(Words keys) {
    const Keyspace::Sink write = [this](const model::Change& piece) -> Result<void> {
        if (piece.is_whole) {
            ahead_[piece.key].type = piece.type;
        }
        add(piece);
        return job_.write(writer_.take());
    };
    const Hlc until = CO_TRY(co_await from_.read(keys, write));
    for (const Bytes& key : keys) {
        ahead_[key].until = until;
    }
    co_return Result<void>();
}

// Finds the stamp at which the export may end, once the keyspace is read-only. Asking for the fill
// cursor first makes sure that no partition still takes writes, since each answers that only when
// it knows the new setting.
Task<Result<void>> Exporter::look_for_end() {
    const MonoTime now = from_.world().mono_now();
    if (end_ || now < looks_at_) {
        co_return Result<void>();
    }
    looks_at_ = now + kExportPatience;
    const auto settings = co_await from_.settings();  // The next page tells of an error.
    if (settings && *settings && (*settings)->access != "readwrite") {
        static_cast<void>(CO_TRY(co_await from_.copies().fill_cursor()));
        const service::NamedKeys none;
        end_ = CO_TRY(co_await from_.copies().read(none)).now;
    }
    co_return Result<void>();
}

Task<Result<void>> add_new_children(const Export& job, std::deque<Exporter>& all,
                                    Exported& counts) {
    const std::vector<Keyspace::Child> children = CO_TRY(co_await job.from.children());
    for (const auto& [name, allow] : children) {
        if (job.takes_children && std::ranges::count(all, name, &Exporter::name) == 0) {
            all.emplace_back(job, job.from.other(name), counts);
            if (allow != "any" && !("," + allow + ",").contains("," + job.region + ",")) {
                all.back().give_up("it is pinned to " + allow +
                                   ", and --region does not say that Redis is there");
            }
        }
    }
    co_return Result<void>();
}

void say_that_it_follows(const Export& job, const std::deque<Exporter>& all) {
    std::string children;
    for (const Exporter& one : all) {
        if (&one != &all.front() && !one.is_done()) {
            children += (children.empty() ? ", and the same for " : ", ") + one.name();
        }
    }
    job.report.say(
        fmt::format("It has written all keys, and follows. It ends after `distkv keyspace set {} "
                    "access=readonly`{}.",
                    job.from.name(), children));
}

// The parent and its children have no key in common, so their pages can take turns.
Task<Result<Exported>> export_family(const Export& job) {
    Exported counts;
    std::deque<Exporter> all;
    all.emplace_back(job, job.from, counts);
    CO_TRY(co_await add_new_children(job, all, counts));
    const auto is_done = [&all] { return std::ranges::all_of(all, &Exporter::is_done); };
    for (bool follows = false; !is_done();) {
        for (Exporter& one : all) {
            if (one.is_done()) {
                continue;
            }
            const bool waits = follows || !one.has_all_keys();
            const Duration patience = waits ? kExportPatience / std::ssize(all) : Duration();
            const Result<void> made = co_await one.step(patience);
            if (!made && (&one == &all.front() || made.error().code == Errc::kSessionLost)) {
                co_return std::unexpected(made.error());
            }
            if (!made) {
                one.give_up(made.error().detail);
            }
        }
        if (job.follows && !follows && std::ranges::all_of(all, &Exporter::has_all_keys)) {
            follows = true;
            say_that_it_follows(job, all);
        }
        if (is_done()) {
            CO_TRY(co_await add_new_children(job, all, counts));
        }
    }
    co_return counts;
}

}  // namespace

Task<Result<Exported>> export_keyspace(const Export& job) {
    for (;;) {
        const Result<Exported> done = co_await export_family(job);
        if (done || done.error().code != Errc::kSessionLost) {
            co_return done;
        }
        const std::string& why = done.error().detail;
        if (!job.follows) {
            co_return fail(Errc::kInvalid,
                           why + " during the export; empty Redis and run it again");
        }
        job.report.say(why + ". It empties the database, and writes all keys again.");
        RedisWriter writer;
        writer.command({"FLUSHDB"});
        CO_TRY(job.write(writer.take()));
    }
}

}  // namespace distkv::migrate
