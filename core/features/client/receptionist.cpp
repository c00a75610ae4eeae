#include "core/features/client/receptionist.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/cluster/state/event_body.h"
#include "core/features/client/protocol.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"
#include "core/local/message/decode.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

namespace {

constexpr int64_t kPause = 1;                    // a timer
constexpr Nanos kGather = 50 * kMillisecond;     // the shortest time between two answers with changes
constexpr size_t kBytesPerMillisecond = 32'000;  // the largest rate to all clients together
constexpr Nanos kRemembered = 30 * kSecond;
constexpr size_t kMaxClients = 10'000;  // that receive changes; others get them only when they ask

class Receptionist final : public Behavior {
  public:
    Receptionist(Cell &self, Ptr<Cluster> cluster)
        : self_(self), cluster_(std::move(cluster)), change_(Random::mix(self.system().uid())) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (envelope.type() == types::client_question) {
            return answer(context, envelope);
        }
        if (envelope.type() == types::disassociated) {
            forget_clients(envelope.payload());
            return Code::OK;
        }
        if (envelope.type() != types::check && !kClusterEvents.contains(envelope.type())) {
            return Code::UNHANDLED;
        }
        if (envelope.type() != types::check && envelope.type() != types::member_data_changed) {  // clients get no data
            stale_ = true;
            has_unsent_change_ = true;
        }
        if (has_unsent_change_ && !self_.timers().active(kPause)) {
            send_to_clients();
            (void)self_.timers().start(kPause, {.delay = pause()}, types::check, {}, {});
        }
        return Code::OK;
    }

  private:
    struct Client {
        uint64_t search = 0;  // the number of its search
        Ref ref;
        Nanos until = 0;
    };

    // Returns the time for which changes are collected. It grows with the data for all clients.
    Nanos pause() const {
        const size_t bytes = clients_.size() * state_.size();
        return std::max(kGather, static_cast<Nanos>(bytes / kBytesPerMillisecond) * kMillisecond);
    }

    // Returns ClientAnswer::untrusted.
    static uint64_t if_untrusted(const ActorRef &sender, uint64_t search) {
        const auto *asker = dynamic_cast<const RemoteRef *>(&sender);
        return asker && asker->peer().is_member ? 0 : search;
    }

    // A client cannot know which members serve it, so a question to the wrong one is not an offense. It needs the list
    // to find entities, so a node that opens some also gives it the list.
    bool lists_members_for_all() const {
        System &system = self_.system();
        return system.extensions().entities()->is_open_to_clients({}) ||
               std::ranges::count(system.config().list("remote.trusted-selection-paths"), "/system/receptionist") > 0;
    }

    void show_problems(const Address &client, const std::vector<ClientProblem> &problems) {
        constexpr Nanos kListedFor = 12 * kSecond;  // more than cluster.client.heartbeat-interval can be
        for (const ClientProblem &each : problems) {
            const std::string group = printable(each.group);
            const std::string text = printable("the client " + client.text() + " reports: " + each.text);
            self_.system().monitor().note_problem(
                "clients", each.kind + group + each.type,
                {problem_kind_named(each.kind), text, {group, group, {}}, each.age * kSecond, printable(each.type)},
                kListedFor);
        }
    }

    // A node that is not an up member has no useful information for clients.
    Code answer(Context &context, const Envelope &envelope) {
        const std::optional<ClientQuestion> question = decode_question(envelope.payload());
        const std::optional<Address> from = envelope.sender() ? node_in(envelope.sender()->path()) : std::nullopt;
        if (!question || !from) {
            context.drop(Code::MALFORMED);
            return Code::OK;
        }
        show_problems(*from, question->problems);
        if (question->search == 0) {
            return Code::OK;
        }
        const uint64_t untrusted = if_untrusted(*envelope.sender(), question->search);
        if (untrusted != 0 && !lists_members_for_all()) {
            (void)context.reply(types::client_answer, encode_answer({.untrusted = untrusted}));
            return Code::OK;
        }
        refresh();
        if (!available_) {
            return Code::OK;
        }
        const std::string node = from->text();
        if (clients_.size() < kMaxClients || clients_.contains(node)) {
            clients_[node] = {question->search, hold(envelope.sender()), self_.system().clock().mono() + kRemembered};
        }
        const bool has_changed = question->change != change_;
        (void)context.reply(types::client_answer, encode_answer({question->search, change_,
                                                                 has_changed ? Bytes(state_) : Bytes(), untrusted}));
        return Code::OK;
    }

    // Reads the list of members, which can be long, only if a client needs it.
    void refresh() {
        if (!std::exchange(stale_, false)) {
            return;
        }
        const ClusterSnapshot snapshot = cluster_->snapshot();
        const Member *own = snapshot.own();
        available_ = own && takes_work(own->status);
        state_ = encode_state(snapshot);
        ++change_;
    }

    // A ref to a closed client would keep everything that remoting knows about its node.
    void forget_clients(Bytes disassociated) {
        if (const auto remote = decode_field<std::string>(disassociated, "remote")) {
            clients_.erase(*remote);
        }
    }

    void send_to_clients() {
        has_unsent_change_ = false;
        const Nanos now = self_.system().clock().mono();
        std::erase_if(clients_, [now](const auto &client) { return client.second.until < now; });
        if (!clients_.empty()) {
            refresh();
        }
        for (const auto &[node, client] : clients_) {
            const ClientAnswer answer{client.search, change_, state_, if_untrusted(*client.ref, client.search)};
            (void)client.ref->tell(types::client_answer, encode_answer(answer), &self_, {});
        }
    }

    Cell &self_;
    const Ptr<Cluster> cluster_;
    bool has_unsent_change_ = false;  // there is a change that was not sent
    bool stale_ = true;               // the encoded state below must be computed again
    bool available_ = false;
    uint64_t change_;  // unique over all instances
    ByteVector state_;
    std::map<std::string, Client> clients_;  // by node, one per node
};

}  // namespace

Status open_receptionist(System &system, const Ptr<Cluster> &cluster) {
    const auto props = Props::internal(
        [cluster](Context &context) { return std::make_unique<Receptionist>(context.self(), cluster); });
    Result<Ptr<Cell>> made = system.spawn(*system.guardians().system(), Ptr<const Props>(props), "receptionist");
    if (!made.ok()) {
        return std::move(made.status());
    }
    system.events().subscribe(kClusterEvents, *made.value());
    system.events().subscribe({types::disassociated, types::disassociated}, *made.value());
    return {};
}

}  // namespace motet
