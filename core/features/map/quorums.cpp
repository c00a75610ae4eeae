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
        const auto [found, is_new] = running.by_peer.try_emplace(peer, Progress{running.request.prefix});
        Progress &progress = found->second;
        if (is_new || (progress.question != 0 && ++progress.waits >= kMaxWaits)) {
            ask(number, running.request, peer, progress);
        }
    }
    advanced_.insert(number);
}

// A repeated question has a new number, because its page can end elsewhere.
void Quorums::ask(uint64_t number, const Request &request, uint64_t peer, Progress &progress) {
    questions_.erase(progress.question);
    progress.question = ++last_number_;
    progress.waits = 0;
    questions_.emplace(progress.question, number);
    ByteVector data;
    if (request.writes) {
        Page next =
            page({.removals = Version{replica_.confirmed_by(peer), replica_.node()}}, request.prefix, progress.from);
        data = std::move(next.entries);
        progress.next = std::move(next.next);
    } else {
        data = encode_sums(replica_.entries().sums(),
                           Part::with_number(std::string(), request.prefix.size()) + progress.from);
    }
    const Exchange::Kind kind = request.writes ? Exchange::Kind::store : Exchange::Kind::fetch;
    sendings_.push_back({peer, std::make_shared<ByteVector>(encode_exchange({kind, progress.question, data}))});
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
    const auto found = running.by_peer.find(from);
    if (found == running.by_peer.end() || found->second.question != answer.number) {
        return {};
    }
    Progress &progress = found->second;
    Result<std::string> last = merge(answer.data);
    if (!last.ok()) {
        return std::move(last.status());
    }
    if (answer.kind == Exchange::Kind::more && !last.value().starts_with(running.request.prefix)) {
        return Status(Code::MALFORMED, "it does not continue the read");
    }
    progress.from = answer.kind == Exchange::Kind::more ? last.value() + '\0' : progress.next;
    if (progress.from.empty()) {
        questions_.erase(std::exchange(progress.question, 0));
        advanced_.insert(number);
    } else {
        ask(number, running.request, from, progress);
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
        const auto others = std::count_if(running.by_peer.begin(), running.by_peer.end(), [&](const auto &progress) {
            return progress.second.question == 0 && replica_.peers().contains(progress.first);
        });
        const Outcome outcome{number, 1 + static_cast<size_t>(others),
                              running.request.needs_all ? copies : copies / 2 + 1};
        if (outcome.answered >= outcome.needed || running.ticks > kMaxTicks) {
            for (const auto &[peer, progress] : running.by_peer) {
                questions_.erase(progress.question);
            }
            running_.erase(number);
            outcomes.push_back(outcome);
        }
    }
    return outcomes;
}

}  // namespace motet
