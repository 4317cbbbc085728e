#include "commands/redis_model_test.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>

namespace distkv::commands {

namespace {

using namespace model;
using Kind = Lifetime::Kind;

constexpr std::string_view kWrong =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
constexpr std::string_view kNothingDone = " (nothing done)";

std::string number(std::int64_t value) {
    return ":" + std::to_string(value);
}
std::string bulk(const std::optional<std::string>& text) {
    return text ? "'" + *text + "'" : "nil";
}

// Accepts only the canonical text of an integer, by printing it back.
std::optional<std::int64_t> integer_of(const std::string& text) {
    errno = 0;
    const long long value = std::strtoll(text.c_str(), nullptr, 10);
    return errno == 0 && std::to_string(value) == text ? std::optional<std::int64_t>(value)
                                                       : std::nullopt;
}

std::optional<long double> real_of(const std::string& text) {
    char* end = nullptr;
    const long double value = std::strtold(text.c_str(), &end);
    const bool all = !text.empty() && end == text.c_str() + text.size();
    return all && text.front() != ' ' && !std::isnan(value) ? std::optional(value) : std::nullopt;
}

std::string printed(long double value) {
    std::vector<char> buffer(6000);
    const int size = std::snprintf(buffer.data(), buffer.size(), "%.17Lf", value);
    std::string text(buffer.data(), static_cast<std::size_t>(size));
    while (text.back() == '0') {
        text.pop_back();
    }
    if (text.back() == '.') {
        text.pop_back();
    }
    return text == "-0" ? "0" : text;
}

}  // namespace

std::optional<Plain> RedisKey::seen(std::int64_t now_ms) const {
    return key_ && key_->expires_ms && *key_->expires_ms <= now_ms ? std::nullopt : key_;
}

// Runs one command on a key that has not expired.
class RedisKey::Run {
public:
    Run(std::optional<Plain>& key, std::int64_t now_ms) : key_(key), now_(now_ms) {}

