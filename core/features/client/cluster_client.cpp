#include "core/features/client/cluster_client.h"
#include "core/base/lock_check.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/cluster/state/available_nodes.h"
#include "core/cluster/state/event_body.h"
#include "core/features/client/client_contact.h"
#include "core/features/client/protocol.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

// Below /user, because its messages can be large. Messages to /system share a connection with the heartbeats.
constexpr std::string_view kClientName = "$cluster-client";

constexpr int64_t kAsk = 1;           // a timer
constexpr size_t kOtherContacts = 3;  // asked in addition to the initial ones

// The state of the cluster as this node knows it. If a subscriber arrives during a change, it receives the later state
// last.
class StatePublisher {
  public:
    explicit StatePublisher(System &system)
        : nodes_(AvailableNodes::of(system)), events_(system.events()), contact_(*ClientContact::of(system)) {}

    void publish(AvailableNodes::Nodes nodes, bool is_untrusted, ByteVector state) {
        const bool has_members = !nodes.empty();
        nodes_.set(std::move(nodes), is_untrusted);
        {
            const std::lock_guard lock(mutex_);
            state_ = state;
            ++version_;
        }
        events_.publish(types::cluster_state, state);
        contact_.note_members(has_members);
    }
    void send_initial_state(const ActorRef &subscriber, TypeRange events) {
        events_.admit(events, subscriber);
        for (uint64_t sent = 0; sent != version();) {
            if (Envelope *envelope = read_state(sent)) {
                hold(&subscriber)->deliver(envelope);
            }
        }
    }

  private:
    uint64_t version() const {
        const std::lock_guard lock(mutex_);
        return version_;
    }
    Envelope *read_state(uint64_t &version) const {
        const std::lock_guard lock(mutex_);
        version = version_;
        return Envelope::make(types::cluster_state, state_, nullptr, {});
    }

    AvailableNodes &nodes_;
    EventStream &events_;
    ClientContact &contact_;
    mutable std::mutex mutex_;
    ByteVector state_ MOTET_GUARDED_BY(mutex_) = encode_state({});
    uint64_t version_ MOTET_GUARDED_BY(mutex_) = 1;
};

// The members in the table of cluster.url, at its last read.
class TableContacts {
  public:
    // Returns whether they have changed.
    bool set(std::vector<Address> members) {
        const std::lock_guard lock(mutex_);
        members_.swap(members);
        return members_ != members;
    }
    // Returns a few, beginning at any number.
    std::vector<Address> some(uint64_t first) const {
        const std::lock_guard lock(mutex_);
        std::vector<Address> chosen;
        for (size_t i = 0; i < std::min(kOtherContacts, members_.size()); ++i) {
            chosen.push_back(members_[(first + i) % members_.size()]);
        }
        return chosen;
    }

  private:
    mutable std::mutex mutex_;
    std::vector<Address> members_ MOTET_GUARDED_BY(mutex_);
};

class ClusterClient final : public Behavior {
  public:
    ClusterClient(Cell &self, std::vector<Address> contacts, std::shared_ptr<TableContacts> table, ClientHooks hooks,
                  std::shared_ptr<StatePublisher> publisher)
        : self_(self), system_(self.system()),
          interval_(system_.config().duration("cluster.client.heartbeat-interval")),
          pause_(system_.config().duration("cluster.client.acceptable-pause")), initial_(std::move(contacts)),
          table_(std::move(table)), hooks_(std::move(hooks)), publisher_(std::move(publisher)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        switch (envelope.type()) {
        case types::pre_start:
            lose_contact();
            return self_.timers().start(kAsk, {interval_, interval_}, types::check, {}, {}).code();
        case types::check:
            tick();
            return Code::OK;
        case types::client_answer:
            if (!handle_answer(envelope)) {
                context.drop(Code::MALFORMED);
            }
            return Code::OK;
        default:
            return Code::UNHANDLED;
        }
    }

  private:
    void tick();
    void lose_contact();
    void ask(const Address &member);
    void greet_members();
    void send(const Address &member, ClientQuestion question);
    bool handle_answer(const Envelope &envelope);
    void set_untrusted(bool is_untrusted);
    void publish(std::vector<UniqueAddress> fresh);

