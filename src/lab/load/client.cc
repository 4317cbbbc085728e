#include "load/client.h"

namespace distkv::load {

namespace {

// Two servers that answer MOVED with each other must not keep a request for ever.
constexpr int kRedirectsMax = 5;

}  // namespace

Client::Client(Stage& stage, Options options)
    : stage_(stage), options_(options), pending_(options.depth), freed_(stage.world.scheduler()) {
    for (std::size_t i = options.depth; i-- > 0;) {
        free_.push_back(static_cast<Ticket>(i));
    }
}

void Client::connect() {
    link_to(options_.number % stage_.routes.endpoints());
}

void Client::begin(std::optional<Pace> pace) {
    begun_ = true;
    pace_ = pace;
    if (pace) {
        stage_.scope.spawn("load_pace", keep_pace());
    } else {
        go_on(stage_.world.mono_now());
    }
}

Task<void> Client::keep_pace() {
    while (!stage_.exhausted && pace_->due() < stage_.end) {
        co_await stage_.world.sleep_until(pace_->due());
        go_on(stage_.world.mono_now());
        while (free_.empty()) {
            co_await freed_.wait();
        }
    }
}

Link& Client::link_to(std::size_t endpoint) {
    if (links_.size() <= endpoint) {
        links_.resize(endpoint + 1);
    }
    std::unique_ptr<Link>& link = links_[endpoint];
    if (!link) {
        link = std::make_unique<Link>(stage_, *this, endpoint);
        stage_.scope.spawn("load_link", link->run());
    }
    return *link;
}

// In an open loop an operation is due at its time. In a closed loop one is always due.
bool Client::is_due(MonoTime now) const {
    const MonoTime due = pace_ ? pace_->due() : now;
    return begun_ && !stage_.exhausted && due <= now && due < stage_.end;
}

bool Client::finished() const {
    return free_.size() == pending_.size() && !is_due(stage_.end);
}

void Client::go_on(MonoTime now) {
    const bool waits = options_.in_batches && !pace_ && free_.size() < pending_.size();
    while (!waits && !free_.empty() && is_due(now)) {
        const auto operation = stage_.workload.next();
        if (!operation) {
            stage_.exhausted = true;
            break;
        }
        const Ticket ticket = free_.back();
        free_.pop_back();
        const bool has_a_moment = pace_ && !MUTANT(load_counts_from_the_sending);
        pending_[ticket] = {
            .operation = *operation, .due = has_a_moment ? pace_->due() : now, .taken = true};
        if (pace_) {
            pace_->next();
        }
        ask(ticket);
    }
    if (finished()) {
        stage_.changed.wake_all();
    }
}

void Client::ask(Ticket ticket) {
    Pending& pending = pending_[ticket];
    const KeyName key(pending.operation.key);
    Link& link = link_to(stage_.routes.find(key.view(), options_.number));
    if (!link.is_connected()) {
        pending.link = nullptr;
        return;
    }
    pending.link = &link;
    const Action action = pending.operation.action;
    const bool reads =
        action == Action::kRead || (action == Action::kReadModifyWrite && !pending.has_read);
    link.ask({.verb = reads ? Request::Verb::kGet : Request::Verb::kSet,
              .key = key.view(),
              .value = reads ? ByteView() : stage_.values.next(pending.operation.value_bytes)},
             ticket);
}

void Client::ask_again() {
    for (Ticket ticket = 0; ticket < pending_.size(); ++ticket) {
        if (pending_[ticket].taken && pending_[ticket].link == nullptr) {
            ask(ticket);
        }
    }
}

void Client::answered(const Answer& answer, MonoTime now) {
    Pending& pending = pending_[answer.ticket];
    CHECK(pending.taken);
    const Action action = pending.operation.action;
    if (answer.kind == Answer::Kind::kError) {
        if (pending.redirects < kRedirectsMax &&
            stage_.routes.learn_moved(answer.error, pending.link->endpoint())) {
            ++pending.redirects;
            ask(answer.ticket);
            return;
        }
        stage_.tally.error(answer.error);
        finish(answer.ticket);
        stage_.changed.wake_all();
        return;
    }
    if (answer.kind == Answer::Kind::kNothing) {
        stage_.tally.found_nothing();
    }
    if (action == Action::kReadModifyWrite && !std::exchange(pending.has_read, true)) {
        ask(answer.ticket);
        return;
    }
    stage_.tally.done(action, now - pending.due);
    finish(answer.ticket);
}

void Client::lost(const Link& link) {
    const MonoTime now = stage_.world.mono_now();
    for (Ticket ticket = 0; ticket < pending_.size(); ++ticket) {
        const Pending& pending = pending_[ticket];
        if (pending.taken && pending.link == &link) {
            stage_.tally.unknown(pending.operation.action, now - pending.due);
            finish(ticket);
        }
    }
    stage_.changed.wake_all();
    go_on(now);
}

void Client::finish(Ticket ticket) {
    const Operation& operation = pending_[ticket].operation;
    if (operation.action == Action::kInsert) {
        stage_.workload.inserted(operation.key);
    }
    pending_[ticket].taken = false;
    free_.push_back(ticket);
    if (freed_.has_waiters()) {
        freed_.wake_one();
    }
}

void Client::give_up(MonoTime now) {
    for (Ticket ticket = 0; ticket < pending_.size(); ++ticket) {
        const Pending& pending = pending_[ticket];
        if (pending.taken) {
            const Action action = pending.operation.action;
            pending.link != nullptr ? stage_.tally.unknown(action, now - pending.due)
                                    : stage_.tally.unsent(action, now - pending.due);
            finish(ticket);
        }
    }
    while (pace_ && is_due(now)) {
        if (const auto operation = stage_.workload.next()) {
            stage_.tally.unsent(operation->action, now - pace_->due());
        }
        pace_->next();
    }
}

}  // namespace distkv::load
