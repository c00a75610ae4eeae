#include "core/features/contract/exchange.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/text.h"
#include "core/local/message/message.h"

namespace motet::contract {

// Returns INCOMPATIBLE with the first such difference between two programs. first, second: where they are.
static Status check_compatible(const Catalog &a, const Catalog &b, std::string_view first, std::string_view second) {
    const std::vector<Mismatch> mismatches = compare_catalogs(a, b);
    if (mismatches.empty() || mismatches[0].verdict != Verdict::incompatible) {
        return {};
    }
    constexpr size_t kLongestRefusal = 500;  // bytes
    std::string text = "a message type is incompatible: " + mismatches[0].describe(first, second);
    for (text.resize(std::min(text.size(), kLongestRefusal)); !is_utf8(text);) {
        text.pop_back();
    }
    return Status(Code::INCOMPATIBLE, std::move(text));
}

Result<bool> Exchange::declare(Schema schema) {
    std::set<Key> checked;
    for (const auto &[node, peer] : peers_) {
        const Catalog *theirs =
            peer.member && (mode_ == Mode::refuse || peer.summary.refuses) ? catalog_of(peer) : nullptr;
        if (!theirs || own_.find(schema.name) || !checked.insert(key_of(peer)).second) {
            continue;
        }
        Catalog extended = own_;
        (void)extended.add(schema);
        for (const Mismatch &mismatch : compare_catalogs(extended, *theirs)) {
            if (mismatch.verdict == Verdict::incompatible && mismatch.type == schema.name) {
                return Status(Code::INCOMPATIBLE, "messages.contracts = refuse, and a message type is incompatible: " +
                                                      mismatch.describe("this node", node.address.text()));
            }
        }
    }
    Result<bool> added = own_.add(std::move(schema));
    if (added.ok() && added.value()) {
        digest_.add(own_.schemas().back()->json);
    }
    return added;
}

std::optional<Summary> Exchange::summary() {
    if (mode_ == Mode::off || own_.schemas().empty()) {
        return {};
    }
    if (summary_.count != own_.schemas().size()) {
        summary_ = {own_.schemas().size(), digest_.bytes(), mode_ == Mode::refuse};
    }
    return summary_;
}

// REQUIRES: summary() has been called since the last declaration.
Summary Exchange::summary_for(Rights reader) {
    if (reader == Rights::client && summary_for_clients_.count != summary_.count) {
        for (size_t next = summary_for_clients_.count; next < summary_.count; ++next) {
            digest_for_clients_.add(json_for(*own_.schemas()[next], reader));
        }
        summary_for_clients_ = {summary_.count, digest_for_clients_.bytes(), summary_.refuses};
    }
    return reader == Rights::client ? summary_for_clients_ : summary_;
}

// The member data and the messages of a node can overtake each other.
Exchange::Peer &Exchange::update(const UniqueAddress &node, const Summary &summary) {
    Peer &peer = peers_[node];
    if (summary.count > peer.summary.count) {
        peer.summary = summary;
        peer.compared_with = 0;
    }
    return peer;
}

void Exchange::set_members(const std::vector<MemberTypes> &members) {
    for (auto &[node, peer] : peers_) {
        peer.member = false;
    }
    for (const MemberTypes &member : members) {
        if (const std::optional<Summary> summary = Summary::parse(member.summary); summary && mode_ != Mode::off) {
            Peer &peer = update(member.node, *summary);
            peer.compared_with = std::exchange(peer.was_member, true) ? peer.compared_with : 0;
            peer.member = true;
            peer.reachable = member.reachable;
        }
    }
}

void Exchange::on_associated(const Address &node, std::optional<Rights> rights) { associated_[node] = {rights}; }

void Exchange::on_disassociated(const Address &node) {
    associated_.erase(node);
    for (auto &[known, peer] : peers_) {
        peer.announced = peer.announced && !(known.address == node);
    }
}

Code Exchange::on_message(const Address &from, TypeId type, Bytes payload, Rights rights) {
    if (mode_ == Mode::off) {
        return Code::OK;
    }
    if (const auto sender = associated_.find(from); sender != associated_.end()) {
        sender->second.rights = rights;
    }
    if (const auto page = type == types::contract_page ? decode_page(payload) : std::nullopt) {
        on_page({from, page->uid}, *page);
    } else if (const auto asked = type == types::contract_request ? decode_request(payload) : std::nullopt) {
        if (const std::string lines = lines_for(own_, *asked, page_size_, rights); !lines.empty()) {
            effects_.sends.push_back({from, types::contract_page, encode(Page{uid_, asked->first, lines})});
        }
    } else if (const auto told = type == types::contract_summary ? decode_announcement(payload) : std::nullopt) {
        for (auto &[known, peer] : peers_) {  // an address has one instance at a time
            peer.announced = peer.announced && !(known.address == from);
        }
        update({from, told->uid}, told->summary).announced = associated_.contains(from);
    } else {
        return Code::MALFORMED;
    }
    return Code::OK;
}

void Exchange::on_page(const UniqueAddress &from, const Page &page) {
    const auto peer = peers_.find(from);
    const auto found = peer == peers_.end() ? releases_.end() : releases_.find(key_of(peer->second));
    if (found == releases_.end()) {
        return;
    }
    Release &release = found->second;
    if (release.source != from || release.download.complete() || page.first != release.download.request().first) {
        return;  // it is late, or the answer to a repeated request
    }
    Status added = release.download.add(page.lines);
    size_t guest_memory = 0;
    for (const auto &[key, other] : releases_) {
        guest_memory += other.of_guests ? other.download.memory() : 0;
    }
    if (!added.ok()) {
        peer->second.failure = added.message();
    } else if (release.of_guests && guest_memory > kMaxGuestMemory) {
        peer->second.crowded_out = true;
        added = Status(Code::TOO_LARGE, "the schemas of nodes that are not members take more than " +
                                            std::to_string(kMaxGuestMemory) + " bytes");
    }
    release.retry_at.reset();
    release.timeouts = 0;
    if (!added.ok()) {
        effects_.warnings.push_back("the message types of " + from.address.text() +
                                    " are not compared: " + added.message());
        releases_.erase(found);
    } else if (release.download.complete() && !release.download.left_out().empty()) {
        effects_.warnings.push_back("some message types of " + from.address.text() +
                                    " are not compared: " + printable(release.download.left_out()));
    }
}

void Exchange::vet(Nanos now, const UniqueAddress &joiner, std::string_view summary) {
    constexpr Nanos kPatience = 5 * kSecond;
    const std::optional<Summary> parsed = Summary::parse(summary);
    if (parsed && mode_ != Mode::off) {
        update(joiner, *parsed).joins_until = now + kPatience;
    } else {
        effects_.decisions.emplace_back(joiner, Status());
    }
}

Exchange::Effects Exchange::advance(Nanos now) {
    const bool has_summary = summary().has_value();
    for (auto &[node, peer] : peers_) {
        std::optional<Status> decision = peer.joins_until ? decide(node, peer) : std::nullopt;
        if (decision || (peer.joins_until && now >= *peer.joins_until)) {
            peer.joins_until.reset();
            effects_.decisions.emplace_back(node, std::move(decision));
        }
        compare(node, peer);
    }
    std::erase_if(peers_, [](const auto &entry) { return entry.second.is_guest() && !entry.second.announced; });
    if (has_summary) {
        std::set<Address> members;  // they get later summaries with the member data
        for (const auto &[node, peer] : peers_) {
            if (peer.member) {
                members.insert(node.address);
            }
        }
        for (auto &[node, associate] : associated_) {
            auto &[rights, count] = associate;
            if (rights && count < summary_.count && (count == 0 || !members.contains(node))) {
                const Announcement announcement{uid_, summary_for(*rights)};
                effects_.sends.push_back({node, types::contract_summary, encode(announcement)});
                count = summary_.count;
            }
        }
    }
    fetch(now);
    return std::exchange(effects_, {});
}

const Catalog *Exchange::catalog_of(const Peer &peer) const {
    if (peer.summary.count == summary_.count && peer.summary.digest == summary_.digest &&
        summary_.count == own_.schemas().size()) {
        return &own_;
    }
    const auto found = releases_.find(key_of(peer));
    return found != releases_.end() && found->second.download.complete() ? &found->second.download.catalog() : nullptr;
}

std::set<const Catalog *> Exchange::catalogs_of_members() const {
    std::set<const Catalog *> found;
    for (const auto &[node, peer] : peers_) {
        found.insert(peer.member ? catalog_of(peer) : nullptr);
    }
    found.erase(nullptr);
    return found;
}

// A node without types needs those of others only to refuse: a node that joins, or a later type of its own.
void Exchange::fetch(Nanos now) {
    const bool is_needed = !own_.schemas().empty() || std::any_of(peers_.begin(), peers_.end(), [&](const auto &entry) {
        return mode_ == Mode::refuse || entry.second.summary.refuses;
    });
    struct Holders {
        std::vector<UniqueAddress> members;  // or nodes that join. Only they are asked, if there are any
        std::vector<UniqueAddress> guests;
        bool only_guests = true;
    };
    std::map<Key, Holders> all;
    for (const auto &[node, peer] : peers_) {
        Holders &holders = all[key_of(peer)];
        holders.only_guests = holders.only_guests && peer.is_guest();
        if (is_needed && peer.can_serve() && !catalog_of(peer)) {
            (peer.is_guest() ? holders.guests : holders.members).push_back(node);
        }
    }
    std::erase_if(releases_, [&](const auto &entry) { return !all.contains(entry.first); });
    for (const auto &[key, holders] : all) {
        if (const auto &sources = holders.members.empty() ? holders.guests : holders.members; !sources.empty()) {
            request(now, key, sources);
            effects_.waits = true;
            effects_.waits_for_member = effects_.waits_for_member || !holders.members.empty();
        }
        if (const auto release = releases_.find(key); release != releases_.end()) {
            release->second.of_guests = holders.only_guests;
        }
    }
}

// Nodes with one digest can have declared their types in different orders. So a download starts again with each source.
void Exchange::request(Nanos now, const Key &key, const std::vector<UniqueAddress> &sources) {
    constexpr int kMaxDoublings = 6;
    constexpr int kQuietTimeouts = 3;
    const Summary summary{key.first, key.second};
    Release &release = releases_.try_emplace(key, summary).first->second;
    const bool timed_out = release.retry_at && now >= *release.retry_at;
    release.timeouts += timed_out ? 1 : 0;
    if (release.timeouts > kQuietTimeouts && !release.of_guests && !std::exchange(release.warned, true)) {
        effects_.warnings.push_back("the message types of " + release.source->address.text() +
                                    " do not arrive, which can delay a join; each schema must fit "
                                    "remote.max-message-size");
    }
    const auto place = static_cast<size_t>(std::find(sources.begin(), sources.end(), release.source) - sources.begin());
    const bool is_gone = place == sources.size();
    const UniqueAddress &source = sources[(is_gone ? uid_ : place + (timed_out ? 1 : 0)) % sources.size()];
    if (release.source != source) {
        release.source = source;
        release.download = Download(summary);
    } else if (release.retry_at && !timed_out) {
        return;
    }
    release.retry_at = now + (kSecond << std::min(release.timeouts, kMaxDoublings));
    effects_.sends.push_back({source.address, types::contract_request, encode(release.download.request())});
}

void Exchange::compare(const UniqueAddress &node, Peer &peer) {
    const size_t count = own_.schemas().size();
    const auto found = peer.compared_with == count ? releases_.end() : releases_.find(key_of(peer));
    if (found == releases_.end() || !found->second.download.complete()) {
        return;
    }
    Release &release = found->second;
    if (release.compared_with != count) {
        std::set<std::string> seen;
        release.mismatches.clear();
        for (Mismatch &mismatch : compare_catalogs(own_, release.download.catalog())) {
            if (mismatch.verdict >= Verdict::suspect && seen.insert(mismatch.type).second) {
                release.mismatches.push_back(std::move(mismatch));
            }
        }
        release.compared_with = count;
    }
    if (size_t &given = release.given_with[peer.member]; std::exchange(given, count) != count) {
        effects_.catalogs.emplace_back(release.download.catalog(), peer.member);
    }
    for (const Mismatch &mismatch : release.mismatches) {
        const auto before = peer.reported.find(mismatch.type);
        if (before == peer.reported.end() || before->second.verdict < mismatch.verdict) {
            const Report report{mismatch.type, node.address, mismatch.verdict,
                                mismatch.describe("this node", node.address.text())};
            peer.reported.insert_or_assign(mismatch.type, report);
            effects_.reports.push_back(report);
        }
    }
    peer.compared_with = count;
}

// A pair is checked if one of the two refuses, or this node does. Returns nothing while schemas are missing.
std::optional<Status> Exchange::decide(const UniqueAddress &node, const Peer &joiner) const {
    const bool refuses = mode_ == Mode::refuse || joiner.summary.refuses;
    std::map<const Catalog *, std::string> others;  // with the place of one member
    if (refuses && !own_.schemas().empty()) {
        others.emplace(&own_, "the member that was asked");
    }
    for (const auto &[member, peer] : peers_) {
        if (!peer.member || member.address == node.address || !(refuses || peer.summary.refuses)) {
            continue;  // an earlier instance of the new node has ended
        }
        if (const Catalog *catalog = catalog_of(peer)) {
            others.insert_or_assign(catalog, member.address.text());
        } else if (peer.can_serve()) {
            return std::nullopt;
        }
    }
    if (others.empty()) {
        return Status();
    }
    if (!joiner.failure.empty()) {
        return Status(Code::INCOMPATIBLE, "its message types cannot be compared: " + joiner.failure);
    }
    const Catalog *theirs = catalog_of(joiner);
    if (!theirs) {
        return std::nullopt;
    }
    for (const auto &[catalog, place] : others) {
        if (Status checked = check_compatible(*theirs, *catalog, "the new node", place); !checked.ok()) {
            return checked;
        }
    }
    return Status();
}

std::vector<Report> Exchange::reports() const {
    std::vector<Report> all;
    for (const auto &[node, peer] : peers_) {
        for (const auto &[type, report] : peer.reported) {
            all.push_back(report);
        }
    }
    return all;
}

}  // namespace motet::contract
