// Any settings file or variable gives either settings that a node can start with, or an error with
// a message.
#include "node/settings/settings.h"

namespace {

using distkv::node::Settings;

void judge(const distkv::base::Result<Settings>& settings) {
    if (!settings) {
        CHECK(!settings.error().detail.empty());
        return;
    }
    CHECK(!settings->data.empty());
    CHECK(distkv::node::changes(*settings, *settings).settings == *settings);
    const auto told = distkv::node::advertised(*settings, {.peer = 1, .resp = 2, .http = 3});
    CHECK(!told.peer.empty() && !told.resp.empty() && !told.http.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string text(reinterpret_cast<const char*>(data), size);
    judge(distkv::node::parse_settings(text, "file", {}));
    // Also "NAME=VALUE", as the environment has it.
    if (const std::size_t equals = text.find('='); equals != std::string::npos) {
        judge(distkv::node::parse_settings(
            "", "file",
            {{"DISTKV_NODE_DATA", "/data"}, {text.substr(0, equals), text.substr(equals + 1)}}));
    }
    return 0;
}
