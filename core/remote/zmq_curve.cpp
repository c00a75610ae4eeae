#include "core/remote/zmq_curve.h"

#include <cstring>
#include <sys/stat.h>
#include <zmq.hpp>

#include "core/remote/guarded_file.h"

namespace motet {

namespace {

constexpr const char *kDomain = "motet";
constexpr int kRequestsPerTurn = 256;
constexpr Nanos kRetryOfExpiredList = 60 * kSecond;

// The parts of a request, in their order.
namespace zap {
enum Part { version, id, domain, address, routing_id, mechanism, credentials, parts };
}  // namespace zap

zmq::const_buffer bytes_of(const CurveKey &key) { return {key.data(), key.size()}; }

Status about(const std::string &setting, const Status &status) {
    return Status(status.code(), setting + ": " + status.message());
}

int64_t seconds_since_1970() { return SystemClock().now().wall / kSecond; }

}  // namespace

ZmqCurve::ZmqCurve(const CurveSettings &settings, Stamps read, const CurveKeyPair &keys)
    : settings_(settings), read_(read), keys_(keys) {}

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
    if (Status read = curve->read_peers(); !read.ok()) {
        return read;
    }
    return curve;
}

bool ZmqCurve::needs_reload(Nanos now) {
    if (now < next_check_) {
        return false;
    }
    next_check_ = now + kSecond;
    return stamps(settings_) != read_ || (retry_ ? now >= *retry_ : seconds_since_1970() >= validity_.until);
}

Nanos ZmqCurve::watch(IoLoop &loop) {
    has_requests_ = (handler_->get(zmq::sockopt::events) & ZMQ_POLLIN) != 0;
    loop.watch(handler_->get(zmq::sockopt::fd), has_requests_);
    return next_check_;
}

Status ZmqCurve::reload() {
    read_ = stamps(settings_);
    const bool is_void = has_lost_its_authority();
    if (is_void) {  // a stolen key may have signed it, with any serial number and expiry
        peers_ = {};
        validity_ = {};
        signed_list_.clear();
    }
    if (Status read = read_peers(); !read.ok()) {
        if (is_void) {
            return {read.code(), "the key that has signed the list in use was removed, so no node is authorized now; " +
                                     read.message()};
        }
        if (!retry_ && seconds_since_1970() < validity_.until) {
            return read;
        }
        peers_ = {};
        retry_ = next_check_ + kRetryOfExpiredList;
        return {read.code(), "the list in use has expired, so no node is authorized now; " + read.message()};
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
    return keys.ok() ? std::move(keys) : about("remote.curve.key-file", keys.status());
}

Status ZmqCurve::read_peers() {
    const Result<std::string> text = read_guarded_file(settings_.authorized_keys_file, false);
    if (!text.ok()) {
        return about(settings_.list_setting, text.status());
    }
    Result<ListValidity> validity = settings_.authority_file.empty() ? ListValidity() : check_signature(text.value());
    if (!validity.ok()) {
        return std::move(validity.status());
    }
    Result<PeerKeys> peers = PeerKeys::parse(text.value());
    if (!peers.ok()) {
        return {peers.status().code(),
                settings_.list_setting + ": \"" + settings_.authorized_keys_file + "\", " + peers.status().message()};
    }
    peers_ = std::move(peers.value());
    validity_ = validity.value();
    signed_list_ = settings_.authority_file.empty() ? "" : text.value();
    retry_.reset();
    return {};
}

Result<KeyAuthority> ZmqCurve::read_authority() const {
    const Result<std::string> text = read_guarded_file(settings_.authority_file, false);
    if (!text.ok()) {
        return about("remote.curve.authority-file", text.status());
    }
    Result<KeyAuthority> authority = KeyAuthority::parse(text.value());
    if (!authority.ok()) {
        return about("remote.curve.authority-file: \"" + settings_.authority_file + "\"", authority.status());
    }
    return authority;
}

// Returns whether the authority no longer has the key that has signed the list in use.
bool ZmqCurve::has_lost_its_authority() const {
    if (signed_list_.empty()) {
        return false;
    }
    const Result<KeyAuthority> authority = read_authority();
    return authority.ok() && !authority.value().verify(signed_list_, settings_.system, 0).ok();
}

Result<ListValidity> ZmqCurve::check_signature(std::string_view list) const {
    Result<KeyAuthority> authority = read_authority();
    if (!authority.ok()) {
        return std::move(authority.status());
    }
    Result<ListValidity> validity = authority.value().verify(list, settings_.system, seconds_since_1970());
    if (validity.ok() && validity.value().serial < validity_.serial) {
        validity = Status(Code::BAD_VALUE, "its serial number is " + std::to_string(validity.value().serial) +
                                               "; expected at least " + std::to_string(validity_.serial) +
                                               ", which this node has accepted before");
    }
    if (!validity.ok()) {
        return about(settings_.list_setting + ": \"" + settings_.authorized_keys_file + "\"", validity.status());
    }
    return validity;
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
    return proved && peers_.rights(*proved, peer) ? proved : peers_.key_of(peer);
}

std::optional<Rights> ZmqCurve::rights(const CurveKey &key, const Address &peer) const {
    if (sharing_.contains(peer)) {
        return key == keys_.open ? std::optional(Rights::member) : std::nullopt;
    }
    return peers_.rights(key, peer);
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
        const bool authorized = whole && (peers_.contains(key) || (key == keys_.open && !sharing_.empty()));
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
