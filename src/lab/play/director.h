// What a story uses to tell its time line, to judge, to cause faults and to act as the operator.
//
// No check depends on the speed of the machine. A story waits for events with until(), whose limit
// only guards against a hang.
#pragma once

#include "admin/calls.h"
#include "play/stage.h"

namespace distkv::play {

inline constexpr std::array<std::string_view, 3> kThreeRegions{"us-east", "eu-west", "asia-pac"};

// "82 ms", "3.7 s", "5 min"
std::string span_text(Duration span);
// For until(): a condition, and what to say if it does not hold.
Result<void> holds_if(bool holds, std::string otherwise);

class Director {
public:
    explicit Director(Stage& its_stage);
    Director(const Director&) = delete;
    Director& operator=(const Director&) = delete;

    Stage& stage;
    World& world = stage.world();
    std::vector<std::string> regions;
    // The regions that play these parts in a built-in story: those of kThreeRegions if the stage
    // has them, and else its own, in their order.
    std::string virginia;
    std::string ireland;
    std::string tokyo;
    admin::Calls admin;  // Asks the next node if one does not answer.

    [[nodiscard]] Duration now() const { return world.mono_now() - began_; }
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    [[nodiscard]] std::uint64_t new_session() { return ++sessions_; }

    void act(std::string text) { tell(ScenarioLine::Kind::kAct, std::move(text)); }
    void note(std::string text) { tell(ScenarioLine::Kind::kNote, std::move(text)); }
    // `instead` is told only if the claim is false.
    void check(bool holds, const std::string& claim, const std::string& instead = "");
    template <class T>
    void check(const Result<T>& outcome, const std::string& claim) {
        check(outcome.has_value(), claim, outcome ? "" : outcome.error().detail);
    }

    Task<Result<void>> cause(Fault fault);
    Task<Result<void>> heal() { return cause({Fault::Kind::kHeal}); }
    // Plays a part of a story that needs faults. On a stage without any, only some time passes.
    Task<Result<void>> with_faults(Task<Result<void>> part);

    // Asks again and again. Returns the last error if it has not succeeded after two minutes.
    Task<Result<void>> until(std::function<Task<Result<void>>()> condition);

    // A keyspace has one partition, unless the settings say otherwise. settle() waits for it.
    Task<Result<void>> create(std::string keyspace, admin::Settings settings);
    // Waits until every node sees the created keyspaces in all their regions, ready for a failover.
    Task<Result<void>> settle();

private:
    void tell(ScenarioLine::Kind kind, std::string text);
    Task<Result<admin::HttpCallResult>> send(admin::HttpQuestion question);
    Task<Result<void>> is_settled();

    MonoTime began_ = world.mono_now();
    std::size_t asked_ = 0;  // The server that the operator asks.
    std::vector<std::string> created_;
    std::uint64_t sessions_ = 0;
    bool has_failed_ = false;
};

}  // namespace distkv::play
