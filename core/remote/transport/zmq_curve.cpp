#include "core/remote/transport/zmq_curve.h"

#include <algorithm>
#include <cstring>
#include <sys/stat.h>
#include <utility>
#include <zmq.hpp>

namespace motet {

namespace {

// Any stranger can send unknown keys, so these two limit what that costs this node and the database.
constexpr size_t kMaxHeldRequests = 1024;
constexpr Nanos kRefreshPause = 100 * kMillisecond;

constexpr Nanos kBoardPoll = 5 * kMillisecond;  // while a connection waits for a key

zmq::const_buffer bytes_of(const CurveKey &key) { return {key.data(), key.size()}; }

}  // namespace

ZmqCurve::ZmqCurve(const CurveSettings &settings, Stamps read, const CurveKeyPair &keys, Ptr<KeyBoard> board)
    : settings_(settings), read_(read), keys_(keys), authorized_(settings_), board_(std::move(board)) {}

ZmqCurve::~ZmqCurve() = default;

Result<std::unique_ptr<ZmqCurve>> ZmqCurve::open(const CurveSettings &settings, Ptr<KeyBoard> board) {
    if (!board && settings.key_file.empty()) {
        return Status(Code::BAD_VALUE, "remote.curve.key-file: encryption needs this file; see docs/security.md");
    }
    if ((!board || !settings.authority_file.empty()) && settings.authorized_keys_file.empty()) {
        return Status(Code::BAD_VALUE, settings.list_setting + ": encryption needs this file; see docs/security.md");
    }
    const Stamps before = stamps(settings);  // a file that changes during the read is reloaded
    Result<CurveKeyPair> keys = board ? Result<CurveKeyPair>(board->own()) : read_keys(settings);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    std::unique_ptr<ZmqCurve> curve(new ZmqCurve(settings, before, keys.value(), std::move(board)));
    if (Status read = curve->authorized_.read(); !read.ok()) {
        return read;
    }
    return curve;
}

bool ZmqCurve::needs_switch(Nanos now) {
    if (now < next_switch_ || !posted_.own() || posted_.own()->open == keys_.open) {
        return false;
    }
    next_switch_ = now + kSecond;
    return true;
}

bool ZmqCurve::needs_reload(Nanos now) {
    if (now < next_check_) {
        return false;
    }
    // A file that is written in place can be valid but incomplete, so it must be the same at two checks.
    const Stamps present = stamps(settings_);
    const bool is_at_rest = std::exchange(checked_, present) == present;
    next_check_ = now + (present == read_ ? kSecond : kSecond / 2);
    return (present != read_ && is_at_rest) || authorized_.is_due(now);
}

Nanos ZmqCurve::watch(IoLoop &loop) {
    handler_->watch(loop);
    return board_ ? std::min(next_check_, next_look_) : next_check_;
}

bool ZmqCurve::follow_table(Nanos now) {
    if (!board_ || now < next_look_) {
        return false;
    }
    next_look_ = now + (now < awaited_until_ ? kBoardPoll : kSecond);
    std::optional<PostedKeys> changed = board_->read_if_changed(seen_);
    if (wants_refresh_ && now >= next_refresh_) {
        wants_refresh_ = false;
        next_refresh_ = now + kRefreshPause;
        board_->refresh();
    }
    if (changed) {
        posted_ = std::move(*changed);
    }
    return changed.has_value();
}

bool ZmqCurve::await_key(Nanos now) {
    wants_refresh_ = true;
    awaited_until_ = now + kKeyWait;
    next_look_ = std::min(next_look_, now);
    return board_ != nullptr;
}

std::string ZmqCurve::source() const {
    const std::string table = "the table of members (cluster.url)";
    return !board_                                  ? settings_.list_setting
           : settings_.authorized_keys_file.empty() ? table
                                                    : table + " or " + settings_.list_setting;
}

Status ZmqCurve::reload(const std::function<Status()> &use_key) {
    read_ = stamps(settings_);
    if (Status read = authorized_.reload(next_check_, !authorized_.keys().contains(keys_.open)); !read.ok()) {
        return read;
    }
    Result<CurveKeyPair> keys = settings_.key_file.empty() ? Result<CurveKeyPair>(keys_) : read_keys(settings_);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    if (authorized_.keys().contains(keys_.open) && !authorized_.keys().contains(keys.value().open)) {
        return {Code::INVALID_STATE, "remote.curve.key-file: \"" + settings_.key_file + "\" has the new key " +
                                         key_text(keys.value().open) +
                                         ", which other nodes would refuse; this node keeps its key until " +
                                         settings_.list_setting + " has the new one"};
    }
    if (board_) {
        board_->want(keys.value());
    }
    return board_ || keys.value().open == keys_.open ? Status() : switch_to(keys.value(), use_key);
}

Status ZmqCurve::switch_to(const CurveKeyPair &keys, const std::function<Status()> &use_key) {
    const CurveKeyPair before = std::exchange(keys_, keys);
    if (Status used = use_key(); !used.ok()) {
        keys_ = before;
        read_ = {};  // the next reload tries again, or at least ends the problem that this error has caused
        return used;
    }
    return {};
}

Result<CurveKeyPair> ZmqCurve::read_keys(const CurveSettings &settings) {
    Result<CurveKeyPair> keys = CurveKeyPair::read(settings.key_file);
    return keys.ok() ? std::move(keys)
                     : Status(keys.status().code(), "remote.curve.key-file: " + keys.status().message());
}

ZmqCurve::Stamps ZmqCurve::stamps(const CurveSettings &settings) {
    const auto stamp = [](const std::string &path) -> Stamp {
        struct stat file = {};
        if (stat(path.c_str(), &file) != 0) {
            return {};
        }
        return {file.st_dev, file.st_ino, file.st_size, file.st_ctim.tv_sec * kSecond + file.st_ctim.tv_nsec};
    };
    return {stamp(settings.key_file), stamp(settings.authorized_keys_file), stamp(settings.authority_file)};
}

void ZmqCurve::bind(zmq::context_t &context) { handler_.emplace(context); }

void ZmqCurve::secure_listener(zmq::socket_t &socket) const {
    socket.set(zmq::sockopt::curve_server, true);
    socket.set(zmq::sockopt::curve_secretkey, bytes_of(keys_.secret));
    ZapHandler::guard(socket);
}

void ZmqCurve::secure_client(zmq::socket_t &socket) const {
    socket.set(zmq::sockopt::curve_publickey, bytes_of(keys_.open));
    socket.set(zmq::sockopt::curve_secretkey, bytes_of(keys_.secret));
}

std::vector<CurveKey> ZmqCurve::candidates(const Address &peer, const std::string &identity) const {
    using KeyKind = PostedKey::Kind;
    const std::optional<CurveKey> proved = parse_key(identity);
    if (std::vector<CurveKey> keys = posted_.keys_at(KeyKind::member, peer); !keys.empty()) {
        std::stable_partition(keys.begin(), keys.end(), [&proved](const CurveKey &key) { return key == proved; });
        return keys;
    }
    const std::optional<Rights> proved_rights = proved ? rights(*proved, peer) : std::nullopt;
    if (const std::vector<CurveKey> client = posted_.keys_at(KeyKind::client, peer); !client.empty()) {
        return {proved_rights ? *proved : client.front()};
    }
    std::vector<CurveKey> keys = authorized_.keys().candidates(peer, proved_rights.value_or(Rights::member));
    // What is meant for a member must never reach a client that has taken its address.
    if (!keys.empty() && proved_rights == Rights::member && rights(keys.front(), peer) != Rights::member) {
        keys.clear();
    }
    if (proved_rights) {
        std::erase(keys, *proved);
        keys.insert(keys.begin(), *proved);
    }
    return keys;
}

// A client writes its row itself, so such a row comes last, and never takes a key or an address from a member.
std::optional<Rights> ZmqCurve::rights(const CurveKey &key, const Address &peer) const {
    using KeyKind = PostedKey::Kind;
    if (const std::vector<CurveKey> owner = posted_.keys_at(KeyKind::member, peer); !owner.empty()) {
        return std::ranges::count(owner, key) > 0 ? std::optional(Rights::member) : std::nullopt;
    }
    if (posted_.is_member(key)) {
        return Rights::member;
    }
    const std::optional<Rights> listed = authorized_.keys().rights(key, peer);
    return !listed && posted_.is_client(key) ? Rights::client : listed;
}

std::vector<std::string> ZmqCurve::authenticate(Nanos now) {
    std::vector<std::string> refused;
    std::erase_if(held_, [&](const Request &request) {
        const bool is_decided = now >= request.until || is_known(request.key);
        if (is_decided) {
            answer(request, refused);
        }
        return is_decided;
    });
    for (int i = 0; i < ZapHandler::kMaxPerTurn; ++i) {
        std::optional<Request> request = next_request();
        if (!request) {
            break;
        }
        if (request->is_whole && !is_known(request->key) && held_.size() < kMaxHeldRequests && await_key(now)) {
            request->until = now + kKeyWait;
            held_.push_back(std::move(*request));
        } else {
            answer(*request, refused);
        }
    }
    return refused;
}

std::optional<ZmqCurve::Request> ZmqCurve::next_request() {
    std::optional<ZapHandler::Request> asked = handler_->next();
    if (!asked) {
        return std::nullopt;
    }
    Request request{std::move(*asked)};
    request.is_whole = request.asked.key.size() == request.key.size();
    if (request.is_whole) {
        std::memcpy(request.key.data(), request.asked.key.data(), request.key.size());
    }
    return request;
}

bool ZmqCurve::is_known(const CurveKey &key) const {
    return authorized_.keys().contains(key) || posted_.is_member(key) || posted_.is_client(key) ||
           posted_.is_operator(key);
}

// A removed member gets a connection without any rights, on which the answer to its HELLO tells it that it must end.
// A refusal here could not do that, because ZeroMQ does not authenticate it.
void ZmqCurve::answer(const Request &request, std::vector<std::string> &refused) {
    const bool admitted = request.is_whole && (is_known(request.key) || was_removed(request.key));
    if (!admitted) {
        refused.push_back("a connection from " + request.asked.address + " with the public key " +
                          key_text(request.key) + ", which is not in " + source());
    }
    handler_->answer(request.asked, admitted ? std::optional(key_text(request.key)) : std::nullopt);
}

}  // namespace motet
