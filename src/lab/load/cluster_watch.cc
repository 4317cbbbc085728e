#include "load/cluster_watch.h"

#include "world/deadline.h"

namespace distkv::load {

namespace {

constexpr Duration kSlotsTimeout = 2s;
constexpr Duration kLearnEvery = 1s;
constexpr std::size_t kSlotsBytesMax = std::size_t{64} << 10;

Task<Result<wire::RespValue>> ask_for_slots(World& world, std::string endpoint, Bytes login) {
    const auto stream = CO_TRY(co_await world.streams().connect(std::move(endpoint)));
    CO_TRY(co_await stream->write(login + "*2\r\n$7\r\nCLUSTER\r\n$5\r\nSLOTS\r\n"));
    wire::RespReplyDecoder decoder;
    for (bool is_logged_in = login.empty();;) {
        const Bytes bytes = CO_TRY(co_await stream->read(kSlotsBytesMax));
        if (bytes.empty()) {
            co_return fail(Errc::kUnknown, "the server closed the connection");
        }
        decoder.feed(bytes);
        while (auto reply = CO_TRY(decoder.next())) {
            if (std::exchange(is_logged_in, true)) {
                co_return *std::move(reply);
            }
        }
    }
}

}  // namespace

Task<Result<void>> learn_slots(World& world, Routes& routes, Bytes login) {
    std::string trouble;
    for (std::size_t i = 0; i < routes.endpoints(); ++i) {
        const std::string endpoint = routes.endpoint(i);
        const auto slots =
            co_await world::with_deadline(world.scheduler(), world.mono_now() + kSlotsTimeout,
                                          ask_for_slots(world, endpoint, login));
        if (slots && routes.learn(*slots, i)) {
            co_return Result<void>();
        }
        trouble = endpoint + ": " +
                  (slots ? "CLUSTER SLOTS returned " + to_string(*slots) : slots.error().detail);
    }
    co_return fail(Errc::kRetry, trouble);
}

Task<void> keep_learning_slots(World& world, Routes& routes, Bytes login) {
    for (;;) {
        co_await world.sleep_for(kLearnEvery);
        // On failure the old routes stay.
        static_cast<void>(co_await learn_slots(world, routes, login));
    }
}

}  // namespace distkv::load
