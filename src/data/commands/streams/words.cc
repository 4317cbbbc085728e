#include "commands/streams/words.h"

#include "commands/replies.h"
#include "commands/words.h"

namespace distkv::commands {

using wire::RespArguments;

namespace {

// Like Redis, it lets blanks and a plus sign precede the digits.
Result<std::uint64_t> part_of_id_in(ByteView text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
    text.remove_prefix(text.starts_with('+') ? 1 : 0);
    const auto number = base::to_number<std::uint64_t>(text);
    if (!number) {
        return refuse("ERR Invalid stream ID specified as stream command argument");
    }
    return *number;
}

Result<EntryId> end_in(ByteView word) {
    const bool is_left_out = word.starts_with('(');
    EntryId id = TRY(is_left_out ? id_in(word.substr(1)) : id_or_extreme_in(word));
    if (!word.contains('-')) {
        id.sequence = UINT64_MAX;
    }
    if (is_left_out && id == kLowestId) {
        return refuse("ERR invalid end ID for the interval");
    }
    return is_left_out ? id.previous() : id;
}

Result<void> check_is_of_group(RespArguments words, const std::string& option) {
    if (!says(words[0], "XREADGROUP")) {
        return refuse("ERR The " + option +
                      " option is only supported by XREADGROUP. You called XREAD instead.");
    }
    return {};
}

}  // namespace

// ---- Ids

Result<EntryId> id_in(ByteView word) {
    constexpr std::size_t kIdTextBytesMax = 127;  // As Redis.
    const std::size_t dash = word.find('-');
    const std::uint64_t ms =
        TRY(part_of_id_in(word.size() > kIdTextBytesMax ? ByteView() : word.substr(0, dash)));
    return EntryId{ms, dash == ByteView::npos ? 0 : TRY(part_of_id_in(word.substr(dash + 1)))};
}

Result<std::vector<EntryId>> ids_in(RespArguments words) {
    std::vector<EntryId> ids;
    for (const ByteView word : words) {
        ids.push_back(TRY(id_in(word)));
    }
    return ids;
}

Result<EntryId> id_or_extreme_in(ByteView word) {
    return word == "-" ? kLowestId : word == "+" ? kHighestId : id_in(word);
}

Result<EntryId> start_in(ByteView word) {
    if (!word.starts_with('(')) {
        return id_or_extreme_in(word);
    }
    const EntryId id = TRY(id_in(word.substr(1)));
    if (id == kHighestId) {
        return refuse("ERR invalid start ID for the interval");
    }
    return id.next();
}

Result<IdRange> range_in(ByteView start, ByteView end) {
    const EntryId first = TRY(start_in(start));
    return IdRange{first, TRY(end_in(end))};
}

Result<std::uint64_t> count_in(ByteView word) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(TRY(integer_in(word)), 0));
}

std::optional<References> references_in(ByteView word) {
    return says(word, "KEEPREF")  ? std::optional(References::kKeep)
           : says(word, "DELREF") ? std::optional(References::kDelete)
           : says(word, "ACKED")  ? std::optional(References::kAwait)
                                  : std::nullopt;
}

// ---- XREAD and XREADGROUP

Result<StreamReading> reading_in(RespArguments words) {
    StreamReading reading;
    for (std::size_t at = 1; at < words.size(); ++at) {
        const std::size_t more = words.size() - at - 1;
        if (says(words[at], "BLOCK") && more > 0) {
            reading.wait = TRY(wait_of_ms(words[++at]));
        } else if (says(words[at], "COUNT") && more > 0) {
            const std::uint64_t count = TRY(count_in(words[++at]));
            reading.count = count == 0 ? UINT64_MAX : count;
        } else if (says(words[at], "GROUP") && more > 1) {
            TRY(check_is_of_group(words, "GROUP"));
            reading.group = words[++at];
            reading.consumer = words[++at];
        } else if (says(words[at], "NOACK")) {
            TRY(check_is_of_group(words, "NOACK"));
            reading.needs_ack = false;
        } else if (!says(words[at], "STREAMS") || more == 0) {
            break;
        } else if (more % 2 != 0) {
            return refuse(
                "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be "
                "specified.");
        } else {
            reading.keys = words.subspan(at + 1, more / 2);
            reading.ids = words.last(more / 2);
            return reading;
        }
    }
    return refuse(kSyntaxError);
}

RespArguments keys_after_streams(RespArguments words) {
    const Result<StreamReading> reading = reading_in(words);
    return reading ? reading->keys : RespArguments();
}

// ---- Replies

Result<void> say_entry(wire::RespWriter& out, const StreamEntry& entry) {
    out.array(2);
    out.bulk(entry.id.text());
    if (!entry.stored) {
        out.null_array();
        return {};
    }
    const std::vector<ByteView> words = TRY(fields_and_values_in(*entry.stored));
    say_value(out, words);
    return {};
}

Result<void> say_entries(wire::RespWriter& out, std::span<const StreamEntry> entries) {
    out.array(entries.size());
    for (const StreamEntry& entry : entries) {
        TRY(say_entry(out, entry));
    }
    return {};
}

Result<void> say_streams(wire::RespWriter& out, std::span<const ReadFromStream> streams) {
    const bool as_map = out.version() == wire::RespVersion::k3;
    if (streams.empty()) {
        out.null_array();
    } else if (as_map) {
        out.map(streams.size());
    } else {
        out.array(streams.size());
    }
    for (const auto& [key, entries] : streams) {
        if (!as_map) {
            out.array(2);
        }
        out.bulk(key);
        TRY(say_entries(out, entries));
    }
    return {};
}

}  // namespace distkv::commands
