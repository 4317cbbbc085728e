// Questions between nodes, each with a time that the asker waits, and at most one answer.
//
// A question may be lost, or come when nobody waits for the answer any more; so may an answer. It
// is served once, though it may come twice. Whoever asks and hears nothing knows nothing.
//
// Where the way to a node is cut, a question goes round by a third node; never by more than one.
//
//     here ── kPassOn ──► third ── kForAnother ──► whoever is asked: serves it as if asked from
//     here
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>

#include "peer/call_frame.h"
#include "peer/once.h"
#include "time/budget.h"
#include "world/network.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/switchboard.h"
#include "world/world.h"

namespace distkv::peer {

struct CallCounts {
    std::uint64_t asked = 0;
    std::uint64_t unanswered = 0;
    std::uint64_t served = 0;
    std::uint64_t repeated = 0;  // Came again, and were not served again.
    std::uint64_t too_many = 0;  // Refused: too many were being served.
    std::uint64_t refused = 0;   // Frames that were malformed, or for a service that is not here.
};

class Calls {
public:
    // Ended when the asker no longer waits. An error's code and detail go to the asker.
    using Handler = std::function<world::Task<base::Result<base::Bytes>>(
        world::Address from, base::Bytes question, time::Budget budget)>;

    Calls(world::World& world, world::Switchboard& switchboard);

    // Through whom a node can be asked that is not heard at present; nothing: it is heard, or there
    // is nobody.
    using Detour = std::function<std::optional<world::Address>(world::Address to)>;
    void set_detour(Detour detour) { detour_ = std::move(detour); }

    // Once for each service, before frames are received.
    void serve(Service service, Handler handler);

    // kUnknown: no answer within `patience`. kRetry: the question has not left this node.
    // kRedirect: nobody reaches that node, or it is about to stop; it has done nothing. Any other
    // error is the answer. Of one to this node itself, too.
    world::Task<base::Result<base::Bytes>> ask(world::Address to, Service service, base::Bytes body,
                                               time::Duration patience);

    // That node has fallen silent: whoever waits for it knows nothing (kUnknown), at once.
    void give_up(world::Address silent);

    // Refuses what comes from now on (kRedirect), and returns when what came before is answered.
    world::Task<base::Result<void>> finish();

    // Ends the calls that are being served when it is destroyed. It must go before their handlers.
    class Serving {
    public:
        explicit Serving(Calls& calls) : calls_(calls) {}
        ~Serving() { calls_.serving_.emplace(calls_.world_.scheduler()); }
        Serving(const Serving&) = delete;
        Serving& operator=(const Serving&) = delete;

    private:
        Calls& calls_;
    };

    [[nodiscard]] const CallCounts& counts() const { return counts_; }

private:
    struct Waiting;

    world::Task<base::Result<base::Bytes>> ask_directly(world::Address to, Service service,
                                                        base::Bytes body, time::Duration patience);
    world::Task<base::Result<base::Bytes>> pass_on(world::Address from, base::Bytes body,
                                                   time::Budget budget);
    world::Task<base::Result<base::Bytes>> serve_another(base::Bytes body, time::Budget budget);

    void receive(const world::Frame& frame);
    void take(world::Address from, Question& question);
    void take(world::Address from, Answer& answer);
    void send(world::Address to, const Answer& answer);
    base::Result<void> send(world::Address to, base::Bytes frame);
    world::Task<void> answer(world::Address from, Question question);

    world::World& world_;
    Detour detour_ = [](world::Address) { return std::nullopt; };
    std::array<Handler, kServices> handlers_;
    std::map<std::uint64_t, Waiting*> waiting_;
    std::map<world::Address, Once> askers_;
    std::uint64_t last_number_;
    bool finishes_ = false;
    CallCounts counts_;
    std::optional<world::Scope> serving_;
};

}  // namespace distkv::peer
