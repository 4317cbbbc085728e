// Backs keyspaces up to a directory or to S3, and restores them as of a chosen moment. It runs in
// the program `distkv` and in the simulator, so no node holds the credentials of a bucket.
//
// A backup is logical. Its *base* is a scan of all keys, and each later run adds the changes from
// the keyspace's journal. That is the scheme of PostgreSQL's base backups and archived log, but
// with keys and values instead of pages, so a restore fits a cluster of any shape. The directory or
// bucket is called the *place*, as on the command line.
//
// Any run may be killed, and two may overlap. They need no lock, for these reasons:
//   - A file is written whole, under a new name, and never changes.
//   - A *manifest* names all files of one backup, with their digests. A run writes it last, so a
//     run that dies leaves every backup as it was.
//   - A restore checks all files that it needs before it changes anything. It then writes by a
//     *fill* (commands/copies/fill.h), whose steps take effect once, so it can simply be run again.
//
// docs/decisions/0045-backups.md has the reasons.
//
//   object_store.h          put, get, list and remove, in a directory or in S3
//   seal.h                  the envelope of a file: compression, encryption, digest
//   manifest.h, facts.h     what a backup consists of
//   archive.h               the names of the files; writing and reading the changes in them
//   run.h                   makes a backup, or adds to one
//   plan.h, restore.h       chooses the backup that has a moment, and restores it
//   creation.h, settings.h  creates the keyspace for a restore, with the settings that still fit
//   upkeep.h                lists, verifies and prunes
//   events.h                moves old events of a stream to the place, and back
#pragma once
