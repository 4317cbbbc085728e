#include "backup/events.h"

#include "backup/upkeep.h"
#include "commands/streams/archive.h"
#include "wire/base64.h"
#include "wire/http/http_target.h"

namespace distkv::backup {

using admin::Calls;
using wire::Json;

namespace {

// Runs EPACK, EARCHIVE or ERECALL, and returns its reply. Each may be repeated.
Task<Result<Json>> ask_stream(Calls& calls, const EventOptions& options, const char* command,
                              std::vector<Bytes> more) {
    more.insert(more.begin(), {command, options.key});
    if (options.is_forced) {
        more.emplace_back("FORCE");
    }
    Json::Array words;
    for (const Bytes& word : more) {
        words.emplace_back(Json::Object{{"$base64", wire::to_base64(word)}});
    }
    admin::HttpQuestion question{.method = "POST",
                                 .target = "/v1/commands",
                                 .body = Json(Json::Object{{"command", words}}).line(),
                                 .is_json = true};
    wire::append_path_segment(question.target, options.keyspace);
    wire::append_query_parameter(question.target, "level", "strong");
    const admin::HttpCallResult said = CO_TRY(co_await calls.send(std::move(question)));
    const Json answer = CO_TRY(wire::parse_json(said.body));
    co_return answer.find("result") != nullptr ? *answer.find("result") : Json();
}

// The reply of EPACK.
struct Offer {
    commands::Archived archived;
    std::uint64_t until = 0;
    std::string reason;
    Bytes pack;  // Empty if no more events may be archived.
};

Task<Result<Offer>> ask_for_pack(Calls& calls, const EventOptions& options, std::uint64_t until) {
    const Json reply =
        CO_TRY(co_await ask_stream(calls, options, "EPACK", std::vector{std::to_string(until)}));
    bool is_whole = true;
    const auto member = [&](const char* name) -> Bytes {
        const Json* const value = reply.find(name);
        is_whole = is_whole && value != nullptr;
        const Json* const binary = value != nullptr ? value->find("$base64") : nullptr;
        return binary != nullptr  ? wire::from_base64(admin::plain_text(*binary)).value_or("")
               : value != nullptr ? admin::plain_text(*value)
                                  : "";
    };
    const auto number = [&](const char* name) {
        return base::to_number<std::uint64_t>(member(name)).value_or(0);
    };
    Offer offer{
        {number("archived"), member("name")}, number("until"), member("reason"), member("pack")};
    co_return is_whole ? Result<Offer>(std::move(offer))
                       : fail(Errc::kCorrupt, "the node's answer to EPACK is no pack");
}

// Sends EARCHIVE or ERECALL. Returns false if it was refused because the stream's archive has
// changed since the offer. The last request of a killed run can do that, by arriving late.
Task<Result<bool>> move_pack(Calls& calls, const EventOptions& options, const Offer& offer,
                             const char* command, std::vector<Bytes> more) {
    const Result<Json> said = co_await ask_stream(calls, options, command, std::move(more));
    if (!said && said.error().code == Errc::kInvalid) {
        const Offer now = CO_TRY(co_await ask_for_pack(calls, options, 0));
        if (now.archived.pack != offer.archived.pack) {
            co_return false;
        }
    }
    co_return said ? Result<bool>(true) : std::unexpected(said.error());
}

Result<Bytes> last_pack(const Archive& archive, const commands::Archived& archived) {
    Result<Bytes> pack = archive.read_pack(archived.pack);
    if (!pack) {
        pack.error().detail =
            fmt::format("the archived events up to version {} must be in this place, but: {}",
                        archived.version, pack.error().detail);
    }
    return pack;
}

}  // namespace

Task<Result<MovedEvents>> archive_events(Calls& calls, const Archive& archive, EventOptions options,
                                         const Reporter& reporter) {
    const admin::Settings settings = CO_TRY(co_await calls.settings_of(options.keyspace));
    CO_TRY(archive.check_pin(admin::value_in(settings, "allow")));
    // The place gets the only copy of the events. So it must prove to be the right one, with the
    // right key, by having a readable backup of the keyspace.
    const Folder folder = CO_TRY(folders_of(archive, options.keyspace)).front();
    static_cast<void>(CO_TRY(folder.read(folder.backups().back())));
    MovedEvents moved;
    std::string written;
    for (std::uint64_t until = options.version;;) {
        const Offer offer = CO_TRY(co_await ask_for_pack(calls, options, until));
        until = offer.until;  // The end is fixed, so that a growing stream cannot keep this going.
        moved.archived = offer.archived.version;
        moved.reason = offer.reason.empty() ? moved.reason : offer.reason;
        if (offer.archived.pack != written && offer.archived.version > 0) {
            static_cast<void>(CO_TRY(last_pack(archive, offer.archived)));
        }
        if (offer.pack.empty()) {
            co_return moved;
        }
        const commands::EventPack pack = CO_TRY(commands::decode_pack(offer.pack));
        written = CO_TRY(archive.write_pack(offer.pack));
        std::vector<Bytes> words{std::to_string(pack.last), written};
        if (CO_TRY(co_await move_pack(calls, options, offer, "EARCHIVE", std::move(words)))) {
            moved.events += pack.events.size();
            reporter.progress("events archived", moved.events, moved.events + until - pack.last);
        }
    }
}

Task<Result<MovedEvents>> recall_events(Calls& calls, const Archive& archive, EventOptions options,
                                        const Reporter& reporter) {
    for (MovedEvents moved;;) {
        const Offer offer = CO_TRY(co_await ask_for_pack(calls, options, 0));
        moved.archived = offer.archived.version;
        if (moved.archived == 0 || moved.archived < options.version) {
            co_return moved;
        }
        reporter.progress("events recalled", moved.events,
                          moved.events + moved.archived + 1 - options.version);
        const Bytes pack = CO_TRY(last_pack(archive, offer.archived));
        if (CO_TRY(co_await move_pack(calls, options, offer, "ERECALL", std::vector{pack}))) {
            moved.events += CO_TRY(commands::decode_pack(pack)).events.size();
        }
    }
}

// Each pack names the one before it. The oldest missing pack is copied first, so a pack that is
// here always has its predecessors here too, even after a killed run.
Result<void> PackKeeper::need(std::string name) {
    if (!present_) {
        const std::vector<std::string> listed = TRY(archive_.packs());
        present_.emplace(listed.begin(), listed.end());
    }
    std::vector<std::string> missing;
    // A pack may have been archived here since the listing.
    while (!name.empty() && !present_->contains(name) && !archive_.read_pack(name)) {
        if (other_ == nullptr) {
            return fail(Errc::kNotFound, "they are in another place; name it by --events-from");
        }
        const commands::EventPack pack = TRY(commands::decode_pack(TRY(other_->read_pack(name))));
        missing.push_back(std::exchange(name, pack.before.version > 0 ? pack.before.pack : ""));
    }
    for (const std::string& one : std::views::reverse(missing)) {
        present_->insert(TRY(archive_.write_pack(TRY(other_->read_pack(one)))));
    }
    return {};
}

}  // namespace distkv::backup