    Cell &self_;
    System &system_;
    const Nanos interval_;
    const Nanos pause_;
    const std::vector<Address> initial_;
    const std::shared_ptr<TableContacts> table_;
    const ClientHooks hooks_;
    const std::shared_ptr<StatePublisher> publisher_;
    AvailableNodes::Nodes nodes_;          // from the last answer
    ByteVector state_ = encode_state({});  // the same, encoded
    std::set<UniqueAddress> members_;      // the same, with those that are not available
    std::optional<Address> contact_;       // the member that answers; none: several are asked
    uint64_t search_ = 0;                  // identifies valid answers
    uint64_t asked_ = 0;                   // counts the members of the table that were asked
    uint64_t change_ = 0;                  // the last received one
    Nanos answered_at_ = 0;                // time of the last answer, or of the start of the search
    Nanos next_greeting_ = 0;
    bool is_untrusted_ = false;  // see MemberPeers
    bool warned_ = false;        // a warning that the search takes long was logged
};

// Asks the contact for an answer, or searches for a new contact.
void ClusterClient::tick() {
    if (system_.clock().mono() >= next_greeting_) {
        greet_members();
    }
    const bool silent = system_.clock().mono() - answered_at_ >= pause_;
    if (contact_ && silent) {
        system_.log().warning("cluster client: " + contact_->text() + " no longer answers, asking others");
        return lose_contact();
    }
    if (contact_) {
        return ask(*contact_);
    }
    if (silent && !std::exchange(warned_, true)) {
        const std::string why = ClientContact::of(system_)->why_not_up();
        system_.log().warning("cluster client: " + (why.empty() ? "no member of the cluster answers" : why));
    }
    for (const Address &contact : initial_) {
        ask(contact);
    }
    for (const Address &contact : table_->some(search_ + asked_)) {
        ask(contact);
        ++asked_;
    }
    // Asks the nodes after this one in the order of addresses, so that not all clients ask the same.
    auto next = nodes_.upper_bound({system_.address(), 0});
    for (size_t i = 0; i < std::min(kOtherContacts, nodes_.size()); ++i) {
        next = next == nodes_.end() ? nodes_.begin() : next;
        ask((next++)->first.address);
    }
}

void ClusterClient::lose_contact() {
    contact_.reset();
    search_ = system_.secret_number();
    answered_at_ = system_.clock().mono();
    warned_ = false;
    tick();
}

void ClusterClient::ask(const Address &member) {
    ClientQuestion question{search_, change_};
    for (const Problem &each : system_.monitor().report().problems) {
        question.problems.push_back({std::string(traits_of(each.kind).name), each.text, each.actor.group, each.type,
                                     static_cast<uint32_t>(each.age / kSecond)});
    }
    send(member, std::move(question));
}

// A reply can come from any member, also from one that this client has sent nothing to. But a key from a file need not
// belong to one address, so a member knows which key to expect here only after this client has called it.
void ClusterClient::greet_members() {
    constexpr Nanos kInterval = 30 * kSecond;  // a member forgets a client that is silent for long
    next_greeting_ = system_.clock().mono() + kInterval;
    if (!system_.config().text("remote.curve.key-file").empty()) {
        for (const auto &[node, roles] : nodes_) {
            send(node.address, {});
        }
    }
}

void ClusterClient::send(const Address &member, ClientQuestion question) {
    if (const Result<Ref> there = system_.resolve(ActorPath{member, {"system", "receptionist"}}); there.ok()) {
        (void)there.value()->tell(types::client_question, encode_question(std::move(question)), &self_, {});
    }
}

