#include "sim/exchange.h"

namespace distkv::sim {
namespace {

constexpr std::uint16_t kFreePortsFrom = 32768;  // As Linux does.
constexpr std::size_t kWaitingMax = 1024;        // For accept(), as the machine's backlog.

// The longest time until one side notices that the other has fallen silent.
constexpr Duration kSilenceMax = 10s;

template <class T>
bool read_whole(std::string_view digits, T& number) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return error == std::errc() && end == digits.data() + digits.size();
}

}  // namespace

Result<Port> parse_port(std::string_view endpoint) {
    constexpr std::string_view kHost = "node-";
    const auto colon = endpoint.rfind(':');
    Port port;
    if (!endpoint.starts_with(kHost) || colon == std::string_view::npos || colon < kHost.size() ||
        !read_whole(endpoint.substr(kHost.size(), colon - kHost.size()), port.node.value) ||
        !read_whole(endpoint.substr(colon + 1), port.number)) {
        return fail(Errc::kInvalid,
                    "the address \"" + std::string(endpoint) + "\": expected node-NUMBER:port");
    }
    return port;
}

// ---- listening

Result<Port> Exchange::listen(Port at, Wake wake) {
    if (at.number == 0) {
        at.number = kFreePortsFrom;
        while (listeners_.contains(at)) {
            CHECK(at.number < UINT16_MAX, "a node listens at every port");
            ++at.number;
        }
    }
    if (!listeners_.try_emplace(at, Listening{.wake = std::move(wake), .waiting = {}}).second) {
        return fail(Errc::kInvalid, "address already in use: node-{}:{}", at.node, at.number);
    }
    return at;
}

void Exchange::stop_listening(Port at) {
    const auto found = listeners_.find(at);
    if (found == listeners_.end()) {
        return;  // Its node died first.
    }
    const std::deque<std::uint64_t> waiting = std::move(found->second.waiting);
    listeners_.erase(found);
    for (const std::uint64_t number : waiting) {
        hang_up(number, 1);
    }
}

std::optional<Exchange::End> Exchange::accept(Port at) {
    const auto found = listeners_.find(at);
    if (found == listeners_.end() || found->second.waiting.empty()) {
        return std::nullopt;
    }
    const std::uint64_t number = found->second.waiting.front();
    found->second.waiting.pop_front();
    return End{.call = number, .side = 1};
}

bool Exchange::has_listener(NodeId node) const {
    const auto first = listeners_.lower_bound({.node = node, .number = 0});
    return first != listeners_.end() && first->first.node == node;
}

// ---- calling

Result<Exchange::End> Exchange::connect(NodeId from, Port to) {
    if (!fabric_.knows(from, to.node)) {
        return fail(Errc::kRetry, "no node " + to_string(to.node) + " is known");
    }
    const std::uint64_t number = make_call(from, to);
    arrange(number);
    return End{.call = number, .side = 0};
}

std::uint64_t Exchange::make_call(NodeId from, Port to) {
    const std::uint64_t number = next_call_++;
    Pipe there(stage_, fabric_, {.from = from, .to = to.node, .number = 2 * number});
    Pipe back(stage_, fabric_, {.from = to.node, .to = from, .number = 2 * number + 1});
    there.open();
    calls_.try_emplace(number, Call{.sides = {Side{.node = from}, Side{.node = to.node}},
                                    .pipes = {std::move(there), std::move(back)},
                                    .port = to.number});
    return number;
}

void Exchange::send_garbage(NodeId from, NodeId to, ByteView bytes) {
    std::vector<Port> ports;
    for (const auto& [port, listening] : listeners_) {
        if (port.node == to) {
            ports.push_back(port);
        }
    }
    CHECK(!ports.empty());
    const std::uint64_t number = make_call(from, ports[stage_.rng.below(ports.size())]);
    Call& call = calls_.at(number);
    call.pipes[0].put(bytes);
    call.pipes[0].finish();
    call.sides[0].gone = true;
    arrange(number);
}

// The connection request has arrived.
void Exchange::knock(std::uint64_t number) {
    Call& call = calls_.at(number);
    if (call.sides[1].gone) {
        return;  // The node died while this was in flight, and a restart does not know the call.
    }
    const auto found = listeners_.find({.node = call.sides[1].node, .number = call.port});
    if (found == listeners_.end() || found->second.waiting.size() >= kWaitingMax) {
        hang_up(number, 1);
        return;
    }
    found->second.waiting.push_back(number);
    call.pipes[1].open();
    arrange(number);
    const Wake wake = found->second.wake;
    wake();
}

Result<bool> Exchange::is_open(End end) const {
    if (at(end).sides[end.side].broken) {
        return fail(Errc::kRetry, "connection timed out");
    }
    return at(end).answered;
}

void Exchange::hold(End end, Wake wake) {
    calls_.at(end.call).sides[end.side].wake = std::move(wake);
}

std::string Exchange::peer(End end) const {
    const Call& call = at(end);
    const std::uint64_t port =
        end.side == 0 ? call.port : kFreePortsFrom + end.call % (UINT16_MAX - kFreePortsFrom);
    return fmt::format("node-{}:{}", to_string(call.sides[1 - end.side].node), port);
}

// ---- bytes

Result<std::optional<Bytes>> Exchange::read(End end, std::size_t bytes_max) {
    Call& call = calls_.at(end.call);
    Pipe& pipe = call.pipes[1 - end.side];
    if (pipe.unread() > 0) {
        Bytes bytes = pipe.take(bytes_max);
        arrange(end.call);
        return bytes;
    }
    if (call.sides[end.side].broken) {
        return fail(Errc::kUnknown, "the connection is broken");
    }
    return pipe.ended() ? std::optional(Bytes()) : std::nullopt;
}

