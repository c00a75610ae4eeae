#include "core/local/actor/ask/wait_graph.h"

#include <algorithm>
#include <optional>

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/path.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/selection.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr size_t kMaxInCycles = 1024;    // actors
constexpr size_t kMaxCycleProblems = 5;  // they must not hide all other problems
constexpr int kDeepestWait = 2;
constexpr Nanos kCycleIsShown = 15 * kSecond;  // its asks can time out, and begin again
constexpr Nanos kCycleIsFresh = 3 * kSecond;

// Returns one printable line of at most this size. Keys and names of types can have any bytes.
std::string line_of(std::string_view text, size_t most) {
    const std::string line = printable(text);
    return line.size() > most ? std::string(beginning(line, most - 3)) + "..." : line;
}

std::string name_with_node(const Cell &actor) {
    const ActorId id = ActorMonitor::id_of(actor);
    if (!id.path.starts_with('/')) {  // an entity, or an actor below one
        return line_of(id.text() + " on " + actor.system().address().text(), wire::Trail::kMaxName);
    }
    return line_of(actor.system().address().text() + id.path, wire::Trail::kMaxName);
}

// Returns the actor that must go on before the message gets a reply; nullptr if that is not known. A handler in C or
// C++ has returned without its reply while it waits for a future.
Ptr<Cell> blocker_at(const CallPlace::Seen &place) {
    Cell *const actor = place.stage == CallPlace::Stage::sent ? nullptr : Cell::from(place.actor.get());
    const bool may_continue = actor && !actor->polled() && (actor->inbox().awaits() || actor->output_gate());
    return Ptr<Cell>(place.stage != CallPlace::Stage::unanswered || may_continue ? actor : nullptr);
}

// Returns the actor that has the message; nullptr if none of this node has it.
const Cell *receiver_at(const CallPlace::Seen &place) {
    return place.stage == CallPlace::Stage::sent ? nullptr : Cell::from(place.actor.get());
}

const char *stage_text(const Cell &actor, CallPlace::Stage stage) {
    switch (stage) {
    case CallPlace::Stage::stashed:
        return actor.is_proxy() ? "holds it back until its receiver runs" : "has stashed it";
    case CallPlace::Stage::unanswered:
        return "has begun it and still owes the reply";
    case CallPlace::Stage::queued:
    case CallPlace::Stage::sent:
        break;
    }
    return "";
}

// An actor that stops or restarts handles no message until its descendants have ended, and one of these cannot end
// while its handler awaits an ask to it. receiver: the actor of this node that has or gets the message; can be nullptr.
Status check_receiver(const Cell &asker, const ActorRef &target, const Cell *receiver) {
    const ActorRef *waiting =
        receiver && is_below(*receiver, &asker) && awaits_its_children(*receiver) ? receiver : nullptr;
    for (const Cell *actor = &asker; actor && !waiting; actor = actor->parent()) {
        const RemoteParent *parent = remote_parent_of(*actor);
        waiting = parent && parent->awaits_end.load() && target.means(*parent->actor) ? &target : nullptr;
    }
    return !waiting
               ? Status()
               : Status(Code::INVALID_STATE, waiting->public_path() + " cannot reply to " + asker.public_path() +
                                                 ": it is stopping or restarting, and waits for the end of that actor");
}

void withdraw_if_receiver_waits(Ask &ask, const Cell &asker) {
    const CallPlace::Seen place = ask.place().seen();
    if (Status refusal = check_receiver(asker, ask.target(), receiver_at(place)); !refusal.ok()) {
        ask.withdraw(std::move(refusal));
    }
}

class Refuser final : public ActorRef {
  public:
    Refuser(ActorRef &target, Status refusal) : target_(&target), refusal_(std::move(refusal)) {}

    Code deliver(Envelope *question) override {
        if (Ask *ask = Ask::from(question->sender())) {
            ask->withdraw(refusal_);
        }
        question->destroy();
        return Code::OK;
    }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return target_->system(); }
    std::string path() const override { return target_->path(); }
    uint64_t incarnation() const override { return target_->incarnation(); }

  private:
    const Ref target_;
    const Status refusal_;
};

// Adds the names of actors to a trail. Returns false if it has come to one before: it has run into another cycle.
bool extend_trail(std::vector<std::string> &names, const std::vector<Ptr<Cell>> &actors) {
    const auto known = static_cast<ptrdiff_t>(names.size());
    for (const Ptr<Cell> &actor : actors) {
        names.push_back(name_with_node(*actor));
        if (std::count(names.begin(), names.begin() + known, names.back()) > 0) {
            return false;
        }
    }
    return true;
}

}  // namespace

