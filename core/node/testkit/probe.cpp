#include "core/node/testkit/probe.h"

#include <algorithm>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"

namespace motet {

namespace {

constexpr size_t kLatest = 50;        // messages in an error message
constexpr size_t kUntaken = 100'000;  // kept for the test; further ones are refused

std::string in_milliseconds(Nanos time) { return std::to_string(time / kMillisecond) + " ms"; }

}  // namespace

class Probe::Receiver final : public Behavior {
  public:
    explicit Receiver(Ptr<Inbox> inbox) : inbox_(std::move(inbox)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (envelope.type() < types::terminated) {
            return Code::OK;  // of its own lifecycle
        }
        keep(context, envelope);
        const Code code = run_pilot(context, envelope);
        set_running({});
        return is_declined(code) ? Code::OK : code;
    }

  private:
    Code run_pilot(Context &context, const Envelope &envelope) {
        const Pilot pilot = set_running(std::this_thread::get_id());
        return pilot ? pilot(context, envelope) : Code::OK;
    }

    Pilot set_running(std::thread::id thread) {
        std::lock_guard lock(inbox_->mutex);
        inbox_->pilot_runs = thread;
        inbox_->changed.notify_all();
        return inbox_->pilot;
    }

    void keep(Context &context, const Envelope &envelope) {
        auto kept = std::make_shared<KeptMessage>(envelope);
        if (!kept->envelope()) {
            return;
        }
        {
            std::lock_guard lock(inbox_->mutex);
            if (inbox_->untaken.size() < kUntaken) {
                inbox_->untaken.push_back(kept);
                inbox_->latest.push_back(std::move(kept));
                if (inbox_->latest.size() > kLatest) {
                    inbox_->latest.pop_front();
                }
                ++inbox_->all;
                inbox_->changed.notify_all();
                return;
            }
        }
        context.system().dead_letters().take(envelope.copy(), Code::MAILBOX_FULL, context.self());
    }

