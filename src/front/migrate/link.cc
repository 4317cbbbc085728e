#include "migrate/link.h"

#include "wire/resp.h"
#include "world/deadline.h"

namespace distkv::migrate {

namespace {

constexpr Duration kConnectsWithin = 10s;
constexpr Duration kSilenceMax = 60s;  // Redis gives a replica a sign of life every 10 s.
constexpr std::size_t kReceivedBytesMax = std::size_t{1} << 20;
constexpr std::size_t kWholeReplyBytesMax = std::size_t{32} << 20;

// A redirect counts as "not now" too, because the import finds out what has become of the cluster
// when it connects again.
bool says_not_now(ByteView error) {
    constexpr ByteView kCodes[] = {"LOADING",  "NOMASTERLINK", "MASTERDOWN", "BUSY ",
                                   "TRYAGAIN", "CLUSTERDOWN",  "MOVED ",     "ASK "};
    return std::ranges::any_of(kCodes, [error](ByteView code) { return error.starts_with(code); });
}

}  // namespace

Task<Result<Link>> Link::open(World& world, Server server) {
    auto stream =
        co_await world::with_deadline(world.scheduler(), world.mono_now() + kConnectsWithin,
                                      world.streams().connect(server.endpoint));
    if (!stream) {
        co_return fail(Errc::kRetry, server.endpoint + ": " + stream.error().detail);
    }
    Link link(world, server.endpoint, *std::move(stream));
    link.heard_ = world.mono_now();
    if (server.password) {
        Words words{"AUTH", server.user, *server.password};
        if (server.user == "default") {
            words.erase(words.begin() + 1);  // Redis 5 has no users.
        }
        // The server's error is not passed on, because it may repeat the password.
        if (const Result<Words> said = co_await link.ask(std::move(words)); !said) {
            co_return may_pass(said.error())
                ? std::unexpected(said.error())
                : fail(Errc::kInvalid, "{} refuses the user '{}' or its password", server.endpoint,
                       server.user);
        }
    }
    co_return link;
}

Task<Result<void>> Link::send(std::vector<Words> commands) {
    Bytes requests;
    for (const Words& words : commands) {
        wire::append_resp_command(requests, words);
    }
    const Result<void> sent = co_await world::with_deadline(
        world_->scheduler(), world_->mono_now() + kSilenceMax, stream_->write(std::move(requests)));
    co_return sent ? sent : fail(Errc::kUnknown, name_ + ": " + sent.error().detail);
}

Task<Result<Words>> Link::reply() {
    Words all;
    std::uint64_t room = kWholeReplyBytesMax;
    for (std::uint64_t missing = 1; missing > 0; --missing) {
        const Bytes head = CO_TRY(co_await line());
        const auto size = base::to_number<std::uint32_t>(ByteView(head).substr(1));
        const std::uint64_t bytes =
            sizeof(Bytes) + head.size() + (head[0] == '$' ? size.value_or(0) : 0);
        if (bytes > room || !ByteView("*$+:").contains(head[0])) {
            co_return fail(Errc::kCorrupt, name_ + " answers too much, or is no Redis");
        }
        room -= bytes;
        if (head[0] == '*') {
            missing += size.value_or(0);
        } else if (head[0] == '$' && size) {
            all.push_back(CO_TRY(co_await exactly(*size + 2)).substr(0, *size));
        } else {
            all.push_back(head[0] == '$' ? "" : head.substr(1));
        }
    }
    co_return all;
}

Task<Result<Words>> Link::ask(Words command) {
    CO_TRY(co_await send(std::vector(1, command)));
    co_return co_await reply();
}

Task<Result<Bytes>> Link::line() {
    for (;;) {
        const std::size_t end = buffer_.view().find('\n');
        if (end == ByteView::npos) {
            if (buffer_.size() > base::limits::kRespReplyLineBytesMax) {
                co_return fail(Errc::kCorrupt, name_ + " is no Redis");
            }
            CO_TRY(co_await await_more());
            continue;
        }
        Bytes text = take(end + 1);
        text.resize(text.ends_with("\r\n") ? end - 1 : end);
        if (text.starts_with('-')) {
            co_return fail(says_not_now(text.substr(1)) ? Errc::kRetry : Errc::kInvalid,
                           name_ + " says: " + text.substr(1));
        }
        if (!text.empty()) {
            co_return text;
        }
    }
}

Task<Result<Bytes>> Link::exactly(std::size_t bytes) {
    while (buffer_.size() < bytes) {
        CO_TRY(co_await await_more());
    }
    co_return take(bytes);
}

Task<Result<Bytes>> Link::some(std::size_t bytes_max) {
    if (buffer_.size() == 0) {
        CO_TRY(co_await await_more());
    }
    co_return take(bytes_max);
}

Task<Result<Bytes>> Link::poll(Duration patience) {
    const MonoTime due = world_->mono_now() + patience;
    for (bool waits = true; waits && !broken_ && buffer_.size() < kReceivedBytesMax;) {
        const auto received = co_await world::with_deadline(world_->scheduler(), due, receive());
        waits = received && world_->mono_now() < due;
    }
    if (buffer_.size() == 0 && broken_) {
        co_return std::unexpected(*broken_);
    }
    if (buffer_.size() == 0 && world_->mono_now() > heard_ + kSilenceMax) {
        co_return fail(Errc::kUnknown, name_ + " has been silent for a minute");
    }
    co_return take(kReceivedBytesMax);
}

void Link::put_back(ByteView bytes) {
    const Bytes later = take(buffer_.size());
    buffer_.feed(bytes);
    buffer_.feed(later);
}

// Does not fail, so that the caller can tell a broken connection from its own deadline.
Task<Result<void>> Link::receive() {
    const Result<Bytes> bytes = co_await stream_->read(kReceivedBytesMax);
    if (!bytes || bytes->empty()) {
        broken_ = {Errc::kUnknown,
                   name_ + (bytes ? " has closed the connection" : ": " + bytes.error().detail)};
    } else {
        buffer_.feed(*bytes);
        heard_ = world_->mono_now();
    }
    co_return Result<void>();
}

Task<Result<void>> Link::await_more() {
    if (!co_await world::with_deadline(world_->scheduler(), world_->mono_now() + kSilenceMax,
                                       receive())) {
        co_return fail(Errc::kUnknown, name_ + " has been silent for a minute");
    }
    co_return broken_ ? std::unexpected(*broken_) : Result<void>();
}

Bytes Link::take(std::size_t bytes_max) {
    Bytes taken(buffer_.view().substr(0, bytes_max));
    buffer_.take(taken.size());
    return taken;
}

}  // namespace distkv::migrate
