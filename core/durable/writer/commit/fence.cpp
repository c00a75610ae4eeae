#include "core/durable/writer/commit/fence.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/step/stored_message.h"
#include "core/local/message/timestamp.h"
#include "core/store/keys.h"

namespace motet::durable {

Fence::Fence(System &system, store::StoreCommits &store, StoreReport &report, Partitions &partitions,
             TableUpkeep &upkeep)
    : system_(system), store_(store), report_(report), partitions_(partitions), upkeep_(upkeep),
      node_(name_in_store({system.address(), system.uid()})) {}

void Fence::advance(Nanos now) {
    ++last_.number;
    last_at_ = now;
}

void Fence::rename(int64_t writer) {
    last_.writer = writer;
    ++repairs_;
}

// The store forgets a writer that has had no claim and no commit for a day. A request that brings a new writer can
// still arrive after its failure, so the next one brings another.
Status Fence::claim(std::span<const store::Claim> claims, Nanos now) {
    constexpr Nanos kForgotten = 3600 * kSecond;
    if (now - last_at_ > kForgotten &&
        std::ranges::none_of(partitions_.all(), [](auto &each) { return each.second.claim.has_value(); })) {
        last_ = {};
    }
    const int64_t new_writer = last_.writer == 0 ? static_cast<int64_t>(system_.secret_number() | 1) : 0;
    Status status = store_.claim(claims, new_writer);
    if (status.ok() && new_writer != 0) {
        last_ = {new_writer, 0};
        last_at_ = now;
    }
    return status;
}

// Either the claim or the commit is lost, or the answer came from an outdated copy of the store. A check can tell,
// because it locks.
Status Fence::recheck(std::span<const store::Claim> claims, Nanos now) {
    Result<store::Checked> found = store_.check(claims, last_.writer);
    if (!found.ok()) {
        return std::move(found.status());
    }
    if (found.value().number != last_.number) {
        lose_all(describe_lost_commits(found.value(), now), Code::NOT_STORED, now);
        return {};
    }
    if (std::ranges::equal(found.value().claims, claims, &store::Claim::admits)) {
        return {Code::IO, "a query was answered from an outdated copy; send all statements of Motet to the primary"};
    }
    return meet_owners(claims, found.value().claims, now);
}

// A claim can be there more than once.
Status Fence::meet_owners(std::span<const store::Claim> own, std::span<const store::Claim> stored, Nanos now) {
    std::set<const PartitionWriter *> met;
    for (size_t i = 0; i < own.size(); ++i) {
        PartitionWriter *hosted = partitions_.find({own[i].path, own[i].partition});
        if (stored[i].admits(own[i]) || !hosted || !met.insert(hosted).second) {
            continue;
        }
        partitions_.change(*hosted);
        const bool is_suspended = stored[i].owner == own[i].owner && hosted->claim && !hosted->is_over();
        Result<bool> resumed = is_suspended ? resume(*hosted, now) : false;
        if (!resumed.ok()) {
            return std::move(resumed.status());
        }
        if (!resumed.value()) {
            lose(*hosted, stored[i], now);
        }
    }
    return {};
}

// An operator has edited some keys of the partition. The steps of the others stay, and form the next batch. The claim
// comes back only after the edited actors have lost their states, so an operator who sees that can rely on it.
Result<bool> Fence::resume(PartitionWriter &hosted, Nanos now) {
    hosted.wake();
    for (store::Resume request{*hosted.claim, 0, last_};;) {
        Result<store::Resumed> answer = store_.resume(request);
        if (!answer.ok() && request.known > 0) {  // it may count as a commit
            begin_anew("the store has not answered after an operator had changed it");
        }
        if (!answer.ok() || answer.value().is_lost) {
            return answer.ok() ? Result<bool>(false) : std::move(answer.status());
        }
        const std::vector<store::EditedKey> &edits = answer.value().edits;
        if (edits.empty()) {
            advance(now);
            ++repairs_;
            return true;
        }
        for (; request.known < std::ssize(edits); ++request.known) {
            const auto &[key, is_erased] = edits[static_cast<size_t>(request.known)];
            const store::ActorId actor{request.claim.path, key};
            hosted.edited(key, is_erased, now);
            upkeep_.edited(actor);
            system_.log().info(std::string("an operator has ") + (is_erased ? "erased " : "replaced the state of ") +
                               name_in_text(actor));
        }
    }
}

// A seal renames the writer. If the store has lost that too, it cannot tell how many commits it still has.
std::string Fence::describe_lost_commits(const store::Checked &found, Nanos now) const {
    const auto text_of = [](store::Millis time) { return timestamp_text({time / 1000, 0}).value_or("?"); };
    const std::string until = text_of(wall_time(system_) - (now - last_at_) / kMillisecond + 999);
    const int64_t count = last_.number - found.number;
    if (found.number < 0 || count <= 0) {
        return "the last commits of this node, up to " + until + ", and perhaps all " + std::to_string(last_.number);
    }
    return "the last " + (count == 1 ? "commit" : std::to_string(count) + " commits") + " of this node, made between " +
           text_of(found.made) + " and " + until;
}

// Nothing tells which partitions the loss concerns.
void Fence::lose_all(const std::string &lost, Code code, Nanos now) {
    report_.lost_claim = "the store has gone back, as after a restore or a failover. It has lost " + lost;
    report_.lost_claim_at = now;
    system_.log().error(report_.lost_claim + ". All entities of this node load their states again");
    for (auto &[id, hosted] : partitions_.all()) {
        if (hosted.claim) {
            ++report_.lost_claims;
            partitions_.change(hosted).lose(
                code, "the store has lost confirmed steps, as after a restore or a failover", false);
        }
    }
    last_ = {};
}

void Fence::begin_anew(const std::string &why) {
    last_ = {};
    for (auto &[id, hosted] : partitions_.all()) {
        partitions_.change(hosted).lose(Code::OUTCOME_UNKNOWN, why, false);
    }
}

// Nothing decides between two nodes that run one plain actor, so the later one keeps it.
void Fence::lose(PartitionWriter &hosted, const store::Claim &found, Nanos now) {
    if (hosted.is_over()) {  // it has moved on, and its last changes came too late
        return hosted.lose(Code::NOT_STORED, {}, false);
    }
    const Layout &layout = *hosted.partition->layout;
    const bool has_rival = found.owner != 0 && found.node != node_;
    const bool ends = has_rival && layout.is_plain();
    const std::string why = ends        ? found.node + " runs it too; in a cluster, make it a singleton"
                            : has_rival ? found.node + " has claimed it in the store"
                                        : "its claim in the store was revoked";
    ++report_.lost_claims;
    report_.lost_claim = "the node has lost a claim of " + layout.path + ": " + why;
    report_.lost_claim_at = now;
    if (const std::optional<std::string> more = system_.log().admit("lost claims", now)) {
        system_.log().write(ends ? LogLevel::error : LogLevel::warning, [&] {
            return layout.path + (layout.count > 1 ? "/" + std::to_string(hosted.partition->id.second) : "") +
                   (ends ? " is stopped: " : " must load its states again: ") + why + *more;
        });
    }
    hosted.lose(Code::NOT_STORED, why, ends);
    if (ends) {
        hosted.claim_at = INT64_MAX;
    }
}

}  // namespace motet::durable
