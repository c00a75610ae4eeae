#include "core/local/actor/flow/admission.h"

#include <condition_variable>
#include <memory>

#include "core/local/actor/entity_ref.h"

namespace motet {

Room room_for(const Envelope &message) {
    return {message.payload().size(), message.type(), message.payload(), addressed_entity(message)};
}

// A large message can be too large for the way to another node, whatever waits there.
Code admit_tell(ActorRef &target, Envelope *message) {
    if (message->accepted || !is_tell(*message) || !is_held_back(message->type())) {
        return Code::OK;
    }
    System &system = target.system();
    if (system.backpressure().is_strained() || message->payload().size() >= kLargePayload) [[unlikely]] {
        Room room = room_for(*message);
        const Code code = system.mailboxes().is_overdrawn() ? Code::MAILBOX_FULL : passed_back(target.check_room(room));
        if (code != Code::OK) {
            return system.dead_letters().take(message, code, target);
        }
    }
    message->accepted = true;
    return Code::OK;
}

Code tell_later(OutputGate &gate, ActorRef &target, Envelope *message) {
    const Code code = message ? admit_tell(target, message) : Code::OK;
    return code == Code::OK ? gate.send(&target, message) : code;
}

// Unless the node is strained, the next tell would not pass over a full receiver. So each must be asked then.
Code check_any(Room &room, size_t count, const ReceiverAt &receiver) {
    bool has_room = false;
    Code lack = Code::OK;
    for (size_t index = 0; index < count; ++index) {
        ActorRef &each = receiver(index);
        Backpressure &backpressure = each.system().backpressure();
        const Code code = each.check_room(room);
        has_room = has_room || code == Code::OK;
        if (passed_back(code) != Code::OK && !is_lack_of_room(lack)) {
            lack = code;
        }
        if (is_lack_of_room(code) && !backpressure.is_strained()) {
            backpressure.note_full(each, room);
        }
        if (has_room && backpressure.is_strained()) {
            break;
        }
    }
    return has_room ? Code::OK : lack;
}

Code check_all(Room &room, size_t count, const ReceiverAt &receiver) {
    Code code = Code::OK;
    for (size_t index = 0; index < count && code == Code::OK; ++index) {
        code = passed_back(receiver(index).check_room(room));
    }
    return code;
}

size_t pass_over_full(const Envelope &message, size_t chosen, size_t count, const ReceiverAt &receiver) {
    for (size_t step = 0; step < count; ++step) {
        const size_t index = (chosen + step) % count;
        Room room = room_for(message);
        if (const Code code = receiver(index).check_room(room); step == 0 ? !is_lack_of_room(code) : code == Code::OK) {
            return index;
        }
    }
    return chosen;
}

Code deliver_to_choice(ActorRef &receiver, Envelope *message) {
    const size_t size = message->payload().size();
    const Code code = receiver.deliver(message);
    if (is_lack_of_room(code)) [[unlikely]] {
        receiver.system().backpressure().note_full(receiver, {size});
    }
    return code;
}

void notify_writable(ActorRef &target, Room room, std::function<void(Code)> done) {
    if (const Code code = target.check_room(room); !is_lack_of_room(code)) {
        return done(code);
    }
    target.system().backpressure().wait(make_counted<Backpressure::Waiter>(target, room), std::move(done));
}

Code wait_writable(ActorRef &target, Room room, Nanos timeout) {
    if (const Code code = target.check_room(room); !is_lack_of_room(code) || timeout == 0) {
        return is_lack_of_room(code) ? Code::TIMEOUT : code;
    }
    struct Outcome {
        std::mutex mutex;
        std::condition_variable changed;
        Code code = Code::TIMEOUT;
    };
    System &system = target.system();
    const auto outcome = std::make_shared<Outcome>();
    const auto waiter = make_counted<Backpressure::Waiter>(target, room);
    system.backpressure().wait(waiter, [outcome](Code code) {
        const std::lock_guard lock(outcome->mutex);
        outcome->code = code;
        outcome->changed.notify_all();
    });
    std::unique_lock lock(outcome->mutex);
    (void)system.await(lock, outcome->changed, timeout, [&] { return outcome->code != Code::TIMEOUT; });
    const Code code = outcome->code;
    lock.unlock();
    system.backpressure().cancel(*waiter);
    return code;
}

}  // namespace motet
