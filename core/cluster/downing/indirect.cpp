#include "core/cluster/downing/indirect.h"

#include <algorithm>
#include <bit>
#include <map>

#include "core/cluster/state/reachability.h"

namespace motet {

namespace {

constexpr size_t kMaxExact = 20;

std::vector<uint64_t> youngest_first(const std::vector<BadLink> &links, const Members &members) {
    std::set<uint64_t> touched;
    for (const BadLink &link : links) {
        touched.insert({link.one, link.other});
    }
    std::vector<uint64_t> order(touched.begin(), touched.end());
    std::sort(order.begin(), order.end(),
              [&](uint64_t a, uint64_t b) { return older(*members.find(b), *members.find(a)); });
    return order;
}

// Tries all sets. Bit 0 is the youngest member, so among sets of one size the smallest number spares the oldest.
std::set<uint64_t> exact_cover(const std::vector<BadLink> &links, const std::vector<uint64_t> &order) {
    std::map<uint64_t, uint32_t> bit;
    for (const uint64_t uid : order) {
        bit[uid] = 1u << bit.size();
    }
    std::vector<uint32_t> ends;
    for (const BadLink &link : links) {
        ends.push_back(bit[link.one] | bit[link.other]);
    }
    uint32_t best = (1u << order.size()) - 1;
    for (uint32_t set = 0; set < 1u << order.size(); ++set) {
        if (std::popcount(set) < std::popcount(best) &&
            std::all_of(ends.begin(), ends.end(), [set](uint32_t link) { return (link & set) != 0; })) {
            best = set;
        }
    }
    std::set<uint64_t> cover;
    for (const uint64_t uid : order) {
        if ((best & bit[uid]) != 0) {
            cover.insert(uid);
        }
    }
    return cover;
}

std::set<uint64_t> greedy_cover(std::vector<BadLink> links, const std::vector<uint64_t> &order) {
    std::set<uint64_t> cover;
    while (!links.empty()) {
        std::map<uint64_t, size_t> degree;
        for (const BadLink &link : links) {
            ++degree[link.one];
            ++degree[link.other];
        }
        const uint64_t most = *std::max_element(order.begin(), order.end(),
                                                [&](uint64_t a, uint64_t b) { return degree[a] < degree[b]; });
        cover.insert(most);
        std::erase_if(links, [most](const BadLink &link) { return link.one == most || link.other == most; });
    }
    return cover;
}

}  // namespace

std::set<uint64_t> indirectly_connected(const Members &members, const std::set<uint64_t> &unreachable,
                                        const std::set<uint64_t> &seen) {
    std::set<uint64_t> connected;
    for (const uint64_t uid : unreachable) {
        const Member *member = members.find(uid);
        if (!member || member->gone()) {
            continue;
        }
        const std::vector<SuspicionRecord> &records = member->suspicions;
        const bool suspects_reachable =
            std::any_of(records.begin(), records.end(), [&](const SuspicionRecord &suspicion) {
                return stands(suspicion, members) && unreachable.count(suspicion.subject) == 0 &&
                       !members.find(suspicion.subject)->gone();
            });
        if (suspects_reachable || seen.count(uid) != 0) {
            connected.insert(uid);
        }
    }
    return connected;
}

std::vector<BadLink> bad_links(const Members &members, const std::set<uint64_t> &apart) {
    const auto counts = [&](uint64_t uid) {
        return apart.count(uid) == 0 && members.contains(uid) && !members.find(uid)->gone();
    };
    std::set<std::pair<uint64_t, uint64_t>> pairs;
    for (const MemberRef &observer : members) {
        for (const SuspicionRecord &suspicion : observer->suspicions) {
            if (counts(observer->uid()) && counts(suspicion.subject)) {
                pairs.insert(std::minmax(observer->uid(), suspicion.subject));
            }
        }
    }
    std::vector<BadLink> links;
    for (const auto &[one, other] : pairs) {
        links.push_back({one, other});
    }
    return links;
}

std::set<uint64_t> minimum_cover(const std::vector<BadLink> &links, const Members &members) {
    const std::vector<uint64_t> order = youngest_first(links, members);
    return order.size() <= kMaxExact ? exact_cover(links, order) : greedy_cover(links, order);
}

}  // namespace motet
