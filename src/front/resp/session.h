// One client's connection, from its first byte to its last: reads what has come, answers every
// request in it, in order, sends the answers together, reads on.
//
// A GET from memory, and a command that needs no keys, costs no coroutine. Other consecutive
// commands on single keys are executed together (pipeline.h). Any other command runs only after all
// earlier ones are answered.
//
// A user above its maxrequests is slowed down, not refused: an error for one command of a pipeline
// would let later ones run without it, and libraries do not retry it.
//
// The buffers in both directions are bounded: nothing is read while replies wait to be sent, and
// replies are sent once they reach kRepliesBytesMax.
#pragma once

#include "resp/command.h"
#include "resp/pipeline.h"
#include "service/server.h"
#include "wire/resp/resp_request.h"
#include "world/scope.h"
#include "world/stream.h"

namespace distkv::resp {

class RespSession final : public service::Session {
public:
    // Beyond this, replies are sent before the next request is executed.
    static constexpr std::size_t kRepliesBytesMax = std::size_t{64} << 10;
    static constexpr std::size_t kReadBytes = std::size_t{16} << 10;
    static constexpr std::size_t kEarlyBytesMax = std::size_t{1} << 20;

    // The arguments must outlive the session.
    RespSession(RespService& service, world::Stream& stream, bool chooses_nodes = false);
    ~RespSession() override;

    [[nodiscard]] Connection& client() { return client_; }
    [[nodiscard]] const CommandWatch& watch() const { return watch_; }

    // Whether it waits for a key, or for the end of a CLIENT PAUSE.
    [[nodiscard]] bool is_blocked() const {
        return sits_out_pause_ || service_.waiters().find(client_.id) != nullptr;
    }
    [[nodiscard]] bool awaits_timeout() const {
        return has_timeout_ && service_.waiters().find(client_.id) != nullptr;
    }
    [[nodiscard]] std::size_t buffered_bytes() const {
        return bytes_held() + early_.size() + replies_.size() + client_.pushes.size() +
               (writing_ ? sent_last_ : 0);
    }

    Task<void> run() override;
    [[nodiscard]] bool is_idle() const override { return idle_; }
    void leave() override { leaving_ = true; }

private:
    enum class Begun : std::uint8_t { kAnswered, kMustWait };
    Begun begin(Turn& turn);
    bool answers_get(Turn& turn) const;
    void reject(wire::RespArguments words, const Error& why, wire::RespWriter& out);
    Task<void> wait_for(Turn& turn);
    Task<bool> answer_all();
    void answer_protocol_error();
    void greet();
    bool take_in(ByteView received, const Result<void>& room);
    void limit_reply(Bytes& replies, std::size_t from, const Command& command);
    void note_command(const Turn& turn);
    void note_act(const Turn& turn);
    Task<bool> send();
    Task<void> push_notices();
    void begin_command();
    void end_command(const Command* command, wire::RespWriter& out, std::size_t before);
    void take_pushes();
    bool hold_pushes();
    void become_idle();
    Task<void> send_pushes();

    wire::RespRequestDecoder::Found find_request(wire::RespArguments& words) {
        if (!early_.empty()) {
            decoder_.feed(std::exchange(early_, {}));
        }
        return decoder_.find(words);
    }
    [[nodiscard]] std::size_t bytes_held() const {
        return client_.queued_bytes() + decoder_.pending();
    }
    [[nodiscard]] bool is_paused(const Command& command, wire::RespArguments words) {
        return service_.pause().may_hold() && is_held_by_pause(command, words);
    }

    // Gathering commands in a pipeline.
    [[nodiscard]] bool can_join_pipeline() const;
    bool join_pipeline(const Command& command, wire::RespArguments words);
    [[nodiscard]] bool may_precede_offer(const Command& command) const;
    void add_to_pipeline(const Turn& turn);
    Task<bool> read_on();
    Task<bool> answer_pipeline();

    // blocking.cc
    bool is_held_by_pause(const Command& command, wire::RespArguments words);
    Task<bool> sit_out_pause(const Command& command, wire::RespArguments words);
    bool must_slow_down();
    Task<bool> slow_down();
    Task<void> block(Turn& turn);
    Task<Result<model::Done>> attempt(Turn& turn, Waiters::Waiter& waiter);
    Task<bool> await_keys(Waiters::Waiter& waiter, MonoTime due);
    Task<void> watch_client(std::function<void()> on_gone);

    RespService& service_;
    world::Stream& stream_;
    Connection client_;
    wire::RespRequestDecoder decoder_;
    Bytes early_;  // Received while a command waits, whose words are in the decoder.
    Bytes replies_;
    std::size_t sent_last_ = 0;  // Replies reserve this many bytes, the size of the last write.
    Plan plan_;
    Pipeline pipeline_;
    std::vector<Bytes> awaited_;  // Keys that the pipeline will offer to waiters.
    service::Stopwatch stopwatch_;
    CommandWatch watch_{service_.world(), service_.statistics()};
    const Command* command_ = nullptr;  // The command that is being waited for.
    bool may_have_more_ = false;        // The last read has filled its buffer.
    bool is_greeted_ = false;
    bool has_rate_ = false;  // Its user has maxrequests.
    // How long the next command must wait for its user's rate; nullopt if that exceeds the timeout.
    std::optional<Duration> delay_;
    bool idle_ = false;
    bool leaving_ = false;
    bool sits_out_pause_ = false;
    bool has_timeout_ = false;  // Whether the last blocking command had a timeout.

    // A stream allows one write at a time, so replies and pushes take turns.
    bool writing_ = false;
    std::size_t pushes_in_write_ = 0;  // Bytes.
    world::Signal written_;
    world::Scope sending_pushes_;
    // Set while the client wants notices. Declared last, so its task ends before the members.
    std::optional<world::Scope> pushing_;
};

}  // namespace distkv::resp
