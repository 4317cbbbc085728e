#include "resp/grammar_test.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

namespace distkv::resp {

using wire::RespValue;

namespace {

constexpr const char* kGrammars = DISTKV_TESTDATA "/redis/";

std::string trimmed(const std::string& text) {
    const std::size_t first = text.find_first_not_of(' ');
    return first == std::string::npos ? ""
                                      : text.substr(first, text.find_last_not_of(' ') + 1 - first);
}

std::size_t closing_bracket(const std::string& text, std::size_t at) {
    for (int depth = 0;; ++at) {
        depth += text.at(at) == '<' ? 1 : text.at(at) == '>' ? -1 : 0;
        if (depth == 0) {
            return at;
        }
    }
}

// In RESP3, pairs may be arrays of two.
void put_in_order(RespValue& value, std::ptrdiff_t together) {
    const bool is_scan = value.items.size() == 2 && value.items[0].kind == RespValue::Kind::kBulk &&
                         value.items[1].kind == RespValue::Kind::kArray;
    if (is_scan) {
        put_in_order(value.items[1], together);
        return;
    }
    if (!value.items.empty() && !value.items[0].items.empty()) {
        together = 1;
    }
    std::multimap<std::string, std::vector<RespValue>> groups;
    for (auto at = value.items.begin(); value.items.end() - at >= together; at += together) {
        groups.emplace(to_string(*at), std::vector(at, at + together));
    }
    auto place = value.items.begin();
    for (auto& [text, group] : groups) {
        place = std::ranges::move(group, place).out;
    }
}

// Makes idle times large, so that `near` treats them as times.
void blur_stream_facts(RespValue& value) {
    constexpr std::int64_t kLarge = 1'000'000;
    std::vector<RespValue>& items = value.items;
    for (std::size_t i = 0; i < items.size(); ++i) {
        const bool is_of_pending =
            items.size() == 4 && i == 2 && items[i].kind == RespValue::Kind::kInteger;
        if (is_of_pending || (i > 0 && items[i - 1].text == "idle")) {
            items[i].integer += kLarge;
        } else if (i > 0 && items[i - 1].text.starts_with("radix-tree-")) {
            items[i].integer = 0;
        }
        blur_stream_facts(items[i]);
    }
}

// Redis 7.0 does not know when a consumer was active.
void drop_served_times(RespValue& ours, const RespValue& theirs) {
    const auto name = std::ranges::find_if(ours.items, [](const RespValue& each) {
        return each.text == "inactive" || each.text == "active-time";
    });
    if (name != ours.items.end() && ours.items.size() == theirs.items.size() + 2) {
        ours.items.erase(name, name + 2);
    }
    for (std::size_t i = 0; i < std::min(ours.items.size(), theirs.items.size()); ++i) {
        drop_served_times(ours.items[i], theirs.items[i]);
    }
}

// Where Redis 7.0 shows a negative lag, DistKV must not (docs/reference/commands.md).
void mend_negative_lags(const RespValue& ours, RespValue& theirs) {
    for (std::size_t i = 0; i < std::min(ours.items.size(), theirs.items.size()); ++i) {
        if (i > 0 && theirs.items[i - 1].text == "lag" && theirs.items[i].integer < 0) {
            theirs.items[i] = ours.items[i].integer >= 0 ? ours.items[i] : RespValue();
        }
        mend_negative_lags(ours.items[i], theirs.items[i]);
    }
}

bool are_near(double one, double other) {
    return one == other || std::abs(one - other) <= 1e-12 * std::abs(one);
}

bool are_same_real(const std::string& one, const std::string& other) {
    char* end_of_one = nullptr;
    char* end_of_other = nullptr;
    return are_near(std::strtod(one.c_str(), &end_of_one),
                    std::strtod(other.c_str(), &end_of_other)) &&
           !one.empty() && !other.empty() && *end_of_one == 0 && *end_of_other == 0;
}

bool are_alike_in_order(const RespValue& one, const RespValue& other,
                        const std::set<std::string>& marks) {
    constexpr std::int64_t kFar = 9000;
    constexpr std::int64_t kSlackMs = 2000;
    if (one.kind != other.kind || one.items.size() != other.items.size()) {
        return false;
    }
    if (marks.contains("shape") && one.kind != RespValue::Kind::kError) {
        return true;
    }
    const bool reals = marks.contains("reals");
    const auto [low, high] = std::minmax(one.integer, other.integer);
    return (low == high || (marks.contains("near") && low > kFar && high - low < kSlackMs)) &&
           (one.text == other.text || (reals && are_same_real(one.text, other.text))) &&
           (one.real == other.real || (reals && are_near(one.real, other.real))) &&
           std::ranges::equal(one.items, other.items, [&](const auto& a, const auto& b) {
               return are_alike_in_order(a, b, marks);
           });
}

}  // namespace

std::vector<std::string> Grammar::families() {
    std::vector<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(kGrammars)) {
        if (file.is_regular_file() && file.path().stem() != "common" &&
            file.path().stem() != "large") {
            names.push_back(file.path().stem());
        }
    }
    std::ranges::sort(names);
    return names;
}

