#include "cli/resp_link.h"

#include "wire/resp.h"
#include "world/deadline.h"

namespace distkv::cli {

using wire::RespValue;

namespace {

constexpr Duration kLinkAnswersWithin = 10s;
constexpr Duration kLinkTakesWithin = 60s;  // A command may be many megabytes long.
constexpr std::size_t kLinkReadBytes = std::size_t{64} << 10;

bool is_error_of(const RespValue& reply, std::string_view code) {
    return reply.kind == RespValue::Kind::kError && reply.text.starts_with(code);
}

}  // namespace

Task<Result<RespLink>> RespLink::open(World& world, std::string address, Login& login,
                                      const Output& terminal) {
    const auto unreachable = [&](const Error& error) {
        return fail(Errc::kRetry, login.unreachable(address + ": " + error.detail));
    };
    // After asking for the password, this connects anew. A server soon closes a connection that has
    // not logged in, and a person may type for longer than that.
    for (;;) {
        auto stream =
            co_await world::with_deadline(world.scheduler(), world.mono_now() + kLinkAnswersWithin,
                                          world.streams().connect(login.endpoint(address)));
        if (!stream) {
            co_return unreachable(stream.error());
        }
        RespLink link(world, *std::move(stream));
        const Result<RespValue> hello = co_await link.greet(login);
        if (!hello) {
            co_return unreachable(hello.error());
        }
        if (is_error_of(*hello, "NOAUTH") && !login.password && login.ask_for_password(terminal)) {
            continue;
        }
        if (is_error_of(*hello, "NOAUTH") || is_error_of(*hello, "WRONGPASS")) {
            co_return fail(Errc::kInvalid, login.refused());
        }
        if (hello->kind == RespValue::Kind::kError) {
            co_return fail(Errc::kInvalid, address + ": " + hello->text);
        }
        const RespValue* const server = member_of(*hello, "server");
        const RespValue* const region = member_of(*hello, "availability_zone");
        link.is_distkv_ = server != nullptr && server->text == "distkv";
        link.region_ = region == nullptr ? "" : region->text;
        co_return link;
    }
}

// The password is sent with AUTH, not as a part of HELLO. A server that does not know HELLO would
// repeat its arguments, and so the password, in its error.
Task<Result<RespValue>> RespLink::greet(const Login& login) {
    if (login.password) {
        const RespValue reply = CO_TRY(co_await ask({"AUTH", login.user, *login.password}));
        if (reply.kind == RespValue::Kind::kError) {
            co_return reply;
        }
    }
    co_return co_await ask({"HELLO", "3"});
}

Task<Result<void>> RespLink::send(CommandWords words) {
    Bytes request;
    wire::append_resp_command(request, words);
    co_return co_await world::with_deadline(world_->scheduler(),
                                            world_->mono_now() + kLinkTakesWithin,
                                            stream_->write(std::move(request)));
}

// Does not fail, so that the caller can tell a broken connection from its own deadline.
Task<Result<void>> RespLink::receive(std::optional<Error>& broken) {
    const Result<Bytes> bytes = co_await stream_->read(kLinkReadBytes);
    if (!bytes || bytes->empty()) {
        broken = bytes ? Error{Errc::kUnknown, "the server closed the connection"} : bytes.error();
    } else {
        decoder_.feed(*bytes);
    }
    co_return Result<void>();
}

Task<Result<std::optional<RespValue>>> RespLink::next(Duration patience) {
    for (;;) {
        auto reply = decoder_.next();
        if (!reply) {
            co_return fail(Errc::kCorrupt,
                           "the reply is too large, or this is no port for Redis clients ({})",
                           reply.error().detail);
        }
        if (*reply) {
            co_return reply;
        }
        std::optional<Error> broken;
        if (!co_await world::with_deadline(world_->scheduler(), world_->mono_now() + patience,
                                           receive(broken))) {
            co_return std::nullopt;
        }
        if (broken) {
            co_return std::unexpected(*broken);
        }
    }
}

Task<Result<RespValue>> RespLink::ask(CommandWords words) {
    CO_TRY(co_await send(std::move(words)));
    std::optional<RespValue> reply = CO_TRY(co_await next(kLinkAnswersWithin));
    if (!reply) {
        co_return fail(Errc::kUnknown, "the server does not answer");
    }
    co_return *std::move(reply);
}

const RespValue* member_of(const RespValue& map, std::string_view name) {
    for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
        if (map.items[i].text == name) {
            return &map.items[i + 1];
        }
    }
    return nullptr;
}

}  // namespace distkv::cli