Result<std::size_t> Exchange::write(End end, ByteView bytes) {
    Call& call = calls_.at(end.call);
    if (call.sides[end.side].broken) {
        return fail(Errc::kUnknown, "the connection is broken");
    }
    Pipe& pipe = call.pipes[end.side];
    const std::size_t taken = std::min(bytes.size(), pipe.room());
    pipe.put(bytes.substr(0, taken));
    arrange(end.call);
    return taken;
}

Result<void> Exchange::finish(End end) {
    Call& call = calls_.at(end.call);
    if (call.sides[end.side].broken) {
        return fail(Errc::kUnknown, "the connection is broken");
    }
    call.pipes[end.side].finish();
    arrange(end.call);
    return {};
}

// ---- events

Exchange::Call* Exchange::find(std::uint64_t number) {
    const auto found = calls_.find(number);
    return found == calls_.end() ? nullptr : &found->second;
}

// Makes sure that each pipe is stepped when it is due.
void Exchange::arrange(std::uint64_t number) {
    Call& call = calls_.at(number);
    for (std::size_t side = 0; side < 2; ++side) {
        const auto due = call.pipes[side].due();
        auto& step_at = call.sides[side].step_at;
        if (due && (!step_at || *due < *step_at)) {
            step_at = due;
            stage_.events.schedule(*due,
                                   [this, number, side, at = *due] { step(number, side, at); });
        }
    }
}

void Exchange::step(std::uint64_t number, std::size_t side, TrueTime at) {
    Call* const call = find(number);
    if (call == nullptr || call->sides[side].step_at != at) {
        return;
    }
    call->sides[side].step_at.reset();
    const Pipe::News news = call->pipes[side].step();
    const std::size_t other = 1 - side;
    if (call->sides[other].gone && news.bytes) {
        call->pipes[other].reset();  // The reader is gone.
    }
    call->answered = call->answered || (side == 1 && news.opened);
    if (news.gave_up) {
        call->pipes[side].cut_off();
        break_side_later({number, other}, kSilenceMax);
        break_side({number, side});
        return;
    }
    arrange(number);
    if (side == 0 && news.opened) {
        knock(number);
    }
    if (news.reset) {
        break_side({number, other});
    } else if (news.bytes || news.ended || news.opened) {
        wake({number, other});
    }
    if (news.room) {
        wake({number, side});
    }
}

// The code that is woken may end the call.
void Exchange::wake(End end) {
    if (Call* const call = find(end.call); call != nullptr && call->sides[end.side].wake) {
        const Wake wake = call->sides[end.side].wake;
        wake();
    }
}

// ---- ends

void Exchange::close(End end) {
    Call* const call = find(end.call);
    if (call == nullptr || call->sides[end.side].gone) {
        return;  // Its node died first.
    }
    Side& side = call->sides[end.side];
    Pipe& out = call->pipes[end.side];
    const bool dropped = call->pipes[1 - end.side].unread() > 0;  // What was sent to us.
    const bool politely = out.finished() || stage_.rng.chance(500'000);
    if (side.broken || dropped || !politely) {
        hang_up(end.call, end.side);
        return;
    }
    side.gone = true;
    side.wake = {};
    if (!out.finished()) {
        out.finish();
    }
    arrange(end.call);
    forget_if_over(end.call);
}

// Closes abruptly: the other side gets a reset as soon as the link allows.
void Exchange::hang_up(std::uint64_t number, std::size_t side) {
    Call& call = calls_.at(number);
    call.sides[side].gone = true;
    call.sides[side].wake = {};
    if (!call.sides[side].broken) {
        call.pipes[side].reset();
    }
    arrange(number);
    forget_if_over(number);
}

void Exchange::node_died(NodeId node) {
    for (auto each = listeners_.lower_bound({.node = node, .number = 0});
         each != listeners_.end() && each->first.node == node;) {
        each = listeners_.erase(each);
    }
    std::vector<End> ends;
    for (const auto& [number, call] : calls_) {
        for (std::size_t side = 0; side < 2; ++side) {
            if (call.sides[side].node == node) {
                ends.push_back({number, side});
            }
        }
    }
    for (const End& end : ends) {
        if (find(end.call) != nullptr) {
            lose(end.call, end.side);
        }
    }
}

// Data in flight still arrives. The other side notices a killed process at once, but a machine
// without power only after a silence.
void Exchange::lose(std::uint64_t number, std::size_t side) {
    Call& call = calls_.at(number);
    call.sides[side].gone = true;
    call.sides[side].wake = {};
    call.pipes[side].stop();
    const bool at_once = stage_.rng.chance(500'000);
    break_side_later({number, 1 - side}, at_once ? Duration(0) : kSilenceMax);
    forget_if_over(number);
}

void Exchange::break_side_later(End end, Duration longest) {
    const Call& call = at(end);
    const auto& way = fabric_.link(call.sides[1 - end.side].node, call.sides[end.side].node);
    stage_.events.schedule_in(way.delay + stage_.up_to(longest), [this, end] { break_side(end); });
}

void Exchange::break_side(End end) {
    Call* const call = find(end.call);
    if (call == nullptr || call->sides[end.side].gone || call->sides[end.side].broken) {
        return;
    }
    call->sides[end.side].broken = true;
    for (Pipe& pipe : call->pipes) {
        pipe.cut_off();
    }
    stage_.trace.add(stage_.now(), TraceKind::kStreamBreaks, call->sides[end.side].node,
                     2 * end.call + end.side);
    wake(end);
}

void Exchange::forget_if_over(std::uint64_t number) {
    const Call& call = calls_.at(number);
    if (call.sides[0].gone && call.sides[1].gone) {
        calls_.erase(number);
    }
}

}  // namespace distkv::sim
