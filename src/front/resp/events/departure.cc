#include "resp/events/departure.h"

#include "resp/connection.h"
#include "wire/resp/resp_writer.h"

namespace distkv::resp {

void Departure::announce(std::vector<std::string> successors, std::chrono::seconds within) {
    successors_ = std::move(successors);
    within_ = within;
    ++number_;
    announced_.wake_all();
}

Task<Result<void>> Departure::all_moved() {
    while (listeners_ > 0 && !successors_.empty()) {
        co_await left_.wait();
    }
    co_return Result<void>();
}

Departure::Listener::Listener(Departure& departure, const Connection& client)
    : departure_(departure), client_(client) {
    ++departure_.listeners_;
}

Departure::Listener::~Listener() {
    --departure_.listeners_;
    departure_.left_.wake_all();
}

Task<Bytes> Departure::Listener::next() {
    const std::vector<std::string>& successors = departure_.successors_;
    while (told_ == departure_.number_ || successors.empty()) {
        co_await departure_.announced_.wait();
    }
    told_ = departure_.number_;
    Bytes push;
    wire::RespWriter out(push, wire::RespVersion::k3);
    out.push(4);
    out.simple("MOVING");
    out.integer(told_);
    out.integer(departure_.within_.count());
    if (client_.notices == Notices::kWithoutEndpoint) {
        out.null();
    } else {
        out.bulk(successors[client_.id % successors.size()]);
    }
    co_return push;
}

}  // namespace distkv::resp