    const Ptr<Inbox> inbox_;
};

Result<std::unique_ptr<Probe>> Probe::start(System &system, const std::string &name, bool named) {
    auto inbox = make_counted<Inbox>();
    auto props = make_counted<Props>();
    props->make_behavior = [inbox](Context &) {
        return Result<std::unique_ptr<Behavior>>(std::make_unique<Receiver>(inbox));
    };
    const Ptr<Cell> user = system.user_guardian();
    if (!user) {
        return Status(Code::CLOSED, "the system is closed");
    }
    Result<Ptr<Cell>> actor = system.spawn(*user, props, name, named);
    if (!actor.ok()) {
        return std::move(actor.status());
    }
    return std::unique_ptr<Probe>(new Probe(std::move(inbox), std::move(actor.value())));
}

Probe::~Probe() {
    set_pilot({});
    actor_->deliver_system(new SystemMessage{SystemKind::stop, {}});
}

void Probe::set_pilot(Pilot pilot) {
    std::unique_lock lock(inbox_->mutex);
    std::swap(inbox_->pilot, pilot);
    inbox_->changed.wait(lock, [this]() MOTET_REQUIRES(inbox_->mutex) {
        return inbox_->pilot_runs == std::thread::id() || inbox_->pilot_runs == std::this_thread::get_id();
    });
}

// Takes the next count messages if all of them match.
Status Probe::take(size_t count, Nanos within, const std::string &expected, const Fits &fits) {
    taken_.clear();
    const Nanos begin = waiting_clock(system());
    std::unique_lock lock(inbox_->mutex);
    const std::deque<Kept> &untaken = inbox_->untaken;
    for (size_t i = 0; i < count; ++i) {
        const Nanos left = std::max<Nanos>(within - (waiting_clock(system()) - begin), 0);
        const bool came = system().await(lock, inbox_->changed, left,
                                         [&]() MOTET_REQUIRES(inbox_->mutex) { return untaken.size() > i; });
        const Nanos waited = waiting_clock(system()) - begin;
        if (!came) {
            return unexpected("expected " + expected + " within " + in_milliseconds(within) + ", but after " +
                              in_milliseconds(waited) + " only " + std::to_string(i) + " of " + std::to_string(count) +
                              " had arrived");
        }
        if (!fits(i, *untaken[i]->envelope())) {
            return unexpected("expected " + expected + " within " + in_milliseconds(within) + ", but after " +
                              in_milliseconds(waited) + " number " + std::to_string(i + 1) + " of " +
                              std::to_string(count) + " was " + describe(system().types(), *untaken[i]->envelope()));
        }
    }
    for (size_t i = 0; i < count; ++i) {
        taken_.push_back(std::move(inbox_->untaken.front()));
        inbox_->untaken.pop_front();
        taken_.back()->taken = true;
    }
    return {};
}

// Adds all received messages to an error message.
Status Probe::unexpected(std::string sentence) const {
    sentence = actor_->path() + " " + sentence + "; it has received " + std::to_string(inbox_->all) + " in all";
    if (inbox_->all > inbox_->latest.size()) {
        sentence += ", of which the last " + std::to_string(inbox_->latest.size()) + " are";
    }
    const char *separator = ": ";
    for (const Kept &kept : inbox_->latest) {
        sentence += separator + describe(system().types(), *kept->envelope()) + (kept->taken ? " (taken)" : "");
        separator = "; ";
    }
    return Status(Code::ASSERTION_FAILED, std::move(sentence));
}

std::string Probe::names(std::span<const TypeId> types, const char *separator) const {
    std::string text;
    for (const TypeId type : types) {
        const char *name = system().types().name(type);
        text += (text.empty() ? "" : separator) + (name ? std::string(name) : "type " + std::to_string(type));
    }
    return text;
}

Status Probe::expect(TypeId type, std::optional<Bytes> payload, Nanos within) {
    const std::string expected = payload ? describe(system().types(), type, *payload) : names({&type, 1}, "");
    return take(1, within, expected, [&](size_t, const Envelope &envelope) {
        return envelope.type() == type &&
               (!payload ||
                std::equal(payload->begin(), payload->end(), envelope.payload().begin(), envelope.payload().end()));
    });
}

Status Probe::expect_any_of(std::span<const TypeId> types, Nanos within) {
    return take(1, within, names(types, " or "), [&](size_t, const Envelope &envelope) {
        return std::find(types.begin(), types.end(), envelope.type()) != types.end();
    });
}

Status Probe::expect_in_order(std::span<const TypeId> types, Nanos within) {
    return take(types.size(), within, names(types, ", then "),
                [&](size_t index, const Envelope &envelope) { return envelope.type() == types[index]; });
}

Status Probe::expect_all_of(std::span<const TypeId> types, Nanos within) {
    std::vector<TypeId> missing(types.begin(), types.end());
    return take(types.size(), within, names(types, " and ") + " in any order", [&](size_t, const Envelope &envelope) {
        const auto found = std::find(missing.begin(), missing.end(), envelope.type());
        if (found == missing.end()) {
            return false;
        }
        missing.erase(found);
        return true;
    });
}

Status Probe::expect_terminated(const ActorRef &actor, Nanos within) {
    return take(1, within, "the end of " + actor.public_full_path(), [&](size_t, const Envelope &envelope) {
        return envelope.type() == types::terminated && envelope.sender() && actor.means(*envelope.sender());
    });
}

Status Probe::expect_none(Nanos during) {
    taken_.clear();
    const Nanos begin = waiting_clock(system());
    std::unique_lock lock(inbox_->mutex);
    if (!system().await(lock, inbox_->changed, during,
                        [this]() MOTET_REQUIRES(inbox_->mutex) { return !inbox_->untaken.empty(); })) {
        return {};
    }
    return unexpected("expected no message for " + in_milliseconds(during) + ", but after " +
                      in_milliseconds(waiting_clock(system()) - begin) + " there was " +
                      describe(system().types(), *inbox_->untaken.front()->envelope()));
}

Code Probe::reply(TypeId type, Bytes payload) {
    if (taken_.empty()) {
        return Code::INVALID_STATE;
    }
    const Envelope &last = *taken_.back()->envelope();
    Envelope *answer = Envelope::make(type, payload, actor_.get(), last.trace());
    if (!answer) {
        return Code::NO_MEMORY;
    }
    return last.sender() ? hold(last.sender())->deliver(answer)
                         : system().dead_letters().take(answer, Code::STOPPED, "no receiver");
}

Code Probe::forward(ActorRef &target) {
    if (taken_.empty()) {
        return Code::INVALID_STATE;
    }
    const Envelope &last = *taken_.back()->envelope();
    Envelope *same = last.copy();
    return same ? target.deliver(same) : Code::NO_MEMORY;
}

}  // namespace motet