constinit thread_local const Cell *LastHook::current_ __attribute__((tls_model("initial-exec"))) = nullptr;

Ref WaitGraph::refuser_for(const Cell &asker, ActorRef &target) {
    Status refusal = check_receiver(asker, target, Selection::actor_of(target).get());
    return refusal.ok() ? Ref() : Ref(make_counted<Refuser>(target, std::move(refusal)));
}

void WaitGraph::add_to(System &system) {
    const auto graph = make_counted<WaitGraph>(system);
    system.extensions().add(graph);
    system.monitor().add_source([own = graph.get()](std::vector<Problem> &problems) { own->tick(problems); });
}

WaitGraph &WaitGraph::of(System &system) { return *system.extensions().find<WaitGraph>(); }

std::string WaitGraph::explain(Ask &ask, const std::string &target) const {
    if (const CallPlace::Seen seen = ask.place().seen(); is_lasting_path(target) &&
                                                         seen.stage != CallPlace::Stage::sent &&
                                                         (!receiver_at(seen) || receiver_at(seen)->is_proxy())) {
        if (const std::string cause = system_.extensions().explain_wait(target); !cause.empty()) {
            return "; it was not sent, because " + printable(cause);
        }
    }
    const std::string place = locate(ask, 0);
    return place.empty() || place == "is at " + target ? ""
                                                       : (ask.noun() == "call" ? "; it " : "; its message ") + place;
}

std::string WaitGraph::report(const CallPlace::Seen &place, bool in_detail) const {
    const Cell *actor = receiver_at(place);
    if (!actor || in_detail) {
        return actor ? line_of(describe(place, 0), wire::AskPlace::kMaxText) : "";
    }
    if (actor->is_proxy() && place.stage == CallPlace::Stage::stashed) {
        const std::string cause = system_.extensions().explain_wait(actor->tree().local_path(), false);
        return line_of(name_with_node(*actor) + (cause.empty() ? "" : ": " + cause), wire::AskPlace::kMaxText);
    }
    const std::string wait = actor->input_gate() ? actor->input_gate()->describe_wait(false) : "";
    return line_of(name_with_node(*actor) + (wait.empty() ? "" : ", which " + wait), wire::AskPlace::kMaxText);
}

std::string WaitGraph::locate(Ask &ask, int depth) const {
    const CallPlace::Seen place = ask.place().seen();
    std::string text = receiver_at(place) ? "is at " + describe(place, depth) : "";
    const auto add = [&text](const std::string &part) { text += (text.empty() ? "" : "; it ") + part; };
    const std::vector<Ask::Holder> holders =
        place.stage == CallPlace::Stage::sent ? ask.holders() : std::vector<Ask::Holder>();
    for (const Ask::Holder &holder : holders) {
        if (!holder.place.empty()) {
            add("is at " + holder.place);
        } else if (&holder == &holders.back()) {
            add("was sent to " + holder.node->name() +
                (depth == 0 ? ", which has not reported where it is; it may not have left this node" : ""));
        }
    }
    return text;
}

// REQUIRES: receiver_at(place).
std::string WaitGraph::describe(const CallPlace::Seen &place, int depth) const {
    MOTET_ASSERT(receiver_at(place));
    const Cell &actor = *receiver_at(place);
    std::string work = stage_text(actor, place.stage);
    if (const std::string load = system_.monitor().describe(actor); !load.empty()) {
        work += (work.empty() ? "" : ", and ") + printable(load);
    }
    if (const std::string wait = actor.input_gate() ? actor.input_gate()->describe_wait(true) : ""; !wait.empty()) {
        work += (work.empty() ? "" : ", and ") + printable(wait);
    } else if (actor.is_proxy() && place.stage == CallPlace::Stage::stashed) {
        const std::string cause = system_.extensions().explain_wait(actor.tree().local_path());
        work += cause.empty() ? "" : ": " + printable(cause);
    }
    const std::string text = name_with_node(actor) + (work.empty() ? "" : ", which " + work);
    const Ptr<Ask> awaited = blocker_at(place) ? awaited_by(actor) : Ptr<Ask>();
    if (const std::string cycle = blocker_at(place) ? cycle_of(actor) : ""; !cycle.empty()) {
        return text + "; that actor is in " + cycle;
    }
    const std::string next = awaited && depth < kDeepestWait ? locate(*awaited, depth + 1) : "";
    return next.empty() ? text : text + "; that actor awaits an ask whose message " + next;
}

