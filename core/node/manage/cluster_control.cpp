#include "core/node/manage/cluster_control.h"

#include <algorithm>
#include <set>

#include "core/base/config/cluster_use.h"
#include "core/base/text.h"
#include "core/remote/peer/operator_sink.h"
#include "core/remote/transport/ipc_place.h"
#include "core/remote/transport/name_lookup.h"
#include "core/remote/transport/zmq_router.h"
#include "core/store/members.h"

namespace motet {

static Result<std::string> endpoint_of_member(const Address &member, const std::string &ipc_directory) {
    if (member.protocol == kIpcProtocol) {
        return ipc_directory.empty() ? Status(Code::BAD_VALUE, "it has a local socket, so set remote.ipc.directory")
                                     : Result<std::string>(IpcPlace::endpoint(ipc_directory, member.host));
    }
    Result<std::vector<std::string>> hosts = look_up_host(member.host);
    return hosts.ok() ? Result<std::string>(tcp_endpoint(hosts.value().front(), member.port))
                      : std::move(hosts.status());
}

// A member that refuses has the key of its row, so it does belong to this database.
static std::string why_not_admitted(const Result<ControlReply> &reply) {
    return reply.ok()                                 ? printable(reply.value().text)
           : reply.status().code() == Code::NOT_FOUND ? "no node listens there, as seen from this machine"
           : reply.status().code() == Code::UNTRUSTED
               ? "it runs, but cannot reach the database or log in to it, since it has not read the key that this "
                 "command has just written there; its log has the error"
               : "it has closed the connection";
}

Result<std::unique_ptr<ClusterControl>> ClusterControl::open(const Config &config, Nanos timeout) {
    const std::string url = config.text("cluster.url").empty() ? config.text("store.url") : config.text("cluster.url");
    if (url == kMemoryUrl) {
        return Status(Code::BAD_VALUE, "cluster.url: other processes cannot find a node that uses memory; give it a "
                                       "control.socket, or use sqlite:FILE");
    }
    Result<std::unique_ptr<MemberTable>> table = store::make_member_table(url, "", timeout);
    if (!table.ok()) {
        return std::move(table.status());
    }
    auto control = std::make_unique<ClusterControl>();
    control->table_ = std::move(table.value());
    control->url_ = url.starts_with("sqlite:") ? printable(url) : control->table_->name();
    control->system_ = config.is_set("system.name") ? config.text("system.name") : "";
    control->ipc_directory_ = config.text("remote.ipc.directory");
    Status read = control->read_members();
    return read.ok() ? Result<std::unique_ptr<ClusterControl>>(std::move(control)) : std::move(read);
}

// After an error, the members stay as they were.
Status ClusterControl::read_members() {
    const Result<std::vector<KeyRow>> rows = table_->list_members();
    read_at_ = clock_.mono();
    if (!rows.ok() && rows.status().code() != Code::NOT_FOUND) {
        const Code code = rows.status().code() == Code::TIMEOUT ? Code::IO : rows.status().code();  // nothing has run
        return {code, url_ + ": " + rows.status().message()};
    }
    std::vector<Member> members;
    std::set<std::string> systems;
    for (const KeyRow &row : rows.ok() ? rows.value() : std::vector<KeyRow>()) {
        if (const Result<Address> address = Address::parse(row.address); address.ok()) {
            std::erase_if(members, [&](const Member &former) { return former.address == address.value(); });
            members.push_back({address.value(), row.key.substr(0, row.key.find(' '))});
            systems.insert(address.value().system);
        }
    }
    if (systems.empty()) {
        return {Code::NOT_FOUND, "no node runs in the cluster of " + url_ + "; start your program, or give its " +
                                     "cluster.url in MOTET_CLUSTER__URL"};
    }
    if (system_.empty() && systems.size() == 1) {
        system_ = *systems.begin();
    }
    if (!systems.contains(system_)) {
        return {Code::NOT_FOUND, url_ + " has nodes of " + joined(systems) + "; give one of these as system.name"};
    }
    std::erase_if(members, [this](const Member &member) { return member.address.system != system_; });
    members_ = std::move(members);
    return {};
}

std::vector<std::string> ClusterControl::members() const {
    std::vector<std::string> addresses;
    for (const Member &member : members_) {
        addresses.push_back(member.address.text());
    }
    return addresses;
}

Result<ClusterControl::Connection> ClusterControl::begin_greeting(const Member &member) {
    Result<CurveKeyPair> own = CurveKeyPair::make();
    Result<std::string> endpoint =
        own.ok() ? endpoint_of_member(member.address, ipc_directory_) : std::move(own.status());
    if (!endpoint.ok()) {
        return std::move(endpoint.status());
    }
    if (const Status added = table_->add_operator(key_text(own.value().open), member.address.text()); !added.ok()) {
        return Status(added.code(), url_ + ": " + added.message());
    }
    Result<std::unique_ptr<ControlLink>> link = ControlLink::open(endpoint.value(), own.value(), parse_key(member.key));
    if (!link.ok()) {
        return std::move(link.status());
    }
    link.value()->send(OperatorFrame{OperatorFrame::Kind::greeting, own.value().secret}.write().view());
    return Connection{own.value(), clock_.mono(), std::move(link.value())};
}

// A member that is frozen or cut off gives no error, and that is when an operator needs an answer. So the next member
// is tried after a moment, and the first one that answers gets the command.
// Source: Happy Eyeballs, RFC 8305.
Result<std::string> ClusterControl::connect(const std::string &wanted, Nanos deadline) {
    constexpr Nanos kHeadStart = 250 * kMillisecond;
    if (Status read = clock_.mono() - read_at_ > kSecond ? read_members() : Status(); !read.ok()) {
        return read;
    }
    std::vector<Member> left(members_.rbegin(), members_.rend());
    std::erase_if(left, [&](const Member &member) { return !wanted.empty() && member.address.text() != wanted; });
    std::map<std::string, Connection> trying;
    std::map<std::string, std::string> reasons;
    for (Nanos next_at = 0; (!left.empty() || !trying.empty()) && clock_.mono() < deadline;) {
        if (!left.empty() && (trying.empty() || clock_.mono() >= next_at)) {
            const std::string address = left.back().address.text();
            Result<Connection> begun = begin_greeting(left.back());
            reasons[address] = begun.ok() ? "no answer in time" : begun.status().message();
            if (begun.ok()) {
                trying.emplace(address, std::move(begun.value()));
                next_at = clock_.mono() + kHeadStart;
            }
            left.pop_back();
        }
        for (auto each = trying.begin(); each != trying.end();) {
            const Result<ControlReply> reply = each->second.link->receive(2 * kMillisecond);
            if (reply.ok() && reply.value().code == Code::OK) {
                return connections_.insert(trying.extract(each)).position->first;
            }
            const bool has_failed = reply.status().code() != Code::TIMEOUT;
            if (has_failed) {
                reasons[each->first] = why_not_admitted(reply);
            }
            each = has_failed ? trying.erase(each) : std::next(each);
        }
    }
    const std::string failures =
        joined(reasons, "; ", [](const auto &each) { return each.first + ": " + each.second; });
    return Status(Code::NOT_FOUND, failures.empty() ? printable(wanted) + " is not a member in " + url_
                                   : wanted.empty() ? "no node of " + url_ + " answers. " + failures
                                                    : failures);
}

// Each program declares only the types that it uses. Of two with one name, that of the older member counts.
Result<ControlReply> ClusterControl::gather_types(std::string_view line, Nanos timeout) {
    contract::Catalog all;
    for (const std::string &member : members()) {
        Result<ControlReply> reply = call(member, "json types", timeout);
        if (!reply.ok() || reply.value().code != Code::OK) {
            return reply;
        }
        const Result<contract::Catalog> its = contract::Catalog::parse(reply.value().text);
        if (!its.ok()) {
            return ControlService::refusal(line, its.status());
        }
        for (const auto &schema : its.value().schemas()) {
            if (const Result<bool> added = all.find(schema->name) ? false : all.add(*schema); !added.ok()) {
                return ControlService::refusal(line, added.status());
            }
        }
    }
    return ControlReply{Code::OK, line.starts_with("json") ? all.json() : all.table()};
}

Result<ControlReply> ClusterControl::call(const std::string &member, std::string_view command, Nanos timeout) {
    if (command == "all-types" || command == "json all-types") {
        return gather_types(command, timeout);
    }
    const Nanos deadline = clock_.mono() + timeout;
    // A member takes a while to see a row again that has expired, but looks for a new key at once.
    std::erase_if(connections_, [&](auto &each) {
        const bool has_expired = clock_.mono() - each.second.written_at > kClientRowLife - 5 * kSecond;
        return (has_expired && command != "next") || each.second.link->receive(0).status().code() != Code::TIMEOUT;
    });
    std::string address = !member.empty() ? member : any_;
    if (member.empty() && !connections_.contains(address) && !connections_.empty()) {
        address = connections_.begin()->first;
    }
    if (!connections_.contains(address)) {
        Result<std::string> connected = connect(member, deadline);
        if (!connected.ok()) {
            return std::move(connected.status());
        }
        address = connected.value();
    }
    any_ = member.empty() ? address : any_;
    Connection &connection = connections_.at(address);
    if (clock_.mono() - connection.written_at > kClientRowLife / 3) {
        // While the database is away, the member keeps the keys that it has.
        (void)table_->add_operator(key_text(connection.own.open), address);
        connection.written_at = clock_.mono();
    }
    Bytes rest(reinterpret_cast<const uint8_t *>(command.data()), command.size());
    do {
        const Bytes piece = rest.first(std::min(rest.size(), OperatorFrame::kMaxBody));
        rest = rest.subspan(piece.size());
        const auto kind = rest.empty() ? OperatorFrame::Kind::last_piece : OperatorFrame::Kind::piece;
        connection.link->send(OperatorFrame{kind, piece}.write().view());
    } while (!rest.empty());
    Result<ControlReply> reply = connection.link->receive(std::max(deadline - clock_.mono(), timeout / 2));
    if (reply.ok()) {
        return reply;
    }
    connections_.erase(address);
    return reply.status().code() == Code::TIMEOUT
               ? Status(Code::TIMEOUT, address + ": no answer within " + std::to_string(timeout / kMillisecond) + " ms")
               : Status(Code::OUTCOME_UNKNOWN,
                        address + ": the connection has ended; the command may or may not have run");
}

}  // namespace motet
