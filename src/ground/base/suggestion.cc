#include "base/suggestion.h"

namespace distkv::base {
namespace {

constexpr std::size_t kWordMax = 40;  // Longer words are never near a name of ours.

// The edit distance, except that the same letters in another order count as one edit.
std::size_t slips(std::string_view word, std::string_view candidate) {
    std::string a(word);
    std::string b(candidate);
    std::ranges::sort(a);
    std::ranges::sort(b);
    return a == b ? std::min<std::size_t>(edit_distance(word, candidate), 1)
                  : edit_distance(word, candidate);
}

}  // namespace

std::size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector<std::size_t> row(b.size() + 1);
    for (std::size_t j = 0; j <= b.size(); ++j) {
        row[j] = j;
    }
    for (std::size_t i = 1; i <= a.size(); ++i) {
        std::size_t diagonal = row[0];
        row[0] = i;
        for (std::size_t j = 1; j <= b.size(); ++j) {
            const std::size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
            diagonal = row[j];
            row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
        }
    }
    return row.back();
}

std::string suggestion(std::string_view word, std::span<const std::string> candidates) {
    if (word.size() > kWordMax) {
        return "";
    }
    const std::string* nearest = nullptr;
    std::size_t least = std::max<std::size_t>(1, word.size() / 3) + 1;
    for (const std::string& candidate : candidates) {
        const std::size_t far = slips(word, candidate);
        // A word that is a prefix of a name probably means that name.
        const bool begun = word.size() >= 3 && candidate.starts_with(word);
        if (far < least || (begun && nearest == nullptr)) {
            nearest = &candidate;
            least = std::min(far, least);
        }
    }
    return nearest == nullptr ? "" : "did you mean '" + *nearest + "'?";
}

}  // namespace distkv::base
