#include "core/remote/transport/zmq_transport.h"

#include <algorithm>
#include <cerrno>
#include <sys/stat.h>
#include <zmq.hpp>

#include "core/base/host.h"
#include "core/remote/transport/listening_socket.h"

namespace motet {

ZmqTransport::ZmqTransport(const ZmqTransportSettings &settings, const Clock &clock)
    : settings_(settings), clock_(clock), loop_(make_counted<IoLoop>(clock, settings.shares_thread)),
      processes_(*loop_), unix_(*loop_, settings.max_frame), listener_(settings_, *loop_, unix_),
      connector_(settings_, contexts_, *loop_, processes_) {}

ZmqTransport::~ZmqTransport() { stop(); }

Result<uint16_t> ZmqTransport::listen(const std::string &host, uint16_t port) {
    const bool numeric = is_numeric_host(host) || host == "*";
    const Result<std::vector<std::string>> found =
        numeric ? Result<std::vector<std::string>>({host}) : settings_.resolver(host);
    if (!found.ok()) {
        return found.status();
    }
    // Other machines know this one under another address. Only a node with keys opens itself without being told to.
    const std::string &first = found.value().front();
    const std::string at = settings_.curve.enabled && !numeric && hides_machine(host, first) ? "*" : first;
    const Result<std::string> bound = bind(tcp_endpoint(at, port), [&] { return listen_at_port(at, port); });
    if (!bound.ok()) {
        return bound.status();
    }
    hosts_ = is_wildcard_host(at) ? interface_hosts() : std::vector<std::string>();
    if (at == "0.0.0.0") {
        std::erase_if(hosts_, is_ipv6);
    }
    hosts_.push_back(at);
    return static_cast<uint16_t>(std::stoi(bound.value().substr(bound.value().rfind(':') + 1)));
}

Result<uint16_t> ZmqTransport::listen_locally(const std::string &name) {
    Result<IpcPlace> place = IpcPlace::take(settings_.ipc_directory, name);
    if (!place.ok()) {
        return std::move(place.status());
    }
    place_ = std::move(place.value());
    const std::string path = settings_.ipc_directory + "/" + name;
    const Result<std::string> bound =
        bind(IpcPlace::endpoint(settings_.ipc_directory, name), [&] { return listen_at_path(path); });
    if (!bound.ok()) {
        return bound.status();
    }
    chmod(path.c_str(), 0600);
    return uint16_t{0};
}

// Returns the endpoint with the port that was bound.
Result<std::string> ZmqTransport::bind(const std::string &endpoint, const std::function<Descriptor()> &open_port) {
    if (Status opened = loop_->open(); !opened.ok()) {
        return opened;
    }
    if (settings_.curve.enabled) {
        Result<std::unique_ptr<ZmqCurve>> curve = ZmqCurve::open(settings_.curve, settings_.board);
        if (!curve.ok()) {
            return std::move(curve.status());
        }
        curve_ = std::move(curve.value());
        connector_.encrypt_with(*curve_);
    }
    try {
        const Result<zmq::context_t *> context = contexts_.open();
        if (!context.ok()) {
            return Status(context.status().code(), "cannot listen on " + endpoint + ": " + context.status().message());
        }
        if (curve_) {
            curve_->bind(*context.value());
        }
        return listener_.bind(*context.value(), curve_.get(), endpoint, open_port());
    } catch (const zmq::error_t &error) {
        const Code code = error.num() == EADDRINUSE                                     ? Code::ADDRESS_IN_USE
                          : error.num() == EADDRNOTAVAIL || error.num() == EAFNOSUPPORT ? Code::BAD_ADDRESS
                                                                                        : Code::TRANSPORT;
        return Status(code, "cannot listen on " + endpoint + ": " + error.what());
    }
}

Status ZmqTransport::start(TransportSink &sink) {
    sink_ = &sink;
    if (settings_.unix_uid != 0) {
        unix_.open(settings_.unix_uid, sink);
    }
    return loop_->start(settings_.thread_name, [this] { return turn(); });
}

void ZmqTransport::stop() {
    loop_->stop();
    connector_.close();
    listener_.close();
    curve_.reset();
    contexts_.close();
    unix_.close();
    processes_.close();
    place_.reset();
}

// Receives, lets the sink work and send, and prepares the next wait. Returns the deadline of that wait.
Nanos ZmqTransport::turn() {
    const Now begin = clock_.now();
    listener_.receive(begin, *sink_);
    if (curve_) {
        if (curve_->follow_table(begin.mono)) {
            connector_.check_keys();
            sink_->identities_changed();
        }
        for (const std::string &refused : curve_->authenticate(begin.mono)) {
            sink_->inbound_refused(refused);
        }
        if (curve_->needs_switch(begin.mono)) {
            switch_own_key();
        }
        if (curve_->needs_reload(begin.mono)) {
            (void)reload_identities();  // the sink receives the result
        }
        if (const std::optional<std::string> warning = curve_->take_expiry_warning(begin.wall)) {
            sink_->identities_expire(*warning);
        }
    }
    connector_.receive(begin, *sink_);
    report_ended_processes(begin);
    const Now now = clock_.now();
    const Nanos next_work = sink_->work(now);
    return std::min({next_work, listener_.watch(), connector_.watch(now), processes_.deadline(),
                     curve_ ? curve_->watch(*loop_) : INT64_MAX});
}

void ZmqTransport::report_ended_processes(Now now) {
    const std::vector<UniqueAddress> ended = processes_.take_ended(now.mono);
    if (!ended.empty()) {
        unix_.drain();  // their last frames come first
    }
    for (const UniqueAddress &instance : ended) {
        sink_->process_ended(instance.address, instance.uid);
    }
}

void ZmqTransport::leave() {
    const bool has_frames = connector_.has_frames();
    loop_->leave();
    if (has_frames) {
        loop_->wake();
    }
}

std::string ZmqTransport::expected(const Address &peer, const std::string &identity) const {
    const std::optional<CurveKey> key = connector_.expected_key(peer, identity);
    return key ? key_text(*key) : std::string();
}

std::optional<Rights> ZmqTransport::rights(const std::string &identity, const Address &peer, Rights unproved) const {
    if (!curve_) {
        return unproved;
    }
    const std::optional<CurveKey> key = parse_key(identity);
    return key ? curve_->rights(*key, peer) : std::nullopt;
}

bool ZmqTransport::was_removed(const std::string &identity) const {
    const std::optional<CurveKey> key = parse_key(identity);
    return curve_ && key && curve_->was_removed(*key);
}

std::optional<std::string> ZmqTransport::login_of(const std::string &identity) const {
    const std::optional<CurveKey> key = parse_key(identity);
    return curve_ && key ? curve_->login_of(*key) : std::nullopt;
}

Status ZmqTransport::reload_identities() {
    if (!curve_) {
        return Status(Code::INVALID_STATE, "this system has no keys: remote.curve.enabled is off");
    }
    Status read = curve_->reload([this] { return use_own_key(); });
    connector_.check_keys();
    sink_->identities_read(read);
    return read;
}

// A success says nothing about the files, so it must not end a problem that the sink has noted for them.
void ZmqTransport::switch_own_key() {
    const Status switched = curve_->switch_key([this] { return use_own_key(); });
    connector_.check_keys();
    if (switched.ok()) {
        sink_->identities_changed();
    } else {
        sink_->identities_read(switched);
    }
}

Status ZmqTransport::use_own_key() {
    Status changed = listener_.change_own_key();
    if (changed.ok()) {
        connector_.change_own_key();
        sink_->own_identity_changed(key_text(curve_->own_key()));
    }
    return changed;
}

}  // namespace motet
