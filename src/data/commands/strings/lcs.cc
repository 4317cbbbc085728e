// LCS: the longest common subsequence of two strings.
#include "commands/families.h"
#include "commands/keys/whole_value.h"

namespace distkv::commands {

namespace {

// Time and memory grow with the product of the lengths: some 50 ms and 32 MiB at this limit.
constexpr std::uint64_t kPairsMax = std::uint64_t{4096} * 4096;
constexpr std::uint64_t kPairsOfElement = 256;  // So many take about as long as one element.
using Length = std::uint16_t;
static_assert(kPairsMax < std::uint64_t{UINT16_MAX} * UINT16_MAX, "the shorter length fits");

struct LcsOptions {
    bool wants_length = false;
    bool wants_places = false;
    bool with_lengths = false;
    std::int64_t length_min = 0;
};

Result<LcsOptions> lcs_options_in(wire::RespArguments words) {
    LcsOptions options;
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (says(words[i], "LEN")) {
            options.wants_length = true;
        } else if (says(words[i], "IDX")) {
            options.wants_places = true;
        } else if (says(words[i], "WITHMATCHLEN")) {
            options.with_lengths = true;
        } else if (says(words[i], "MINMATCHLEN") && i + 1 < words.size()) {
            options.length_min = TRY(integer_in(words[++i]));
        } else {
            return refuse(kSyntaxError);
        }
    }
    if (options.wants_length && options.wants_places) {
        return refuse("ERR If you want both the length and indexes, please just use IDX.");
    }
    return options;
}

// Bytes of the subsequence that stand side by side in both strings.
struct Match {
    std::int64_t in_one = 0;
    std::int64_t in_other = 0;
    std::int64_t length = 0;
};

struct Common {
    Bytes text;
    std::vector<Match> matches;  // The last comes first.
};

Common common_of(ByteView one, ByteView other) {
    std::vector<Length> table(one.size() * other.size());
    // The length of the LCS of the first i bytes of `one` and the first k of `other`.
    const auto length = [&](std::size_t i, std::size_t k) {
        return i == 0 || k == 0 ? Length{0} : table[((i - 1) * other.size()) + k - 1];
    };
    for (std::size_t i = 0; i < one.size(); ++i) {
        for (std::size_t k = 0; k < other.size(); ++k) {
            table[(i * other.size()) + k] = one[i] == other[k]
                                                ? static_cast<Length>(length(i, k) + 1)
                                                : std::max(length(i, k + 1), length(i + 1, k));
        }
    }
    Common common;
    std::int64_t run = 0;
    for (std::size_t i = one.size(), k = other.size(); i > 0 && k > 0;) {
        if (one[i - 1] != other[k - 1]) {
            --(length(i - 1, k) > length(i, k - 1) ? i : k);
            run = 0;
            continue;
        }
        if (++run == 1) {
            common.matches.emplace_back();
        }
        common.matches.back() = {static_cast<std::int64_t>(--i), static_cast<std::int64_t>(--k),
                                 run};
        common.text += one[i];
    }
    std::ranges::reverse(common.text);
    return common;
}

void say_places(Common common, const LcsOptions& options, wire::RespWriter& out) {
    std::erase_if(common.matches,
                  [&](const Match& each) { return each.length < options.length_min; });
    out.map(2);
    out.bulk("matches");
    out.array(common.matches.size());
    for (const Match& match : common.matches) {
        out.array(options.with_lengths ? 3 : 2);
        for (const std::int64_t first : {match.in_one, match.in_other}) {
            say_array(out, first, first + match.length - 1);
        }
        if (options.with_lengths) {
            out.integer(match.length);
        }
    }
    say_values(out, "len", common.text.size());
}

Result<Bytes> text_of(Workspace& keys, ByteView key) {
    const crdt::Type type = TRY(keys.type_of(key));
    if (type != crdt::Type::kNone && type != crdt::Type::kString &&
        type != crdt::Type::kHyperLogLog) {
        return refuse("ERR The specified keys must contain string values");
    }
    return TRY(string_of(keys, key)).value_or("");
}

Result<void> lcs(Invocation& call) {
    const Bytes one = TRY(text_of(call.keys, call.words[1]));
    const Bytes other = TRY(text_of(call.keys, call.words[2]));
    const LcsOptions options = TRY(lcs_options_in(call.words.subspan(3)));
    if (one.size() * other.size() > kPairsMax) {
        return refuse(
            "ERR the strings are too long for LCS; the product of their lengths must not exceed " +
            std::to_string(kPairsMax));
    }
    TRY(call.keys.count_walked(one.size() * other.size() / kPairsOfElement));
    Common common = common_of(one, other);
    if (options.wants_places) {
        say_places(std::move(common), options, call.out);
    } else if (options.wants_length) {
        call.out.integer(std::ssize(common.text));
    } else {
        call.out.bulk(common.text);
    }
    return {};
}

}  // namespace

constinit const Family kLcsCommands = {{"lcs", -3, flag::kReadonly, kTwoKeys, "string", "7.0.0",
                                        "Finds the longest common subsequence of two strings.",
                                        lcs}};

}  // namespace distkv::commands