Ptr<Ask> WaitGraph::awaited_by(const Cell &actor) const {
    std::unique_lock lock(mutex_);
    const auto wait = waits_.find(actor.incarnation());
    if (wait == waits_.end()) {
        return {};
    }
    const uint64_t ask = wait->second;
    lock.unlock();
    return Ptr<Ask>(Ask::from(system_.asks().find(ask).get()));
}

std::string WaitGraph::cycle_of(const Cell &actor) const {
    const Nanos now = system_.clock().mono();
    const std::lock_guard lock(mutex_);
    const auto cycle = cycles_.find(actor.incarnation());
    return cycle != cycles_.end() && now - cycle->second.confirmed < kCycleIsFresh ? cycle->second.text : "";
}

void WaitGraph::tick(std::vector<Problem> &problems) {
    const std::vector<ActorMonitor::Awaiting> handlers = system_.monitor().awaiting();
    std::unordered_map<uint64_t, uint64_t> waits;
    for (const ActorMonitor::Awaiting &handler : handlers) {
        if (!handler.dispatcher) {
            waits[handler.actor->incarnation()] = handler.ask;
        } else if (const Ptr<Ask> ask = handler.dispatcher->replies().find(handler.ask)) {
            waits[handler.actor->incarnation()] = ask->incarnation();
        }
    }
    {
        const std::lock_guard lock(mutex_);
        waits_.swap(waits);
    }
    for (const ActorMonitor::Awaiting &handler : handlers) {
        if (const Ptr<Ask> ask = awaited_by(*handler.actor)) {
            withdraw_if_receiver_waits(*ask, *handler.actor);
        }
        walk(handler.actor, handler.actor->incarnation(), {});
    }
    const Nanos now = system_.clock().mono();
    const std::lock_guard lock(mutex_);
    std::erase_if(cycles_, [now](const auto &each) { return now - each.second.confirmed > kCycleIsShown; });
    size_t shown = 0;
    for (const auto &[actor, cycle] : cycles_) {
        if (cycle.is_first && shown++ < kMaxCycleProblems) {
            problems.push_back({ProblemKind::cycle, cycle.text, cycle.actor, now - cycle.found});
        }
    }
}

void WaitGraph::follow(const CallPlace::Seen &place, uint64_t origin, std::vector<std::string> names) {
    walk(blocker_at(place), origin, std::move(names));
}

// Most walks end after a step, so names are made only when they are needed.
void WaitGraph::walk(Ptr<Cell> actor, uint64_t origin, std::vector<std::string> names) {
    std::vector<Ptr<Cell>> steps;
    while (const Ptr<Ask> ask = actor ? awaited_by(*actor) : Ptr<Ask>()) {
        const size_t length = names.size() + steps.size();
        if (actor->incarnation() == origin && length > 0) {
            if (extend_trail(names, steps)) {
                note_cycle(*actor, std::move(names));
            }
            return;
        }
        if (length == wire::Trail::kMaxNames) {
            return;
        }
        steps.push_back(actor);
        const CallPlace::Seen place = ask->place().seen();
        if (place.stage == CallPlace::Stage::sent && extend_trail(names, steps)) {
            const wire::Trail trail{ask->incarnation(), origin, std::move(names)};
            for (const Ask::Holder &holder : ask->holders()) {
                holder.node->send_trail(trail);
            }
            return;
        }
        actor = blocker_at(place);
    }
}

void WaitGraph::note_cycle(const Cell &actor, std::vector<std::string> names) {
    const auto first = std::ranges::min_element(names);
    const Nanos now = system_.clock().mono();
    Cycle cycle{ActorMonitor::id_of(actor), "a cycle of asks: " + *first + " waits for ", first == names.begin(), now,
                now};
    std::rotate(names.begin(), first, names.end());
    for (size_t i = 1; i < names.size(); ++i) {
        cycle.text += names[i] + ", which waits for ";
    }
    cycle.text += names.size() == 1 ? "itself" : names.front();
    {
        const std::lock_guard lock(mutex_);
        const auto known = cycles_.find(actor.incarnation());
        if (known != cycles_.end() && known->second.text == cycle.text) {
            known->second.confirmed = now;
            return;
        }
        if (known == cycles_.end() && cycles_.size() == kMaxInCycles) {
            return;
        }
        cycles_[actor.incarnation()] = cycle;
    }
    if (const auto more = cycle.is_first ? system_.log().admit("cycles of asks", now, 5) : std::nullopt) {
        system_.log().warning(cycle.text + *more);
    }
}

}  // namespace motet
