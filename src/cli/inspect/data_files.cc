#include "cli/inspect/data_files.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "cli/text/format.h"
#include "rocks_engine/rocks_engine.h"
#include "storage/inspect.h"
#include "wal/segments.h"
#include "wire/json.h"
#include "world/reactors.h"

namespace distkv::cli {

using wire::Json;
namespace {

namespace fs = std::filesystem;
using wal::Inspection;

Result<std::string> read_file(const fs::path& path) {
    std::ifstream file(path, std::ios::binary);
    std::ostringstream bytes;
    bytes << file.rdbuf();
    if (!file) {
        return fail(Errc::kInvalid, "cannot read " + path.string() +
                                        "; check its permissions, and that the node is stopped");
    }
    return std::move(bytes).str();
}

Result<std::vector<wal::SegmentBytes>> read_segments(const std::string& directory) {
    std::error_code error;
    const fs::path below = fs::path(directory) / "log";
    const fs::path folder = fs::is_directory(below, error) ? below : fs::path(directory);
    std::vector<wal::SegmentBytes> segments;
    for (fs::directory_iterator entry(folder, error); !error && entry != fs::directory_iterator();
         entry.increment(error)) {
        if (const auto number = wal::segment_number(entry->path().filename().string())) {
            segments.push_back({*number, TRY(read_file(entry->path()))});
        }
    }
    if (segments.empty()) {
        return fail(Errc::kInvalid,
                    "there is no log in " + directory +
                        "; use the data directory of a node, which has a folder log");
    }
    std::ranges::sort(segments, {}, &wal::SegmentBytes::number);
    return segments;
}

std::string ranges_text(const std::vector<wal::IndexRange>& ranges) {
    const auto text_of = [](const wal::IndexRange& it) {
        return it.last == it.first ? std::to_string(it.first)
                                   : fmt::format("{} to {}", it.first, it.last);
    };
    return joined(ranges | std::views::transform(text_of), ", ");
}

bool is_damaged(const Inspection& found) {
    return std::ranges::any_of(found.damage,
                               [](const auto& damage) { return !damage.all_named; }) ||
           std::ranges::any_of(found.groups,
                               [](const auto& each) { return !each.second.is_whole(); });
}

void print_groups(const Inspection& found, const Output& output) {
    Table table(
        {right("group"), right("first"), right("last"), right("term"), right("vote"), "missing"});
    for (const auto& [id, group] : found.groups) {
        std::string missing = ranges_text(group.holes());
        if (group.promises_lost()) {
            missing += std::string(missing.empty() ? "" : "; ") + "what it has promised";
        }
        table.row({to_string(id),
                   std::to_string(group.first()),
                   std::to_string(group.last()),
                   std::to_string(group.hard_state().term),
                   std::to_string(group.hard_state().vote),
                   {missing.empty() ? "-" : missing, missing.empty() ? Tone::kFaint : Tone::kBad}});
    }
    table.print(output);
    output.out << '\n';
}

void print_verdict(const Inspection& found, const Output& output) {
    output.out << found.segments.size() << " segments, " << grouped(found.blocks) << " blocks, "
               << grouped(found.records) << " records\n";
    for (const auto& segment : found.segments) {
        if (segment.header_damaged) {
            output.out << "the header of segment " << segment.number
                       << " is damaged; its blocks say what is needed\n";
        }
    }
    if (found.tail_bytes > 0) {
        output.out << grouped(found.tail_bytes)
                   << " bytes at the end hold nothing that was acknowledged; the next start cuts "
                      "them\n";
    }
    for (const auto& damage : found.damage) {
        output.out << output.paint("damaged: ", Tone::kBad) << printable(to_string(damage)) << '\n';
    }
    const bool damaged = is_damaged(found);
    output.out << output.paint(damaged
                                   ? "the log has lost records that it had acknowledged; a replica "
                                     "gets them back from its peers"
                               : found.damage.empty() ? "the log is intact"
                                                      : "nothing that is still needed is damaged",
                               damaged ? Tone::kBad : Tone::kGood)
               << '\n';
}

Json inspection_json(const Inspection& found) {
    Json::Array groups;
    for (const auto& [id, group] : found.groups) {
        Json::Array holes;
        for (const auto& hole : group.holes()) {
            holes.emplace_back(Json::Object{{"first", hole.first}, {"last", hole.last}});
        }
        groups.emplace_back(Json::Object{{"group", id.value},
                                         {"first", group.first()},
                                         {"last", group.last()},
                                         {"term", group.hard_state().term},
                                         {"vote", group.hard_state().vote},
                                         {"promises_lost", group.promises_lost()},
                                         {"missing", std::move(holes)}});
    }
    Json::Array damage;
    for (const auto& each : found.damage) {
        damage.emplace_back(printable(to_string(each)));
    }
    return Json::Object{{"whole", !is_damaged(found)},
                        {"segments", static_cast<std::uint64_t>(found.segments.size())},
                        {"blocks", found.blocks},
                        {"records", found.records},
                        {"tail_bytes", found.tail_bytes},
                        {"damage", std::move(damage)},
                        {"groups", std::move(groups)}};
}

using OnRecord = std::function<void(const wal::Scanner::Found&)>;

Result<Inspection> look(const LogQuestion& question, const Output& output,
                        const OnRecord& on_record) {
    const fs::path second = fs::path(question.directory) / world::folder_of({1});
    if (std::error_code ignored; fs::exists(second, ignored)) {
        output.err << "This is only the log of the first event loop thread; name "
                   << printable(second.string()) << " for the next.\n";
    }
    const auto segments = TRY(read_segments(question.directory));
    return wal::inspect(segments, on_record);
}

Json record_json(const wal::Scanner::Found& found) {
    return Json::Object{{"segment", found.at.segment},
                        {"offset", found.at.offset},
                        {"kind", name_of(found.record.kind)},
                        {"group", found.record.group.value},
                        {"index", found.record.index},
                        {"term", found.record.term},
                        {"bytes", static_cast<std::uint64_t>(found.record.body.size())}};
}

}  // namespace

Result<Exit> run_log_verify(const LogQuestion& question, const Output& output) {
    const Inspection found = TRY(look(question, output, [](const auto& /*record*/) {}));
    if (output.json) {
        output.print_json(inspection_json(found));
    } else {
        print_groups(found, output);
        print_verdict(found, output);
    }
    return is_damaged(found) ? Exit::kRefused : Exit::kFine;
}

// Prints a line for each record, in the order of the log. The bodies of records are the users'
// data, so only their sizes are shown.
Result<Exit> run_log_dump(const LogQuestion& question, const Output& output) {
    const Inspection found = TRY(look(question, output, [&](const wal::Scanner::Found& each) {
        if (question.group && *question.group != each.record.group.value) {
            return;
        }
        if (output.json) {
            output.print_json(record_json(each));
            return;
        }
        output.out << to_string(each.at) << ": group " << to_string(each.record.group) << ' '
                   << name_of(each.record.kind) << ' ' << each.record.index << " term "
                   << each.record.term << ", " << each.record.body.size() << " bytes\n";
    }));
    if (output.json) {
        output.print_json(inspection_json(found));
    } else {
        print_verdict(found, output);
    }
    return is_damaged(found) ? Exit::kRefused : Exit::kFine;
}

namespace {

// Looks for any file that only a store has, so it recognizes a damaged store too.
Result<void> check_is_store(const std::string& directory) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
        const std::string name = entry->path().filename().string();
        if (name == "CURRENT" || name.starts_with("MANIFEST-") || name.ends_with(".sst")) {
            return {};
        }
    }
    return fail(Errc::kInvalid,
                "there is no store in " + directory + "; use a directory with a file CURRENT");
}

