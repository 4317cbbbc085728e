// The directory is the cluster's metadata: its nodes, its keyspaces, and for each partition the
// groups that hold it, their replicas, and which group is the home. All nodes must agree on these,
// or two groups could take writes for one key.
//
// The directory is therefore a replicated state machine. One Raft group orders its commands, and
// every node has a replica of that group, most of them as learners. So each node routes from a copy
// in its own memory, which may be a little old. The directory says what is wanted, and the module
// `control` makes it so and reports back, as the controllers of Kubernetes do. This module is pure:
// it applies commands and answers questions, and never waits.
//
// Three rules make an old copy and a repeated command harmless:
//
//   - Ids of nodes, keyspaces, groups and replicas are never reused. So an id in an old copy cannot
//     mean something else by now.
//   - A command that rests on a plan names what its sender has seen: the partition's epoch, the
//     keyspace's policy version, or the number of the last change of replicas. It is refused if
//     that has changed.
//   - A refused command changes nothing, and a repeated one has no second effect.
//
// check.h lists what holds of every state. Decoding checks it, and the tests do so after every
// command. A CHECK that fails while a command is applied stops every node, and again at each
// restart. So a CHECK there may rest only on the state and on what the command's own checks have
// established, never on its sender.
//
// **Why a split is safe.** A partition splits without moving a key at the moment of the split.
// BeginSplit gives each of its branches a twin, a new group that copies the whole partition and
// follows the home. A twin serves no client and counts as no standby, so it can be dropped at any
// time. It is dropped by the very command that changes the partition's epoch, its policy or its
// regions, because State::apply() runs drop_outdated_twins() after each change. The home's leader
// sends Split only after it has sealed the home, has no intents, and knows that all branches and
// twins have its whole log. The command names the epoch and the twins, so it is refused if a
// failover or another try has come between.
//
// That one command gives the lower slots to the old groups and the upper slots to the twins, and
// begins a new epoch for both. So no copy of the directory shows a slot with two homes or with
// none. The old home stays sealed until it has logged the new epoch, which comes with its smaller
// range of slots. The new home stamps above all that the old one has promised, and waits for the
// twins of the same standbys from its first write on. A split also raises the version that requests
// must name, so a replica refuses a request that was routed by the other range.
//
// The files, in reading order:
//
//     contents.h       the state as plain data; policy.h has the settings of a keyspace
//     command.h        the commands; encode.cc has the bytes of commands and contents
//     state.h          the state with its index, and the questions that nodes ask of it
//     apply/           one function for each command (commands.h), over an Editor (editor.h)
//     policy_checks.h  which settings and places a keyspace may have
//     check.h          the invariants
//     branch.h         facts about the replicas of one group
//     duty.h           when a node may create or destroy a replica
//     next_change.h    how a leader takes its group to the wanted replicas
//     voters.h         which nodes vote in the directory's own group
//     spread.h         the regions of a keyspace that names none
//     global.h         groups whose voters span regions
//     pins.h           the regions that a keyspace's data may reach
//     splits.h         when a partition splits, and the commands that split it
//     recover.h        a new directory from the survivors of a lost majority
//     overview.h       counts for operators; region_names.h resolves the names that they type
#pragma once
