#include "migrate/redis_writer.h"

#include "base/overloaded.h"
#include "commands/copies/shown.h"
#include "commands/words.h"
#include "crdt/types/sketch.h"
#include "wire/resp.h"

namespace distkv::migrate {

using crdt::Type;
namespace parts = commands::stream_parts;

namespace {

constexpr std::size_t kWaitingBytesMax = std::size_t{256} << 20;
constexpr std::size_t kWaitingPartBytes = 512;  // Beside its names.

// A client can set the counters of a stream so high that they pass what Redis parses.
std::string count_text(std::uint64_t count) {
    return std::to_string(std::min<std::uint64_t>(count, INT64_MAX));
}

}  // namespace

void RedisWriter::command(const Words& words) {
    wire::append_resp_request(out_, std::vector<ByteView>(words.begin(), words.end()));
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
        return commands::refuse(fmt::format("key {} has the type '{}', which Redis lacks",
                                            commands::in_quotes(change.key), crdt::name_of(type)));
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
        return commands::refuse(fmt::format("stream {} has too many pending entries; XACK some",
                                            commands::in_quotes(*key_)));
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

// An entry may be pending though it is deleted. XCLAIM needs it, so it is there for a moment.
void RedisWriter::add_placeholders(std::optional<Id> below) {
    auto& pending = stream_.pending;
    for (auto each = stream_.written ? pending.upper_bound(*stream_.written) : pending.begin();
         each != pending.end() && (!below || each->first < *below); ++each) {
        command({"XADD", *key_, each->first.text(), "", ""});
    }
}

// XDEL raises the highest deleted id, and XTRIM does not.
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

}  // namespace distkv::migrate
