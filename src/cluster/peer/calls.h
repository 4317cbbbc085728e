// Calls between nodes: a question with a timeout, and at most one answer.
//
// A question or an answer may be lost, or arrive after the timeout. A question is served once, even
// if it arrives twice. An asker that gets no answer does not know whether it was served.
//
// If the link to a node is cut, a third node relays the question; never more than one.
//
//     here ── kPassOn ──► third ── kForAnother ──► target: serves it as if asked from here
//
// A call that may carry keys or values says whose they are. A guard may then keep it from any of
// the three nodes. The target says so too, and its guard judges the answer again as it leaves,
// because the rules may have changed while the question travelled or waited.
#pragma once

#include <bitset>

#include "base/prelude.h"
#include "peer/call_frame.h"
#include "time/budget.h"
#include "world/counterparts.h"
#include "world/network.h"
#include "world/scope.h"
#include "world/switchboard.h"
#include "world/world.h"

namespace distkv::peer {

// Detects duplicates among the questions of one asker. A duplicate from the network must not be
// served: it could do, much later, what the asker has been told did not happen.
class Once {
public:
    // Whether this number arrives for the first time. One that arrives after tens of thousands of
    // later ones counts as a duplicate.
    bool is_first(std::uint64_t number);

private:
    static constexpr std::size_t kWindow = std::size_t{1} << 16U;

    // Each start of the asker numbers its questions upwards from a random number.
    struct Start {
        std::uint64_t newest = 0;
        std::bitset<kWindow> came;  // Indexed by the number modulo kWindow.
    };
    Start& start_of(std::uint64_t number);

    std::array<Start, 3> starts_;  // The latest first.
};

struct CallCounts {
    std::uint64_t asked = 0;
    std::uint64_t unanswered = 0;
    std::uint64_t served = 0;
    std::uint64_t repeated = 0;  // Duplicates, which were not served again.
    std::uint64_t too_many = 0;  // Refused: too many were being served.
    std::uint64_t refused = 0;   // Frames that were malformed, or for a service that is not here.
};

// The groups whose keys or values a question or its answer may carry.
using About = std::span<const GroupId>;

struct Traffic {
    std::uint64_t calls = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t refused = 0;
};

struct Guard {
    // If it returns false, the other two are not called.
    std::function<bool(About)> applies = [](About) { return false; };
    std::function<Result<void>(NodeId, About)> check = {};  // Whether it may see them.
    std::function<void(NodeId other, Service, About, const Traffic&)> note = {};
};

// A call as the node that serves it sees it.
struct Call {
    Service service;
    world::Address from;
    NodeId via;  // The node to which the answer goes first: `from`, or one that relays.
    time::Budget budget;
    std::vector<GroupId> about = {};  // See Calls::will_carry().
};

class Calls {
public:
    // A handler is cancelled at the asker's timeout. An error's code and detail go to the asker.
    using Handler = std::function<Task<Result<Bytes>>(Call& call, Bytes question)>;

    Calls(World& world, world::Switchboard& switchboard);

    // Returns a node that can relay to `to`, if `to` is silent at present. Returns nullopt if `to`
    // is heard, or if there is no such node.
    using MayRelay = std::function<bool(world::Address)>;
    using Detour = std::function<std::optional<world::Address>(world::Address to, const MayRelay&)>;
    void set_detour(Detour detour) { detour_ = std::move(detour); }
    [[nodiscard]] bool has_detour(world::Address to) const { return detour_(to, any_).has_value(); }

    void set_guard(Guard guard) { guard_ = std::move(guard); }

    // For a large cluster: a call to another node leaves through the reactor with its target's
    // number. Otherwise each reactor would connect to each reactor of every node.
    void set_shares_connections(bool shares) { shares_connections_ = shares; }

    // Returns the nodes whose answers this reactor has awaited for longer than that.
    [[nodiscard]] std::set<NodeId> overdue(Duration after) const;

    // Call once for each service, before frames are received.
    void serve(Service service, Handler handler);
    // A handler whose answer may carry keys or values calls this before it does anything. It fails
    // with kRetry if the guard keeps them from the asker or the relay. If the guard does so only
    // when the answer is ready, the asker hears kUnknown instead of it.
    Result<void> will_carry(Call& call, About about) const;

    // Fails with kUnknown if no answer comes within `timeout`, with kRetry if the question has not
    // left this node, and with kRedirect if the target is unreachable or about to stop, and has
    // done nothing. If the guard refuses this node, the error is the guard's. Any other error is
    // the answer. `to` may be this node itself. `about` need not outlive this function.
    Task<Result<Bytes>> ask(world::Address to, Service service, Bytes body, Duration timeout,
                            About about = {});
    // The same without a detour. It is for an answer that depends on who may see it.
    Task<Result<Bytes>> ask_directly(world::Address to, Service service, Bytes body,
                                     Duration timeout);

    // Call when a reactor has fallen silent. All calls that wait for it fail at once with kUnknown.
    // A first reactor stands for its whole node.
    void give_up(world::Address silent);

    // Refuses new questions (kRedirect), and returns when the earlier ones are answered.
    Task<Result<void>> finish();

    // Its destructor cancels the calls that are being served. Destroy it before their handlers.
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

    Task<Result<Bytes>> ask_by(std::optional<world::Address> third, RelayedCall call,
                               Duration timeout);
    Task<Result<Bytes>> ask_from_here(world::Address to, Service service, Bytes body,
                                      Duration timeout);
    Task<Result<Bytes>> ask_through(base::ReactorId exit, RelayedCall call, Duration timeout);
    Task<Result<Bytes>> ask_guarded(RelayedCall call, Duration timeout, std::vector<GroupId> about);
    Task<Result<Bytes>> pass_on(const Call& call, Bytes body);
    Task<Result<Bytes>> serve_another(Call& call, Bytes body);
    [[nodiscard]] Result<void> check_way_back(const Call& call, Errc code) const;

    void receive(const world::Frame& frame);
    void take(world::Address from, Question& question);
    void take(world::Address from, Answer& answer);
    void send(world::Address to, const Answer& answer);
    Result<void> send(world::Address to, Bytes frame);
    Task<void> answer(world::Address from, Question question);

    World& world_;
    Detour detour_ = [](world::Address, const MayRelay&) { return std::nullopt; };
    const MayRelay any_ = [](world::Address) { return true; };
    Guard guard_;
    std::array<Handler, kServices> handlers_;
    std::map<std::uint64_t, Waiting*> waiting_;
    std::map<world::Address, Once> askers_;
    std::uint64_t last_number_;
    bool finishes_ = false;
    bool shares_connections_ = false;
    CallCounts counts_;
    world::Counterparts<Calls> reactors_{world_, *this};
    std::optional<world::Scope> serving_;
};

}  // namespace distkv::peer
