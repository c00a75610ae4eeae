#include "core/node/manage/control_socket.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "core/base/clock.h"
#include "core/base/descriptor.h"
#include "core/base/fork.h"
#include "core/base/text.h"
#include "core/base/thread.h"

namespace motet {

namespace {

constexpr int64_t kPatienceMs = 2000;  // for a client to send its command, and again to read the reply
constexpr int64_t kPauseMs = 100;      // when no client can be accepted
constexpr int kBacklog = 16;
constexpr size_t kMaxReply = 64 * 1024 * 1024;
constexpr size_t kMaxHead = 32;  // "CODE LENGTH\n"
constexpr char kSessionCommand[] = "session";

int64_t now_ms() { return SystemClock().mono() / kMillisecond; }

Status error_at(const std::string &path, Code code, const std::string &text) {
    return {code, "control socket \"" + path + "\": " + text};
}

Result<sockaddr_un> place_of(const std::string &path) {
    sockaddr_un place{};
    place.sun_family = AF_UNIX;
    if (path.empty() || path.size() >= sizeof place.sun_path || path.find('\0') != std::string::npos) {
        return error_at(path, Code::BAD_VALUE,
                        "expected a path of 1 to " + std::to_string(sizeof place.sun_path - 1) + " bytes");
    }
    std::memcpy(place.sun_path, path.data(), path.size());
    return place;
}

Status failed(const std::string &path, const char *what, int error, Code code = Code::IO) {
    return error_at(path, code, std::string(what) + ": " + std::strerror(error));
}

const sockaddr *as_address(const sockaddr_un &place) { return reinterpret_cast<const sockaddr *>(&place); }

int new_socket() { return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); }

// Removes the socket of a node that was killed.
Status free_socket_path(const std::string &path, const sockaddr_un &place) {
    struct stat found{};
    if (lstat(path.c_str(), &found) != 0) {
        return errno == ENOENT ? Status() : failed(path, "cannot be looked at", errno);
    }
    if (!S_ISSOCK(found.st_mode)) {
        return error_at(path, Code::IO, "the file there is not a socket");
    }
    const Descriptor probe(new_socket());
    const bool refused = connect(probe.get(), as_address(place), sizeof place) != 0 && errno == ECONNREFUSED;
    if (!refused) {
        return error_at(path, Code::ADDRESS_IN_USE, "another process listens there");
    }
    return unlink(path.c_str()) == 0 ? Status() : failed(path, "cannot be replaced", errno);
}

// Sends as much text as possible without blocking. Returns false if the other end has closed.
bool send_some(int descriptor, std::string_view &text) {
    const ssize_t sent = send(descriptor, text.data(), text.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
        text.remove_prefix(static_cast<size_t>(sent));
        return true;
    }
    return errno == EAGAIN || errno == EINTR;
}

// Appends the received text. Returns false at the end.
bool receive_some(int descriptor, std::string &text) {
    std::array<char, 65536> buffer;
    const ssize_t got = recv(descriptor, buffer.data(), buffer.size(), 0);
    if (got > 0) {
        text.append(buffer.data(), static_cast<size_t>(got));
    }
    return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

// Parses a complete reply, "CODE LENGTH\nTEXT".
Result<ControlReply> read_reply(const std::string &raw, const std::string &path) {
    if (raw.empty()) {
        return error_at(path, Code::IO, "there was no answer; a node answers its own user and root alone");
    }
    const size_t line = raw.find('\n');
    const std::vector<std::string_view> head = split_at(std::string_view(raw).substr(0, std::min(line, kMaxHead)), ' ');
    const int32_t code = head.size() == 2 ? whole_number<int32_t>(head[0]).value_or(1) : 1;
    if (line > kMaxHead || code > 0 || whole_number<size_t>(head[1]) != raw.size() - line - 1) {
        return error_at(path, Code::IO, "the program there is not a node of this kind");
    }
    return ControlReply{static_cast<Code>(code), raw.substr(line + 1)};
}

}  // namespace

Result<std::unique_ptr<ControlSocket>> ControlSocket::open(const std::string &path, Answer answer, Logger &log,
                                                           Sessions sessions) {
    std::unique_ptr<ControlSocket> socket(new ControlSocket(path, std::move(answer), log, std::move(sessions)));
    if (Status listening = socket->listen(); !listening.ok()) {
        return listening;
    }
    Result<std::thread> thread = start_thread("motet-control", [raw = socket.get()] { raw->serve(); });
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    socket->thread_ = std::move(thread.value());
    return socket;
}

ControlSocket::ControlSocket(std::string path, Answer answer, Logger &log, Sessions sessions)
    : path_(std::move(path)), answer_(std::move(answer)), log_(log), sessions_(std::move(sessions)) {}

// No client can connect before listen(). The file mode is set by then.
Status ControlSocket::listen() {
    const Result<sockaddr_un> place = place_of(path_);
    if (!place.ok()) {
        return place.status();
    }
    if (Status freed = free_socket_path(path_, place.value()); !freed.ok()) {
        return freed;
    }
    stop_ = Descriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    Descriptor listener(new_socket());
    if (stop_.get() < 0 || listener.get() < 0) {
        return failed(path_, "cannot be made", errno);
    }
    close_in_child(listener.get());
    (void)fchmod(listener.get(), 0600);  // bind() creates the file with this mode
    if (bind(listener.get(), as_address(place.value()), sizeof place.value()) != 0) {
        return failed(path_, "cannot be made", errno);
    }
    if (chmod(path_.c_str(), 0600) != 0 || ::listen(listener.get(), kBacklog) != 0) {
        const int error = errno;
        unlink(path_.c_str());
        return failed(path_, "cannot be opened for connections", error);
    }
    listener_ = std::move(listener);
    return {};
}

ControlSocket::~ControlSocket() {
    if (thread_.joinable()) {
        const uint64_t one = 1;
        (void)!write(stop_.get(), &one, sizeof one);
        thread_.join();
    }
    for (Session &session : running_) {
        session.thread.join();
    }
    if (listener_.get() >= 0) {
        unlink(path_.c_str());
    }
}

// Waits until a descriptor is ready. Returns false after the deadline (negative: none), or when this object ends.
bool ControlSocket::wait_for(int descriptor, short events, int64_t deadline_ms) const {
    while (true) {
        pollfd waiting[2] = {{descriptor, events, 0}, {stop_.get(), POLLIN, 0}};
        const int64_t left = deadline_ms < 0 ? -1 : std::max<int64_t>(deadline_ms - now_ms(), 0);
        const int ready = poll(waiting, 2, static_cast<int>(left));
        if (ready < 0 && errno == EINTR) {
            continue;
        }
        return ready > 0 && waiting[1].revents == 0;
    }
}

void ControlSocket::serve() {
    while (wait_for(listener_.get(), POLLIN, -1)) {
        Descriptor client(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
        if (client.get() < 0) {  // for example, the process has no free descriptor: the client waits
            (void)wait_for(stop_.get(), POLLIN, now_ms() + kPauseMs);
        } else if (const std::optional<uid_t> user = welcome_user(client.get())) {
            converse(std::move(client), "user " + name_of_user(*user));
        }
    }
}

std::optional<uid_t> ControlSocket::welcome_user(int client) {
    ucred peer{};
    socklen_t size = sizeof peer;
    const bool known = getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
    if (known && (peer.uid == geteuid() || peer.uid == 0)) {
        return peer.uid;
    }
    if (const std::optional<std::string> more = log_.admit("refused users", now_ms() * kMillisecond)) {
        log_.warning("control socket: user " + std::to_string(peer.uid) + " was rejected" + *more);
    }
    return std::nullopt;
}

void ControlSocket::converse(Descriptor client, const std::string &who) {
    const int64_t deadline = now_ms() + kPatienceMs;
    std::string command;
    while (command.find('\n') == std::string::npos) {
        if (command.size() >= kMaxControlCommand || !wait_for(client.get(), POLLIN, deadline) ||
            !receive_some(client.get(), command)) {
            return;
        }
    }
    command.resize(command.find('\n'));
    if (command != kSessionCommand || !sessions_.begin) {
        send_reply(client.get(), answer_(command, who));
    } else if (const Status begun = begin_session(client, who); !begun.ok()) {
        send_reply(client.get(), {begun.code(), begun.message()});
    }
}

// Takes the connection, unless it fails.
Status ControlSocket::begin_session(Descriptor &client, const std::string &who) {
    constexpr size_t kMaxSocketSessions = 256;
    for (auto each = running_.begin(); each != running_.end();) {
        const bool has_ended = each->has_ended;
        if (has_ended) {
            each->thread.join();
        }
        each = has_ended ? running_.erase(each) : std::next(each);
    }
    if (running_.size() >= kMaxSocketSessions) {
        return {Code::QUEUE_FULL,
                "the node already serves " + std::to_string(kMaxSocketSessions) + " commands, which is the limit"};
    }
    Session &session = running_.emplace_back();
    Result<std::thread> thread = start_thread("motet-operator", [this, &session, who, number = client.get()] {
        const Descriptor own(number);
        serve_session(number, who);
        session.has_ended = true;
    });
    if (!thread.ok()) {
        running_.pop_back();
        return std::move(thread.status());
    }
    client.release();
    session.thread = std::move(thread.value());
    return {};
}

// An operator waits for each reply, so a command ends with the last byte that has arrived.
void ControlSocket::serve_session(int client, const std::string &who) {
    const Answer answer = sessions_.begin([this, client] {
        pollfd ends[2] = {{client, POLLRDHUP, 0}, {stop_.get(), POLLIN, 0}};
        return poll(ends, 2, 0) <= 0;
    });
    for (ControlReply reply; send_reply(client, reply);) {
        std::string command;
        while (!command.ends_with('\n')) {
            command.resize(std::min(command.size(), sessions_.longest_command + 1));
            if (!wait_for(client, POLLIN, -1) || !receive_some(client, command)) {
                return;
            }
        }
        command.pop_back();
        reply = answer(command, who);
    }
}

// Returns whether the client has taken all of it.
bool ControlSocket::send_reply(int client, const ControlReply &reply) {
    const std::string whole =
        std::to_string(static_cast<int32_t>(reply.code)) + " " + std::to_string(reply.text.size()) + "\n" + reply.text;
    std::string_view rest = whole;
    const int64_t read_by = now_ms() + kPatienceMs;
    while (!rest.empty() && wait_for(client, POLLOUT, read_by) && send_some(client, rest)) {
    }
    return rest.empty();
}

static Status no_answer(const std::string &path, Nanos timeout) {
    return error_at(path, Code::TIMEOUT, "no answer within " + std::to_string(timeout / kMillisecond) + " ms");
}

static Result<Descriptor> connect_to_socket(const std::string &path, Nanos timeout) {
    const Result<sockaddr_un> place = place_of(path);
    if (!place.ok()) {
        return place.status();
    }
    Descriptor node(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const Nanos patience = std::max<Nanos>(timeout, kMillisecond);
    const timeval most = {patience / kSecond, patience % kSecond / kMicrosecond};
    setsockopt(node.get(), SOL_SOCKET, SO_SNDTIMEO, &most, sizeof most);  // also limits connect()
    if (node.get() < 0 || connect(node.get(), as_address(place.value()), sizeof place.value()) != 0) {
        if (errno == EAGAIN) {
            return no_answer(path, timeout);
        }
        const bool is_absent = errno == ENOENT || errno == ECONNREFUSED;
        return is_absent ? failed(path, "no node listens there", errno, Code::NOT_FOUND)
                         : failed(path, "cannot be used", errno);
    }
    return node;
}

// Sends a command, and reads until its reply is complete or the connection ends.
static Result<ControlReply> exchange_at_socket(int node, const std::string &path, const std::string &command,
                                               Nanos timeout) {
    const int64_t deadline = now_ms() + timeout / kMillisecond;
    const std::string line = command + "\n";
    std::string_view rest = line;
    std::string raw;
    for (bool open = true;;) {
        if (Result<ControlReply> reply = read_reply(raw, path);
            reply.ok() || !open || raw.size() > kMaxReply + kMaxHead) {
            return reply;
        }
        pollfd waiting = {node, static_cast<short>(rest.empty() ? POLLIN : POLLOUT), 0};
        const int64_t left = deadline - now_ms();
        const int ready = left <= 0 ? 0 : poll(&waiting, 1, static_cast<int>(std::min<int64_t>(left, INT32_MAX)));
        if (ready == 0) {
            return no_answer(path, timeout);
        }
        if (ready > 0) {
            open = rest.empty() ? receive_some(node, raw) : send_some(node, rest);
        }
    }
}

Result<ControlReply> control_call(const std::string &path, const std::string &command, Nanos timeout) {
    if (Status valid = check_control_command(command); !valid.ok()) {
        return valid;
    }
    Result<Descriptor> node = connect_to_socket(path, timeout);
    return node.ok() ? exchange_at_socket(node.value().get(), path, command, timeout) : std::move(node.status());
}

Result<std::unique_ptr<SocketSession>> SocketSession::open(const std::string &path, Nanos timeout) {
    Result<Descriptor> node = connect_to_socket(path, timeout);
    Result<ControlReply> reply =
        node.ok() ? exchange_at_socket(node.value().get(), path, kSessionCommand, timeout) : std::move(node.status());
    if (!reply.ok()) {
        return std::move(reply.status());
    }
    if (reply.value().code != Code::OK) {
        return error_at(path, reply.value().code, reply.value().text);
    }
    auto session = std::make_unique<SocketSession>();
    session->path_ = path;
    session->node_ = std::move(node.value());
    return session;
}

Result<ControlReply> SocketSession::call(const std::string &command, Nanos timeout) {
    const std::string ended = "control socket \"" + path_ + "\": the connection has ended";
    if (command.find('\n') != std::string::npos) {
        return Status(Code::BAD_VALUE, "a command is one line");
    }
    if (node_.get() < 0) {
        return Status(Code::NOT_FOUND, ended);
    }
    Result<ControlReply> reply = exchange_at_socket(node_.get(), path_, command, timeout);
    if (reply.ok()) {
        return reply;
    }
    node_ = Descriptor();  // a late reply would be taken for that of the next command
    return reply.status().code() == Code::TIMEOUT
               ? std::move(reply.status())
               : Status(Code::OUTCOME_UNKNOWN, ended + "; the command may or may not have run");
}

}  // namespace motet
