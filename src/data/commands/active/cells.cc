#include "commands/active/cells.h"

#include "commands/families.h"
#include "commands/workspace.h"
#include "crdt/elements.h"
#include "crdt/types/siblings.h"

namespace distkv::commands {

using crdt::Tag;

constexpr std::size_t kTracedBytesMax = 256;

void fields(auto& f, base::Like<TracedCells> auto& cells) {
    f.list(cells.all, base::kUnbounded, "cell", [](auto& f, auto& cell) {
        f(cell.dot, cell.seen);
        for (auto* const text : {&cell.event, &cell.element, &cell.value}) {
            f.clipped(*text, kTracedBytesMax);
        }
    });
    f(cells.lacks_elements);
}

namespace {

constexpr ByteView kReadCellsRow = "readcells";

TracedCell traced_cell(const crdt::Field& field, const crdt::Cell& cell) {
    TracedCell traced{
        cell.dot, cell.clears, "set", field.tag == Tag::kListItem ? Bytes() : field.element, {}};
    if (cell.kind == crdt::Kind::kAmount) {
        traced.event = "add";
        traced.value = field.tag == Tag::kScoreAmount ? fmt::format("{} in all", cell.amount.real)
                                                      : fmt::format("{} in all", cell.amount.whole);
    } else if (cell.kind == crdt::Kind::kGone || field.tag == Tag::kHeader) {
        traced.event = field.tag == Tag::kHeader ? "del or expire" : "remove";
    } else if (field.tag == Tag::kScore) {
        traced.value = fmt::format("{}", crdt::decode_score(cell.value));
    } else if (field.tag == Tag::kRegister || field.tag == Tag::kMapField ||
               field.tag == Tag::kListItem) {
        traced.value = cell.value.substr(0, kTracedBytesMax);
    }
    return traced;
}

Result<void> add_cells(const crdt::KeyState& state, TracedCells& into) {
    const auto has_set_a_value = [&state](const model::Dot& dot) {
        return std::ranges::any_of(state.group(Tag::kSiblings),
                                   [&](const crdt::Effect& one) { return one.cell.dot == dot; });
    };
    for (const auto& [field, cell] : state.all()) {
        if (field.tag == Tag::kHeader && has_set_a_value(cell.dot)) {
            continue;  // A SET also renews the header.
        }
        if (cell.clears.empty() && crdt::only_marks_life({field, cell})) {
            continue;
        }
        if (field.tag == Tag::kSiblings && cell.kind == crdt::Kind::kValue) {
            // The cell knows only what the newest of its values has replaced.
            for (const auto& [dot, value] : TRY(crdt::decode_siblings(cell))) {
                into.all.push_back({dot,
                                    dot == cell.dot ? cell.clears : model::VersionVector(),
                                    "set",
                                    {},
                                    Bytes(value.substr(0, kTracedBytesMax))});
            }
        } else if (!crdt::is_derived(field.tag)) {
            into.all.push_back(traced_cell(field, cell));
        }
    }
    return {};
}

Result<void> run_read_cells(Invocation& call) {
    const bool is_whole =
        TRY(call.keys.load_whole(call.words[1], kTracedElementsMax, std::uint64_t{1} << 20));
    const crdt::Type type = TRY(call.keys.type_of(call.words[1]));
    TracedCells cells{.lacks_elements = !is_whole && crdt::has_element(crdt::tag_of(type))};
    const OpenKey& key = *TRY(call.keys.open(call.words[1]));
    TRY(add_cells(key.core, cells));
    for (const auto& [name, part] : key.parts) {
        TRY(add_cells(part.cells, cells));
    }
    call.out.bulk(base::to_bytes(cells));
    return {};
}

}  // namespace

constinit const Family kCellCommands = {
    {kReadCellsRow, 2, flag::kReadonly | flag::kNoScript | flag::kInternal, kOneKey, "active", "-",
     "Reads the cells of a key.", run_read_cells}};

model::Op read_cells(ByteView key) {
    const ByteView words[] = {kReadCellsRow, key};
    return call_of(words, kCellCommands.begin()->flags, kOneKey, wire::RespVersion::k2);
}

Result<TracedCells> cells_in(const model::OpReply& reply) {
    return base::from_bytes<TracedCells>(TRY(bulk_in(reply)), "the cells of a key");
}

}  // namespace distkv::commands
