// Time, for machines whose clocks disagree, drift and jump. All of it is pure: a caller passes in
// what its clocks show.
//
// The module keeps three questions apart, and gives each its own type:
//   - How long has it been? A MonoTime answers that, on one machine only. Leases and deadlines rest
//     on it, and need only a bound on drift. So a deadline travels as a duration.
//   - Which event came first? An Hlc, a hybrid logical clock (Kulkarni et al., 2014), puts every
//     effect above its cause, whatever the wall clocks do, and stays close to them.
//   - What time is it? A WallTime is only a machine's belief. A promise about true time needs an
//     Interval with a proven error bound, as in Spanner's TrueTime (Corbett et al., 2012). Without
//     a trustworthy bound, such promises are refused.
//
// A hybrid clock never goes back, so a single wall clock that is far ahead could drag a whole
// cluster along. Nodes therefore watch their own clock for jumps, bound their offsets from each
// other, and go by the time that most of them show. "The life of a message between clocks" in
// ARCHITECTURE.md shows how these parts work together.
//
//   instant.h, drift.h   the two kinds of clock, saturating arithmetic, and rates of error
//   hlc.h, hlc_clock.h   stamps, and the clock whose stamps ascend across restarts
//   budget.h             the time that a request has left
//   clock_watch.h        notices a jump of our own wall clock, and holds it back
//   offset.h             bounds a peer's clock against ours, with the proof
//   agreed_time.h        chooses the time that a node goes by
//   interval.h, clock_sources.h
//                        error bounds, and which source of them can be trusted
//   timeouts.h           timeouts that follow from distance
//   causality.h, text.h  sorts events by their causes; durations and moments for people
#pragma once
