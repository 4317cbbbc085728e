#include "node/settings/settings.h"

#include "base/suggestion.h"
#include "node/settings/table.h"
#include "world/stream.h"

namespace distkv::node {
namespace {

constexpr std::size_t kMistakesMax = 10;
constexpr std::size_t kShownBytesMax = 60;
constexpr std::string_view kPrefix = "DISTKV_";

struct Listener {
    std::string_view name;
    std::string Settings::* listen;
    std::string Settings::* advertise;
};
constexpr std::array kListeners{
    Listener{"peer", &Settings::listen_peer, &Settings::advertise_peer},
    Listener{"resp", &Settings::listen_resp, &Settings::advertise_resp},
    Listener{"http", &Settings::listen_http, &Settings::advertise_http},
    Listener{"cluster", &Settings::listen_cluster, &Settings::advertise_cluster},
};

// ---- Text for error messages

std::string quoted(std::string_view text) {
    return base::quoted(text.substr(0, kShownBytesMax)) +
           (text.size() > kShownBytesMax ? "..." : "");
}

struct Shown {
    std::string operator()(const OtherValue&) const { return "that kind of value"; }
    std::string operator()(const std::string& text) const { return node::quoted(text); }
    std::string operator()(std::int64_t number) const { return std::to_string(number); }
    std::string operator()(bool flag) const { return flag ? "true" : "false"; }
    std::string operator()(const std::vector<std::string>& list) const {
        return "[" + node::quoted(base::joined(list, ", ")) + "]";
    }
};

// "listen.resp" is DISTKV_LISTEN_RESP.
std::string variable_of(std::string_view name) {
    std::string variable(kPrefix);
    for (const char c : name) {
        variable += c == '.' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return variable;
}

// Returns every value that an environment variable may mean: it has no quotes to show its type.
std::vector<Value> readings_of(const std::string& text) {
    std::vector<Value> readings{text};
    if (const auto number = base::to_number<std::int64_t>(text)) {
        readings.emplace_back(*number);
    }
    if (text == "true" || text == "false") {
        readings.emplace_back(text == "true");
    }
    std::vector<std::string> list;
    for (std::size_t from = 0; from < text.size();) {
        const std::size_t comma = std::min(text.find(',', from), text.size());
        list.push_back(text.substr(from, comma - from));
        from = comma + 1;
    }
    readings.emplace_back(std::move(list));
    return readings;
}

// Kubernetes tells every container where services are by such variables, and a service may be
// called distkv: DISTKV_SERVICE_HOST, DISTKV_PORT=tcp://..., DISTKV_PORT_6379_TCP_ADDR.
bool is_of_kubernetes(const std::string& variable, const std::string& value) {
    const std::size_t port = variable.find("_PORT_");
    const bool number_follows =
        port != std::string::npos && variable[port + 6] >= '0' && variable[port + 6] <= '9';
    return variable.contains("_SERVICE_") || value.starts_with("tcp://") || number_follows;
}

std::string unknown(const std::string& name, const std::vector<std::string>& known) {
    const std::string what = "unknown setting " + node::quoted(name) + "; ";
    // The name may be right, but in the wrong table.
    const std::string last = name.substr(name.rfind('.') + 1);
    const auto same = std::ranges::find_if(known, [&last](const std::string& each) {
        return each == last || each.ends_with("." + last);
    });
    if (same != known.end()) {
        return what + (*same == last ? last + " belongs above the first [table]"
                                     : "did you mean '" + *same + "'?");
    }
    const std::string near = base::suggestion(name, known);
    return what + (near.empty() ? "docs/examples/node.toml lists all settings" : near);
}

// ---- Checks across settings

class Settling {
public:
    explicit Settling(const std::string& file) : file_(file) {}

    void hear(const Said& said);
    void hear(const std::string& variable, const std::string& text);
    Result<Settings> finish();

private:
    void take(const Setting& setting, const std::vector<Value>& readings, const std::string& where);
    void check_tls();
    void check_listener(const Listener& listener);
    void check_apart(const Listener& one, const Listener& other);
    void wrong(const std::string& where, const std::string& what);
    [[nodiscard]] bool is_full() const { return mistakes_.size() > kMistakesMax; }
    [[nodiscard]] std::string place_of(const std::string& name) const;

    const std::string& file_;
    Settings settings_;
    std::map<std::string, std::string, std::less<>> places_;  // Where each setting was given.
    std::vector<std::string> mistakes_;
};

void Settling::wrong(const std::string& where, const std::string& what) {
    if (!is_full()) {
        mistakes_.push_back(mistakes_.size() < kMistakesMax ? where + ": " + what
                                                            : "There may be more.");
    }
}

std::string Settling::place_of(const std::string& name) const {
    const auto place = places_.find(name);
    return place == places_.end() ? file_ : place->second;
}

void Settling::hear(const Said& said) {
    if (is_full()) {
        return;
    }
    const std::string where = file_ + ":" + std::to_string(said.line);
    const auto table = settings_table();
    const auto setting = std::ranges::find(table, said.name, &Setting::name);
    if (setting == table.end()) {
        wrong(where, unknown(said.name, names_of_settings()));
    } else if (places_.contains(said.name)) {  // Once in its table, once as "table.name".
        wrong(where, said.name + " is set twice");
    } else {
        take(*setting, {said.value}, where);
    }
}

void Settling::hear(const std::string& variable, const std::string& text) {
    if (!variable.starts_with(kPrefix) || is_of_kubernetes(variable, text) || is_full()) {
        return;
    }
    std::vector<std::string> known;
    for (const Setting& setting : settings_table()) {
        known.push_back(variable_of(setting.name));
        if (known.back() == variable) {
            take(setting, readings_of(text), variable);
            return;
        }
    }
    wrong(variable, unknown(variable, known));
}

void Settling::take(const Setting& setting, const std::vector<Value>& readings,
                    const std::string& where) {
    const std::string name(setting.name);
    places_[name] = where;
    std::string right;
    for (const Value& reading : readings) {
        right = std::visit([&](const auto& kind) { return kind.take(reading, settings_); },
                           setting.kind);
        if (right.empty()) {
            return;
        }
    }
    const std::string shown =
        name == "cluster.token" ? "that" : std::visit(Shown(), readings.front());  // A secret.
    wrong(where, name + " cannot be " + shown + "; use " + right);
}

void Settling::check_tls() {
    const Settings& s = settings_;
    const auto needs = [this](const std::string& name, const std::string& value, bool has_it,
                              const std::string& what) {
        if (!value.empty() && !has_it) {
            wrong(place_of(name), name + " needs " + what);
        }
    };
    const bool has_ca = !s.tls_ca.empty();
    needs("tls.ca", s.tls_ca, !(s.tls_ca_key + s.tls_certificate + s.tls_key).empty(),
          "tls.certificate and tls.key, or tls.ca_key");
    needs("tls.ca_key", s.tls_ca_key, has_ca && s.tls_certificate.empty(),
          "tls.ca, and no tls.certificate: the node makes its own");
    needs("tls.certificate", s.tls_certificate, has_ca && !s.tls_key.empty(), "tls.ca and tls.key");
    needs("tls.key", s.tls_key, !s.tls_certificate.empty(), "tls.ca and tls.certificate");
    needs("client_tls.certificate", s.client_tls_certificate, !s.client_tls_key.empty(),
          "client_tls.key");
    needs("client_tls.key", s.client_tls_key, !s.client_tls_certificate.empty(),
          "client_tls.certificate");
    needs("client_tls.ca", s.client_tls_ca, s.client_tls_verify != "off",
          R"(client_tls.verify = "optional" or "required")");
    needs("cluster.token", s.token, s.token_file.empty(), "no cluster.token_file; use one of them");
}

void Settling::check_listener(const Listener& listener) {
    const std::string listens = "listen." + std::string(listener.name);
    const std::string advertises = "advertise." + std::string(listener.name);
    const std::string& text = settings_.*listener.listen;
    if (text.empty()) {
        return;
    }
    const auto at = world::parse_endpoint(text);
    CHECK(at.has_value(), text);
    if (at->port == 0 && !(settings_.*listener.advertise).empty()) {
        wrong(place_of(advertises), advertises + " names a port, and " + listens +
                                        " lets the system choose one; name a port in " + listens);
    }
    if (is_everywhere(at->host) && (settings_.*listener.advertise).empty()) {
        wrong(place_of(listens),
              listens + " is " + text +
                  ", which other nodes cannot connect to; put the address of this machine in " +
                  advertises);
    }
}

void Settling::check_apart(const Listener& one, const Listener& other) {
    const std::string& text = settings_.*one.listen;
    if (text == settings_.*other.listen && !text.ends_with(":0")) {
        const std::string first = "listen." + std::string(one.name);
        const std::string second = "listen." + std::string(other.name);
        wrong(place_of(places_.contains(second) ? second : first),
              first + " and " + second + " are both " + text + "; give each its own port");
    }
}

Result<Settings> Settling::finish() {
    if (!places_.contains("node.data")) {
        wrong(file_,
              "node.data, the data directory, is missing; add data = \"/var/lib/distkv\" below "
              "[node]");
    }
    if (settings_.partitions != 0 && !std::has_single_bit(settings_.partitions)) {
        const std::uint64_t below = std::bit_floor(settings_.partitions);
        wrong(place_of("cluster.partitions"),
              fmt::format("cluster.partitions is {}, and must be a power of two; use {} or {}",
                          settings_.partitions, below, 2 * below));
    }
    check_tls();
    for (std::size_t i = 0; i < kListeners.size(); ++i) {
        check_listener(kListeners[i]);
        for (std::size_t other = i + 1; other < kListeners.size(); ++other) {
            check_apart(kListeners[i], kListeners[other]);
        }
    }
    if (mistakes_.empty()) {
        return std::move(settings_);
    }
    return fail(Errc::kInvalid, base::joined(mistakes_, "\n"));
}

}  // namespace

bool is_loopback(std::string_view host) {
    const bool number = host.find_first_not_of("0123456789.") == std::string_view::npos;
    return host == "localhost" || host == "::1" || (number && host.starts_with("127."));
}

bool is_everywhere(std::string_view host) {
    return host == "0.0.0.0" || host == "::";
}

bool Settings::is_exposed() const {
    return !insecure && std::ranges::any_of(kListeners, [this](const Listener& listener) {
        const auto at = world::parse_endpoint(this->*listener.listen);
        return at && !is_loopback(at->host);
    });
}

bool Settings::clients_speak_tls() const {
    return is_exposed() || client_tls_always || !client_tls_certificate.empty() ||
           client_tls_verify != "off";
}

Result<Settings> settle(const std::vector<Said>& said, const std::string& file,
                        const Environment& environment) {
    Settling settling(file);
    for (const Said& each : said) {
        settling.hear(each);
    }
    for (const auto& [variable, text] : environment) {
        settling.hear(variable, text);
    }
    return settling.finish();
}

std::vector<std::string> own_hosts(const Settings& settings) {
    std::vector<std::string> hosts = settings.listen_hosts;
    for (const Listener& each : kListeners) {
        for (const std::string& text : {settings.*each.listen, settings.*each.advertise}) {
            if (const auto at = world::parse_endpoint(text)) {
                hosts.push_back(at->host);
            }
        }
    }
    return hosts;
}

std::uint64_t feature_level_known(const Settings& settings) {
    const std::uint64_t max = settings.feature_level_max;
    if (max == model::kFeatureLevelMadeUp) {
        return max;
    }
    return max == 0 ? model::kFeatureLevelKnown : std::min(max, model::kFeatureLevelKnown);
}

directory::Endpoints advertised(const Settings& settings, const Ports& ports) {
    const auto told = [&settings](const Listener& listener, std::uint16_t port) {
        if ((settings.*listener.listen).empty()) {
            return std::string();
        }
        if (const std::string& said = settings.*listener.advertise; !said.empty()) {
            return said;
        }
        const auto at = world::parse_endpoint(settings.*listener.listen);
        CHECK(at.has_value(), settings.*listener.listen);
        return to_string(world::Endpoint{.host = at->host, .port = port});
    };
    return {.peer = told(kListeners[0], ports.peer),
            .resp = told(kListeners[1], ports.resp),
            .http = told(kListeners[2], ports.http),
            .cluster = told(kListeners[3], ports.cluster)};
}

}  // namespace distkv::node