Result<storage::Inspection> inspect(const std::string& directory) {
    storage::Inspection inspection;
    TRY(rocks_engine::for_each_entry(
        directory, [&](ByteView key, ByteView value) { inspection.row(key, value); }));
    return inspection;
}

// Lists rows that no version of the program writes, in files whose checksums are right.
std::vector<std::string> wrong_rows(const std::string& directory) {
    const auto inspection = inspect(directory);
    if (!inspection) {
        return {inspection.error().detail};
    }
    std::vector<std::string> wrong = inspection->problems();
    if (inspection->problems_found() > wrong.size()) {
        wrong.push_back(fmt::format("and {} more", inspection->problems_found() - wrong.size()));
    }
    return wrong;
}

// Returns the group that owns a space. Each group has two spaces, which differ in a bit above its
// id.
std::uint64_t group_of(std::uint64_t space) {
    return (space - model::kSharedSpaceIdMax) & model::kGroupIdMax;
}

// "keyspace 1" or "group 12": whose keys they are.
std::string owner_of(std::uint64_t space) {
    return space <= model::kSharedSpaceIdMax ? "keyspace " + std::to_string(space)
                                             : "group " + std::to_string(group_of(space));
}

void print_census(const storage::Inspection& inspection, const Output& output) {
    Table table(
        {"of", right("keys"), right("values"), right("versions"), right("gone"), right("bytes")});
    for (const auto& [id, census] : inspection.spaces()) {
        table.row({owner_of(id), std::to_string(census.keys), std::to_string(census.cells),
                   std::to_string(census.versions), std::to_string(census.gone),
                   std::to_string(census.bytes)});
    }
    table.print_after_blank_line(output);
    for (const auto& [group, collected] : inspection.collected()) {
        output.out << "group " << group << " keeps the past from " << to_string(collected) << '\n';
    }
    if (inspection.problems_found() > 0) {
        output.out << inspection.problems_found()
                   << " rows cannot be read; distkv store verify names them\n";
    }
}

