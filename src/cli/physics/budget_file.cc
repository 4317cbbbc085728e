#include <toml++/toml.h>

#include "base/suggestion.h"
#include "cli/arguments.h"
#include "cli/physics/physics.h"
#include "cli/text/format.h"
#include "geo/geography.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kServicesMax = 10'000;
constexpr std::size_t kDepthMax = 64;
constexpr std::ptrdiff_t kBudgetDotsMax = 20'000;
constexpr std::size_t kNameBytesMax = 64;
constexpr SpanRange kProcessing{0s, 24h};
constexpr SpanRange kTimeout{1ns, 24h};

struct Node {
    geo::Service service;
    std::vector<std::string> calls;
};
using Nodes = std::map<std::string, Node, std::less<>>;

// Refuses names that would silently be ignored.
Result<void> check_keys(const toml::table& table, std::span<const std::string> known,
                        const std::string& where) {
    for (const auto& [key, value] : table) {
        const std::string_view name = key.str();
        if (std::ranges::find(known, name) == known.end()) {
            const std::string near = base::suggestion(name, known);
            return fail(Errc::kInvalid, where + "unknown name " + in_quotes(name) + "; " +
                                            (near.empty() ? "use " + joined(known, ", ") : near));
        }
    }
    return {};
}

// Reads the value of `name` into `out`, which stays as it is when there is none.
template <class Stored, class T>
Result<void> take(const toml::table& table, std::string_view name, const std::string& where,
                  std::string_view like, T& out) {
    const toml::node* node = table.get(name);
    if (node == nullptr) {
        return {};
    }
    const auto value = node->value<Stored>();
    if (!value || (std::is_same_v<Stored, std::string> && !node->is_string())) {
        return fail(Errc::kInvalid,
                    where + std::string(name) + " has the wrong type; use " + std::string(like));
    }
    out = *value;
    return {};
}

Result<void> take_span(const toml::table& table, std::string_view name, const std::string& where,
                       SpanRange range, std::optional<Duration>& out) {
    std::optional<std::string> text;
    TRY(take<std::string>(table, name, where, R"("250ms")", text));
    if (text) {
        const auto span = parse_span(*text, range);
        if (!span) {
            return fail(Errc::kInvalid, where + std::string(name) + ": " + span.error().detail);
        }
        out = *span;
    }
    return {};
}

Result<geo::Coordinates> locate_place(const std::string& text, const std::string& where) {
    const auto place = geo::locate(text);
    if (!place) {
        return fail(Errc::kInvalid, where + place.error().detail);
    }
    return *place;
}

Result<std::vector<std::string>> take_calls(const toml::table& table, const std::string& where) {
    std::vector<std::string> calls;
    const toml::node* node = table.get("calls");
    if (node == nullptr) {
        return calls;
    }
    const toml::array* array = node->as_array();
    const auto wrong = [&] {
        return fail(Errc::kInvalid,
                    where + R"(calls is not a list of services; use ["orders", "users"])");
    };
    if (array == nullptr) {
        return wrong();
    }
    for (const toml::node& item : *array) {
        if (!item.is_string()) {
            return wrong();
        }
        calls.push_back(*item.value<std::string>());
    }
    return calls;
}

Result<Node> read_service(const std::string& name, const toml::node& value) {
    const std::string where = "service " + in_quotes(name) + ": ";
    const toml::table* table = value.as_table();
    if (table == nullptr || name.empty() || name.size() > kNameBytesMax) {
        return fail(Errc::kInvalid,
                    where + "is not a table with a name of 1 to 64 bytes; use [services.web]");
    }
    const std::array<std::string, 5> known{"region", "processing", "timeout", "parallel", "calls"};
    TRY(check_keys(*table, known, where));
    Node node;
    node.service.name = name;
    std::optional<std::string> region;
    std::optional<Duration> processing;
    TRY(take<std::string>(*table, "region", where, R"("us-east" or "50.11,8.68")", region));
    TRY(take_span(*table, "processing", where, kProcessing, processing));
    TRY(take_span(*table, "timeout", where, kTimeout, node.service.timeout));
    TRY(take<bool>(*table, "parallel", where, "true or false", node.service.parallel));
    if (!region) {
        return fail(Errc::kInvalid, where + R"(has no region; use region = "us-east")");
    }
    node.service.region = *region;
    node.service.at = TRY(locate_place(*region, where));
    node.service.processing = processing.value_or(0s);
    node.calls = TRY(take_calls(*table, where));
    return node;
}

