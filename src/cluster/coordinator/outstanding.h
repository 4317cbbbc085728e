// The writes of a coordinator that still wait for their answers. Private to the module.
//
// A partition recognises a retry by remembering answers (partition/state/remembered.h). Each write
// names the lowest number that is outstanding, and the partition forgets the answers below it. So
// one slow write makes it keep all later answers, and it has room only for a few thousand. After
// that it forgets the lowest numbers, and the slow write could only end as UNKNOWN.
//
// Therefore a coordinator numbers its writes in several *series*, which partitions take for
// different coordinators. Nearly always it uses the first. Once a write has been overtaken by half
// of what a partition remembers, new writes go to the next series, until the slow one has ended.
#pragma once

#include "model/request.h"
#include "partition/partitions.h"

namespace distkv::coordinator {

struct Series {
    // The share of a partition's memory that writes take, in bytes of answers. A write counts for
    // at least kWrite, so this also bounds their number.
    static constexpr std::uint64_t kRoom = partition::RememberedLimits{}.bytes_max;
    static constexpr std::uint64_t kWrite = kRoom / partition::RememberedLimits{}.answers_max;

    std::uint64_t taken = 0;                             // By all its writes so far.
    std::map<std::uint64_t, std::uint64_t> outstanding;  // By number: `taken` at its beginning.

    [[nodiscard]] bool has_room() const {
        return outstanding.empty() || taken - outstanding.begin()->second < kRoom / 2;
    }
};

// The last series takes what the others have no room for.
using AllSeries = std::array<Series, 8>;

// Marks a write's number as outstanding while it lives. That also covers later writes of its
// caller, if they use the same series.
class Outstanding {
public:
    Outstanding(AllSeries& all, std::uint64_t number)
        : series_(*std::ranges::find_if(all.begin(), all.end() - 1, &Series::has_room)),
          series_number_(static_cast<std::uint64_t>(&series_ - all.data())),
          number_(number) {
        const bool is_new = series_.outstanding.emplace(number_, series_.taken).second;
        CHECK(is_new, "the clock gives each stamp once");
    }
    ~Outstanding() { series_.outstanding.erase(number_); }
    Outstanding(const Outstanding&) = delete;
    Outstanding& operator=(const Outstanding&) = delete;

    // Puts a write that has its id into the series, and says which answers it makes needless.
    void add(model::Request& request) {
        CHECK(request.id.coordinator >> 48U == 0, "a write belongs to one series");
        request.id.coordinator |= series_number_ << 48U;  // Above the node and its reactor.
        request.needs_from = series_.outstanding.begin()->first;
        CHECK(request.needs_from <= request.id.sequence, "a partition must keep its answer");
        series_.taken += Series::kWrite;
    }

    // Counts the room that a write's answers take at the partition. Only its reply tells that.
    void note(const model::Reply& reply) {
        constexpr std::uint64_t kBytesAroundValue = 16;  // Mostly the version of its key.
        for (const model::OpReply& each : reply.answers) {
            const auto* const value = std::get_if<model::MaybeBytes>(&each.answer);
            series_.taken +=
                kBytesAroundValue + (value != nullptr && *value ? (*value)->size() : 0);
        }
    }

private:
    Series& series_;
    std::uint64_t series_number_;
    std::uint64_t number_;
};

}  // namespace distkv::coordinator
