#include "http/routes/past.h"

#include "commands/plan.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::http {

using wire::Json;

void add_bytes(Json::Object& into, std::string name, ByteView bytes) {
    const bool text = wire::is_text(bytes);
    into.emplace_back(text ? std::move(name) : name + "_base64",
                      text ? std::string(bytes) : wire::to_base64(bytes));
}

namespace {

Json json_of(const model::PastVersion& version) {
    Json::Object json{{"time", to_string(version.at)}};
    if (version.info.type == 0) {
        json.emplace_back("gone", true);
        return Json(std::move(json));
    }
    json.emplace_back("type", std::string(commands::type_name(version.info.type)));
    if (version.value) {
        add_bytes(json, "value", *version.value);
    }
    if (version.info.expires_ms) {
        json.emplace_back("expires_ms", *version.info.expires_ms);
    }
    return Json(std::move(json));
}

}  // namespace

HttpReply say_past(ByteView key, const model::PastPage& page) {
    Json::Object json;
    add_bytes(json, "key", key);
    if (page.kept_from != Hlc{}) {
        json.emplace_back("kept_from", to_string(page.kept_from));
    }
    Json::Array versions;
    for (const model::PastVersion& version : page.versions) {
        versions.push_back(json_of(version));
    }
    json.emplace_back("versions", std::move(versions));
    if (page.goes_on && !page.versions.empty()) {
        const Hlc oldest = page.versions.back().at;
        const Hlc behind{(oldest.micros() << Hlc::kCounterBits) - 1};
        json.emplace_back("next", to_string(behind));
    }
    return http_json(Json(std::move(json)).line() + '\n');
}

}  // namespace distkv::http
