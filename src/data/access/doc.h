// Users, their rights, their passwords, and the tokens that the cluster signs. All of it is pure.
//
// Rights are written in the rules of Redis's ACL, so that its clients and tools work unchanged.
// DistKV adds rules for keyspaces, limits and the operator's API. The directory keeps each user as
// text, so every node can judge a login or a command by itself, also while it is cut off.
//
// A new grant allows nothing, and a user whose text cannot be read is off. Passwords are kept only
// as Argon2id hashes. This module knows no command: commands/permit.h says what each one needs, and
// "The way of a login" in ARCHITECTURE.md shows where that is checked.
//
//   rights.h     the rules for commands, keys, channels and keyspaces
//   users.h      a user, and the rules of ACL SETUSER
//   passwords.h  hashing and comparing passwords
//   tokens.h     signed texts that clients can neither forge nor change
#pragma once
