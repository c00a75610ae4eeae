// The layer between SQLite and the operating system (its VFS) for databases that several processes share.
// Knows: how SQLite locks a database and the index of its log. Must never know: statements, the queue of writers.
#pragma once

namespace motet::store {

// Returns the name of the VFS, for sqlite3_open_v2().
//
// It follows the locking protocol of SQLite's own VFS, so each other SQLite can open the file at the same time. But it
// takes the locks through a LockableFile. With POSIX locks, a program that only copied the file would release the locks
// of its node, and the next reader would delete a log that is in use.
//
// A connection fails with SQLITE_IOERR_VNODE while others use the database with another log or index.
// Source: https://sqlite.org/lockingv3.html, https://sqlite.org/walformat.html.
const char *shared_file_vfs();

}  // namespace motet::store