    std::string operator()(const Get&) { return wrong() ? error() : bulk(text()); }
    std::string operator()(const GetLength&) {
        return wrong() ? error() : number(static_cast<std::int64_t>(text().value_or("").size()));
    }
    std::string operator()(const GetRange& a) {
        const std::string all = text().value_or("");
        const auto size = static_cast<std::int64_t>(all.size());
        if (wrong()) {
            return error();
        }
        if (a.from < 0 && a.to < 0 && a.from > a.to) {
            return "''";
        }
        std::int64_t from = a.from < 0 ? a.from + size : a.from;
        std::int64_t to = a.to < 0 ? a.to + size : a.to;
        from = from < 0 ? 0 : from;
        to = to < 0 ? 0 : to;
        std::string part;
        for (std::int64_t at = from; at <= to && at < size; ++at) {
            part += all[static_cast<std::size_t>(at)];
        }
        return bulk(part);
    }
    std::string operator()(const Look&) {
        std::string answer = "type " + std::to_string(!key_ ? 0 : key_->collection ? 10 : 1);
        return key_ && key_->expires_ms ? answer + " until " + std::to_string(*key_->expires_ms)
                                        : answer;
    }
    std::string operator()(const Set& a) {
        const bool compares = a.when == Set::When::kEquals;
        if ((a.wants_old || compares) && wrong()) {
            return error();
        }
        std::string answer = a.wants_old ? bulk(text()) : "nil";
        if ((a.when == Set::When::kAbsent && key_) || (a.when == Set::When::kPresent && !key_) ||
            (compares && text() != a.equals)) {
            return answer + std::string(kNothingDone);
        }
        const auto before = key_ ? key_->expires_ms : std::nullopt;
        key_ = Plain{.text = a.value, .expires_ms = before};
        expire(a.lifetime);
        return answer;
    }
    std::string operator()(const Append& a) {
        return wrong() ? error() : grown(text().value_or("") + a.tail);
    }
    std::string operator()(const SetRange& a) {
        std::string all = text().value_or("");
        if (wrong()) {
            return error();
        }
        if (a.part.empty()) {
            return number(static_cast<std::int64_t>(all.size()));
        }
        while (all.size() < a.offset + a.part.size()) {
            all += '\0';
        }
        for (std::size_t i = 0; i < a.part.size(); ++i) {
            all[a.offset + i] = a.part[i];
        }
        return grown(all);
    }
    std::string operator()(const Increment& a) {
        if (wrong()) {
            return error();
        }
        const auto value = integer_of(text().value_or("0"));
        if (!value) {
            return "ERR value is not an integer or out of range";
        }
        if ((a.by > 0 && *value > INT64_MAX - a.by) || (a.by < 0 && *value < INT64_MIN - a.by)) {
            return "ERR increment or decrement would overflow";
        }
        become(std::to_string(*value + a.by));
        return number(*value + a.by);
    }
    std::string operator()(const IncrementReal& a) {
        if (wrong()) {
            return error();
        }
        const auto value = real_of(text().value_or("0"));
        const auto by = real_of(a.by);
        if (!value || !by) {
            return "ERR value is not a valid float";
        }
        if (std::isinf(*value + *by) || std::isnan(*value + *by)) {
            return "ERR increment would produce NaN or Infinity";
        }
        become(printed(*value + *by));
        return bulk(text());
    }
    std::string operator()(const GetAndRemove&) {
        std::string answer = wrong() ? error() : bulk(text());
        if (!wrong()) {
            key_.reset();
        }
        return answer;
    }
    std::string operator()(const GetAndExpire& a) {
        std::string answer = wrong() ? error() : bulk(text());
        if (!wrong()) {
            expire(a.lifetime);
        }
        return answer;
    }
    std::string operator()(const Remove&) {
        const bool there = key_.has_value();
        key_.reset();
        return number(there ? 1 : 0);
    }
    std::string operator()(const model::Call&) { return "not in this model"; }
    std::string operator()(const Reap&) { return number(0); }  // Redis has no such command.
    std::string operator()(const GetTimeLeft&) {
        return number(!key_ ? -2 : !key_->expires_ms ? -1 : *key_->expires_ms - now_);
    }
    std::string operator()(const Expire& a) {
        using Only = Expire::When;
        const std::int64_t never = INT64_MAX;
        const std::int64_t had = key_ ? key_->expires_ms.value_or(never) : never;
        const std::int64_t wanted = a.lifetime.ms + (a.lifetime.kind == Kind::kFor ? now_ : 0);
        bool done = key_ && a.lifetime.kind != Kind::kKeeps;
        if (a.lifetime.kind == Kind::kStays) {
            done = done && had != never;
        } else {
            const bool less = a.when == Only::kLess || a.when == Only::kHasOneAndLess;
            const bool has_one = a.when == Only::kHasOne || a.when == Only::kHasOneAndLess;
            done = done && !(a.when == Only::kHasNone && had != never) &&
                   !(has_one && had == never) && !(less && wanted >= had) &&
                   !(a.when == Only::kGreater && wanted <= had);
        }
        if (done) {
            expire(a.lifetime);
        }
        return done ? ":1" : ":0" + std::string(kNothingDone);
    }

private:
    [[nodiscard]] bool wrong() const { return key_ && key_->collection; }
    static std::string error() { return std::string(kWrong); }
    [[nodiscard]] std::optional<std::string> text() const {
        return key_ ? std::optional(key_->text) : std::nullopt;
    }

    // Keeps the expiry.
    void become(std::string text) {
        key_ = Plain{.text = std::move(text), .expires_ms = key_ ? key_->expires_ms : std::nullopt};
    }
    std::string grown(const std::string& text) {
        become(text);
        return number(static_cast<std::int64_t>(text.size()));
    }
    void expire(const Lifetime& lifetime) {
        if (!key_ || lifetime.kind == Kind::kKeeps) {
            return;
        }
        key_->expires_ms.reset();
        if (lifetime.kind != Kind::kStays) {
            key_->expires_ms = lifetime.ms + (lifetime.kind == Kind::kFor ? now_ : 0);
        }
        if (key_->expires_ms && *key_->expires_ms <= now_) {
            key_.reset();
        }
    }

    std::optional<Plain>& key_;
    std::int64_t now_;
};

std::string RedisKey::run(const Action& action, std::int64_t now_ms) {
    key_ = seen(now_ms);
    return std::visit(Run(key_, now_ms), action);
}

void RedisKey::become_collection(std::int64_t now_ms) {
    key_ = seen(now_ms);
    if (!key_) {
        key_ = Plain{.collection = true, .text = {}, .expires_ms = {}};
    }
}

}  // namespace distkv::commands
