#include "core/features/map/last_changes_actor.h"

#include "core/cluster/state/available_nodes.h"
#include "core/features/map/last_changes.h"
#include "core/features/map/maps.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"

namespace motet {

namespace {

LastChanges::Others others_of(const Copies &copies) {
    LastChanges::Others others{
        {}, copies.unreachable(), copies.is_joining() || copies.standing() == Standing::failed || !copies.all_known()};
    for (const auto &[node, copy] : copies.refs()) {
        others.reachable.insert(node);
    }
    return others;
}

// Its destructor reports the loss, so that no way to its end can skip that.
class LastChangesActor final : public Behavior {
  public:
    LastChangesActor(Cell &map, const Replica &replica, const Copies &copies)
        : system_(map.system()), path_(map.path()), was_downed_(copies.standing() == Standing::downed),
          copies_(copies.refs()), changes_(replica, system_.uid(), copies.is_client(), others_of(copies)),
          maps_(system_.extensions().find<Maps>()) {
        if (maps_) {
            maps_->begin_sending();
        }
    }
    ~LastChangesActor() override {
        Status loss = report_loss();
        if (maps_) {
            maps_->end_sending(std::move(loss));
        }
    }

    bool is_done() const { return changes_.is_done(); }
    Code receive(Context &context, const Envelope &envelope) override;

  private:
    uint64_t sender_of(const Envelope &envelope) const;
    Status report_loss();

    System &system_;
    const std::string path_;
    const bool was_downed_;
    const std::map<uint64_t, Ref> copies_;
    LastChanges changes_;
    Maps *const maps_;  // none in a system without a node
};

Code LastChangesActor::receive(Context &context, const Envelope &envelope) {
    Cell &self = context.self();
    switch (envelope.type()) {
    case types::pre_start:
        for (const auto &[node, copy] : copies_) {
            self.watch(*copy);
        }
        (void)self.timers().start(1, {kSecond, kSecond}, types::check, {}, {});
        break;
    case types::check:
        changes_.tick();
        break;
    case types::map_exchange:
        changes_.receive(sender_of(envelope), envelope.payload());
        break;
    case types::terminated:
        changes_.ended(sender_of(envelope));
        break;
    default:
        return Code::UNHANDLED;
    }
    for (const Replica::Sending &sending : changes_.take_sendings()) {
        const Code code = context.tell(*copies_.at(sending.to), types::map_exchange, *sending.exchange);
        if (code == Code::CLOSED || code == Code::QUARANTINED) {
            changes_.give_up(sending.to);
        }
    }
    if (is_done()) {
        self.deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
    return Code::OK;
}

uint64_t LastChangesActor::sender_of(const Envelope &envelope) const {
    for (const auto &[node, copy] : copies_) {
        if (envelope.sender() && ActorRef::same(*copy, *envelope.sender())) {
            return node;
        }
    }
    return 0;
}

// Returns the error for a close. The end of a downed node is not an orderly close, and has a reason of its own.
Status LastChangesActor::report_loss() {
    const size_t lost = changes_.unconfirmed();
    if (lost == 0) {
        return {};
    }
    const std::string text = path_ + " has stopped, and no other copy has confirmed the last changes of " +
                             std::to_string(lost) + " of its entries";
    system_.log().warning(text);
    system_.dead_letters().take(Envelope::certain(types::put_entry, {}, nullptr, {}), Code::UNREACHABLE, path_, 0,
                                text);
    system_.dead_letters().count(Code::UNREACHABLE, lost - 1);
    return system_.guardians().closing() && !was_downed_ ? Status(Code::UNREACHABLE, text) : Status();
}

}  // namespace

void send_last_changes(Cell &map, const Replica &replica, const Copies &copies) {
    auto actor = std::make_unique<LastChangesActor>(map, replica, copies);
    const Ptr<Cell> guardian = map.system().guardians().system();
    if (actor->is_done() || !guardian) {
        return;
    }
    auto props = make_counted<Props>();
    props->dispatcher = "internal";
    props->supervision.directive = Directive::resume;  // it has only one instance
    props->make_behavior = [only = std::make_shared<std::unique_ptr<Behavior>>(std::move(actor))](
                               Context &) -> Result<std::unique_ptr<Behavior>> {
        if (!*only) {
            return Status(Code::INVALID_STATE, "the last changes of a map are sent only once");
        }
        return std::move(*only);
    };
    (void)map.system().spawn(*guardian, Ptr<const Props>(props), "", false);
}

}  // namespace motet
