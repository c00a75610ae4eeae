#include "core/remote/transport/zmq_curve.h"

#include <cstring>
#include <sys/stat.h>
#include <zmq.hpp>

namespace motet {

namespace {

constexpr const char *kDomain = "motet";
constexpr int kRequestsPerTurn = 256;

// The parts of a request, in their order.
namespace zap {
enum Part { version, id, domain, address, routing_id, mechanism, credentials, parts };
}  // namespace zap

zmq::const_buffer bytes_of(const CurveKey &key) { return {key.data(), key.size()}; }

}  // namespace

ZmqCurve::ZmqCurve(const CurveSettings &settings, Stamps read, const CurveKeyPair &keys)
    : settings_(settings), read_(read), keys_(keys), authorized_(settings_) {}

ZmqCurve::~ZmqCurve() = default;

Result<std::unique_ptr<ZmqCurve>> ZmqCurve::open(const CurveSettings &settings) {
    for (const auto &[key, file] : {std::pair("remote.curve.key-file", settings.key_file),
                                    std::pair(settings.list_setting.c_str(), settings.authorized_keys_file)}) {
        if (file.empty()) {
            return Status(Code::BAD_VALUE, std::string(key) + ": encryption needs this file; see docs/security.md");
        }
    }
    const Stamps before = stamps(settings);  // a file that changes during the read is reloaded
    Result<CurveKeyPair> keys = read_keys(settings);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    std::unique_ptr<ZmqCurve> curve(new ZmqCurve(settings, before, keys.value()));
    if (Status read = curve->authorized_.read(); !read.ok()) {
        return read;
    }
    return curve;
}

bool ZmqCurve::needs_reload(Nanos now) {
    if (now < next_check_) {
        return false;
    }
    next_check_ = now + kSecond;
    return stamps(settings_) != read_ || authorized_.is_due(now);
}

Nanos ZmqCurve::watch(IoLoop &loop) {
    has_requests_ = (handler_->get(zmq::sockopt::events) & ZMQ_POLLIN) != 0;
    loop.watch(handler_->get(zmq::sockopt::fd), has_requests_);
    return next_check_;
}

Status ZmqCurve::reload() {
    read_ = stamps(settings_);
    if (Status read = authorized_.reload(next_check_); !read.ok()) {
        return read;
    }
    Result<CurveKeyPair> keys = read_keys(settings_);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    // ZeroMQ cannot change the key of a bound socket.
    if (keys.value().secret != keys_.secret) {
        return Status(Code::INVALID_STATE, "remote.curve.key-file: \"" + settings_.key_file +
                                               "\" has another key than the one with which this system was started; "
                                               "restart the system to use it");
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

void ZmqCurve::bind(zmq::context_t &context) {
    handler_ = std::make_unique<zmq::socket_t>(context, zmq::socket_type::rep);
    handler_->set(zmq::sockopt::linger, 0);
    handler_->bind("inproc://zeromq.zap.01");
}

void ZmqCurve::secure_listener(zmq::socket_t &socket) const {
    socket.set(zmq::sockopt::curve_server, true);
    socket.set(zmq::sockopt::curve_secretkey, bytes_of(keys_.secret));
    socket.set(zmq::sockopt::zap_domain, kDomain);
}

void ZmqCurve::secure_client(zmq::socket_t &socket) const {
    socket.set(zmq::sockopt::curve_publickey, bytes_of(keys_.open));
    socket.set(zmq::sockopt::curve_secretkey, bytes_of(keys_.secret));
}

std::optional<CurveKey> ZmqCurve::key_of(const Address &peer, const std::string &identity) const {
    if (sharing_.contains(peer)) {
        return keys_.open;
    }
    const std::optional<CurveKey> proved = parse_key(identity);
    return proved && authorized_.keys().rights(*proved, peer) ? proved : authorized_.keys().key_of(peer);
}

std::optional<Rights> ZmqCurve::rights(const CurveKey &key, const Address &peer) const {
    if (sharing_.contains(peer)) {
        return key == keys_.open ? std::optional(Rights::member) : std::nullopt;
    }
    return authorized_.keys().rights(key, peer);
}

void ZmqCurve::share(const Address &peer, bool shared) {
    if (shared) {
        sharing_.insert(peer);
    } else {
        sharing_.erase(peer);
    }
}

std::vector<std::string> ZmqCurve::authenticate() {
    std::vector<std::string> refused;
    for (int i = 0; i < kRequestsPerTurn && has_requests_; ++i) {
        std::array<zmq::message_t, zap::parts> request;
        size_t count = 0;
        bool more = true;
        while (more) {
            zmq::message_t part;
            if (zmq_msg_recv(part.handle(), handler_->handle(), ZMQ_DONTWAIT) < 0) {
                has_requests_ = false;
                return refused;
            }
            more = part.more();
            if (count < zap::parts) {
                request[count] = std::move(part);
            }
            ++count;
        }
        CurveKey key = {};
        const bool whole = count == zap::parts && request[zap::mechanism].to_string_view() == "CURVE" &&
                           request[zap::credentials].size() == key.size();
        if (whole) {
            std::memcpy(key.data(), request[zap::credentials].data(), key.size());
        }
        const bool authorized = whole && (authorized_.keys().contains(key) || (key == keys_.open && !sharing_.empty()));
        if (!authorized) {
            refused.push_back("a connection from " + request[zap::address].to_string() + " with the public key " +
                              key_text(key) + ", which is not in " + settings_.list_setting);
        }
        const std::string user = authorized ? key_text(key) : "";
        handler_->send(zmq::str_buffer("1.0"), zmq::send_flags::sndmore);
        handler_->send(request[zap::id], zmq::send_flags::sndmore);
        handler_->send(zmq::buffer(std::string(authorized ? "200" : "400")), zmq::send_flags::sndmore);
        handler_->send(zmq::buffer(std::string(authorized ? "" : "unknown key")), zmq::send_flags::sndmore);
        handler_->send(zmq::buffer(user), zmq::send_flags::sndmore);
        handler_->send(zmq::message_t(), zmq::send_flags::none);
    }
    return refused;
}

}  // namespace motet
