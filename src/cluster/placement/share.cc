#include "placement/share.h"

#include "placement/cluster.h"

namespace distkv::placement {
namespace {

// The product of a share and a weight may need more than 64 bits.
Share part_of(Share total, std::uint64_t weight, std::uint64_t of) {
    __extension__ using Wide = __int128;
    return of == 0 ? 0 : static_cast<Share>(static_cast<Wide>(total) * weight / of);
}

// The total and the weight that remain for the portions that are not fixed yet.
struct Rest {
    Share total = 0;
    std::uint64_t weight = 0;
};

Rest rest_of(Share total, const std::vector<Portion>& portions, const std::vector<bool>& fixed,
             const std::vector<Share>& shares) {
    Rest rest{.total = total};
    for (std::size_t i = 0; i < portions.size(); ++i) {
        if (fixed[i]) {
            rest.total -= shares[i];
        } else {
            rest.weight += portions[i].weight;
        }
    }
    return rest;
}

// Divides the rest among the portions that are not fixed, so that the sum is exact.
void give_rest(Rest rest, const std::vector<Portion>& portions, const std::vector<bool>& fixed,
               std::vector<Share>& shares) {
    for (std::size_t i = 0; i < portions.size(); ++i) {
        if (!fixed[i]) {
            shares[i] = part_of(rest.total, portions[i].weight, rest.weight);
            rest.total -= shares[i];
            rest.weight -= portions[i].weight;
        }
    }
}

struct Rack {
    Share fair = 0;  // The share that its nodes' weights ask for.
    Share room = 0;  // The most that its nodes may hold.
};

Share room_at(const std::vector<Rack>& racks, Share most_each) {
    Share room = 0;
    for (const Rack& rack : racks) {
        room += std::min(most_each, rack.room);
    }
    return room;
}

// Returns each rack's share. First finds the lowest limit of replicas per partition and rack that
// leaves room for all: one, else two, and so on. Each rack then holds at least one less than that,
// or all that it has room for, so that the fewest pairs of replicas share a rack. Weights decide
// only between those two bounds.
std::vector<Share> divide_over_racks(Share total, Share each, const std::vector<Rack>& racks) {
    Share most = each;
    while (room_at(racks, most) < total) {
        most += each;
    }
    std::vector<Portion> portions;
    for (const Rack& rack : racks) {
        portions.push_back({.weight = static_cast<std::uint64_t>(rack.fair),
                            .low = std::min(most - each, rack.room),
                            .high = std::min(most, rack.room)});
    }
    return divide(total, portions);
}

}  // namespace

std::uint32_t share_floor(Share share, Share one) {
    return static_cast<std::uint32_t>((share + kShareError) / one);
}

std::uint32_t share_ceil(Share share, Share one) {
    return static_cast<std::uint32_t>((share - kShareError + one - 1) / one);
}

// Fixes each portion that would pass a limit at that limit, and divides the rest again. The side
// with the larger excess goes first: fixing it can only bring the others nearer to their limits.
std::vector<Share> divide(Share total, const std::vector<Portion>& portions) {
    std::vector<bool> fixed(portions.size());
    std::vector<Share> shares(portions.size());
    for (;;) {
        const Rest rest = rest_of(total, portions, fixed, shares);
        Share above = 0;
        Share below = 0;
        for (std::size_t i = 0; i < portions.size(); ++i) {
            const Share share = part_of(rest.total, portions[i].weight, rest.weight);
            if (!fixed[i]) {
                above += std::max<Share>(0, share - portions[i].high);
                below += std::max<Share>(0, portions[i].low - share);
            }
        }
        if (above == 0 && below == 0) {
            give_rest(rest, portions, fixed, shares);
            return shares;
        }
        for (std::size_t i = 0; i < portions.size(); ++i) {
            const Portion& portion = portions[i];
            const Share share = part_of(rest.total, portion.weight, rest.weight);
            if (fixed[i]) {
                continue;
            }
            if (above >= below ? share > portion.high : share < portion.low) {
                fixed[i] = true;
                shares[i] = above >= below ? portion.high : portion.low;
            }
        }
    }
}

std::vector<Share> shares_of(const ShareQuestion& question) {
    CHECK(question.replicas <= question.nodes.size());
    const auto each = static_cast<Share>(question.partitions) * kReplica;
    const Share total = static_cast<Share>(question.replicas) * each;
    std::vector<Portion> portions;
    std::vector<Rack> racks;
    for (const ShareQuestion::Node& node : question.nodes) {
        portions.push_back({.weight = node.weight, .low = 0, .high = each});
        racks.resize(std::max<std::size_t>(racks.size(), node.rack + 1));
    }
    const std::vector<Share> fair = divide(total, portions);
    const bool has_enough_racks = racks.size() >= std::min(question.replicas, kRacksEnough);
    for (std::size_t i = 0; i < portions.size(); ++i) {
        if (!has_enough_racks) {
            const Share bound = fair[i] + fair[i] / 100 * question.epsilon_percent;
            portions[i].high = std::max(fair[i], std::min(each, kReplica * share_ceil(bound)));
        }
        racks[question.nodes[i].rack].fair += fair[i];
        racks[question.nodes[i].rack].room += portions[i].high;
    }
    const std::vector<Share> of_racks = divide_over_racks(total, each, racks);
    std::vector<std::vector<std::size_t>> inside(racks.size());
    for (std::size_t i = 0; i < portions.size(); ++i) {
        inside[question.nodes[i].rack].push_back(i);
    }
    std::vector<Share> shares(portions.size());
    for (std::size_t rack = 0; rack < racks.size(); ++rack) {
        std::vector<Portion> of_nodes;
        for (const std::size_t i : inside[rack]) {
            of_nodes.push_back(portions[i]);
        }
        const std::vector<Share> divided = divide(of_racks[rack], of_nodes);
        for (std::size_t i = 0; i < divided.size(); ++i) {
            shares[inside[rack][i]] = divided[i];
        }
    }
    return shares;
}

}  // namespace distkv::placement
