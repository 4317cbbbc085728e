// Versions are ordered by their stamps, and requests are named by them. So a reactor must never
// hand out a stamp twice, or a lower one than before, even if it crashes and its wall clock has
// gone back meanwhile.
//
// The stamps come from a hybrid logical clock (Kulkarni et al., 2014; time/hlc_clock.h). Writing
// each to the disk would be too slow. So the clock keeps a *ceiling* on the disk, hands out only
// stamps below it, and raises it in the background before they run out. After a restart it begins
// above the ceiling that it finds. The timestamp oracle of Percolator reserves its ranges in the
// same way.
//
// The invariant is that each stamp is below a ceiling that is durable. If the disk is stuck, the
// clock therefore refuses to stamp. If no copy of the ceiling can be read, the node must not stamp
// at all.
//
// A wall clock that is far ahead does lasting harm, since stamps never go back. So the clock can be
// told to wait until it has been compared with other nodes, and to go by their time instead
// (control/probes/peer_clocks.h).
//
// The files, in reading order:
//
//     durable_clock.h   the clock of one reactor
//     ceiling_file.h    the ceiling on the disk, in three copies
#pragma once
