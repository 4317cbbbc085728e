#include "load/link.h"

#include "load/client.h"
#include "world/deadline.h"

namespace distkv::load {

namespace {

constexpr Duration kConnectTimeout = 5s;
constexpr Duration kPauseMin = 10ms;
constexpr Duration kPauseMax = 1s;
constexpr std::size_t kReadBytesMax = std::size_t{64} << 10;

}  // namespace

Task<void> Link::run() {
    World& world = stage_.world;
    Duration pause = kPauseMin;
    for (bool first = true;; first = false) {
        auto stream = co_await world::with_deadline(
            world.scheduler(), world.mono_now() + kConnectTimeout,
            world.streams().connect(stage_.routes.endpoint(endpoint_)));
        stage_.tried += first ? 1 : 0;
        if (stream) {
            ++stage_.connected;
            if (co_await converse(**stream)) {
                pause = kPauseMin;
            }
            --stage_.connected;
        } else {
            stage_.trouble = stage_.routes.endpoint(endpoint_) + ": " + stream.error().detail;
            stage_.changed.wake_all();
        }
        co_await world.sleep_for(pause);
        pause = std::min(2 * pause, kPauseMax);
        client_.ask_again();  // Another server may lead those keys now.
    }
}

// Runs until the connection breaks. Returns whether the server sent anything: one that only accepts
// and hangs up is not ready yet.
Task<bool> Link::converse(world::Stream& stream) {
    bool heard_something = false;
    conversation_ = stage_.make_conversation();
    out_.clear();
    conversation_->begin(out_);
    world::Scope scope(stage_.world.scheduler());
    scope.spawn("load_write", write(stream));
    stage_.changed.wake_all();
    client_.ask_again();
    for (;;) {
        const auto bytes = co_await stream.read(kReadBytesMax);
        if (!bytes || bytes->empty()) {
            stage_.trouble = stream.peer() + ": " +
                             (bytes ? "the server closed the connection" : bytes.error().detail);
            break;
        }
        if (const auto heard = hear(*bytes); !heard) {
            stage_.trouble = stream.peer() + ": " + heard.error().detail;
            break;
        }
        heard_something = true;
    }
    conversation_.reset();
    client_.lost(*this);
    co_return heard_something;
}

Result<void> Link::hear(ByteView in) {
    const MonoTime now = stage_.world.mono_now();
    while (const auto answer = TRY(conversation_->hear(in, out_))) {
        client_.answered(*answer, now);
    }
    client_.go_on(now);
    if (!out_.empty()) {
        written_.wake_one();  // The protocol has replies of its own.
    }
    return {};
}

void Link::ask(const Request& request, Ticket ticket) {
    if (out_.empty()) {
        out_.reserve(batch_bytes_);
        written_.wake_one();
    }
    conversation_->ask(request, ticket, out_);
}

// Writing has a task of its own, so that we keep reading while a write blocks. Otherwise a server
// that waits until its answers are read would wait for ever.
Task<void> Link::write(world::Stream& stream) {
    for (;;) {
        while (out_.empty()) {
            co_await written_.wait();
        }
        batch_bytes_ = out_.size();
        if (!co_await stream.write(std::exchange(out_, {}))) {
            co_return;  // The reader gets the error too.
        }
    }
}

}  // namespace distkv::load
