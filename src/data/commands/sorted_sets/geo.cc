// The GEO commands: sorted sets whose scores are places (geohash.h).

#include "commands/families.h"
#include "commands/sorted_sets/geohash.h"
#include "commands/sorted_sets/scores.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// ---- Words and replies

std::string with_decimals(double number, int decimals) {
    std::array<char, 320> text;  // The largest double has 309 digits.
    return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number,
                                       std::chars_format::fixed, decimals)
                             .ptr};
}

Result<LonLat> place_in(RespArguments words) {
    const LonLat place{.longitude = TRY(double_in(words[0])), .latitude = TRY(double_in(words[1]))};
    if (std::abs(place.longitude) > kLongitudeMax || std::abs(place.latitude) > kLatitudeMax) {
        return refuse("ERR invalid longitude,latitude pair " + with_decimals(place.longitude, 6) +
                      "," + with_decimals(place.latitude, 6));
    }
    return place;
}

Result<double> meters_of_unit(ByteView word) {
    constexpr std::pair<ByteView, double> kUnits[] = {
        {"M", 1}, {"KM", 1000}, {"FT", 0.3048}, {"MI", 1609.34}};
    for (const auto& [name, meters] : kUnits) {
        if (says(word, name)) {
            return meters;
        }
    }
    return refuse("ERR unsupported unit provided. please use M, KM, FT, MI");
}

// Redis prints coordinates with 17 decimals, which is not how it prints scores.
void say_place(wire::RespWriter& out, LonLat place) {
    out.array(2);
    for (const double degrees : {place.longitude, place.latitude}) {
        const Bytes text = print_real(static_cast<long double>(degrees));
        out.version() == wire::RespVersion::k3 ? out.encoded("," + text + "\r\n") : out.bulk(text);
    }
}

// ---- Single members

Result<void> geoadd(Invocation& call) {
    Adding how;
    RespArguments rest = call.words.subspan(2);
    for (; !rest.empty(); rest = rest.subspan(1)) {
        if (says(rest[0], "NX")) {
            how.only_new = true;
        } else if (says(rest[0], "XX")) {
            how.only_old = true;
        } else if (says(rest[0], "CH")) {
            how.counts_changed = true;
        } else {
            break;
        }
    }
    if (rest.empty() || rest.size() % 3 != 0 || (how.only_new && how.only_old)) {
        return refuse(kSyntaxError);
    }
    std::vector<Item> members;
    for (; !rest.empty(); rest = rest.subspan(3)) {
        const double score = score_of(TRY(place_in(rest)));
        members.push_back({.element = Bytes(rest[2]), .score = score});
    }
    return add_members(call, how, members);
}

using LonLats = std::vector<std::optional<LonLat>>;

Result<LonLats> places_of(Invocation& call, RespArguments members) {
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    for (const ByteView member : members) {
        set.want(member);
    }
    LonLats places;
    for (const ByteView member : members) {
        const std::optional<double> score = TRY(set.score(member));
        places.push_back(score ? std::optional(place_of(*score)) : std::nullopt);
    }
    return places;
}

Result<void> geopos(Invocation& call) {
    call.out.array(call.words.size() - 2);
    for (const std::optional<LonLat>& place : TRY(places_of(call, call.words.subspan(2)))) {
        place ? say_place(call.out, *place) : call.out.null_array();
    }
    return {};
}

Result<void> geohash(Invocation& call) {
    call.out.array(call.words.size() - 2);
    for (const std::optional<LonLat>& place : TRY(places_of(call, call.words.subspan(2)))) {
        place ? call.out.bulk(geohash_of(*place)) : call.out.null();
    }
    return {};
}

Result<void> geodist(Invocation& call) {
    if (call.words.size() > 5) {
        return refuse(kSyntaxError);
    }
    const double unit = call.words.size() == 5 ? TRY(meters_of_unit(call.words[4])) : 1;
    const LonLats places = TRY(places_of(call, call.words.subspan(2, 2)));
    if (places[0] && places[1]) {
        call.out.bulk(with_decimals(meters_between(*places[0], *places[1]) / unit, 4));
    } else {
        call.out.null();
    }
    return {};
}

// ---- The words of a search

// GEORADIUS and its relatives begin with the area. GEOSEARCH has it among its options.
enum class Form : std::uint8_t { kAroundPlace, kAroundMember, kOptions };

struct GeoSearch {
    Collection set;
    Form form;
    bool may_store = false;
    Area area = {};
    double unit_meters = 1;
    ByteView center_option = {};  // FROMMEMBER or FROMLONLAT, which exclude each other.
    ByteView shape_option = {};
    std::optional<End> order = {};  // kFirst: nearest first.
    std::uint64_t count = 0;        // 0: all.
    bool takes_any = false;
    bool with_distance = false;
    bool with_score = false;
    bool with_place = false;
    std::optional<ByteView> destination = {};
    bool stores_distance = false;
};

Result<void> read_member(ByteView member, GeoSearch& search) {
    const std::optional<double> score = TRY(search.set.score(member));
    if (!score && !search.set.empty()) {
        return refuse("ERR could not decode requested zset member");
    }
    search.area.center = place_of(score.value_or(0));
    return {};
}

