#include "sim/streams.h"

#include "world/dealer.h"
#include "world/signal.h"
#include "world/stream.h"

namespace distkv::sim {

using world::Exclusive;

class SimStream final : public world::Stream {
public:
    SimStream(SimStreams& streams, Exchange::End end)
        : exchange_(streams.exchange_),
          end_(end),
          peer_(exchange_.peer(end)),
          changed_(streams.world_.scheduler()) {
        exchange_.hold(end, [this, &streams] {
            changed_.wake_all();
            streams.run_();  // May destroy this stream.
        });
    }
    ~SimStream() override {
        CHECK(!reading_.in_use() && !writing_.in_use(),
              "a stream ends in the middle of an operation");
        exchange_.close(end_);
    }

    Task<Result<void>> connected() {
        const Exclusive::Use use(writing_);
        while (!CO_TRY(exchange_.is_open(end_))) {
            co_await changed_.wait();
        }
        co_return Result<void>();
    }

    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        CHECK(bytes_max > 0);
        const Exclusive::Use use(reading_);
        for (;;) {
            if (auto bytes = CO_TRY(exchange_.read(end_, bytes_max))) {
                co_return *std::move(bytes);
            }
            co_await changed_.wait();
        }
    }

    Task<Result<void>> write(Bytes bytes) override {
        CHECK(!finished_, "a write after the end");
        const Exclusive::Use use(writing_);
        ByteView left = bytes;
        while (!left.empty()) {
            const std::size_t taken = CO_TRY(exchange_.write(end_, left));
            left.remove_prefix(taken);
            if (taken == 0) {
                co_await changed_.wait();
            }
        }
        co_return Result<void>();
    }

    Task<Result<void>> finish() override {
        CHECK(!std::exchange(finished_, true), "finished twice");
        const Exclusive::Use use(writing_);
        co_return exchange_.finish(end_);
    }

    [[nodiscard]] std::string peer() const override { return peer_; }

private:
    Exchange& exchange_;
    Exchange::End end_;
    std::string peer_;
    world::Signal changed_;
    Exclusive reading_;
    Exclusive writing_;
    bool finished_ = false;
};

class SimListener final : public world::Listener {
public:
    SimListener(SimStreams& streams, Port at)
        : streams_(streams), at_(at), changed_(streams.world_.scheduler()) {}
    ~SimListener() override {
        CHECK(!accepting_.in_use(), "a listener ends in the middle of an accept");
        if (listening_) {
            streams_.exchange_.stop_listening(at_);
        }
    }

    Result<void> listen() {
        if (streams_.world_.is_first_reactor()) {
            at_ = TRY(streams_.exchange_.listen(at_, [this, &streams = streams_] {
                changed_.wake_all();
                streams.run_();
            }));
            listening_ = true;
        }
        dealer_.emplace(streams_.world_, at_.number, [this] { changed_.wake_all(); });
        return {};
    }

    Task<Result<std::unique_ptr<world::Stream>>> accept() override {
        const Exclusive::Use use(accepting_);
        for (;;) {
            const auto accepted = listening_ ? streams_.exchange_.accept(at_) : std::nullopt;
            if (accepted) {
                dealer_->deal(*accepted);
            }
            if (const auto end = dealer_->take()) {
                co_return std::make_unique<SimStream>(streams_, *end);
            }
            if (!accepted) {
                co_await changed_.wait();
            }
        }
    }
    [[nodiscard]] std::uint16_t port() const override { return at_.number; }

private:
    SimStreams& streams_;
    Port at_;
    world::Signal changed_;
    Exclusive accepting_;
    bool listening_ = false;
    std::optional<world::Dealer<Exchange::End>> dealer_;
};

Task<Result<std::unique_ptr<world::Listener>>> SimStreams::listen(std::string endpoint) {
    const Port at = CO_TRY(parse_port(endpoint));
    if (at.node != world_.node()) {
        co_return fail(Errc::kInvalid, endpoint + " is another machine");
    }
    auto listener = std::make_unique<SimListener>(*this, at);
    CO_TRY(listener->listen());
    co_return listener;
}

Task<Result<std::unique_ptr<world::Stream>>> SimStreams::connect(std::string endpoint) {
    const Port to = CO_TRY(parse_port(endpoint));
    const Exchange::End end = CO_TRY(exchange_.connect(world_.node(), to));
    auto stream = std::make_unique<SimStream>(*this, end);
    CO_TRY(co_await stream->connected());
    co_return stream;
}

}  // namespace distkv::sim
