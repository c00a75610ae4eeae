#include "core/sharding/instance/kept_fields.h"

#include <ranges>

#include "core/local/actor/entity_ref.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

bool keeps_fields(const Cell *actor) {
    return actor && !actor->stopped() && !actor->output_gate() && actor->props().class_type != 0;
}

void leave_fields(Cell &actor, std::string_view fields) { actor.state().cold().ending.fields = fields; }

bool has_left_fields(const Cell &actor) {
    const ColdState *cold = actor.state().cold_if_any();
    return cold && !cold->ending.fields.empty();
}

std::string take_left_fields(Cell &actor) {
    std::string fields;
    if (has_left_fields(actor)) {
        fields.swap(actor.state().cold().ending.fields);
    }
    return fields;
}

void warn_of_unreadable_fields(const Cell &actor, std::string_view reason) {
    Logger &log = actor.system().log();
    if (const std::optional<std::string> more = log.admit("unreadable fields", actor.system().clock().mono())) {
        log.warning(actor.public_path() + " begins with its initial fields, because it cannot read those of its " +
                    "previous instance: " + std::string(reason) + *more);
    }
}

std::vector<std::string> MovingFields::names() const {
    const auto names = std::views::keys(by_name_);
    return {names.begin(), names.end()};
}

std::string MovingFields::take(const std::string &name) {
    auto found = by_name_.extract(name);
    return found ? std::move(found.mapped()) : std::string();
}

void MovingFields::hand_over(Cell &parent) {
    System &system = parent.system();
    const auto largest = static_cast<size_t>(system.config().size("remote.max-message-size"));
    std::vector<Envelope *> messages;
    while (!by_name_.empty()) {
        const auto next = by_name_.extract(by_name_.begin());
        const std::string entity = entities_below(parent)->name() + '/' + next.key();
        Bytes fields(reinterpret_cast<const uint8_t *>(next.mapped().data()), next.mapped().size());
        if (fields.size() > largest) {
            system.log().warning(entity + " moves without its fields, because their " + std::to_string(fields.size()) +
                                 " bytes exceed remote.max-message-size");
            fields = {};
        }
        if (Envelope *message = Envelope::make(types::entity_fields, fields, nullptr, {})) {
            message->pass(make_counted<Hop>(entity));
            messages.push_back(message);
        } else {
            system.dead_letters().count(Code::NO_MEMORY, 1);
        }
    }
    parent.stash().push_front(messages);
}

void drop_moving_fields(Stash &stash, std::vector<Envelope *> &others) {
    EnvelopeList dropped = stash.pop_if([](const Envelope &each) { return each.type() == types::entity_fields; });
    std::erase_if(others, [&dropped](Envelope *each) {
        const bool has_fields = each->type() == types::entity_fields;
        if (has_fields) {
            dropped.push_back(each);
        }
        return has_fields;
    });
    while (Envelope *each = dropped.pop_front()) {
        each->destroy();
    }
}

}  // namespace motet
