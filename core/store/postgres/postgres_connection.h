// PostgresConnection runs one statement at a time with the libpq of the system, which it loads at the first use.
// Knows: URLs, sockets, timeouts. Must never know: the tables.
#pragma once

#include <atomic>
#include <functional>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/clock.h"
#include "core/base/descriptor.h"
#include "core/base/status.h"
#include "core/store/postgres/postgres_values.h"

struct pg_conn;
struct pg_result;

namespace motet::store {

// Returns a URL without its secrets. Errors: BAD_VALUE if libpq is missing, or if it could take a part of a password
// for something that its errors show.
Result<std::string> postgres_name_of(const std::string &setting, const std::string &url);

// Returns a value that the rows of a request have filled, unless that has failed.
template <typename T> Result<T> result_of(Status status, T &value) {
    return status.ok() ? Result<T>(std::move(value)) : Result<T>(std::move(status));
}

// A primary that hangs or has vanished gives no error until the timeout, although a standby may have taken over long
// before. A short timeout would not do, because a request can be slow for good reasons. So while the server is silent,
// the connection opens a second one. If its own server does not answer that either, and another one accepts writes, it
// gives up its request. It also gives up if its own server answers, and knows nothing of the request: a proxy or
// firewall has forgotten the connection.
//
// Each error closes the connection, except those that run() names. It never cancels a statement: the server would stop
// waiting for its standby.
class PostgresConnection {
  public:
    using OnRow = std::function<void(const PgRow &)>;
    using Parameters = std::initializer_list<PgValue>;

    // REQUIRES: postgres_name_of() has accepted the URL.
    PostgresConnection(std::string url, Nanos timeout);
    ~PostgresConnection() { close(); }

    // Connects to a host of the URL that accepts writes. It begins with the one that did so last. Until it has once
    // succeeded, it fails if two servers accept writes, because nothing tells which of them the other nodes use.
    Status open();
    void close();

    // Returns the server that open() has found. prefer() makes the next open() begin with one, and accept a rival of
    // it.
    struct Server {
        size_t host = 0;    // its place in the list of the URL
        std::string start;  // which tells it from others
    };
    Server server() const { return {host_, server_}; }
    void prefer(const Server &server) {
        host_ = server.host;
        has_chosen_ = true;
    }

    // Gives the next request only this time, unless it is 0 or longer than the timeout.
    void limit_next(Nanos patience) { patience_ = patience; }

    // Returns the hosts that open() would try, without the folders of Unix sockets. It closes the connection.
    std::vector<std::string> hosts();

    // Five SQLSTATEs keep the connection: MT001 gives PEER_REFUSED, MT002 REFUSAL, MT003 INVALID, MT004 NOT_BEGUN, and
    // MT006 FAILED. It fails too if on_row has asked for a column that the result lacks.
    //
    // A query must begin with SELECT. Then it runs on a server that accepts writes or fails, also behind a pooler.
    Status run(const char *sql, Parameters parameters, const OnRow &on_row = nullptr);

    // Runs a statement, and returns what a function makes of each row.
    template <typename Read, typename T = std::invoke_result_t<Read, const PgRow &>>
    Result<std::vector<T>> all(const char *sql, Parameters parameters, const Read &read) {
        std::vector<T> found;
        return result_of(run(sql, parameters, [&](const PgRow &row) { found.push_back(read(row)); }), found);
    }

    // Does the same for a statement with at most one row. Without a row, it returns an empty value.
    template <typename Read, typename T = std::invoke_result_t<Read, const PgRow &>>
    Result<T> one(const char *sql, Parameters parameters, const Read &read) {
        T found{};
        return result_of(run(sql, parameters, [&](const PgRow &row) { found = read(row); }), found);
    }

    // Sends several statements in one message.
    Status run_script(const std::string &sql);

    // Runs a statement that may take hours, and that goes on if this process ends. The session keeps those settings. If
    // the statement itself fails, the connection stays open: a violated constraint gives REFUSAL, and all else FAILED.
    Status run_unlimited(const std::string &sql);

    void interrupt();

  private:
    using Options = std::map<std::string, std::string>;

    void start_connecting(const Options &options);
    Status connect();
    Status finish_connecting();
    Status identify_server();
    Status check_rivals(const std::vector<Options> &hosts) const;
    Status begin_request(std::string statement, size_t bytes);
    Status end_request(bool is_sent, const OnRow &on_row);
    Status receive(const OnRow &on_row);
    Status await_result();
    Status await_socket(short events);
    Status look_for_successor(short events);
    bool is_forgotten(PostgresConnection &other);
    Status last_error() const;
    static void on_notice(void *connection, const pg_result *notice);

    const std::string url_;
    const Nanos timeout_;
    const Descriptor wake_;
    std::atomic<bool> is_interrupted_ = false;
    pg_conn *connection_ = nullptr;
    size_t host_ = 0;      // its place in the list of the URL
    std::string address_;  // of that host, for the next attempt only; empty: look it up
    std::string server_;   // the start of the connected one, which tells it from others
    Nanos deadline_ = 0;
    Nanos patience_ = 0;
    Nanos look_at_ = 0;           // for another server
    bool has_successor_ = false;  // that has been found
    bool has_chosen_ = false;     // a host, so that others no longer keep it from connecting

    struct {
        std::string statement;     // empty while it connects
        Nanos allowed = 0;         // its time
        Nanos has_arrived = 0;     // by then, also over a slow link
        int32_t times_unseen = 0;  // by the server, in a row
        bool is_unlimited = false;
    } request_;

    // Of a connection that only looks for another server. It gives up when the first one can go on.
    const PostgresConnection *first_ = nullptr;
    short first_events_ = 0;
    bool lacks_standby_ = false;
};

}  // namespace motet::store
