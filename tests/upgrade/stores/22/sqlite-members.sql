PRAGMA application_id = 1299149933;
PRAGMA user_version = 10289203;
BEGIN TRANSACTION;
CREATE TABLE clients (cluster TEXT, key TEXT, address TEXT, expires INTEGER, PRIMARY KEY (cluster, key));
CREATE TABLE clusters (name TEXT PRIMARY KEY, founded INTEGER, version INTEGER) WITHOUT ROWID;
INSERT INTO "clusters" VALUES('shop',1799421121813,1799421121814);
CREATE TABLE formats (format INTEGER PRIMARY KEY, needs INTEGER NOT NULL, motet_version TEXT NOT NULL);
INSERT INTO "formats" VALUES(22,22,'0.1.0');
CREATE TABLE members (cluster TEXT, uid INTEGER, address TEXT, since INTEGER, beat INTEGER, wait INTEGER,
    evicted INTEGER, unreachable BLOB, key TEXT, PRIMARY KEY (cluster, uid)) WITHOUT ROWID;
CREATE TABLE operators (key TEXT PRIMARY KEY, member TEXT, expires INTEGER, who TEXT) WITHOUT ROWID;
COMMIT;