Result<void> read_circle(RespArguments words, GeoSearch& search) {
    const double radius = TRY(double_in(words[0], "ERR need numeric radius"));
    if (radius < 0) {
        return refuse("ERR radius cannot be negative");
    }
    search.unit_meters = TRY(meters_of_unit(words[1]));
    search.area.half_width_meters = search.area.half_height_meters = radius * search.unit_meters;
    return {};
}

Result<void> read_box(RespArguments words, GeoSearch& search) {
    const double width = TRY(double_in(words[0], "ERR need numeric width"));
    const double height = TRY(double_in(words[1], "ERR need numeric height"));
    if (width < 0 || height < 0) {
        return refuse("ERR height or width cannot be negative");
    }
    search.unit_meters = TRY(meters_of_unit(words[2]));
    search.area.is_box = true;
    search.area.half_width_meters = width * search.unit_meters / 2;
    search.area.half_height_meters = height * search.unit_meters / 2;
    return {};
}

// This and the next return how many words the option has.
Result<std::size_t> read_area_option(RespArguments words, GeoSearch& search) {
    // An option may be repeated, but not combined with its rival.
    const auto is = [&](ByteView name, std::size_t length, ByteView& chosen) {
        if (!says(words[0], name) || words.size() < length || (!chosen.empty() && chosen != name)) {
            return false;
        }
        chosen = name;
        return true;
    };
    if (is("FROMMEMBER", 2, search.center_option)) {
        TRY(read_member(words[1], search));
        return 2;
    }
    if (is("FROMLONLAT", 3, search.center_option)) {
        search.area.center = TRY(place_in(words.subspan(1)));
        return 3;
    }
    if (is("BYRADIUS", 3, search.shape_option)) {
        TRY(read_circle(words.subspan(1), search));
        return 3;
    }
    if (is("BYBOX", 4, search.shape_option)) {
        TRY(read_box(words.subspan(1), search));
        return 4;
    }
    return refuse(kSyntaxError);
}

bool names_destination(RespArguments words) {
    return words.size() >= 2 && (says(words[0], "STORE") || says(words[0], "STOREDIST"));
}

Result<std::size_t> read_option(RespArguments words, GeoSearch& search) {
    const ByteView name = words[0];
    const bool is_old = search.form != Form::kOptions;
    if (says(name, "WITHDIST")) {
        search.with_distance = true;
    } else if (says(name, "WITHHASH")) {
        search.with_score = true;
    } else if (says(name, "WITHCOORD")) {
        search.with_place = true;
    } else if (says(name, "ANY")) {
        search.takes_any = true;
    } else if (says(name, "ASC") || says(name, "DESC")) {
        search.order = says(name, "ASC") ? End::kFirst : End::kLast;
    } else if (says(name, "COUNT") && words.size() >= 2) {
        static_cast<void>(TRY(integer_in(words[1])));
        search.count = TRY(count_in(words[1], 1, "ERR COUNT must be > 0"));
        return 2;
    } else if (search.may_store && is_old && names_destination(words)) {
        search.destination = words[1];
        search.stores_distance = says(name, "STOREDIST");
        return 2;
    } else if (search.may_store && !is_old && says(name, "STOREDIST")) {
        search.stores_distance = true;
    } else if (is_old) {
        return refuse(kSyntaxError);
    } else {
        return read_area_option(words, search);
    }
    return 1;
}

// `words` are those after the key.
Result<void> read_search(RespArguments words, GeoSearch& search) {
    if (search.form == Form::kAroundPlace) {
        search.area.center = TRY(place_in(words));
        TRY(read_circle(words.subspan(2), search));
        words = words.subspan(4);
    } else if (search.form == Form::kAroundMember) {
        if (!search.set.empty()) {
            TRY(read_member(words[0], search));
            TRY(read_circle(words.subspan(1), search));
        }
        words = words.subspan(3);
    }
    while (!words.empty()) {
        words = words.subspan(TRY(read_option(words, search)));
    }
    return {};
}

