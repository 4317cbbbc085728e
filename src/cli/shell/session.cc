#include "cli/shell/session.h"

#include "cli/shell/commands.h"
#include "cli/shell/editor.h"
#include "cli/shell/reply_text.h"
#include "cli/text/format.h"
#include "commands/words.h"

namespace distkv::cli {

using wire::Json;
using wire::RespValue;

namespace {

constexpr Duration kLookForInterruptEvery = 50ms;
constexpr Duration kCatchUpWithin = 2ms;
constexpr Duration kLastReplyWithin = 2s;

// Commands whose effect a new connection gets too.
constexpr std::string_view kSettingCommands[] = {
    "select", "region", "consistency", "readonly", "readwrite", "client|setname", "hello", "reset"};

bool is_error(const RespValue& reply) {
    return reply.kind == RespValue::Kind::kError;
}

std::string text_in(const RespValue& map, std::string_view name) {
    const RespValue* const value = member_of(map, name);
    return value == nullptr ? "" : printable(value->text);
}

// "asia-pac, node 3, session, at most 210 ms old"
std::string certificate_text(const RespValue& certificate) {
    const RespValue* const age = member_of(certificate, "age_ms");
    const bool is_write = member_of(certificate, "write_level") != nullptr;
    const std::string level = text_in(certificate, "level");
    return fmt::format("{}, node {}", text_in(certificate, "region"),
                       text_in(certificate, "node")) +
           (is_write ? "" : ", " + level) +
           (is_write || level == "strong" || age == nullptr ? ""
            : age->kind == RespValue::Kind::kNull
                ? ", of unknown age"
                : ", at most " + grouped(age->integer) + " ms old");
}

// Takes the user and password out of AUTH or HELLO.
void move_credentials(CommandWords& words, Login& login) {
    for (std::size_t i = 0; i + 1 < words.size(); ++i) {
        const std::string word = commands::lower_case(words[i]);
        if (word == "auth") {
            const std::size_t count = std::min<std::size_t>(words.size() - i, 3);
            login.user = count == 3 ? words[i + 1] : "default";
            login.password = words[i + count - 1];
            const auto first = words.begin() + static_cast<std::ptrdiff_t>(i);
            words.erase(first, first + static_cast<std::ptrdiff_t>(count));
            return;
        }
        i += word == "setname" ? 1 : 0;
    }
}

}  // namespace

Task<Result<RespLink>> ShellSession::open(std::string address) {
    RespLink link = CO_TRY(co_await RespLink::open(world_, address, options_.login, output_));
    for (const CommandWords& setting : options_.settings) {
        if (const RespValue reply = CO_TRY(co_await link.ask(setting)); is_error(reply)) {
            co_return fail(Errc::kInvalid, commands::upper_case(setting[0]) + ": " + reply.text);
        }
    }
    co_return link;
}

Task<Result<void>> ShellSession::connect() {
    Result<void> outcome;
    for (std::size_t i = 0; !link_ && i < options_.addresses.size(); ++i) {
        Result<RespLink> link = co_await open(options_.addresses[i]);
        if (!link) {
            if (link.error().code == Errc::kInvalid) {
                co_return std::unexpected(link.error());  // The other nodes would say the same.
            }
            outcome = i == 0 ? std::unexpected(link.error()) : outcome;
            continue;
        }
        link_ = *std::move(link);
        certifies_ = link_->is_distkv() && (output_.json || output_.out_colours);
        if (!std::exchange(address_, options_.addresses[i]).empty()) {
            output_.err << "Connected again, to " << place()
                        << ", with the same login, keyspace, region and level.\nLost: "
                        << (has_lost_transaction_ ? "the transaction and its watched keys; " : "")
                        << (std::exchange(is_tracking_, false) ? "the tracking of keys; " : "")
                        << "the session, so a read may miss your latest writes.\n";
        }
    }
    co_return link_ ? Result<void>() : outcome;
}

std::unexpected<Error> ShellSession::lose(const std::string& why) {
    link_.reset();
    has_lost_transaction_ = has_lost_transaction_ || is_in_multi_ || is_watching_ || has_begun_;
    is_in_multi_ = is_watching_ = has_begun_ = false;
    return fail(Errc::kUnknown, why);
}

// Prints the pushes that came while the person typed. Notices a connection that has been closed
// meanwhile, before a command is entrusted to it.
Task<void> ShellSession::catch_up() {
    while (link_ && !take_interrupt()) {
        const auto push = co_await link_->next(kCatchUpWithin);
        if (!push) {
            output_.err << "The connection was lost: " << printable(push.error().detail) << ".\n";
            static_cast<void>(lose(""));
        } else if (*push) {
            print(**push);
        } else {
            break;
        }
    }
}

Result<void> ShellSession::refuse_rest_of_transaction(std::string_view name) {
    const bool commits = name == "exec" || name == "commit";
    const bool discards = name == "discard" || name == "rollback";
    has_lost_transaction_ = !commits && !discards;
    if (discards) {
        print({.kind = RespValue::Kind::kSimple, .text = "OK"});
        return {};
    }
    return fail(Errc::kRetry, commits
                                  ? "the transaction was lost, and none of it was executed"
                                  : "not sent, since its transaction was lost; DISCARD ends that");
}

Task<Result<void>> ShellSession::run(CommandWords words) {
    if (options_.is_interactive) {
        co_await catch_up();
        if (const Result<void> connected = co_await connect(); !connected) {
            co_return fail(Errc::kRetry, "not sent: " + connected.error().detail);
        }
    }
    const std::string_view name = command_name(words);
    if (has_lost_transaction_) {
        co_return refuse_rest_of_transaction(name);
    }
    if (name == "client|reply") {
        co_return fail(Errc::kInvalid, "not sent: this shell waits for each reply");
    }
    const bool listens = name.ends_with("subscribe") || name == "monitor";
    if (listens && !is_in_multi_) {
        co_return co_await listen(std::move(words));
    }
    co_return co_await execute(std::move(words));
}

Task<Result<void>> ShellSession::execute(CommandWords words) {
    const auto longer =
        certifies_ && !is_in_multi_ && !has_begun_ ? with_certificate(words) : std::nullopt;
    const MonoTime began = world_.mono_now();
    const RespValue whole = CO_TRY(co_await exchange(longer ? *longer : words, words));
    const bool is_pair = longer && whole.items.size() == 2;
    const RespValue& reply = is_pair ? whole.items[0] : whole;
    note_effect(words, reply);
    if (is_error(reply)) {
        co_return fail(Errc::kInvalid, reply.text);
    }
    const bool is_certified = is_pair && !whole.items[1].items.empty();
    print(reply, Answered{world_.mono_now() - began, is_certified ? &whole.items[1] : nullptr});
    if (command_name(words) == "exec" && std::ranges::any_of(reply.items, is_error)) {
        co_return fail(Errc::kInvalid, "a command of the transaction has failed");
    }
    co_return Result<void>();
}

// Control-C ends only our side of the connection at first. The server then gives up waiting, but
// still sends an element that it has already taken from a list.
Task<Result<RespValue>> ShellSession::exchange(const CommandWords& sent,
                                               const CommandWords& typed) {
    Result<void> going = co_await link_->send(sent);
    bool is_interrupted = false;
    bool is_closed = false;
    std::optional<RespValue> reply;
    while (going && !reply) {
        auto next =
            co_await link_->next(is_interrupted ? kLastReplyWithin : kLookForInterruptEvery);
        is_closed = !next;
        if (!next || (!*next && is_interrupted)) {
            going = next ? fail(Errc::kUnknown, "") : std::unexpected(next.error());
        } else if (*next && (*next)->kind == RespValue::Kind::kPush) {
            print(**next);
        } else if (*next) {
            reply = *std::move(next);
        } else if (take_interrupt()) {
            is_interrupted = true;
            output_.err << '\n';
            going = co_await link_->finish();
        }
    }
    if (reply && !is_interrupted) {
        co_return *std::move(reply);
    }
    const std::string_view name = command_name(typed);
    if (name == "shutdown" && is_closed && !is_interrupted) {
        reply = RespValue{.kind = RespValue::Kind::kSimple,
                          .text = "The node has closed the connection."};
    }
    const bool is_harmless = is_read_only(typed) || (is_in_multi_ && name != "exec") ||
                             (is_interrupted && is_closed && is_blocking(typed));
    const bool ends = name == "exec" || name == "discard";
    is_watching_ = !ends && (is_watching_ || is_in_multi_ || name == "watch" || name == "multi");
    has_begun_ = has_begun_after(typed);
    is_in_multi_ = false;
    const auto lost =
        lose((is_interrupted ? std::string("interrupted")
                             : "the connection was lost: " + going.error().detail) +
             (is_harmless ? "" : "; the command may have been executed, and is not sent again"));
    co_return reply ? Result<RespValue>(*std::move(reply)) : lost;
}

// Prints messages until Control-C. Nothing is subscribed at the prompt, so UNSUBSCRIBE gets one
// confirmation for each name, or one without names.
Task<Result<void>> ShellSession::listen(CommandWords words) {
    std::string name(command_name(words));
    std::size_t left =
        name.contains("unsub") ? std::max<std::size_t>(words.size(), 2) - 1 : SIZE_MAX;
    Result<void> going = co_await link_->send(words);
    for (bool is_first = true; going && left > 0 && output_.out;) {
        if (take_interrupt()) {
            output_.err << '\n';
            if (name == "monitor") {  // RESET would also log out.
                link_.reset();
                has_lost_transaction_ = std::exchange(is_watching_, false);
                break;
            }
            co_return co_await stop_listening(name.insert(name.find("subscribe"), "un"));
        }
        const auto next = co_await link_->next(kLookForInterruptEvery);
        if (!next) {
            going = std::unexpected(next.error());
        } else if (*next && is_first && is_error(**next)) {
            co_return fail(Errc::kInvalid, (*next)->text);
        } else if (*next) {
            if (std::exchange(is_first, false) && options_.is_interactive && left == SIZE_MAX) {
                output_.err << "Listening; Control-C ends it.\n";
            }
            print(**next);
            --left;
        }
    }
    co_return going
        ? going
        : lose("the connection was lost with its subscriptions: " + going.error().detail);
}

// Keeps the connection. Messages that are on their way come before the PONG.
Task<Result<void>> ShellSession::stop_listening(std::string command) {
    bool is_sent = (co_await link_->send({command})).has_value();
    if (is_sent) {
        is_sent = (co_await link_->send({"PING"})).has_value();
    }
    while (is_sent && !take_interrupt()) {
        const auto next = co_await link_->next(kLastReplyWithin);
        if (!next || !*next || is_error(**next)) {
            break;
        }
        if ((*next)->kind == RespValue::Kind::kSimple) {
            co_return Result<void>();
        }
    }
    co_return lose("interrupted");
}

// A BEGIN that fails opens a transaction too, and a COMMIT that fails ends it.
bool ShellSession::has_begun_after(const CommandWords& words) const {
    const std::string_view name = command_name(words);
    const bool ends =
        words.size() == 1 && (name == "commit" || name == "rollback" || name == "reset");
    return has_begun_ ? !ends : name == "begin" && !is_in_multi_;
}

void ShellSession::note_effect(const CommandWords& words, const RespValue& reply) {
    const std::string_view name = command_name(words);
    has_begun_ = link_ && has_begun_after(words);
    if (name == "exec" && is_in_multi_ &&
        (words.size() == 1 || !commands::says(words[0], "EXEC"))) {
        is_in_multi_ = is_watching_ = false;
    }
    if (is_error(reply) || (is_in_multi_ && reply.text == "QUEUED")) {
        return;
    }
    const bool ends = name == "discard" || name == "reset";
    is_in_multi_ = !ends && (is_in_multi_ || (name == "multi" && link_));
    is_watching_ = !ends && name != "unwatch" && (is_watching_ || (name == "watch" && link_));
    if (name == "client|tracking") {
        is_tracking_ = commands::lower_case(words.back()) != "off";
    }
    if (name == "reset") {
        options_.settings.clear();
        options_.login = {.tls = options_.login.tls};
    }
    CommandWords setting = words;
    if (name == "auth" || name == "hello") {
        move_credentials(setting, options_.login);
    }
    const bool only_asks = words.size() == 1 && reply.kind != RespValue::Kind::kSimple;
    if (options_.is_interactive && !only_asks && std::ranges::count(kSettingCommands, name) > 0) {
        // A new connection repeats only the latest command of each name. CONSISTENCY is the
        // exception: one call may set the level of reads and another that of writes, so all are
        // kept.
        std::erase_if(options_.settings, [&](const CommandWords& older) {
            return name == "consistency" ? older == setting : command_name(older) == name;
        });
        options_.settings.push_back(std::move(setting));
    }
}

void ShellSession::print(const RespValue& reply, std::optional<Answered> answered) const {
    if (output_.json) {
        Json::Object line{{answered ? "reply" : "push", reply_as_json(reply)}};
        if (answered) {
            line.emplace_back("ms", static_cast<double>(answered->after / 1us) / 1000);
        }
        if (answered && answered->certificate != nullptr) {
            line.emplace_back("certificate", reply_as_json(*answered->certificate));
        }
        const std::string text = Json(std::move(line)).line();
        output_.out << (output_.out_colours ? printable(text) : text) << '\n';
    } else if (!output_.out_colours) {
        output_.out << reply_as_bytes(reply);
    } else {
        output_.out << reply_for_people(reply);
        if (answered && !is_in_multi_) {
            const std::string who = answered->certificate != nullptr
                                        ? " from " + certificate_text(*answered->certificate)
                                    : link_ ? " through " + place()
                                            : "";
            output_.out << output_.paint("-- " + short_text(answered->after) + who, Tone::kFaint)
                        << '\n';
        }
    }
    output_.out.flush();
}

std::string ShellSession::place() const {
    return printable(address_ + (link_->region().empty() ? "" : " in " + link_->region()));
}

std::string ShellSession::prompt() const {
    if (!link_) {
        return "not connected> ";
    }
    std::string region = link_->region().empty() ? address_ : link_->region();
    std::string keyspace;
    for (const CommandWords& setting : options_.settings) {
        region = command_name(setting) == "region" ? setting.back() : region;
        keyspace = command_name(setting) == "select" ? "/" + setting.back() : keyspace;
    }
    return printable(region + keyspace) +
           (has_lost_transaction_ ? " (lost)"
            : is_in_multi_        ? " (multi)"
                                  : "") +
           "> ";
}

}  // namespace distkv::cli
