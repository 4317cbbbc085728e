#include "backup/s3_signature.h"

#include <sodium.h>

#include <cctype>

#include "backup/manifest.h"
#include "backup/seal.h"
#include "base/digits.h"

namespace distkv::backup {

namespace {

Bytes hmac_of(ByteView key, ByteView text) {
    Bytes mac(crypto_auth_hmacsha256_BYTES, '\0');
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, reinterpret_cast<const unsigned char*>(key.data()),
                                key.size());
    crypto_auth_hmacsha256_update(&state, reinterpret_cast<const unsigned char*>(text.data()),
                                  text.size());
    crypto_auth_hmacsha256_final(&state, reinterpret_cast<unsigned char*>(mac.data()));
    return mac;
}

}  // namespace

std::string s3_escaped(std::string_view text) {
    std::string escaped;
    for (const char each : text) {
        const auto byte = static_cast<unsigned char>(each);
        escaped += std::isalnum(byte) != 0 || ByteView("-._~").contains(each)
                       ? std::string(1, each)
                       : fmt::format("%{:02X}", byte);
    }
    return escaped;
}

void sign_for_s3(admin::HttpQuestion& question, const S3Login& login, WallTime now) {
    const std::string moment =
        time_in_name(now).substr(0, ByteView("20261120T101500").size()) + "Z";
    const std::string day = moment.substr(0, moment.find('T'));
    const std::string body_digest = base::hex(sha256_of(question.body));
    question.fields = {{"x-amz-content-sha256", body_digest}, {"x-amz-date", moment}};
    if (!login.token.empty()) {
        question.fields.push_back({"x-amz-security-token", login.token});
    }
    std::string names = "host";
    std::string lines = "host:" + question.host + "\n";
    for (const auto& [name, value] : question.fields) {
        names += ";" + name;
        lines += fmt::format("{}:{}\n", name, value);
    }
    const ByteView target = question.target;
    const ByteView path = target.substr(0, target.find('?'));
    const ByteView query = target.substr(std::min(path.size() + 1, target.size()));
    const std::string request = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", question.method, path, query,
                                            lines, names, body_digest);
    const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, login.region);
    const std::string text =
        fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", moment, scope, base::hex(sha256_of(request)));
    Bytes mac = "AWS4" + login.secret;
    for (const ByteView part :
         std::initializer_list<ByteView>{day, login.region, "s3", "aws4_request", text}) {
        mac = hmac_of(mac, part);
    }
    question.fields.push_back(
        {"Authorization",
         fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                     login.key_id, scope, names, base::hex(mac))});
}

}  // namespace distkv::backup
