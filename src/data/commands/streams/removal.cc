// XDEL, and its forms that mind consumer groups: XDELEX and XACKDEL.
#include "commands/families.h"
#include "commands/streams/group.h"
#include "commands/streams/words.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// The reply for one id.
enum class EntryFate : std::int8_t { kMissing = -1, kDeleted = 1, kNeeded = 2 };

// Removes the entries of one command, and then updates the stream's facts.
class EntryRemover {
public:
    // Loads all that it needs for these ids together.
    static Result<EntryRemover> begin(Workspace& keys, XStream stream, References references,
                                      std::span<const EntryId> ids) {
        EntryRemover remover(stream, references, TRY(stream.facts()));
        if (references != References::kKeep) {
            remover.groups_ = TRY(StreamGroup::read_all(stream));
            TRY(keys.count_walked(ids.size() * remover.groups_.size()));
        }
        for (const EntryId id : ids) {
            stream.want(id);
            for (StreamGroup& group : remover.groups_) {
                group.want(id);
            }
        }
        TRY(keys.check_unspoiled());
        return remover;
    }

    Result<EntryFate> remove(EntryId id) {
        for (StreamGroup& group : groups_) {
            if (references_ == References::kDelete) {
                static_cast<void>(TRY(group.acknowledge(id)));
            } else if (TRY(group.needs(id))) {
                return EntryFate::kNeeded;
            }
        }
        if (!TRY(stream_.remove(id))) {
            return EntryFate::kMissing;
        }
        facts_.deleted_id_max = std::max(facts_.deleted_id_max, id);
        ++deleted_;
        return EntryFate::kDeleted;
    }

    Result<void> finish(Invocation& call) {
        if (deleted_ > 0) {
            facts_.removed += static_cast<std::uint64_t>(deleted_);
            TRY(stream_.put(facts_));
            call.keys.notify('t', "xdel", call.words[1]);
        }
        return {};
    }

    [[nodiscard]] std::int64_t deleted() const { return deleted_; }

private:
    EntryRemover(XStream stream, References references, StreamFacts facts)
        : stream_(stream), references_(references), facts_(std::move(facts)) {}

    XStream stream_;
    References references_;
    // Read before any removal, since the last id may be known only from the last entry.
    StreamFacts facts_;
    std::vector<StreamGroup> groups_;  // Empty for kKeep.
    std::int64_t deleted_ = 0;
};

struct RemovalWords {
    References references = References::kKeep;
    RespArguments ids;
};

// Reads "[KEEPREF|DELREF|ACKED] IDS count id ...", in either order. There are at least three words.
Result<RemovalWords> removal_in(RespArguments words) {
    std::optional<References> references;
    RespArguments ids;
    for (std::size_t at = 0; at < words.size(); ++at) {
        if (const auto named = references_in(words[at]); named && !references) {
            references = named;
        } else if (says(words[at], "IDS") && at + 1 < words.size()) {
            const std::int64_t count = integer_in(words[++at]).value_or(0);
            if (count < 1) {
                return refuse("ERR Number of IDs must be a positive integer");
            }
            if (std::cmp_greater(count, words.size() - at - 1)) {
                return refuse("ERR The `numids` parameter must match the number of arguments");
            }
            ids = words.subspan(at + 1, static_cast<std::size_t>(count));
            at += ids.size();
        } else {
            return refuse(kSyntaxError);
        }
    }
    return RemovalWords{references.value_or(References::kKeep), ids};
}

Result<void> say_all_missing(wire::RespWriter& out, std::size_t count) {
    out.array(count);
    for (std::size_t i = 0; i < count; ++i) {
        out.integer(std::to_underlying(EntryFate::kMissing));
    }
    return {};
}

Result<void> xdel(Invocation& call) {
    const XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    if (!stream.exists()) {
        call.out.integer(0);
        return {};
    }
    const std::vector<EntryId> ids = TRY(ids_in(call.words.subspan(2)));
    EntryRemover remover = TRY(EntryRemover::begin(call.keys, stream, References::kKeep, ids));
    for (const EntryId id : ids) {
        static_cast<void>(TRY(remover.remove(id)));
    }
    call.out.integer(remover.deleted());
    return remover.finish(call);
}

Result<void> xdelex(Invocation& call) {
    const XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    const RemovalWords asked = TRY(removal_in(call.words.subspan(2)));
    if (!stream.exists()) {
        return say_all_missing(call.out, asked.ids.size());
    }
    const std::vector<EntryId> ids = TRY(ids_in(asked.ids));
    EntryRemover remover = TRY(EntryRemover::begin(call.keys, stream, asked.references, ids));
    call.out.array(ids.size());
    for (const EntryId id : ids) {
        call.out.integer(std::to_underlying(TRY(remover.remove(id))));
    }
    return remover.finish(call);
}

// Here an id is missing if it is not pending. One whose entry has gone before counts as deleted.
Result<void> xackdel(Invocation& call) {
    const XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    const RemovalWords asked = TRY(removal_in(call.words.subspan(3)));
    StreamGroup group(stream, call.words[2]);
    if (!TRY(group.facts())) {
        return say_all_missing(call.out, asked.ids.size());
    }
    const std::vector<EntryId> ids = TRY(ids_in(asked.ids));
    for (const EntryId id : ids) {
        group.want(id);
    }
    EntryRemover remover = TRY(EntryRemover::begin(call.keys, stream, asked.references, ids));
    call.out.array(ids.size());
    for (const EntryId id : ids) {
        EntryFate fate = EntryFate::kMissing;
        if (TRY(group.acknowledge(id))) {
            const bool stays = TRY(remover.remove(id)) == EntryFate::kNeeded;
            fate = stays ? EntryFate::kNeeded : EntryFate::kDeleted;
        }
        call.out.integer(std::to_underlying(fate));
    }
    return remover.finish(call);
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kStreamRemovalCommands = {
    {"xackdel", -6, kWrite | kFast, kOneKey, "stream", "8.2.0",
     "Acknowledges pending entries, and removes them from the stream.", xackdel},
    {"xdel", -3, kWrite | kFast, kOneKey, "stream", "5.0.0",
     "Removes entries of a stream; returns how many existed.", xdel},
    {"xdelex", -5, kWrite | kFast, kOneKey, "stream", "8.2.0",
     "Removes entries of a stream; can spare those that a group still needs.", xdelex},
};
// clang-format on

}  // namespace distkv::commands