void Grammar::add(const std::string& family) {
    families_.emplace_back().read("common");
    families_.back().read(family);
}

void Grammar::Family::read(const std::string& name) {
    std::ifstream file(kGrammars + name + ".txt");
    CHECK(file.is_open());
    for (std::string text; std::getline(file, text);) {
        if (text.empty() || text.starts_with('#')) {
            continue;
        }
        if (text.starts_with('<')) {
            std::istringstream choices(text.substr(text.find('=') + 1) + "|");
            for (std::string choice; std::getline(choices, choice, '|');) {
                spellings[text.substr(1, text.find('>') - 1)].push_back(trimmed(choice));
            }
            continue;
        }
        const std::size_t colon = std::islower(text[0]) != 0 ? text.find(':') : 0;
        std::istringstream marks(text.substr(0, colon));
        lines.push_back({trimmed(text.substr(colon == 0 ? 0 : colon + 1)),
                         {std::istream_iterator<std::string>(marks), {}}});
    }
}

std::string Grammar::Family::spelled_out(const std::string& text, base::Rng& rng) const {
    const std::size_t at = text.find('<');
    if (at == std::string::npos) {
        return text;
    }
    const std::size_t end = closing_bracket(text, at);
    const std::string name = text.substr(at + 1, end - at - 1);
    std::string spelled = text.substr(0, at);
    if (const std::size_t times = name.find(" times "); times != std::string::npos) {
        for (int n = std::stoi(name); n > 0; --n) {
            spelled += spelled_out(name.substr(times + 7), rng) + (n > 1 ? " " : "");
        }
    } else if (const std::size_t dots = name.find(".."); dots != std::string::npos) {
        spelled += std::to_string(rng.between(std::stoll(name), std::stoll(name.substr(dots + 2))));
    } else {
        CHECK(spellings.contains(name), "a grammar uses a name that it does not spell");
        const std::vector<std::string>& choices = spellings.at(name);
        spelled += spelled_out(choices[rng.below(choices.size())], rng);
    }
    return spelled + spelled_out(text.substr(end + 1), rng);
}

Line Grammar::any_line(base::Rng& rng) const {
    const Family& family = families_[rng.below(families_.size())];
    Line line = family.lines[rng.below(family.lines.size())];
    if (line.marks.contains("unmixed") && families_.size() > 1) {
        return any_line(rng);
    }
    line.text = trimmed(family.spelled_out(line.text, rng));
    if (line.marks.contains("exact")) {
        return line;
    }
    if (rng.below(40) == 0) {
        line.text += " 1";
    } else if (rng.below(40) == 0 && !line.text.ends_with('"')) {
        line.text.resize(std::min(line.text.size(), line.text.rfind(' ')));
    }
    return line;
}

bool are_alike(RespValue one, RespValue other, const std::set<std::string>& marks) {
    drop_served_times(one, other);
    mend_negative_lags(one, other);
    if (marks.contains("stream")) {
        blur_stream_facts(one);
        blur_stream_facts(other);
        return are_alike_in_order(one, other, {"near"});
    }
    if (marks.contains("sorted") || marks.contains("pairs")) {
        put_in_order(one, marks.contains("pairs") ? 2 : 1);
        put_in_order(other, marks.contains("pairs") ? 2 : 1);
    }
    return are_alike_in_order(one, other, marks);
}

}  // namespace distkv::resp
