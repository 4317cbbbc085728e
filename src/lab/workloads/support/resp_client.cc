#include "workloads/support/resp_client.h"

#include "wire/resp.h"
#include "world/deadline.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::size_t kReadBytes = 4096;

}  // namespace

Task<Result<void>> RespClient::connect(std::string endpoint, Duration timeout) {
    stream_.reset();
    replies_ = {};
    stream_ = CO_TRY(co_await world::with_deadline(world_.scheduler(), world_.mono_now() + timeout,
                                                   world_.streams().connect(std::move(endpoint))));
    co_return Result<void>();
}

Task<Result<void>> RespClient::send(Bytes requests) {
    if (!stream_) {
        co_return fail(Errc::kUnknown, "the connection is lost");
    }
    co_return co_await stream_->write(std::move(requests));
}

Task<Result<RespValue>> RespClient::receive() {
    for (;;) {
        if (auto reply = CO_TRY(replies_.next())) {
            co_return *std::move(reply);
        }
        const Bytes bytes = CO_TRY(co_await stream_->read(kReadBytes));
        if (bytes.empty()) {
            co_return fail(Errc::kUnknown, "the server closed the connection");
        }
        replies_.feed(bytes);
    }
}

Task<Result<RespValue>> RespClient::receive_reply() {
    for (;;) {
        RespValue value = CO_TRY(co_await receive());
        if (value.kind != RespValue::Kind::kPush ||
            (!value.items.empty() && value.items[0].text.ends_with("subscribe"))) {
            co_return value;
        }
        on_push(value);
    }
}

Task<Result<void>> RespClient::receive_push() {
    if (const Result<RespValue> push = co_await receive()) {
        on_push(*push);
    } else {
        stream_.reset();
    }
    co_return Result<void>();
}

Task<void> RespClient::listen(Duration longest) {
    if (stream_) {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + longest, receive_push()));
    }
}

Task<Result<RespValue>> RespClient::ask(std::vector<std::string> words, Duration timeout) {
    co_return std::move((co_await ask_all({std::move(words)}, timeout)).front());
}

Task<std::vector<Result<RespValue>>> RespClient::ask_all(
    std::vector<std::vector<std::string>> requests, Duration timeout) {
    const MonoTime deadline = world_.mono_now() + timeout;
    Bytes bytes;
    for (const std::vector<std::string>& words : requests) {
        wire::append_resp_command(bytes, words);
    }
    std::vector<Result<RespValue>> outcomes;
    const auto sent =
        co_await world::with_deadline(world_.scheduler(), deadline, send(std::move(bytes)));
    Error broken{Errc::kUnknown, sent ? "" : sent.error().detail};
    while (outcomes.size() < requests.size()) {
        Result<RespValue> reply = std::unexpected(broken);
        if (broken.detail.empty()) {
            reply = co_await world::with_deadline(world_.scheduler(), deadline, receive_reply());
        }
        if (!reply) {
            broken.detail = reply.error().detail;
            stream_.reset();
            outcomes.emplace_back(std::unexpected(broken));
        } else if (reply->kind == RespValue::Kind::kError) {
            const bool unknown = reply->text.starts_with("UNKNOWN");
            outcomes.emplace_back(fail(unknown ? Errc::kUnknown : Errc::kRetry, reply->text));
        } else {
            outcomes.push_back(std::move(reply));
        }
    }
    co_return outcomes;
}

}  // namespace distkv::workloads