Result<void> check(const GeoSearch& search, ByteView command) {
    const bool is_old = search.form != Form::kOptions;
    if (search.destination && (search.with_distance || search.with_score || search.with_place)) {
        return refuse(Bytes(is_old ? "ERR STORE option in GEORADIUS" : "ERR GEOSEARCHSTORE") +
                      " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    }
    if (!is_old && search.center_option.empty()) {
        return refuse("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}",
                      command);
    }
    if (!is_old && search.shape_option.empty()) {
        return refuse("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", command);
    }
    if (search.takes_any && search.count == 0) {
        return refuse("ERR the ANY argument requires COUNT argument");
    }
    return {};
}

// ---- Searching

struct Found {
    Item member;
    double meters = 0;
};

Result<std::vector<Found>> find_in_area(GeoSearch& search) {
    std::vector<Found> found;
    for (const Square& square : squares_over(search.area)) {
        const std::uint64_t from = TRY(search.set.rank(score_prefix(square.first_score)));
        const std::uint64_t end = TRY(search.set.rank(score_prefix(square.end_score)));
        for (Walk walk(search.set, {.from = from, .count = end - from}); !walk.is_over();) {
            for (Item& member : TRY(walk.next_page())) {
                if (const auto meters = search.area.meters_to(place_of(member.score))) {
                    found.push_back({std::move(member), *meters});
                }
                if (search.takes_any && found.size() == search.count) {
                    return found;
                }
            }
        }
    }
    return found;
}

void say_found(wire::RespWriter& out, const GeoSearch& search, const Found& found) {
    const int extras = int{search.with_distance} + int{search.with_score} + int{search.with_place};
    if (extras > 0) {
        out.array(1 + extras);
    }
    out.bulk(found.member.element);
    if (search.with_distance) {
        out.bulk(with_decimals(found.meters / search.unit_meters, 4));
    }
    if (search.with_score) {
        out.integer(static_cast<std::int64_t>(found.member.score));
    }
    if (search.with_place) {
        say_place(out, place_of(found.member.score));
    }
}

Result<void> store(Invocation& call, const GeoSearch& search, std::vector<Found> found) {
    std::vector<Item> members;
    for (Found& each : found) {
        members.push_back(std::move(each.member));
        if (search.stores_distance) {
            members.back().score = each.meters / search.unit_meters;
        }
    }
    return store_members(call, *search.destination, members,
                         search.form == Form::kOptions ? "geosearchstore" : "georadiusstore");
}

Result<void> answer_search(Invocation& call, Form form, bool may_store) {
    const bool begins_with_destination = form == Form::kOptions && may_store;
    const RespArguments words = call.words.subspan(begins_with_destination ? 2 : 1);
    GeoSearch search{
        .set = TRY(kSortedSet.open(call, words[0])), .form = form, .may_store = may_store};
    if (begins_with_destination) {
        search.destination = call.words[1];
    }
    TRY(read_search(words.subspan(1), search));
    TRY(check(search, call.words[0]));
    std::vector<Found> found = TRY(find_in_area(search));
    if (search.order || (search.count > 0 && !search.takes_any)) {
        std::ranges::sort(found, {}, [&](const Found& each) {
            return std::pair(search.order == End::kLast ? -each.meters : each.meters,
                             ByteView(each.member.element));
        });
    }
    if (search.count > 0 && search.count < found.size()) {
        found.resize(search.count);
    }
    if (search.destination) {
        return store(call, search, std::move(found));
    }
    call.out.array(found.size());
    for (const Found& each : found) {
        say_found(call.out, search, each);
    }
    return {};
}

template <Form kForm, bool kMayStore>
Result<void> geosearch(Invocation& call) {
    return answer_search(call, kForm, kMayStore);
}

// The last STORE or STOREDIST counts. No option stands before the sixth word.
RespArguments destination_of_georadius(RespArguments words) {
    RespArguments key;
    for (std::size_t i = 5; i < words.size(); ++i) {
        if (names_destination(words.subspan(i))) {
            key = words.subspan(++i, 1);
        }
    }
    return key;
}

constexpr KeyWords kKeyThenDestination{
    .first = 1, .last = 1, .step = 1, .find = destination_of_georadius};

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kGeoCommands = {
    {"geoadd", -5, kWrite | kDenyOom, kOneKey, "geo", "3.2.0",
     "Sets the positions of members; returns how many are new.", geoadd},
    {"geodist", -4, kReadonly, kOneKey, "geo", "3.2.0",
     "Returns the distance between two members.", geodist},
    {"geohash", -2, kReadonly, kOneKey, "geo", "3.2.0",
     "Returns the positions of members as geohashes.", geohash},
    {"geopos", -2, kReadonly, kOneKey, "geo", "3.2.0",
     "Returns the longitudes and latitudes of members.", geopos},
    {"georadius", -6, kWrite | kDenyOom, kKeyThenDestination, "geo", "3.2.0",
     "Returns or stores the members near a position.", geosearch<Form::kAroundPlace, true>},
    {"georadius_ro", -6, kReadonly, kOneKey, "geo", "3.2.10",
     "Returns the members near a position.", geosearch<Form::kAroundPlace, false>},
    {"georadiusbymember", -5, kWrite | kDenyOom, kKeyThenDestination, "geo", "3.2.0",
     "Returns or stores the members near a member.", geosearch<Form::kAroundMember, true>},
    {"georadiusbymember_ro", -5, kReadonly, kOneKey, "geo", "3.2.10",
     "Returns the members near a member.", geosearch<Form::kAroundMember, false>},
    {"geosearch", -7, kReadonly, kOneKey, "geo", "6.2.0",
     "Returns the members in a circle or a box.", geosearch<Form::kOptions, false>},
    {"geosearchstore", -8, kWrite | kDenyOom, kTwoKeys, "geo", "6.2.0",
     "Stores the result of GEOSEARCH.", geosearch<Form::kOptions, true>},
};
// clang-format on

}  // namespace distkv::commands