Result<geo::ServiceTreeOptions> read_options(const toml::table& file) {
    const std::array<std::string, 5> known{"patience", "safety", "child_percent_max", "client",
                                           "services"};
    TRY(check_keys(file, known, ""));
    geo::ServiceTreeOptions options;
    std::optional<Duration> patience;
    std::optional<std::string> client;
    TRY(take_span(file, "patience", "", kTimeout, patience));
    TRY(take<double>(file, "safety", "", "2.0", options.safety));
    TRY(take<std::int64_t>(file, "child_percent_max", "", "95", options.child_percent_max));
    TRY(take<std::string>(file, "client", "", R"("us-east")", client));
    options.patience = patience.value_or(options.patience);
    if (client) {
        options.client = TRY(locate_place(*client, "client: "));
    }
    return options;
}

Result<Nodes> read_services(const toml::table& file) {
    const toml::table* services = file["services"].as_table();
    if (services == nullptr || services->empty() || services->size() > kServicesMax) {
        return fail(Errc::kInvalid, "has no table of 1 to 10000 services; use [services.web]");
    }
    Nodes nodes;
    for (const auto& [key, value] : *services) {
        const std::string name(key.str());
        nodes.emplace(name, TRY(read_service(name, value)));
    }
    return nodes;
}

// The services form a tree if none calls the root, and every other one is called once.
Result<std::string> find_root(const Nodes& nodes) {
    std::set<std::string, std::less<>> called;
    for (const auto& [name, node] : nodes) {
        for (const std::string& callee : node.calls) {
            if (!nodes.contains(callee)) {
                return fail(Errc::kInvalid,
                            "service " + in_quotes(name) + " calls " + in_quotes(callee) +
                                ", which is not in the file; add it as [services.NAME]");
            }
            if (!called.insert(callee).second) {
                return fail(
                    Errc::kInvalid,
                    "service {} is called from two places; in a tree each is called once: give "
                    "the second a name of its own",
                    in_quotes(callee));
            }
        }
    }
    std::string root;
    for (const auto& [name, node] : nodes) {
        if (called.contains(name)) {
            continue;
        }
        if (!root.empty()) {
            return fail(Errc::kInvalid, "nothing calls " + in_quotes(root) + " nor " +
                                            in_quotes(name) + "; there must be only one root");
        }
        root = name;
    }
    if (root.empty()) {
        return fail(
            Errc::kInvalid,
            "the services call each other in a cycle; there must be a root that nothing calls");
    }
    return root;
}

Result<geo::Service> grow(Nodes& nodes, const std::string& name, std::size_t depth) {
    if (depth > kDepthMax) {
        return fail(Errc::kInvalid, "service " + in_quotes(name) +
                                        " is called deeper than 64; shorten the chain of calls");
    }
    auto node = nodes.extract(name);
    geo::Service service = std::move(node.mapped().service);
    for (const std::string& callee : node.mapped().calls) {
        service.children.push_back(TRY(grow(nodes, callee, depth + 1)));
    }
    return service;
}

Result<BudgetFile> read(const toml::table& file) {
    BudgetFile budget;
    budget.options = TRY(read_options(file));
    Nodes nodes = TRY(read_services(file));
    budget.root = TRY(grow(nodes, TRY(find_root(nodes)), 0));
    if (!nodes.empty()) {
        return fail(Errc::kInvalid,
                    "service " + in_quotes(nodes.begin()->first) +
                        " and others call each other in a cycle; the calls must form a tree");
    }
    return budget;
}

}  // namespace

Result<BudgetFile> parse_budget(std::string_view toml_text, const std::string& name) {
    // Each dot in a key nests a table, and the parser would follow them until its stack overflows.
    if (const auto dots = std::ranges::count(toml_text, '.'); dots > kBudgetDotsMax) {
        return fail(Errc::kInvalid, "{} has {} dots; the maximum is {}", name, dots,
                    kBudgetDotsMax);
    }
    try {
        const toml::table file = toml::parse(toml_text);
        Result<BudgetFile> budget = read(file);
        if (!budget) {
            return fail(Errc::kInvalid, name + ": " + budget.error().detail);
        }
        return budget;
    } catch (const toml::parse_error& error) {
        return fail(Errc::kInvalid, "{}:{}: {}; distkv physics budget --help shows the format",
                    name, error.source().begin.line, error.description());
    }
}

}  // namespace distkv::cli
