// The saves of durable.cpp without actors: each is one prepared UPDATE that checks a version, with its own commit.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <iostream>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

#include <libpq-fe.h>
#include <sqlite3.h>

namespace {

constexpr int kRows = 1'000;
constexpr int kScattered = 500'000;
constexpr int kConnections = 20;
constexpr int kBytes = 100;
constexpr const char *kUpdate = "UPDATE states SET data = $1, version = version + 1 WHERE key = $2 AND version = $3";

// A connection, which lasts as long as the process.
using Save = std::function<void(int key, int version)>;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

std::string data_of(int version) { return std::string(kBytes, static_cast<char>('a' + version % 26)); }

std::string fill(int rows) {
    return "WITH RECURSIVE keys (key) AS (SELECT 0 UNION ALL SELECT key + 1 FROM keys WHERE key + 1 < " +
           std::to_string(rows) + ") INSERT INTO states SELECT key, 0, '" + data_of(0) + "' FROM keys";
}

Save open_sqlite(const std::string &file, int rows) {
    sqlite3 *database = nullptr;
    sqlite3_stmt *update = nullptr;
    const std::string script = "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                               "PRAGMA cache_size = -65536;"
                               "CREATE TABLE states (key INTEGER PRIMARY KEY, version INTEGER, data BLOB);" +
                               fill(rows);
    if (sqlite3_open(file.c_str(), &database) != SQLITE_OK ||
        sqlite3_exec(database, script.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK ||
        sqlite3_prepare_v2(database, kUpdate, -1, &update, nullptr) != SQLITE_OK) {
        throw std::runtime_error(sqlite3_errmsg(database));
    }
    return [database, update](int key, int version) {
        const std::string data = data_of(version + 1);
        sqlite3_bind_blob(update, 1, data.data(), kBytes, SQLITE_STATIC);
        sqlite3_bind_int(update, 2, key);
        sqlite3_bind_int(update, 3, version);
        if (sqlite3_step(update) != SQLITE_DONE || sqlite3_changes(database) != 1) {
            throw std::runtime_error(std::string("no row was saved: ") + sqlite3_errmsg(database));
        }
        sqlite3_reset(update);
    };
}

// changed: the expected number of rows; empty if the statement has none.
void check(PGconn *connection, PGresult *result, const std::string &changed = "") {
    if (PQresultStatus(result) != PGRES_COMMAND_OK || PQcmdTuples(result) != changed) {
        throw std::runtime_error(std::string("a statement has failed: ") + PQerrorMessage(connection));
    }
    PQclear(result);
}

// rows: 0 if the table exists.
Save open_postgres(const std::string &url, int rows) {
    PGconn *connection = PQconnectdb(url.c_str());
    if (rows > 0) {
        const std::string script =
            "CREATE TABLE states (key int PRIMARY KEY, version int, data bytea) WITH (fillfactor = 50);" + fill(rows) +
            "; ANALYZE states";
        check(connection, PQexec(connection, script.c_str()));
    }
    check(connection, PQprepare(connection, "save", kUpdate, 3, nullptr));
    return [connection](int key, int version) {
        const std::string texts[] = {data_of(version + 1), std::to_string(key), std::to_string(version)};
        const char *values[] = {texts[0].c_str(), texts[1].c_str(), texts[2].c_str()};
        check(connection, PQexecPrepared(connection, "save", 3, values, nullptr, nullptr, 0), "1");
    };
}

// Each connection has a thread, and its own keys.
double rate(const std::vector<Save> &connections, std::vector<int> &versions, double seconds) {
    const double began = now();
    std::vector<std::future<std::int64_t>> counts;
    for (std::size_t i = 0; i < connections.size(); ++i) {
        counts.push_back(std::async(std::launch::async, [&, i] {
            std::minstd_rand random(std::random_device{}());
            std::int64_t saves = 0;
            for (; now() < began + seconds; ++saves) {
                const std::size_t key = i + connections.size() * (random() % (versions.size() / connections.size()));
                connections[i](static_cast<int>(key), versions[key]++);
            }
            return saves;
        }));
    }
    std::int64_t sum = 0;
    for (std::future<std::int64_t> &count : counts) {
        sum += count.get();
    }
    return static_cast<double>(sum) / (now() - began);
}

double save_microseconds(const Save &save, int &version, double seconds) {
    std::vector<double> times;
    for (const double end = now() + seconds; times.empty() || now() < end;) {
        const double began = now();
        save(0, version++);
        times.push_back(now() - began);
    }
    std::sort(times.begin(), times.end());
    return times[times.size() / 2] * 1e6;
}

std::vector<Save> open_store(const std::string &url, int rows) {
    if (url.starts_with("sqlite:")) {
        return {open_sqlite(url.substr(url.find(':') + 1), rows)};
    }
    std::vector<Save> connections;
    for (int i = 0; i < kConnections; ++i) {
        connections.push_back(open_postgres(url, i == 0 ? rows : 0));
    }
    return connections;
}

}  // namespace

int main(int count, char **arguments) {
    std::vector<Save> connections;
    std::vector<int> versions;  // a process runs only one scenario
    std::string scenario;
    for (double seconds = 0; std::cin >> scenario >> seconds;) {
        if (versions.empty()) {
            versions.resize(scenario == "scattered" ? kScattered : kRows);
            connections = open_store(count > 1 ? arguments[1] : "", static_cast<int>(versions.size()));
        }
        std::cout << (scenario == "single" ? save_microseconds(connections[0], versions[0], seconds)
                                           : rate(connections, versions, seconds))
                  << std::endl;
    }
}
