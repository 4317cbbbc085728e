// Regions in memory that write, ship their effects to each other, collect garbage, die and come
// back, all at random from one seed. The property tests of all types use them.
//
// The batches of one origin arrive in order, as streams deliver them. Batches may be delayed,
// repeated or relayed, and origins interleave freely. The `settled` vector for collection is
// computed from the true state of all regions.
#pragma once

#include "base/rng.h"
#include "crdt/merge.h"
#include "crdt/writer.h"

namespace distkv::crdt::test {

// What a command wrote to one key. The cells travel encoded.
struct Batch {
    struct Sent {
        Field field;
        Bytes bytes;
    };
    model::Dot dot;
    std::size_t key = 0;
    std::vector<Sent> effects;
};

// One command with its arguments, implemented twice: by the type, and by its single-copy model. The
// replies are compared as texts.
struct Command {
    std::function<Result<Outcome<std::string>>(const KeyState&, const Writer&)> run;
    std::function<std::string(Hlc now)> model;
};

// A type's random commands on one key, and its model. `read` shows all that clients can see.
class Subject {
public:
    Subject() = default;
    Subject(const Subject&) = delete;
    Subject& operator=(const Subject&) = delete;
    virtual ~Subject() = default;

    // `now` is close to the writer's time. Expiries are drawn around it.
    virtual Command next(base::Rng& rng, Hlc now) = 0;
    [[nodiscard]] virtual std::string read(const KeyState& state, Hlc now) const = 0;
    [[nodiscard]] virtual std::string read_model(Hlc now) const = 0;
};

struct Region {
    model::Origin origin;
    std::uint64_t skew_micros = 0;
    Hlc clock;
    std::vector<KeyState> keys;
    model::VersionVector seen;
    std::map<model::Origin, std::size_t> taken;  // How many batches of each origin.
    std::uint64_t deaf_until = 0;                // It receives nothing before this step.
};

class Regions {
public:
    struct Options {
        std::uint64_t seed = 1;
        std::size_t regions = 3;
        std::size_t keys = 1;
        std::uint64_t skew_micros = 50'000;  // Clocks differ by less than this.
        bool collects = true;
        bool dies = false;  // Regions are dropped, and added again.
    };

    explicit Regions(Options options);

    // Takes random steps: a write by `next`, a delivery, a repetition, a collection or a fault.
    using Next = std::function<Command(base::Rng& rng, std::size_t key, Hlc now)>;
    void run(int steps, const Next& next);

    // These steps are for scripted tests. write() returns the reply, or "error: " and the error.
    std::string write(std::size_t region, std::size_t key, const Command& command);
    void deliver_all();
    void collect(std::size_t region);
    void die(std::size_t region);  // The writes that have not left it are lost.
    void come_back();              // It gets a copy of a survivor, and a new origin.
    void be_born_again(std::size_t region);
    void pass(std::uint64_t micros) { wall_micros_ += micros; }

    // Delivers everything. Returns what is wrong, or an empty text if all regions agree with each
    // other and with their summaries.
    std::string differences();

    // Compares with a fresh replica that receives every effect once, in any order.
    std::string difference_of_fresh();

    [[nodiscard]] const KeyState& state(std::size_t region, std::size_t key = 0) const {
        return regions_[region].keys[key];
    }
    [[nodiscard]] Hlc now(std::size_t region) const { return now_of(regions_[region]); }
    [[nodiscard]] std::uint64_t writes() const { return writes_; }  // Less the lost ones.

private:
    // Once everything made so far has arrived, the vector is settled: see merge.h.
    struct Candidate {
        model::VersionVector vector;
        std::map<model::Origin, std::size_t> lengths;
    };

    [[nodiscard]] Hlc now_of(const Region& region) const;
    [[nodiscard]] bool lives(std::size_t region) const { return dead_ != region; }
    [[nodiscard]] std::size_t available(const model::Origin& origin) const;
    void step(const Next& next);
    void merge_batch(Region& to, const Batch& batch);
    void take(Region& to, const model::Origin& origin, std::size_t count);
    void repeat(Region& to);
    void begin_candidate();
    void settle();
    void collect_key(KeyState& state);
    void random_disaster();
    model::Origin any_origin();
    std::size_t any_region() { return rng_.below(regions_.size()); }

    Options options_;
    base::Rng rng_;
    std::uint64_t wall_micros_ = 1'700'000'000'000'000;
    std::uint64_t steps_ = 0;
    std::uint64_t writes_ = 0;
    std::uint64_t incarnations_ = 1;
    std::vector<Region> regions_;
    std::map<model::Origin, std::vector<Batch>> logs_;
    std::optional<std::size_t> dead_;
    model::VersionVector settled_;
    std::map<model::Origin, std::size_t> settled_lengths_;
    std::optional<Candidate> candidate_;
};

std::string digest_of(const KeyState& state);
std::string to_text(const KeyState& state);

}  // namespace distkv::crdt::test