// Returns false if the message is not an answer.
bool ClusterClient::handle_answer(const Envelope &envelope) {
    const std::optional<ClientAnswer> answer = decode<ClientAnswer>(envelope.payload());
    const std::optional<Address> from = envelope.sender() ? node_in(envelope.sender()->path()) : std::nullopt;
    if (!answer || !from) {
        return false;
    }
    const Address &member = *from;
    if (answer->search == 0 && answer->untrusted == search_ && !contact_) {
        ClientContact::of(system_)->note_refusal(member);
        set_untrusted(true);
    }
    if (answer->search != search_ || (contact_ && !(*contact_ == member))) {
        return true;  // too late: another member was faster
    }
    answered_at_ = system_.clock().mono();
    ClientContact::of(system_)->note_answer();
    if (!contact_) {
        contact_ = member;
        system_.log().info("cluster client: " + member.text() + " provides the list of members");
    }
    if (answer->state.empty()) {
        set_untrusted(answer->untrusted != 0);
        return true;
    }
    std::set<UniqueAddress> members;
    std::optional<AvailableNodes::Nodes> nodes = decode_available(answer->state, &members);
    if (!nodes) {
        return false;
    }
    change_ = answer->change;
    for (const UniqueAddress &known : std::exchange(members_, std::move(members))) {
        if (!members_.contains(known)) {
            hooks_.removed(known);
        }
    }
    std::vector<UniqueAddress> fresh;
    for (const auto &[node, roles] : *nodes) {
        if (!nodes_.contains(node)) {
            fresh.push_back(node);
        }
    }
    nodes_ = std::move(*nodes);
    if (!fresh.empty()) {
        greet_members();
        next_greeting_ = 0;  // again at the next tick, because the address of a restarted member may still be gated
    }
    state_.assign(answer->state.begin(), answer->state.end());
    is_untrusted_ = answer->untrusted != 0;
    publish(std::move(fresh));
    if (std::none_of(nodes_.begin(), nodes_.end(), [&](const auto &node) { return node.first.address == member; })) {
        lose_contact();  // it will leave
    }
    return true;
}

void ClusterClient::set_untrusted(bool is_untrusted) {
    if (std::exchange(is_untrusted_, is_untrusted) != is_untrusted) {
        publish({});
    }
}

// fresh: the members that remoting must expect first.
void ClusterClient::publish(std::vector<UniqueAddress> fresh) {
    hooks_.expect(std::move(fresh), [publisher = publisher_, nodes = nodes_, is_untrusted = is_untrusted_,
                                     state = state_] { publisher->publish(nodes, is_untrusted, state); });
}

}  // namespace

static Status check(const Config &config) {
    const bool has_contacts = !config.list("cluster.client.initial-contacts").empty();
    const std::string setting = has_contacts ? "cluster.client.initial-contacts" : "cluster.client.enabled";
    if (!has_contacts && (config.text("cluster.url").empty() || config.text("cluster.url") == kMemoryUrl)) {
        return Status(Code::BAD_VALUE,
                      setting + ": a client needs cluster.url or cluster.client.initial-contacts to find the members");
    }
    if (!allows_cluster(config)) {
        return Status(Code::BAD_VALUE, setting + ": a client needs both remote.enabled and "
                                                 "cluster.enabled, and one of them is off");
    }
    if (!config.list("cluster.seed-nodes").empty() || config.text("cluster.discovery.method") != "none") {
        return Status(Code::BAD_VALUE, setting +
                                           ": a client is not a member, but cluster.seed-nodes or "
                                           "cluster.discovery.method would make it one; leave out one of the two");
    }
    return {};
}

Result<SetContacts> open_cluster_client(System &system, ClientHooks hooks) {
    if (Status wrong = check(system.config()); !wrong.ok()) {
        return wrong;
    }
    Result<std::vector<Address>> parsed = Address::parse_all(system.config().list("cluster.client.initial-contacts"));
    if (!parsed.ok()) {
        return std::move(parsed.status());
    }
    system.extensions().add(make_counted<ClientContact>(system));
    const auto publisher = std::make_shared<StatePublisher>(system);
    system.events().set_subscribe_hook(types::cluster_state, [publisher](const Ref &subscriber, TypeRange events) {
        publisher->send_initial_state(*subscriber, events);
    });
    const auto table = std::make_shared<TableContacts>();
    const auto props = Props::internal([contacts = parsed.value(), table, hooks, publisher](Context &context) {
        return std::make_unique<ClusterClient>(context.self(), contacts, table, hooks, publisher);
    });
    Result<Ptr<Cell>> made =
        system.spawner().create(*system.user_guardian(), Ptr<const Props>(props), ActorName::of(kClientName));
    if (!made.ok()) {
        return std::move(made.status());
    }
    return SetContacts([table, client = made.value()](std::vector<Address> members) {
        if (table->set(std::move(members)) && !client->stopped()) {
            (void)client->tell(types::check, {}, nullptr, {});
        }
    });
}

}  // namespace motet
