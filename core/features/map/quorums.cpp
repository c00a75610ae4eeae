#include "core/features/map/quorums.h"

#include <algorithm>

#include "core/features/map/parts.h"

namespace motet {

uint64_t Quorums::begin(Request request) {
    const uint64_t number = ++last_number_;
    ask_peers(number, running_.emplace(number, Running{std::move(request)}).first->second);
    return number;
}

void Quorums::tick() {
    for (auto &[number, running] : running_) {
        ++running.ticks;
        ask_peers(number, running);
    }
}

// Asks new peers, and repeats questions without an answer.
void Quorums::ask_peers(uint64_t number, Running &running) {
    for (const uint64_t peer : replica_.peers()) {
        const auto [found, is_new] = running.steps.try_emplace(peer, Step{running.request.prefix});
        Step &step = found->second;
        if (is_new || (step.question != 0 && ++step.waits >= kMaxWaits)) {
            ask(number, running.request, peer, step);
        }
    }
    advanced_.insert(number);
}

// A repeated question has a new number, because its page can end elsewhere.
void Quorums::ask(uint64_t number, const Request &request, uint64_t peer, Step &step) {
    questions_.erase(step.question);
    step.question = ++last_number_;
    step.waits = 0;
    questions_.emplace(step.question, number);
    ByteVector data;
    if (request.writes) {
        Page next =
            page({.removals = Version{replica_.confirmed_by(peer), replica_.node()}}, request.prefix, step.from);
        data = std::move(next.entries);
        step.next = std::move(next.next);
    } else {
        data =
            encode_sums(replica_.entries().sums(), Part::with_number(std::string(), request.prefix.size()) + step.from);
    }
    const Exchange::Kind kind = request.writes ? Exchange::Kind::store : Exchange::Kind::fetch;
    sendings_.push_back({peer, std::make_shared<ByteVector>(encode_exchange({kind, step.question, data}))});
}

Quorums::Page Quorums::page(const Entries::Known &known, std::string_view prefix, std::string_view from) const {
    constexpr size_t kMaxPartsInPage = 1024;
    Page found;
    size_t count = 0;
    for (const auto &[name, part] : replica_.entries().parts_for(known, prefix, from, kMaxPartsInPage + 1)) {
        if (++count > kMaxPartsInPage || !replica_.append(found.entries, name, *part)) {
            found.next = name;
            break;
        }
    }
    return found;
}

Status Quorums::receive(uint64_t from, Bytes message, ByteVector &answer) {
    const std::optional<Exchange> exchange = decode_exchange(message);
    if (!exchange || exchange->kind < Exchange::Kind::fetch) {
        return Status(Code::MALFORMED, "it is not well formed");
    }
    if (exchange->kind == Exchange::Kind::fetch) {
        return on_fetch(*exchange, answer);
    }
    if (exchange->kind != Exchange::Kind::store) {
        return on_answer(from, *exchange);
    }
    Result<std::string> merged = merge(exchange->data);
    if (merged.ok()) {
        answer = encode_exchange({Exchange::Kind::done, exchange->number, {}});
    }
    return std::move(merged.status());
}

// An incomplete copy does not answer: it may lack a write that a majority had before this copy began.
Status Quorums::on_fetch(const Exchange &fetch, ByteVector &answer) const {
    const auto sums = decode_sums(fetch.data);
    const std::string_view data = sums ? sums->second : std::string_view();
    if (data.size() < Part::kNumberSize || Part::number_at(data, 0) > data.size() - Part::kNumberSize) {
        return Status(Code::MALFORMED, "it has no sums or no prefix for the read");
    }
    if (replica_.complete()) {
        const std::string_view from = data.substr(Part::kNumberSize);
        const Page found = page({.sums = &sums->first}, from.substr(0, Part::number_at(data, 0)), from);
        answer = encode_exchange(
            {found.next.empty() ? Exchange::Kind::done : Exchange::Kind::more, fetch.number, found.entries});
    }
    return {};
}

// A late answer is ignored. So is one from a node that counts as unreachable here, or has restarted since the question.
Status Quorums::on_answer(uint64_t from, const Exchange &answer) {
    const auto question = questions_.find(answer.number);
    if (question == questions_.end()) {
        return {};
    }
    const uint64_t number = question->second;
    Running &running = running_.at(number);
    const auto found = running.steps.find(from);
    if (found == running.steps.end() || found->second.question != answer.number) {
        return {};
    }
    Step &step = found->second;
    Result<std::string> last = merge(answer.data);
    if (!last.ok()) {
        return std::move(last.status());
    }
    if (answer.kind == Exchange::Kind::more && !last.value().starts_with(running.request.prefix)) {
        return Status(Code::MALFORMED, "it does not continue the read");
    }
    step.from = answer.kind == Exchange::Kind::more ? last.value() + '\0' : step.next;
    if (step.from.empty()) {
        questions_.erase(std::exchange(step.question, 0));
        advanced_.insert(number);
    } else {
        ask(number, running.request, from, step);
    }
    return {};
}

// Returns the name of the last part. If the clock of a peer is ahead, the Replica notifies it by itself.
Result<std::string> Quorums::merge(Bytes entries) {
    ByteVector notice;
    return replica_.take_all(entries, notice);
}

// A copy that has answered counts only while it is a peer. Otherwise it could stand in for one that has not.
std::vector<Quorums::Outcome> Quorums::take_outcomes(size_t copies) {
    std::vector<Outcome> outcomes;
    for (const uint64_t number : std::exchange(advanced_, {})) {
        const Running &running = running_.at(number);
        const auto others = std::count_if(running.steps.begin(), running.steps.end(), [&](const auto &step) {
            return step.second.question == 0 && replica_.peers().contains(step.first);
        });
        const Outcome outcome{number, 1 + static_cast<size_t>(others),
                              running.request.needs_all ? copies : copies / 2 + 1};
        if (outcome.answered >= outcome.needed || running.ticks > kMaxTicks) {
            for (const auto &[peer, step] : running.steps) {
                questions_.erase(step.question);
            }
            running_.erase(number);
            outcomes.push_back(outcome);
        }
    }
    return outcomes;
}

}  // namespace motet
