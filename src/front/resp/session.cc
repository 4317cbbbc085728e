#include "resp/session.h"

#include "consistency/need.h"
#include "model/slot.h"
#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/connection.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"
#include "world/deadline.h"

namespace distkv::resp {

using wire::RespArguments;
using wire::RespRequestDecoder;
using wire::RespWriter;

namespace {

constexpr Duration kHandshakeTakes = std::chrono::seconds(1);

// Detects what a browser sends first; nothing after it is read. A web page must not be able to make
// the browser write commands into a database that only the browser can reach.
bool refuses_http(RespService& service, const Connection& client, RespArguments words) {
    if (!says(words[0], "POST") && !says(words[0], "HOST:")) {
        return false;
    }
    ++service.counters().protocol_errors;
    service.world().log().warn("http_refused", {{"peer", client.peer}});
    return true;
}

}  // namespace

RespSession::RespSession(RespService& service, world::Stream& stream, bool chooses_nodes)
    : service_(service),
      stream_(stream),
      decoder_(wire::RespLimits{}),
      written_(service.world().scheduler()),
      sending_pushes_(service.world().scheduler()) {
    client_.id = service.sessions().new_id();
    service.sessions().by_id[client_.id] = this;
    client_.chooses_nodes = chooses_nodes;
    client_.peer = stream.peer();
    client_.since = service.world().mono_now();
    client_.hang_up = [this] { cancel(); };
    client_.on_login = [this](Duration silence_max) {
        decoder_.set_limits(client_.login ? wire::RespLimits{} : wire::RespLimits::for_strangers());
        limit_silence(silence_max);
        has_rate_ = client_.login && client_.login.user().limits.requests_per_s != 0;
    };
    client_.on_push = [this] {
        if (!hold_pushes()) {
            cancel();
        } else if (idle_ && sending_pushes_.size() == 0) {
            sending_pushes_.spawn("send_pushes", send_pushes());
        }
    };
}

RespSession::~RespSession() {
    service_.channels().unsubscribe_all(client_);
    service_.tracking().stop(client_);
    service_.sessions().by_id.erase(client_.id);
    stop_monitoring(service_, client_);
}

Task<void> RespSession::run() {
    if (!client_.login && !service_.users().is_open()) {
        log_in(service_, client_, {});  // This starts the idle timeout for clients without a login.
    }
    for (bool has_room = true;;) {
        bool goes_on = false;
        if (has_room) {
            goes_on = co_await answer_all();
        }
        if (!co_await send()) {
            co_return;
        }
        if (!goes_on || leaving_) {
            break;
        }
        if (client_.wants_notices() && !pushing_) {
            pushing_.emplace(service_.world().scheduler()).spawn("push_notices", push_notices());
        }
        static_cast<void>(decoder_.space(0));  // Frees the room of a large request.
        static_cast<void>(client_.login.hold(bytes_held()));
        become_idle();
        if (client_.subscribed.empty() && !service_.sessions().monitors.contains(client_.id)) {
            begin_waiting();
        }
        const auto received = co_await stream_.read(kReadBytes);
        end_waiting();
        idle_ = false;
        if (!received || received->empty()) {
            co_return;
        }
        Result<void> room;
        if (const std::size_t bytes = bytes_held() + received->size();
            bytes > access::kSmallBytes && client_.login.must_wait(bytes)) {
            room = co_await client_.login.await_room(bytes);
        }
        has_room = take_in(*received, room);
    }
    idle_ = true;
    client_.on_push = [] {};
    pushing_.reset();
    sending_pushes_.cancel();
    co_await sending_pushes_.join();
    co_await service::send_away(service_.world(), stream_);
}

// A client may have a user without AUTH. The session finds it before it decodes a request,
// because strangers have lower limits.
void RespSession::greet() {
    is_greeted_ = service_.users().is_known();
    client_.certified_name = stream_.certified_name();
    client_.certified_keys = stream_.certified_keys();
    if (!client_.login) {
        start_afresh(service_, client_);
    }
}

// Returns false, with an error among the replies, if there is no room for the request.
bool RespSession::take_in(ByteView received, const Result<void>& room) {
    if (!is_greeted_) {
        greet();
    }
    if (const auto held = room ? client_.login.hold(bytes_held() + received.size()) : room; !held) {
        RespWriter(replies_, client_.version).error(error_text(held.error(), false));
        return false;
    }
    stopwatch_.received(service_.world());
    service_.statistics().traffic.sample(service_.world().pass_began(),
                                         service_.counters().commands);
    service_.statistics().traffic.count_read(received, decoder_.pending());
    may_have_more_ = received.size() == kReadBytes;
    decoder_.feed(received);
    replies_.reserve(std::min(sent_last_, kReadBytes));
    return true;
}

// Replaces a large reply by an error if it exceeds a limit. What a write returns is never dropped.
void RespSession::limit_reply(Bytes& replies, std::size_t from, const Command& command) {
    const std::size_t bytes = replies.size() - std::min(from, replies.size());
    if (bytes <= access::kSmallBytes || !client_.login) {
        return;
    }
    const std::size_t most = client_.login.reply_bytes_max();
    const Result<void> held = client_.login.hold(std::max(client_.login.held(), replies.size()));
    if (may_lose_reply(command) && (bytes > most || !held)) {
        replies.resize(from);
        replies.shrink_to_fit();
        service_.users().overloads.add(held ? 1 : 0);
        RespWriter(replies, client_.version)
            .error(bytes > most ? model::reply_too_large(most) : error_text(held.error(), false));
    }
}

void RespSession::note_command(const Turn& turn) {
    watch_.begin(turn.command, turn.words);
    if (!service_.sessions().monitors.empty()) {
        tell_monitors(turn);
    }
}

void RespSession::note_act(const Turn& turn) {
    std::string arguments = "in " + std::string(client_.keyspace_name()) + ":";
    for (const ByteView word : turn.words.subspan(is_subcommand(turn.command) ? 2 : 1)) {
        if (arguments.size() < service::AuditLog::kObjectBytesMax) {
            arguments.append(" ").append(word.substr(0, 128));
        }
        if (may_precede_secret(word)) {
            break;
        }
    }
    service_.audit().note({service::AuditEntry::kAct, client_.login.user().name, client_.peer,
                           std::string(turn.command.name), std::move(arguments)});
}

// Returns false if the connection is to be closed.
Task<bool> RespSession::answer_all() {
    RespRequestDecoder::Found found{};
    for (RespArguments words;;) {
        if (found = find_request(words); found != RespRequestDecoder::Found::kRequest) {
            if (found == RespRequestDecoder::Found::kError || !may_have_more_ ||
                pipeline_.is_empty() || pipeline_.is_full() || !co_await read_on()) {
                break;
            }
            continue;
        }
        if (has_rate_ && must_slow_down() && !co_await slow_down()) {
            co_return false;
        }
        Result<const Command*> command = admit(service_, client_, words);
        if (const bool is_held = command && is_paused(**command, words);
            is_held || !pipeline_.is_empty()) {
            if (command && !is_held && join_pipeline(**command, words)) {
                continue;
            }
            const std::uint64_t rights_version = client_.rights_version;
            if (!pipeline_.is_empty() && !co_await answer_pipeline()) {
                co_return false;
            }
            const bool must_pause = command && is_paused(**command, words);
            if (must_pause && !co_await sit_out_pause(**command, words)) {
                co_return false;
            }
            if (rights_version != client_.rights_version) {
                command = admit(service_, client_, words);
            }
        }
        if (client_.transaction && command) {
            command = admit_in_multi(service_, client_, **command, words);
        }
        if (has_lost_certificate(client_, stream_) ||
            (!command && refuses_http(service_, client_, words))) {
            co_return false;
        }
        take_pushes();
        begin_command();
        RespWriter out(replies_, client_.version);
        const std::size_t before = replies_.size();
        if (!command) {
            reject(words, command.error(), out);
        } else if (Turn turn{service_, client_, **command, words, out};
                   begin(turn) == Begun::kMustWait) {
            if (can_join_pipeline()) {
                add_to_pipeline(turn);
                continue;
            }
            co_await wait_for(turn);
        }
        end_command(command.value_or(nullptr), out, before);
        if (client_.closing) {
            co_return false;
        }
        if (replies_.size() >= kRepliesBytesMax && !co_await send()) {
            co_return false;
        }
    }
    if (!pipeline_.is_empty() && !co_await answer_pipeline()) {
        co_return false;
    }
    if (found == RespRequestDecoder::Found::kError) {
        answer_protocol_error();
        co_return false;
    }
    take_pushes();  // In one write with the replies, so a cache acts on both at once.
    co_return true;
}

void RespSession::reject(RespArguments words, const Error& why, RespWriter& out) {
    if (const Command* const command = command_table().row_for(words)) {
        ++service_.statistics().calls_of(*command).rejected;
        if (command->name == "select" && (words.size() != 2 || words[1] != "0")) {
            note_refused_select(client_);
        }
    }
    client_.fail_transaction(why.detail);
    out.error(why.detail);
}

RespSession::Begun RespSession::begin(Turn& turn) {
    const Command& command = turn.command;
    note_command(turn);
    if (command.is_act) {
        note_act(turn);
    }
    if (client_.transaction && (command.flags & flag::kNotQueued) == 0) {
        queue(turn);
        return Begun::kAnswered;
    }
    command_ = &command;
    stopwatch_.count(measured(command));
    if (client_.open && belongs_in_snapshot(command)) {
        return tells_loss(turn) ? Begun::kAnswered : Begun::kMustWait;
    }
    if (const auto* now = std::get_if<AnswerNow>(&command.how)) {
        (*now)(turn);
        return Begun::kAnswered;
    }
    if (tells_loss(turn)) {
        return Begun::kAnswered;
    }
    if (!is_planned(command)) {
        return Begun::kMustWait;
    }
    if (answers_get(turn)) {
        return Begun::kAnswered;
    }
    plan_.clear();
    if (const auto made = make_plan(turn, plan_); !made) {
        turn.out.error(made.error().detail);
        return Begun::kAnswered;
    }
    if (plan_.ops.size() > base::limits::kCommandElementsMax) {
        turn.out.error("ERR too many keys in one command");
        return Begun::kAnswered;
    }
    if (const auto elsewhere = moved(turn, plan_)) {
        turn.out.error(*elsewhere);
        return Begun::kAnswered;
    }
    if (const auto keyspace = use_keyspace(turn); !keyspace) {
        turn.out.error(error_text(keyspace.error(), plan_.writes()));
        return Begun::kAnswered;
    }
    if (!blocks(command)) {
        service_.tracking().note_reads(client_, plan_.ops);
    }
    return Begun::kMustWait;
}

bool RespSession::answers_get(Turn& turn) const {
    if (turn.command.name != "get") {
        return false;
    }
    const SlotId slot = model::slot_of(turn.words[1]);
    return !pipeline_.holds_back(slot) && answer_plain_get(turn, turn.words[1], slot);
}

Task<void> RespSession::wait_for(Turn& turn) {
    if (client_.open && belongs_in_snapshot(*command_)) {
        co_await answer_in_snapshot(turn);
    } else if (const auto* later = std::get_if<AnswerLater>(&command_->how)) {
        const std::size_t before = replies_.size();
        co_await (*later)(turn);
        if (turn.inner != nullptr && may_lose_reply(*turn.inner)) {
            limit_reply(replies_, before, *turn.inner);
        }
        stopwatch_.count(turn.inner == nullptr ? service::Measured::kNot : measured(*turn.inner));
    } else if (blocks(*command_)) {
        co_await block(turn);
    } else {
        // begin() has found the keyspace.
        co_await answer_plan(turn, plan_, *context_of(turn, plan_.ops));
    }
}

// Until a node knows its users, it applies the low limits of a client without a login to everyone.
// The request may then be valid, so the client is told to try again.
void RespSession::answer_protocol_error() {
    ++service_.counters().protocol_errors;
    RespWriter(replies_, client_.version)
        .error(is_greeted_ ? "ERR " + decoder_.error().detail
                           : "TRYAGAIN this node does not know its cluster yet");
}

// Returns false if the connection is broken.
Task<bool> RespSession::send() {
    if (replies_.empty() && !client_.mute.is_on()) {
        co_return true;
    }
    if (std::exchange(client_.has_told_reactors, false)) {
        co_await service_.await_reactors();
    }
    watch_.sent(client_, stopwatch_.sent(service_.world(), service_.counters()));
    client_.mute.drop(replies_);
    if (replies_.empty()) {
        co_return true;
    }
    begin_waiting();
    while (writing_) {
        co_await written_.wait();
    }
    if (!client_.wants_notices()) {
        pushing_.reset();
    }
    writing_ = true;
    sent_last_ = replies_.size();
    service_.statistics().traffic.count_write(replies_);
    const auto sent = co_await stream_.write(std::exchange(replies_, {}));
    client_.mute.keep(replies_);
    writing_ = false;
    written_.wake_all();
    end_waiting();
    co_return sent.has_value();
}

void RespSession::begin_command() {
    ++service_.counters().commands;
    if (client_.tracked && !client_.transaction) {
        client_.tracked->is_opted = std::exchange(client_.tracked->opts_next, false);
    }
}

// The command's reply begins at offset `before`. `command` is null if the command was refused.
void RespSession::end_command(const Command* command, RespWriter& out, std::size_t before) {
    service_.count_errors(out, command);
    if (replies_.size() >= kRepliesBytesMax && command != nullptr && !blocks(*command)) {
        limit_reply(replies_, before, *command);
    }
    client_.mute.end_command(replies_);
}

// Call this only between two commands, when all replies so far are in `replies_`, or sent.
void RespSession::take_pushes() {
    client_.mute.drop(replies_);
    if (!client_.pushes.empty()) {
        replies_ += std::exchange(client_.pushes, {});
        client_.mute.keep(replies_);
    }
}

// Counts the unsent pushes as in flight. Returns false if they exceed a limit. A push cannot be
// refused, since its client would not know what it has missed, so the connection must end then.
bool RespSession::hold_pushes() {
    const std::size_t unsent = client_.pushes.size() + pushes_in_write_;
    return unsent <= access::kSmallBytes ||
           client_.login.hold(std::max(client_.login.held(), bytes_held() + unsent));
}

void RespSession::become_idle() {
    idle_ = true;
    if (!client_.pushes.empty() || pushes_in_write_ > 0) {
        client_.on_push();
    }
}

Task<void> RespSession::send_pushes() {
    while (idle_ && !client_.pushes.empty()) {
        if (writing_) {
            co_await written_.wait();
            continue;
        }
        writing_ = true;
        sent_last_ = pushes_in_write_ = client_.pushes.size();
        service_.statistics().traffic.count_write(client_.pushes);
        const auto sent = co_await stream_.write(std::exchange(client_.pushes, {}));
        writing_ = false;
        pushes_in_write_ = 0;
        written_.wake_all();
        if (!sent) {
            cancel();
            co_return;
        }
        if (idle_) {  // Else run() gives the bytes back.
            static_cast<void>(client_.login.hold(bytes_held() + client_.pushes.size()));
        }
    }
}

// Each write of send() ends with a whole reply, so a push may stand between any two.
Task<void> RespSession::push_notices() {
    Departure::Listener listener(service_.departure(), client_);
    // ioredis gives up a move that begins before its handshake has ended with INFO.
    co_await service_.world().sleep_for(kHandshakeTakes);
    for (;;) {
        Bytes push = co_await listener.next();
        while (writing_) {
            co_await written_.wait();
        }
        writing_ = true;
        // run() notices a broken connection by itself.
        static_cast<void>(co_await stream_.write(std::move(push)));
        writing_ = false;
        written_.wake_all();
    }
}

// How a connection gathers its commands in a pipeline (pipeline.h), and answers them.

bool RespSession::can_join_pipeline() const {
    return is_planned(*command_) && !blocks(*command_) && !client_.open &&
           !client_.mute.skips_one() && Pipeline::takes(plan_);
}

// Adds the command to the pipeline. Returns false, without any effect, if it cannot join.
bool RespSession::join_pipeline(const Command& command, RespArguments words) {
    if (pipeline_.is_full()) {
        return false;
    }
    plan_.clear();
    RespWriter out(pipeline_.answered(), client_.version);
    const std::size_t before = out.bytes();
    Turn turn{service_, client_, command, words, out};
    const bool is_ordered = consistency::is_snapshot(level_of(client_));
    const bool is_answered = !is_ordered && answers_get(turn);
    if (!is_answered && (!is_planned(command) || blocks(command) || !make_plan(turn, plan_) ||
                         !Pipeline::takes(plan_) || moved(turn, plan_) ||
                         (is_ordered && !pipeline_.keeps_order_with(plan_.ops.front())) ||
                         (!awaited_.empty() && !may_precede_offer(command)))) {
        return false;
    }
    stopwatch_.count(measured(command));
    begin_command();
    service_.tracking().note_reads(client_, plan_.ops);
    note_command(turn);
    if (!is_answered) {
        add_to_pipeline(turn);
    } else if (out.bytes() >= kRepliesBytesMax) {
        limit_reply(pipeline_.answered(), before, command);
    }
    service_.count_errors(out, &command);
    return true;
}

// Whether the command may join a pipeline that has already added to a key on which clients are
// blocked. The blocked clients must be served before a later command can take the element. A
// command that only adds takes nothing, so a pipeline of pushes stays one request. Scripts are
// allowed too, or a single waiting worker would make all scripts of a job queue run one by one.
bool RespSession::may_precede_offer(const Command& command) const {
    const model::Op& op = plan_.ops.front();
    const bool may_replace = !std::holds_alternative<model::Call>(op.action) &&
                             std::ranges::find(awaited_, op.key) != awaited_.end();
    return command.group == "scripting" ||
           (model::needs_room(op.action) && !model::is_wide(op) && !may_replace);
}

void RespSession::add_to_pipeline(const Turn& turn) {
    note_level(turn, level_of(client_), plan_.writes());
    service_.waiters().note_awaited(client_.keyspace->id, plan_.ops, awaited_);
    pipeline_.add(plan_, turn.command, service_.statistics().calls_of(turn.command));
}

// Reads what else has already arrived, without waiting. A pipeline costs one disk sync however long
// it is, so a longer one is cheaper. Returns whether there was more. A broken connection is left
// for run() to notice.
Task<bool> RespSession::read_on() {
    may_have_more_ = false;
    World& world = service_.world();
    if (!client_.login.hold_if_free(pipeline_.bytes() + decoder_.pending() + kReadBytes)) {
        co_return false;
    }
    const auto received = co_await world::with_deadline(world.scheduler(), world.mono_now(),
                                                        stream_.read(kReadBytes));
    if (!received || received->empty()) {
        co_return false;
    }
    service_.statistics().traffic.count_read(*received, decoder_.pending());
    may_have_more_ = received->size() == kReadBytes;
    decoder_.feed(*received);
    co_return true;
}

// Returns false if the connection is broken, or is to be closed.
Task<bool> RespSession::answer_pipeline() {
    RespWriter out(replies_, client_.version);
    const Turn first{service_, client_, *command_, {}, out};
    const std::uint64_t rights_version = client_.rights_version;
    while (!pipeline_.is_empty()) {
        // Rights were checked when the commands arrived. A client that does not read its replies
        // could delay a round until long after they were revoked, so they must still be the same.
        auto context = client_.rights_version == rights_version
                           ? context_of(first, pipeline_.ops())
                           : fail(Errc::kRetry, "the user's rights have changed meanwhile");
        co_await pipeline_.run(service_, std::move(context), client_);
        if (!awaited_.empty() && !pipeline_.needs_round()) {
            co_await service_.waiters().offer(client_.keyspace->id, std::exchange(awaited_, {}));
        }
        std::size_t before = replies_.size();
        while (const auto said = pipeline_.say_next(out)) {
            limit_reply(replies_, before, said->command);
            replies_ += said->behind;
            if (MUTANT(resp_replies_out_of_order)) {
                std::ranges::rotate(replies_,
                                    replies_.begin() + static_cast<std::ptrdiff_t>(before));
            }
            if (replies_.size() >= kRepliesBytesMax && !co_await send()) {
                co_return false;
            }
            before = replies_.size();
        }
    }
    service_.count_errors(out);
    co_return !client_.closing;
}

}  // namespace distkv::resp
