#include "commands/active/conflicts.h"

#include "commands/active/merge.h"
#include "commands/collections/collection.h"
#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/streams/events.h"
#include "crdt/elements.h"
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "model/scan.h"

namespace distkv::commands {

using crdt::Type;

void fields(auto& f, base::Like<Conflict::Side> auto& side) {
    f.choice(side.type, Type::kStream, "type");
    f(side.dot, side.seen, side.bytes);
    f.bytes(side.value, base::limits::kValueBytesMax);
}

void fields(auto& f, base::Like<Conflict> auto& conflict) {
    f.version(1);
    f.bytes(conflict.key, base::limits::kKeyBytesMax);
    f.bytes(conflict.element, base::limits::kElementBytesMax);
    f(conflict.loser, conflict.winner, conflict.logged);
    f.choice(conflict.rule, Conflict::Rule::kRanTwice, "rule");
}

void fields(auto& f, base::Like<ConflictPage> auto& page) {
    f.list(page.rows, base::kUnbounded, "conflict");
    f.bytes(page.next, base::limits::kElementBytesMax);
    f(page.dropped_until);
}

namespace {

constexpr Duration kConflictsKeptFor = std::chrono::days(7);
constexpr std::uint64_t kConflictLogBytesMax = std::uint64_t{64} << 20;
constexpr std::uint64_t kLateMergesBytesMax = std::uint64_t{1} << 20;
// The row must fit into one entry beside the largest value.
constexpr std::size_t kLoserBytesMax = std::size_t{256} << 10;
constexpr std::size_t kShownBytesMax = 256;
constexpr std::size_t kConflictPageBytes = std::size_t{1} << 20;
constexpr int kDroppedForOneMax = 16;
constexpr ByteView kLastDropped = "~";  // Sorts behind all ids, and holds a stamp.

constexpr unsigned kReadsConflicts = flag::kReadonly | flag::kHidden | flag::kNoScript;
constexpr unsigned kRestoresConflict = flag::kWrite | flag::kDenyOom | flag::kHidden;

Result<OpenKey*> open_conflict_log(Workspace& keys, bool of_late_merges = false) {
    const auto slots =
        keys.rules().merges ? keys.branch().slots : keys.source().slots_of_conflicts();
    if (!slots) {
        return refuse(
            "ERR only an active keyspace has conflicts; see `distkv orphans` for this one");
    }
    return keys.open(model::hidden_key(
        of_late_merges ? model::Hidden::kLateMerges : model::Hidden::kConflicts, tag_in(*slots)));
}

void cut_short(Conflict::Side& side, std::size_t bytes_max) {
    side.bytes = std::max<std::uint64_t>(side.bytes, side.value.size());
    side.value.resize(std::min(side.value.size(), bytes_max));
}

Result<Hlc> last_dropped(Collection& log) {
    const model::MaybeBytes stamp = TRY(log.get(kLastDropped));
    return stamp ? time::parse_hlc(*stamp) : Hlc{};
}

Result<void> drop_old_conflicts(Collection& log, const OpenKey& key, Hlc now) {
    for (int n = 0; n < kDroppedForOneMax && log.size() > 1; ++n) {
        const Item first = TRY(log.items(0, 1)).front();
        const auto oldest = TRY(base::from_bytes<Conflict>(first.value));
        if (key.core.summary.bytes <=
                (oldest.is_late_merge() ? kLateMergesBytesMax : kConflictLogBytesMax) &&
            now < oldest.logged.ahead_by(kConflictsKeptFor)) {
            break;
        }
        static_cast<void>(TRY(log.put(
            kLastDropped, to_string(std::max(TRY(last_dropped(log)), oldest.loser.dot.hlc)))));
        static_cast<void>(TRY(log.remove(first.element)));
    }
    return {};
}

Result<void> put_conflict(Workspace& keys, const Conflict& conflict) {
    OpenKey& key = *TRY(open_conflict_log(keys, conflict.is_late_merge()));
    Collection log(keys, key, Type::kStream);
    if ((conflict.is_late_merge() || conflict.rule >= Conflict::Rule::kExpired) &&
        TRY(log.get(conflict.id()))) {
        return {};
    }
    TRY(drop_old_conflicts(log, key, keys.writer().dot.hlc));
    static_cast<void>(TRY(log.put(conflict.id(), base::to_bytes(conflict))));
    return {};
}

// Stores a cell only so that it is replicated. No index lists it, and it is superseded at once.
Result<void> store_in_passing(Workspace& keys, const crdt::Effect& sent) {
    OpenKey& key = *TRY(open_conflict_log(keys));
    return keys.store(
        key, {.name = key.name, .effects = {sent}, .superseded = {{sent.field, sent.cell.dot}}});
}

// CONFLICTS LIST tag from count log. Only nodes send these words.
Result<void> read_conflict_page(Invocation& call) {
    Collection log(call.keys, *TRY(open_conflict_log(call.keys, call.words[5] == "late")),
                   Type::kStream);
    const auto count = static_cast<std::uint64_t>(TRY(integer_in(call.words[4])));
    const auto dropped_until = TRY(last_dropped(log));
    ConflictPage page{.dropped_until = dropped_until};
    std::size_t bytes = 0;
    for (const Item& item : TRY(log.items(TRY(log.rank(call.words[3])), count + 1))) {
        if (item.element == kLastDropped) {
            break;
        }
        if (page.rows.size() == count || bytes > kConflictPageBytes) {
            page.next = item.element;
            break;
        }
        Conflict& row = page.rows.emplace_back(TRY(base::from_bytes<Conflict>(item.value)));
        cut_short(row.loser, count == 1 ? kLoserBytesMax : kShownBytesMax);
        bytes += row.key.size() + row.element.size();
    }
    call.out.bulk(base::to_bytes(page));
    return {};
}

// Whether the winner still shows, and nothing was added to it since.
Result<bool> winner_stands(Workspace& keys, const Conflict& row) {
    OpenKey& key = *TRY(keys.open(row.key));
    if (row.rule == Conflict::Rule::kRemoveWins) {  // The removal itself may have been collected.
        return std::ranges::all_of(
            TRY(keys.part(key, crdt::Tag::kStrictMember, row.element))->cells.all(),
            [&](const crdt::Effect& each) {
                return each.cell.dot <= std::max(row.winner.dot, row.loser.dot);
            });
    }
    // Here the winner is a deletion: the value is missing.
    if (row.rule == Conflict::Rule::kExpired) {
        const crdt::Tag tag = crdt::tag_of(row.loser.type);
        return TRY(keys.type_of(row.key)) == Type::kNone ||
               (crdt::has_element(tag) && !crdt::shows(TRY(keys.part(key, tag, row.element))->cells,
                                                       tag, row.element, key.header));
    }
    if (TRY(keys.type_of(row.key)) != row.loser.type) {
        return false;
    }
    const crdt::Tag tag = crdt::tag_of(row.loser.type);
    const crdt::KeyState& cells =
        crdt::has_element(tag) ? TRY(keys.part(key, tag, row.element))->cells : key.core;
    const crdt::Effect* const shown = crdt::winner(cells.group(tag, row.element), key.header);
    const auto amounts = crdt::amount_tag(tag);
    return shown != nullptr && shown->cell.dot == row.winner.dot &&
           !(amounts && crdt::shows(cells.group(*amounts, row.element), key.header));
}

// Deletes the key and writes its value again, which makes regions that differ agree. The deletion
// covers all writes that this region has seen, including cells that only another region still
// holds.
Result<void> write_anew(Workspace& keys, ByteView name) {
    OpenKey& key = *TRY(keys.open(name));
    const WholeValue value = TRY(whole_value_of(keys, name));
    const auto expires_ms = key.header.expires_ms;
    TRY(keys.merge(key, crdt::clear_key(key.core, keys.next_writer())));
    TRY(replace_value(keys, name, value));
    return expire_at(keys, name, expires_ms);
}

// CONFLICTS RESTORE key id [FORCE]. It is a new write, which travels like any other.
Result<void> restore_loser(Invocation& call) {
    Workspace& keys = call.keys;
    const bool is_forced = call.words.size() == 5 && says(call.words[4], "FORCE");
    if (call.words.size() > 4 && !is_forced) {
        return refuse("ERR syntax error; use CONFLICTS RESTORE key id [FORCE]");
    }
    Collection log(keys, *TRY(open_conflict_log(keys)), Type::kStream);
    const auto row = base::from_bytes<Conflict>(TRY(log.get(call.words[3])).value_or(""));
    if (!row || row->key != call.words[2]) {
        return refuse("NOTFOUND this region has no such conflict of that key; see CONFLICTS LIST");
    }
    if (row->rule == Conflict::Rule::kRanTwice) {
        return refuse("ERR the request has run twice, and lost no value; undo one run by a write");
    }
    if (TRY(is_event_stream(keys, row->key))) {
        return std::unexpected(keeps_its_events());
    }
    if (row->rule == Conflict::Rule::kDiffers) {
        call.out.simple("OK");
        return write_anew(keys, row->key);
    }
    const Conflict::Side& loser = row->loser;
    const bool is_of_whole_key =
        row->rule == Conflict::Rule::kGreaterType || !crdt::has_element(crdt::tag_of(loser.type));
    if (loser.bytes > loser.value.size() || (is_of_whole_key && loser.type != Type::kString)) {
        return refuse(
            "ERR the log does not have the whole value: it keeps up to 256 KiB, and no whole "
            "collections");
    }
    if (!is_forced && !TRY(winner_stands(keys, *row))) {
        return refuse(
            "CONFLICT the winner has changed since, or has another type; FORCE overwrites it");
    }
    if (loser.type == Type::kString) {
        static_cast<void>(TRY(
            keys.act(row->key, model::Set{.value = loser.value,
                                          .lifetime = {.kind = model::Lifetime::Kind::kKeeps}})));
    } else {
        Collection all = TRY(Collection::open(keys, row->key, loser.type));
        double score = 0;
        std::from_chars(loser.value.data(), loser.value.data() + loser.value.size(), score);
        static_cast<void>(
            TRY(all.put(row->element,
                        loser.type == Type::kSortedSet ? crdt::encode_score(score) : loser.value)));
    }
    keys.notify('g', "restore", row->key);
    call.out.simple("OK");
    return {};
}

}  // namespace

// For clients, a row of resp/command_table.cc replaces the second.
// clang-format off: a table is read by its columns.
constinit const Family kConflictCommands = {
    {"conflicts", -2, 0, kNoKeys, "active", "-",
     "A container for commands about the conflicts of an active keyspace.", Container{}},
    {"conflicts|list", 6, kReadsConflicts, kKeyOfSubcommand, "active", "-",
     "Reads a page of one partition's conflict log.", read_conflict_page},
    {"conflicts|restore", -4, kRestoresConflict, kKeyOfSubcommand, "active", "-",
     "Writes a value again that has lost a conflict.", restore_loser},
};
// clang-format on

std::string Conflict::Side::vector() const {
    model::RegionStamps all;
    all.add_writes(seen);
    all.raise(dot.origin.region, dot.hlc);
    return all.text();
}

std::string first_conflict_id(Hlc since) {
    return fmt::format("{:016x}", since.word);
}

std::string Conflict::id() const {
    constexpr std::uint64_t kAboutAMinute = (std::uint64_t{1} << (26 + Hlc::kCounterBits)) - 1;
    // If a request has run three times, the last run may meet both others while those never meet
    // each other. That needs two rows, so the id also includes the winner.
    const Bytes place =
        fmt::format("{} {} {}{}{}{}", to_string(loser.dot.origin), key.size(), key,
                    rule >= Rule::kDiffers ? rule_name() : "", has_lost_value() ? element : "",
                    rule == Rule::kRanTwice ? to_string(winner.dot) : "");
    return fmt::format(
        "{}{:012x}",
        first_conflict_id({loser.dot.hlc.word | (is_late_merge() ? kAboutAMinute : 0)}),
        model::scan_hash(place) & 0xffff'ffff'ffffU);
}

std::string_view Conflict::rule_name() const {
    constexpr std::string_view kNames[] = {"last-writer", "greater-type", "remove-wins",
                                           "differs",     "sum",          "union",
                                           "siblings",    "expired",      "ran-twice"};
    return kNames[std::to_underlying(rule)];
}

Result<void> log_difference(Workspace& keys, ByteView name) {
    const KeyView view = look_at(TRY(keys.open(name))->core, {});
    const Conflict::Side side{
        .type = view.type,
        .dot = {std::max(crdt::last_written(view.state), Hlc{1}), keys.branch().origin},
        .value = view.type == Type::kString ? view.text().value_or("") : ""};
    return log_conflict(
        keys,
        {.key = Bytes(name), .loser = side, .winner = side, .rule = Conflict::Rule::kDiffers});
}

Result<void> log_conflict(Workspace& keys, Conflict conflict) {
    if (MUTANT(active_logs_no_loser)) {
        return {};
    }
    for (Conflict::Side* const side : {&conflict.loser, &conflict.winner}) {
        if (side->type == Type::kSortedSet && !side->value.empty()) {
            side->value = fmt::format("{}", crdt::decode_score(side->value));
        }
    }
    cut_short(conflict.loser, kLoserBytesMax);
    cut_short(conflict.winner, kShownBytesMax);
    conflict.logged = keys.writer().dot.hlc;
    return put_conflict(keys, conflict);
}

Result<void> log_conflicts(Workspace& keys, std::vector<Conflict> conflicts) {
    Collection log(keys, *TRY(open_conflict_log(keys)), Type::kStream);
    for (const Conflict& each : conflicts) {
        log.want(each.id());
    }
    for (Conflict& each : conflicts) {
        TRY(log_conflict(keys, std::move(each)));
    }
    return {};
}

bool may_lack_conflict(const model::VersionVector& seen, ByteView row) {
    const auto conflict = base::from_bytes<Conflict>(row);
    return conflict && conflict->has_lost_value() &&
           (conflict->rule >= Conflict::Rule::kExpired || !seen.covers(conflict->loser.dot) ||
            !seen.covers(conflict->winner.dot));
}

Result<void> send_conflict(Workspace& keys, ByteView id) {
    model::MaybeBytes row =
        TRY(Collection(keys, *TRY(open_conflict_log(keys)), Type::kStream).get(id));
    if (!row) {
        return {};
    }
    return store_in_passing(keys, crdt::set_value({}, crdt::Tag::kStreamPart, "sent " + Bytes(id),
                                                  keys.next_writer(), *std::move(row)));
}

Result<void> receive_conflict(Workspace& keys, const crdt::Effect& sent) {
    TRY(take_conflict(keys, sent.cell.value));
    return store_in_passing(keys, sent);  // A third region may get the write from this log.
}

// An unreadable row is skipped, so that it cannot block the branch's merging for ever.
Result<void> take_conflict(Workspace& keys, ByteView row) {
    const auto conflict = base::from_bytes<Conflict>(row);
    return conflict ? put_conflict(keys, *conflict) : Result<void>();
}

model::Op read_conflicts(model::SlotRange slots, ByteView from, std::uint64_t count,
                         bool of_late_merges) {
    const Bytes tag = tag_in(slots);
    const Bytes digits = std::to_string(count);
    const ByteView words[] = {"conflicts", "list", tag,
                              from,        digits, of_late_merges ? "late" : "losers"};
    return call_of(words, kReadsConflicts, kKeyOfSubcommand, wire::RespVersion::k2);
}

Result<ConflictPage> conflicts_in(const model::OpReply& reply) {
    return base::from_bytes<ConflictPage>(TRY(bulk_in(reply)), "a page of conflicts");
}

model::Op restore_conflict(ByteView key, ByteView id, bool is_forced) {
    const ByteView words[] = {"conflicts", "restore", key, id, "FORCE"};
    return call_of(std::span(words).first(is_forced ? 5 : 4), kRestoresConflict, kKeyOfSubcommand,
                   wire::RespVersion::k2);
}

}  // namespace distkv::commands
