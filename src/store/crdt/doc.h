// Values that merge. In an active keyspace several regions write one key without asking each other,
// and they must all show the same value once they have exchanged their writes. This module defines
// such values: conflict-free replicated data types (Shapiro et al., 2011). Every keyspace stores
// its keys in this form, even with a single writing region, so that it can change its mode later.
//
// The usual design gives each data type a merge function of its own. Here there is only one. A key
// is a set of *cells*, and a write replaces some of them by newer versions. Most cells have an
// *owner*, the one origin that writes them. Merging two versions of a cell keeps the one with the
// greater dot (its timestamp and origin), and the union of what both say they have replaced. A
// maximum and a union do not depend on order or repetition, so regions that have merged the same
// writes hold the same cells. The data types differ only in which cells a writer makes, and in how
// a reader combines the cells of several owners into the value that a client sees.
//
// There are three kinds of cell. A *value* names the cells of its element that its writer saw, and
// hides those; a removal is the same without a value. So a removal affects only what it observed,
// as in an observed-remove set. An *amount* is the running total of its owner's increments, as in a
// PN-counter. A *header* holds what concerns the whole key: its expiry, and a version vector up to
// which it is deleted. The arguments for how an expiry merges are in header.h.
//
// Invariants:
//
//   * A writer's dot is above every dot that it has seen (checked in writer.cc).
//   * An owned cell carries a dot of its owner. check_cell() verifies this, and the format of the
//     cell, when bytes come from a disk or a peer. All other functions rely on it.
//   * What a deletion has hidden stays hidden. Counts, indexes and garbage collection assume that.
//   * A dead cell is dropped only when it is *settled*: all regions have it, and every write that
//     is still to arrive was made by a writer that had seen it. It is not enough that all regions
//     have it, because an older write may be under way that only this cell would hide.
//
// Everything here is a pure function of cells. The files, in reading order:
//
//     field.h       the name of a cell: its purpose, its element and its owner
//     cell.h        a cell, and its encoding
//     key_state.h   the loaded cells of one key, and the summary that counts its elements
//     header.h      deletions of a whole key, and its expiry
//     liveness.h    how a reader combines cells
//     writer.h      the cells that a writer makes
//     elements.h    writes and increments of one element of a collection
//     position.h    the order of a list
//     merge.h       merging, garbage collection, and the content that checksums cover
//     types/        strings, flags, multi-value registers, HyperLogLogs, escrow counters
//
// Decision 8 has the table of types, and what concurrent writes do to each.
#pragma once
