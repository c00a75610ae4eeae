#include "core/remote/peer/full_reports.h"

#include <ranges>

#include "core/local/actor/flow/admission.h"
#include "core/remote/peer/peer.h"

namespace motet {

namespace {

// How long one report lasts. It outlasts the loss of several others, and a broken connection.
constexpr Nanos kReportTime = 5 * kSecond;
constexpr Nanos kRenewalInterval = kSecond;

void send_report(Peer &peer, const std::string &path, Nanos time) {
    ByteBuffer record;
    wire::write_define(record, wire::RecordKind::full, {static_cast<uint32_t>(time / kMillisecond), path});
    peer.connection.send_control(record.view());
}

}  // namespace

// All entities of a partition have the same target. The report names only the entity, unless the others are held up
// too.
void FullReports::check(Peer &peer, ActorRef &target, std::string_view path, const Envelope &message) {
    Room room = room_for(message);
    if (!is_lack_of_room(target.check_room(room))) {
        return;
    }
    std::string name(path.substr(0, path.find('#')));
    if (Room of_all{room.size}; !room.entity.empty() && !is_lack_of_room(target.check_room(of_all))) {
        name = std::string(kEntitiesPrefix).append(room.entity);
    } else {
        room.entity = {};
    }
    renew_at_ = reports_.empty() ? peer.system->clock().mono() + kRenewalInterval : renew_at_;
    Reports &reports = reports_.try_emplace(peer.text, &peer, Reports()).first->second.second;
    if (!FullTargets::fits(reports.size(), name) && !reports.contains(name)) {
        name = FullTargets::kAll;
    }
    if (reports.contains(name)) {
        return;
    }
    const auto waiter = reports[name] = make_counted<Backpressure::Waiter>(target, room);
    send_report(peer, name, kReportTime);
    peer.system->backpressure().wait(waiter, [this, known = Ptr<Peer>(&peer), name](Code) {
        known->node.io_tasks.post([this, known, name](Now) { end(*known, name); });
    });
}

void FullReports::end(Peer &peer, const std::string &name) {
    const auto found = reports_.find(peer.text);
    if (auto report = found != reports_.end() ? found->second.second.extract(name) : Reports::node_type()) {
        peer.system->backpressure().cancel(*report.mapped());  // it can be a later one with the same name
        send_report(peer, name, 0);
        if (found->second.second.empty()) {
            reports_.erase(found);
        }
    }
}

void FullReports::renew(Now now) {
    renew_at_ = now.mono + kRenewalInterval;
    for (const auto &[peer, reports] : std::views::values(reports_)) {
        for (const std::string &name : std::views::keys(reports)) {
            send_report(*peer, name, kReportTime);
        }
    }
}

void FullReports::forget(Peer &peer) {
    if (const auto forgotten = reports_.extract(peer.text)) {
        for (const auto &[name, waiter] : forgotten.mapped().second) {
            peer.system->backpressure().cancel(*waiter);
        }
    }
}

void FullReports::clear() {
    while (!reports_.empty()) {
        forget(*reports_.begin()->second.first);
    }
}

}  // namespace motet