Json census_json(const storage::Inspection& inspection) {
    Json::Array spaces;
    for (const auto& [id, census] : inspection.spaces()) {
        const bool shared = id <= model::kSharedSpaceIdMax;
        spaces.emplace_back(
            Json::Object{{shared ? "keyspace" : "group", shared ? id : group_of(id)},
                         {"keys", census.keys},
                         {"cells", census.cells},
                         {"versions", census.versions},
                         {"gone", census.gone},
                         {"bytes", census.bytes}});
    }
    return Json(std::move(spaces));
}

}  // namespace

Result<Exit> run_store_verify(const StoreQuestion& question, const Output& output) {
    TRY(check_is_store(question.directory));
    std::vector<std::string> wrong = rocks_engine::verify(question.directory);
    if (wrong.empty()) {
        wrong = wrong_rows(question.directory);
    }
    if (output.json) {
        output.print_json(Json::Object{{"whole", wrong.empty()},
                                       {"damage", Json::Array(wrong.begin(), wrong.end())}});
    } else {
        for (const std::string& each : wrong) {
            output.out << output.paint("damaged: ", Tone::kBad) << printable(each) << '\n';
        }
        const char* const verdict =
            wrong.empty() ? "the store is intact"
                          : "the store is damaged; a replica is rebuilt from its peers";
        output.out << output.paint(verdict, wrong.empty() ? Tone::kGood : Tone::kBad) << '\n';
    }
    return wrong.empty() ? Exit::kFine : Exit::kRefused;
}

Result<Exit> run_store_stats(const StoreQuestion& question, const Output& output) {
    TRY(check_is_store(question.directory));
    const auto text = rocks_engine::describe(question.directory);
    if (!text) {
        return complain(output, Exit::kRefused, text.error().detail);
    }
    const auto inspection = inspect(question.directory);
    if (!inspection) {
        return complain(output, Exit::kRefused, inspection.error().detail);
    }
    if (output.json) {
        output.print_json(Json::Object{{"stats", *text},
                                       {"keyspaces", census_json(*inspection)},
                                       {"unreadable_rows", inspection->problems_found()}});
    } else {
        output.out << *text << (text->ends_with('\n') ? "" : "\n");
        print_census(*inspection, output);
    }
    return Exit::kFine;
}

}  // namespace distkv::cli
