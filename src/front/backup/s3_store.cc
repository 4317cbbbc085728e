#include <sodium.h>

#include <cctype>

#include "admin/http_call.h"
#include "backup/manifest.h"
#include "backup/object_store.h"
#include "backup/seal.h"
#include "os/node.h"
#include "time/instant.h"
#include "time/text.h"
#include "world/scope.h"
#include "world/stream.h"

namespace distkv::backup {

// Signs a request to S3, by AWS Signature Version 4.

namespace {

struct S3Login {
    std::string key_id;
    std::string secret;
    std::string token;  // Only temporary keys have one.
    std::string region;
};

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

// Writes each byte as %XX, except letters, digits and "-._~".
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

// Adds the header fields. The question must have its host, and no fields yet. Its target must be
// canonical: escaped as above, with the parameters in order and each with a '='.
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

using admin::HttpCallResult;
using admin::HttpQuestion;

constexpr Duration kS3CallTimeout = std::chrono::minutes(2);  // For all attempts.
constexpr Duration kS3NoteEvery = std::chrono::seconds(10);
constexpr int kS3AttemptsMax = 6;  // With pauses of 0.5, 1, 2, 4 and 8 seconds.
constexpr std::size_t kS3PagesMax = 10'000;

struct S3Bucket {
    std::string endpoint;  // As http_call() takes it.
    std::string host;
    std::string ca_file;
    std::string name;
    std::string prefix;  // Empty, or ends in '/'.
    S3Login login;
    std::function<void(const std::string&)> note;
};

bool has_only(ByteView text, ByteView signs) {
    return std::ranges::all_of(text, [signs](char each) {
        return std::isalnum(static_cast<unsigned char>(each)) != 0 || signs.contains(each);
    });
}

// Returns the texts of the XML elements of that name. Our names need no escapes.
std::vector<ByteView> elements_in(ByteView xml, ByteView name) {
    const std::string begin = fmt::format("<{}>", name);
    std::vector<ByteView> texts;
    for (std::size_t at = 0; (at = xml.find(begin, at)) != ByteView::npos;) {
        at += begin.size();
        texts.push_back(xml.substr(at, xml.find('<', at) - at));
    }
    return texts;
}

ByteView element_in(ByteView xml, ByteView name) {
    const std::vector<ByteView> texts = elements_in(xml, name);
    return texts.empty() ? ByteView() : texts.front();
}

Task<void> note_silence(World& world, const S3Bucket& bucket) {
    for (Duration waited = kS3NoteEvery;; waited += kS3NoteEvery) {
        co_await world.sleep_for(kS3NoteEvery);
        bucket.note(fmt::format("S3 at {} has not answered for {} s. The call fails after {}.",
                                bucket.host, waited / std::chrono::seconds(1),
                                time::to_text(kS3CallTimeout)));
    }
}

// Retries with growing pauses. That is safe, because every request that this store makes is
// idempotent.
Task<Result<HttpCallResult>> ask_s3(World& world, const S3Bucket& bucket, HttpQuestion& question) {
    const time::Budget budget = world.budget(kS3CallTimeout);
    world::Scope notes(world.scheduler());
    notes.spawn("note_silence", note_silence(world, bucket));
    Duration pause = std::chrono::milliseconds(500);
    for (int attempt = 1;; ++attempt, pause *= 2) {
        sign_for_s3(question, bucket.login, world.wall_now());
        Result<HttpCallResult> said = co_await admin::http_call(world, question, budget);
        const bool may_pass =
            said ? said->status >= 500 || said->status == 429 : said.error().code != Errc::kInvalid;
        if (!may_pass || attempt == kS3AttemptsMax || budget.left(world.mono_now()) <= pause) {
            co_return said;
        }
        co_await world.sleep_for(pause);
    }
}

class S3Store final : public ObjectStore {
public:
    explicit S3Store(S3Bucket bucket) : bucket_(std::move(bucket)) {}

    Result<void> put(const std::string& path, Bytes bytes) override {
        static_cast<void>(
            TRY(call({.method = "PUT", .target = target_of(path), .body = std::move(bytes)})));
        return {};
    }

    Result<Bytes> get(const std::string& path) override {
        return call({.target = target_of(path)});
    }

    Result<void> remove(const std::string& path) override {
        static_cast<void>(TRY(call({.method = "DELETE", .target = target_of(path)})));
        return {};
    }

