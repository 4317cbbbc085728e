#include "workloads/support/type_model.h"

namespace distkv::workloads {

using wire::RespValue;
using Kind = RespValue::Kind;
using Values = std::map<std::string, TypeModel::Value>;

namespace {

// GET shows a HyperLogLog as a string in Redis's format. The model knows only how that begins, and
// PFCOUNT judges the rest.
constexpr std::string_view kSketchMagic = "HYLL";

RespValue text(std::string bytes, Kind kind = Kind::kBulk) {
    RespValue value;
    value.kind = kind;
    value.text = std::move(bytes);
    return value;
}

RespValue digits(std::int64_t number) {
    return text(std::to_string(number));
}

RespValue integer(std::integral auto number) {
    RespValue value = text("", Kind::kInteger);
    value.integer = static_cast<std::int64_t>(number);
    return value;
}

RespValue array(std::vector<RespValue> items = {}) {
    RespValue value = text("", Kind::kArray);
    value.items = std::move(items);
    return value;
}

RespValue texts(const auto& all) {
    RespValue reply = array();
    for (const std::string& each : all) {
        reply.items.push_back(text(each));
    }
    return reply;
}

RespValue pairs(const auto& all) {
    RespValue reply = array();
    for (const auto& [name, number] : all) {
        reply.items.insert(reply.items.end(), {text(name), digits(number)});
    }
    return reply;
}

// Returns the elements from rank `first` to the end.
auto from_rank(const auto& all, const std::string& first) {
    return all | std::views::drop(std::stoll(first));
}

RespValue answer(TypeModel::Hash& hash, const Words& words) {
    const std::size_t before = hash.size();
    if (words[0] == "HSET") {
        for (std::size_t i = 2; i < words.size(); i += 2) {
            hash[words[i]] = std::stoll(words[i + 1]);
        }
        return integer(hash.size() - before);
    }
    if (words[0] == "HINCRBY") {
        return integer(hash[words[2]] += std::stoll(words[3]));
    }
    if (words[0] == "HDEL") {
        return integer(hash.erase(words[2]));
    }
    if (words[0] == "HGET") {
        return hash.contains(words[2]) ? digits(hash[words[2]]) : RespValue();
    }
    return words[0] == "HLEN" ? integer(before) : pairs(hash);
}

RespValue answer(TypeModel::Set& set, const Words& words) {
    const std::size_t before = set.size();
    if (words[0] == "SADD") {
        set.insert(words.begin() + 2, words.end());
        return integer(set.size() - before);
    }
    if (words[0] == "SREM") {
        return integer(set.erase(words[2]));
    }
    if (words[0] == "SISMEMBER") {
        return integer(set.count(words[2]));
    }
    return words[0] == "SCARD" ? integer(before) : texts(set);
}

RespValue answer(TypeModel::List& list, const Words& words) {
    if (words[0] == "LPUSH") {
        list.insert(list.begin(), words.rbegin(), words.rend() - 2);
    } else if (words[0] == "RPUSH") {
        list.insert(list.end(), words.begin() + 2, words.end());
    } else if (words[0] == "LINSERT") {
        const auto pivot = std::ranges::find(list, words[3]);
        if (pivot == list.end()) {
            return integer(list.empty() ? 0 : -1);
        }
        list.insert(pivot, words[4]);
    } else if (words[0] == "LREM") {
        return integer(std::erase(list, words[3]));
    } else if (words[0] == "LRANGE") {
        return texts(from_rank(list, words[2]));
    } else if (words[0] == "LINDEX") {
        const auto rest = from_rank(list, words[2]);
        return rest.empty() ? RespValue() : text(rest.front());
    } else if (words[0] == "LPOP" || words[0] == "RPOP") {
        if (list.empty()) {
            return {};
        }
        const auto taken = words[0] == "LPOP" ? list.begin() : list.end() - 1;
        RespValue reply = text(*taken);
        list.erase(taken);
        return reply;
    }
    return integer(list.size());
}

// The scores are those that Redis gives. The few places differ in their longitudes.
std::int64_t score_of_place(const std::string& longitude) {
    const std::map<std::string, std::int64_t> scores = {{"13.361389", 3479099956230698},
                                                        {"-122.4194", 1367859919124626},
                                                        {"151.2093", 3252046221964352}};
    return scores.at(longitude);
}

RespValue answer(TypeModel::SortedSet& set, const Words& words) {
    const std::size_t before = set.size();
    if (words[0] == "ZADD") {
        for (std::size_t i = 2; i < words.size(); i += 2) {
            set[words[i + 1]] = std::stoll(words[i]);
        }
        return integer(set.size() - before);
    }
    if (words[0] == "GEOADD") {
        for (std::size_t i = 2; i < words.size(); i += 3) {
            set[words[i + 2]] = score_of_place(words[i]);
        }
        return integer(set.size() - before);
    }
    if (words[0] == "ZINCRBY") {
        return digits(set[words[3]] += std::stoll(words[2]));
    }
    if (words[0] == "ZREM") {
        return integer(set.erase(words[2]));
    }
    using Member = std::pair<std::string, std::int64_t>;
    std::vector<Member> ranked(set.begin(), set.end());
    std::ranges::sort(ranked, {}, [](auto& each) { return std::tie(each.second, each.first); });
    if (words[0] == "ZRANK") {
        const auto found = std::ranges::find(ranked, words[2], &Member::first);
        return found == ranked.end() ? RespValue() : integer(found - ranked.begin());
    }
    if (words[0] == "ZCOUNT") {
        return integer(std::ranges::count_if(
            ranked, [&](const Member& each) { return each.second >= std::stoll(words[2]); }));
    }
    if (words[0] == "ZPOPMIN" && before > 0) {
        set.erase(ranked[0].first);
    }
    return words[0] == "ZPOPMIN" ? pairs(ranked | std::views::take(1))
                                 : pairs(from_rank(ranked, words[2]));
}

bool exchange_bit(TypeModel::Bits& bits, std::size_t offset, bool is_set) {
    bits.resize(std::max(bits.size(), offset / 8 + 1));
    char& byte = bits[offset / 8];
    const int mask = 0x80 >> (offset % 8);
    const bool was_set = (byte & mask) != 0;
    byte = static_cast<char>(is_set ? byte | mask : byte & ~mask);
    return was_set;
}

// The offset counts bits.
int exchange_byte(TypeModel::Bits& bits, const std::string& offset, int value) {
    int old = 0;
    std::size_t next = std::stoull(offset);
    for (int mask = 0x80; mask > 0; mask /= 2) {
        old |= exchange_bit(bits, next++, (value & mask) != 0) ? mask : 0;
    }
    return old;
}

RespValue answer(TypeModel::Bits& bits, const Words& words) {
    if (words[0] == "GET") {
        return bits.empty() ? RespValue() : text(bits);
    }
    if (words[0] == "BITCOUNT") {
        int count = 0;
        for (const char byte : bits) {
            count += std::popcount(static_cast<std::uint8_t>(byte));
        }
        return integer(count);
    }
    if (words[0] == "SETBIT") {
        return integer(exchange_bit(bits, std::stoull(words[2]), words[3] == "1"));
    }
    // BITFIELD key SET u8 offset value INCRBY u8 offset increment
    const int replaced = exchange_byte(bits, words[4], std::stoi(words[5]));
    const int sum = (exchange_byte(bits, words[8], 0) + std::stoi(words[9])) % 256;
    exchange_byte(bits, words[8], sum);
    return array({integer(replaced), integer(sum)});
}

RespValue answer(TypeModel::HyperLogLog& counted, const Words& words) {
    return words[0] == "PFADD" ? integer(counted.insert(words[2]).second) : integer(counted.size());
}

RespValue id_of(std::int64_t number) {
    return text("1-" + std::to_string(number));
}

RespValue entry_of(const std::pair<const std::int64_t, std::string>& entry) {
    return array({id_of(entry.first), array({text("field"), text(entry.second)})});
}

RespValue summary_of(const std::map<std::int64_t, std::string>& pending) {
    if (pending.empty()) {
        return array({integer(0), {}, {}, {}});
    }
    std::map<std::string, std::int64_t> counts;
    for (const auto& [id, consumer] : pending) {
        ++counts[consumer];
    }
    RespValue consumers = array();
    for (const auto& [consumer, count] : counts) {
        consumers.items.push_back(array({text(consumer), digits(count)}));
    }
    return array({integer(pending.size()), id_of(pending.begin()->first),
                  id_of(pending.rbegin()->first), consumers});
}

// So few entries are pending that one call reaches the end. Those that were deleted are dropped.
RespValue claim(TypeModel::Stream& stream, const Words& words) {
    RespValue claimed = array();
    RespValue dropped = array();
    auto next = stream.pending.lower_bound(std::stoll(words[5].substr(2)));
    while (next != stream.pending.end()) {
        if (const auto entry = stream.entries.find(next->first); entry != stream.entries.end()) {
            claimed.items.push_back(entry_of(*entry));
            (next++)->second = words[3];
        } else {
            dropped.items.push_back(id_of(next->first));
            next = stream.pending.erase(next);
        }
    }
    return array({text("0-0"), claimed, dropped});
}

RespValue answer_for_group(TypeModel::Stream& stream, const Words& words) {
    if (!stream.has_group) {
        return text("NOGROUP", Kind::kError);
    }
    if (words[0] == "XPENDING") {
        return summary_of(stream.pending);
    }
    if (words[0] == "XAUTOCLAIM") {
        return claim(stream, words);
    }
    const auto next = stream.entries.lower_bound(stream.undelivered);
    if (next == stream.entries.end()) {
        return {};
    }
    stream.pending[next->first] = words[3];
    stream.undelivered = next->first + 1;
    return array({array({text(words[7]), array({entry_of(*next)})})});
}

RespValue answer(TypeModel::Stream& stream, const Words& words) {
    if (words[0] == "XADD") {
        stream.entries[stream.added] = words[4];
        return id_of(stream.added++);
    }
    if (words[0] == "XDEL") {
        return integer(stream.entries.erase(std::stoll(words[2].substr(2))));
    }
    if (words[0] == "XACK") {
        return integer(stream.pending.erase(std::stoll(words[3].substr(2))));
    }
    if (words[0] == "XGROUP") {
        return std::exchange(stream.has_group, true) ? text("BUSYGROUP", Kind::kError)
                                                     : text("OK", Kind::kSimple);
    }
    if (words[0] != "XRANGE") {
        return answer_for_group(stream, words);
    }
    RespValue reply = array();
    std::ranges::transform(stream.entries, std::back_inserter(reply.items), entry_of);
    return reply;
}

// A missing key is an empty value of any type.
template <class Type>
RespValue answer_as(Values& values, const Words& words) {
    const auto key = std::ranges::find_if(words, [](auto& word) { return word.starts_with('{'); });
    const auto place = values.try_emplace(*key, Type()).first;
    Type* const value = std::get_if<Type>(&place->second);
    if (value == nullptr) {
        return text("WRONGTYPE", Kind::kError);
    }
    RespValue reply = answer(*value, words);
    if (value->empty()) {
        values.erase(place);
    }
    return reply;
}

RespValue answer_for_one_key(Values& values, const Words& words) {
    const std::string& name = words[0];
    if (name == "DEL" || name == "EXISTS") {
        return integer(name == "DEL" ? values.erase(words[1]) : values.count(words[1]));
    }
    if (const auto found = values.find(words[1]);
        name == "GET" && found != values.end() &&
        std::holds_alternative<TypeModel::HyperLogLog>(found->second)) {
        return text(std::string(kSketchMagic));
    }
    if (name == "GET" || name.contains("BIT")) {
        return answer_as<TypeModel::Bits>(values, words);
    }
    switch (name[0]) {
        case 'H':
            return answer_as<TypeModel::Hash>(values, words);
        case 'S':
            return answer_as<TypeModel::Set>(values, words);
        case 'G':
        case 'Z':
            return answer_as<TypeModel::SortedSet>(values, words);
        case 'P':
            return answer_as<TypeModel::HyperLogLog>(values, words);
        case 'X':
            return answer_as<TypeModel::Stream>(values, words);
        default:
            return answer_as<TypeModel::List>(values, words);
    }
}

template <class Type>
Type copy_of(const Values& values, const std::string& key) {
    return values.contains(key) ? std::get<Type>(values.at(key)) : Type();
}

template <class Type>
RespValue store(Values& values, const std::string& key, const Type& value) {
    values.erase(key);
    if (!value.empty()) {
        values.emplace(key, value);
    }
    return integer(value.size());
}

RespValue combine_sets(Values& values, const Words& words) {
    auto set = copy_of<TypeModel::Set>(values, words[words.size() - 2]);
    const auto other = copy_of<TypeModel::Set>(values, words.back());
    const bool is_difference = words[0] == "SDIFF";
    if (words[0] == "SUNIONSTORE") {
        set.insert(other.begin(), other.end());
    } else {
        std::erase_if(set, [&](auto& each) { return other.contains(each) == is_difference; });
    }
    return is_difference ? texts(set) : store(values, words[1], set);
}

RespValue unite_sorted_sets(Values& values, const Words& words) {
    auto set = copy_of<TypeModel::SortedSet>(values, words[3]);
    for (const auto& [member, score] : copy_of<TypeModel::SortedSet>(values, words[4])) {
        set[member] = std::max(set[member], score);  // No score is negative.
    }
    return store(values, words[1], set);
}

}  // namespace

// Commands on several keys are drawn only for keys of the right types.
RespValue TypeModel::run(const Words& words) {
    const std::string& name = words[0];
    if (name == "SDIFF" || name == "SUNIONSTORE" || name == "SINTERSTORE") {
        return combine_sets(values, words);
    }
    if (name == "ZUNIONSTORE") {
        return unite_sorted_sets(values, words);
    }
    if (name == "SORT") {
        auto list = copy_of<List>(values, words[1]);
        std::ranges::sort(list);
        return store(values, words[4], list);
    }
    if (name == "EVAL" && words[1] == kCopyScript) {
        return run({"COPY", words[3], words[4]});
    }
    if (name == "EVAL" || name == "LMOVE") {
        RespValue element = run({"RPOP", words[name == "EVAL" ? 4 : 1]});
        if (element.kind == Kind::kNull) {
            return element;
        }
        if (name == "LMOVE") {
            run({"LPUSH", words[2], element.text});
            return element;
        }
        return array({element, run({"SADD", words[5], element.text}),
                      run({"HINCRBY", words[6], element.text, "1"})});
    }
    if (name == "SMOVE") {
        RespValue removed = run({"SREM", words[1], words[3]});
        if (removed.integer == 1) {
            run({"SADD", words[2], words[3]});
        }
        return removed;
    }
    if (name != "RENAME" && name != "COPY") {
        return answer_for_one_key(values, words);
    }
    if (!values.contains(words[1])) {
        return name == "COPY" ? integer(0) : text("ERR", Kind::kError);
    }
    values[words[2]] = values[words[1]];
    if (name == "COPY") {
        return integer(1);
    }
    values.erase(words[1]);
    return text("OK", Kind::kSimple);
}

RespValue comparable(const Words& words, RespValue reply) {
    if (reply.kind == Kind::kError) {
        reply.text = split(reply.text).at(0);
    } else if (words[0] == "GET" && reply.text.starts_with(kSketchMagic)) {
        reply.text = kSketchMagic;
    } else if (words[0] == "SMEMBERS" || words[0] == "SDIFF") {
        std::ranges::sort(reply.items, {}, &RespValue::text);
    } else if (words[0] == "HGETALL") {
        std::multimap<std::string, RespValue> fields;
        for (std::size_t i = 0; i < reply.items.size(); i += 2) {
            fields.emplace(reply.items[i].text, reply.items.at(i + 1));
        }
        reply.items.clear();
        for (const auto& [field, value] : fields) {
            reply.items.insert(reply.items.end(), {text(field), value});
        }
    }
    return reply;
}

}  // namespace distkv::workloads
