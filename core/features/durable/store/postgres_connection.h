// PostgresConnection runs one statement at a time with the libpq of the system, which it loads at the first use.
// Knows: URLs, sockets, timeouts. Must never know: the tables.
#pragma once

#include <atomic>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/base/descriptor.h"
#include "core/base/status.h"
#include "core/features/durable/store/postgres_values.h"

struct pg_conn;
struct pg_result;

namespace motet::store {

// Returns a URL without its secrets. Errors: BAD_VALUE if libpq is missing, or if it could take a part of a password
// for something that its errors show.
Result<std::string> postgres_name_of(const std::string &url);

// Each error closes the connection. It never cancels a statement: the server would stop waiting for its standby.
class PostgresConnection {
  public:
    using OnRow = std::function<void(const PgRow &)>;

    // REQUIRES: postgres_name_of() has accepted the URL.
    PostgresConnection(std::string url, Nanos timeout);
    ~PostgresConnection() { close(); }

    Status open();
    void close();

    // A parameter whose data() is a null pointer is NULL. The SQLSTATE MT001 gives REFUSED, and keeps the connection.
    Status run(const char *sql, std::initializer_list<std::string_view> parameters, const OnRow &on_row = nullptr);

    // Sends several statements in one message.
    Status run_script(const std::string &sql);

    void interrupt();

  private:
    Status connect();
    Status begin_request();
    Status end_request(bool is_sent, const OnRow &on_row);
    Status receive(const OnRow &on_row);
    Status await_result();
    Status await_socket(short events);
    Status last_error() const;
    static void on_notice(void *connection, const pg_result *notice);

    const std::string url_;
    const Nanos timeout_;
    const Descriptor wake_;
    std::atomic<bool> is_interrupted_ = false;
    pg_conn *connection_ = nullptr;
    Nanos deadline_ = 0;
    bool lacks_standby_ = false;
};

}  // namespace motet::store