    Result<std::vector<std::string>> list(const std::string& folder) override {
        const std::string prefix = bucket_.prefix + folder;
        std::vector<std::string> names;
        std::string token;
        for (std::size_t page = 0; page < kS3PagesMax; ++page) {
            const Bytes xml = TRY(call(
                {.target = fmt::format("/{}?{}delimiter=%2F&list-type=2&prefix={}", bucket_.name,
                                       token.empty() ? "" : "continuation-token=" + token + "&",
                                       s3_escaped(prefix))}));
            if (!xml.contains("</ListBucketResult>")) {
                break;
            }
            for (const ByteView element : {"Key", "Prefix"}) {
                for (const ByteView key : elements_in(xml, element)) {
                    if (key.size() > prefix.size() && key.starts_with(prefix)) {
                        names.emplace_back(key.substr(prefix.size()));
                    }
                }
            }
            if (element_in(xml, "IsTruncated") != "true") {
                std::ranges::sort(names);
                return names;
            }
            token = s3_escaped(element_in(xml, "NextContinuationToken"));
        }
        return fail(Errc::kUnknown,
                    bucket_.host + " does not list its files as S3 does; check the endpoint");
    }

private:
    [[nodiscard]] std::string target_of(const std::string& path) const {
        return fmt::format("/{}/{}{}", bucket_.name, bucket_.prefix, path);
    }

    // Each call runs in a world of its own. The caller's world trusts the cluster's authority
    // instead of the public ones, and may present a user's certificate.
    Result<Bytes> call(HttpQuestion question) const {
        question.endpoint = bucket_.endpoint;
        question.host = bucket_.host;
        os::NodeOptions options{.node = {1}, .log_level = base::LogLevel::kOff};
        if (bucket_.endpoint.starts_with(admin::kTlsScheme)) {
            options.client_tls = os::TlsOptions{.ca_file = bucket_.ca_file};
        }
        const std::unique_ptr<os::Node> node = TRY(os::Node::make(std::move(options)));
        Result<HttpCallResult> said;
        node->start(
            [&](World& world) -> Task<void> { said = co_await ask_s3(world, bucket_, question); });
        node->join();
        if (!said) {
            return fail(Errc::kUnknown, "S3 cannot be reached: " + said.error().detail);
        }
        if (said->status / 100 != 2) {
            return fail(Errc::kUnknown,

                        "S3 refuses {} {}: {} {:.64} {:.200}{}", question.method,
                        question.target.substr(0, question.target.find('?')), said->status,
                        element_in(said->body, "Code"), element_in(said->body, "Message"),
                        said->status < 500 ? "; check the bucket and the AWS_* variables" : "");
        }
        return std::move(said->body);
    }

    S3Bucket bucket_;
};

Result<void> take_endpoint(ByteView url, S3Bucket& bucket) {
    const bool has_tls = url.starts_with("https://");
    if (has_tls || url.starts_with("http://")) {
        url.remove_prefix(url.find('/') + 2);
        url.remove_suffix(url.ends_with('/') ? 1 : 0);
        const bool has_port = url.contains(':') && !url.ends_with(']');
        bucket.host = url;
        bucket.endpoint = has_port ? bucket.host : bucket.host + (has_tls ? ":443" : ":80");
    }
    if (!has_only(bucket.host, "-._:[]") || !world::parse_endpoint(bucket.endpoint)) {
        return fail(Errc::kInvalid, "AWS_ENDPOINT_URL must be like https://HOST[:PORT]");
    }
    bucket.endpoint.insert(0, has_tls ? admin::kTlsScheme : "");
    return {};
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> s3_store(
    std::string_view url, const std::function<std::string(const char*)>& variable,
    std::function<void(const std::string&)> note) {
    const auto first_of = [&](std::initializer_list<const char*> names, std::string otherwise) {
        const auto* const set =
            std::ranges::find_if(names, [&](const char* name) { return !variable(name).empty(); });
        return set == names.end() ? otherwise : variable(*set);
    };
    const std::string path =
        std::string(url.substr(kS3Scheme.size())) + (url.ends_with('/') ? "" : "/");
    if (path.size() < 2 || path.front() == '/' || path.contains("//") || !has_only(path, "-._/")) {
        return fail(Errc::kInvalid,
                    "write the place as s3://BUCKET/PREFIX, in letters, digits and '-._/'");
    }
    S3Bucket bucket{
        .ca_file = variable("AWS_CA_BUNDLE"),
        .name = path.substr(0, path.find('/')),
        .prefix = path.substr(path.find('/') + 1),
        .login = {.key_id = variable("AWS_ACCESS_KEY_ID"),
                  .secret = variable("AWS_SECRET_ACCESS_KEY"),
                  .token = variable("AWS_SESSION_TOKEN"),
                  .region = first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1")},
        .note = std::move(note)};
    const S3Login& login = bucket.login;
    if (login.key_id.empty() || login.secret.empty()) {
        return fail(Errc::kInvalid, "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    if (!has_only(login.key_id + login.token + login.region, "-._+/=:@")) {
        return fail(Errc::kInvalid,
                    "AWS_ACCESS_KEY_ID, AWS_SESSION_TOKEN or AWS_REGION has a blank or "
                    "another stray character");
    }
    TRY(take_endpoint(first_of({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
                               fmt::format("https://s3.{}.amazonaws.com", login.region)),
                      bucket));
    return std::make_unique<S3Store>(std::move(bucket));
}

}  // namespace distkv::backup
