#include "core/node/manage/health.h"
#include "core/cluster/state/available_nodes.h"
#include "core/durable/durables.h"
#include "core/features/client/client_contact.h"

#include <algorithm>

#include "core/local/actor/cell.h"

namespace motet {

namespace {

constexpr size_t kMaxProblems = 100;
constexpr size_t kMaxNamed = 3;
constexpr size_t kMaxPart = 64;
constexpr size_t kMaxProblem = 1024;

// Returns whether a text is one line.
bool is_text(const std::string &text, size_t max) {
    return text.size() <= max && std::none_of(text.begin(), text.end(), [](char c) { return c >= 0 && c < ' '; });
}

// Lists the handlers that block a dispatcher; any dispatcher if its name is empty. The report has a handler only after
// two ticks of the monitor, so this adds the actors that are busy now. A long report leaves out some that only await.
std::string name_blocking(System &system, const std::string &dispatcher) {
    constexpr size_t kLongReport = 50;
    const std::vector<HandlerReport> handlers = system.monitor().report().handlers;
    std::vector<std::string> actors;
    for (const HandlerReport &handler : handlers) {
        if (!handler.waits && (dispatcher.empty() || handler.dispatcher == dispatcher)) {
            actors.push_back(handler.id.text() + " with " + handler.type);
        }
    }
    for (const Ptr<Cell> &actor : system.monitor().meters().busy_actors()) {
        const ActorId id = ActorMonitor::id_of(*actor);
        const auto is_reported = [&id](const HandlerReport &handler) { return handler.id.path == id.path; };
        if (dispatcher == (actor->polled() ? "polled" : system.dispatchers().name_of(actor->dispatcher())) &&
            handlers.size() < kLongReport && std::ranges::none_of(handlers, is_reported)) {
            actors.push_back(id.text());
        }
    }
    std::string text;
    for (size_t i = 0; i < std::min(actors.size(), kMaxNamed); ++i) {
        text += (i == 0 ? ": " : ", ") + actors[i];
    }
    return actors.size() <= kMaxNamed ? text : text + " and " + std::to_string(actors.size() - kMaxNamed) + " more";
}

}  // namespace

Status Health::alive(bool with_names) const {
    if (AvailableNodes::of(system_).peers().standing == Standing::downed) {
        return {Code::INVALID_STATE, "the cluster has declared this node down, and admits it only after a restart"};
    }
    const Nanos longest = system_.config().duration("health.stalled-after");
    for (const auto &[name, age] : system_.dispatchers().stall_times(system_.clock().now().mono)) {
        if (longest > 0 && age >= longest && name != "blocking" && name != "pinned") {
            return {Code::INVALID_STATE, "dispatcher \"" + name + "\" has work and has finished none for " +
                                             std::to_string(age / kSecond) + " s, because its handlers block" +
                                             (with_names ? name_blocking(system_, name) : "")};
        }
    }
    if (std::string blockage = system_.monitor().overruns().blockage(); !blockage.empty()) {
        return {Code::INVALID_STATE, with_names ? std::move(blockage) : "canceled work has not stopped"};
    }
    if (const Nanos age = system_.monitor().hang_time(); longest > 0 && age >= longest) {
        return {Code::INVALID_STATE, "no handler has ended for " + std::to_string(age / kSecond) +
                                         " s, and some block" + (with_names ? name_blocking(system_, {}) : "")};
    }
    return {};
}

Status Health::ready() const {
    if (shutdown_.reason()) {
        return {Code::INVALID_STATE, "the node shuts down"};
    }
    const AvailableNodes::Nodes nodes = AvailableNodes::of(system_).all();
    if (part_ == Part::member && !nodes.contains({system_.address(), system_.uid()})) {
        const std::string hindrance = hindrance_();
        return {Code::INVALID_STATE,
                "the node is not up in a cluster; " +
                    (hindrance.empty() ? "set cluster.enabled = off if it needs none" : hindrance)};
    }
    if (std::string why = part_ == Part::client ? ClientContact::of(system_)->why_not_up() : ""; !why.empty()) {
        return {Code::INVALID_STATE, std::move(why)};
    }
    if (std::string hindrance = hindrance_(); !hindrance.empty()) {
        return {Code::INVALID_STATE, std::move(hindrance)};
    }
    if (std::string hindrance = system_.extensions().hindrance(); !hindrance.empty()) {
        return {Code::INVALID_STATE, std::move(hindrance)};
    }
    // It is not a hindrance of the extension, because the tasks and the other classes of this node need not wait.
    const auto *durables = system_.extensions().find<durable::Durables>();
    if (std::string tables = durables ? durables->awaited_tables() : ""; !tables.empty()) {
        return {Code::INVALID_STATE, std::move(tables)};
    }
    const std::lock_guard lock(mutex_);
    return problems_.empty() ? Status()
                             : Status(Code::INVALID_STATE, problems_.begin()->first + ": " + problems_.begin()->second);
}

Status Health::report(const std::string &part, const std::string &problem) {
    if (part.empty() || !is_text(part, kMaxPart) || !is_text(problem, kMaxProblem)) {
        return {Code::INVALID, "health: a part is named in one line of 1 to " + std::to_string(kMaxPart) +
                                   " bytes, and its problem is one of up to " + std::to_string(kMaxProblem)};
    }
    const std::lock_guard lock(mutex_);
    if (problem.empty()) {
        problems_.erase(part);
    } else if (problems_.size() < kMaxProblems || problems_.contains(part)) {
        problems_[part] = problem;
    } else {
        return {Code::QUEUE_FULL,
                "health: " + std::to_string(kMaxProblems) + " parts have a problem already; no more are kept"};
    }
    return {};
}

}  // namespace motet
