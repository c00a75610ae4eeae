#include "core/remote/keys/peer_keys.h"

#include <algorithm>

#include "core/base/host.h"
#include "core/base/text.h"

namespace motet {

namespace {

std::string place_of(const std::string &host, uint16_t port) {
    return "[" + plain_host(host) + "]" + (port != 0 ? ":" + std::to_string(port) : "");
}

// Returns the canonical spelling of a place; nothing if it is not a place.
std::optional<std::string> parse_place(std::string_view text) {
    if (text == "*") {
        return "*";
    }
    std::string_view host = text;
    uint16_t port = 0;
    const size_t colon = text.rfind(':');
    const bool bracketed = text.front() == '[';
    const bool bare_v6 = !bracketed && text.find(':') != colon;
    if (colon != std::string_view::npos && !bare_v6 && !(bracketed && text.back() == ']')) {
        host = text.substr(0, colon);
        port = whole_number<uint16_t>(text.substr(colon + 1)).value_or(0);
        if (port == 0) {
            return std::nullopt;
        }
    }
    if (bracketed) {
        host = host.size() > 2 && host.back() == ']' ? host.substr(1, host.size() - 2) : std::string_view();
    }
    const bool name = !host.empty() && host.find_first_of("[]:*/@") == std::string_view::npos;
    if (!is_ipv6(std::string(host)) && (bracketed || !name)) {
        return std::nullopt;
    }
    return place_of(std::string(host), port);
}

std::vector<std::string_view> words_of(std::string_view line) {
    constexpr std::string_view kSpace = " \t\r";
    std::vector<std::string_view> words;
    size_t begin = 0;
    while ((begin = line.find_first_not_of(kSpace, begin)) != std::string_view::npos) {
        const size_t end = std::min(line.find_first_of(kSpace, begin), line.size());
        words.push_back(line.substr(begin, end - begin));
        begin = end;
    }
    return words;
}

}  // namespace

Result<PeerKeys> PeerKeys::parse(std::string_view text) {
    PeerKeys keys;
    int number = 0;
    for (const std::string_view line : split_at(text, '\n')) {
        ++number;
        std::vector<std::string_view> words = words_of(line);
        if (words.empty() || words[0].front() == '#') {
            continue;
        }
        const auto bad = [&](const std::string &reason) {
            return Status(Code::BAD_VALUE, "line " + std::to_string(number) + ": " + reason);
        };
        const std::optional<CurveKey> key = parse_key(words[0]);
        if (!key) {
            return bad("\"" + std::string(words[0].substr(0, 80)) +
                       "\" is not a public key; expected the 64 digits of a file that motet keygen has made");
        }
        const bool client = words.size() > 1 && words[1] == "client";
        if (words.size() == 1) {
            return bad("no address follows the key; expected host:port, host, or * for every node");
        }
        if (client && words.size() == 2) {
            words[1] = "*";
        } else if (client) {
            words.erase(words.begin() + 1);
        }
        for (size_t i = 1; i < words.size(); ++i) {
            const std::optional<std::string> place = parse_place(words[i]);
            if (!place) {
                return bad("\"" + std::string(words[i].substr(0, 80)) +
                           "\" is not an address; expected host:port, host, or * for every node");
            }
            Keys &listed = keys.by_place_[*place];
            const auto known =
                keys.contains(*key) ? std::ranges::find(listed, *key, &Keys::value_type::first) : listed.end();
            if (known == listed.end()) {
                listed.emplace_back(*key, client ? Rights::client : Rights::member);
            } else if (client) {  // of two lines for one key, the lesser rights count
                known->second = Rights::client;
            }
            keys.keys_.insert(*key);
        }
    }
    return keys;
}

const PeerKeys::Keys *PeerKeys::keys_of(const Address &address) const {
    for (const std::string &place :
         {place_of(address.host, address.port), place_of(address.host, 0), std::string("*")}) {
        if (const auto found = by_place_.find(place); found != by_place_.end()) {
            return &found->second;
        }
    }
    return nullptr;
}

std::vector<CurveKey> PeerKeys::candidates(const Address &address, Rights wanted) const {
    std::vector<CurveKey> matching;
    std::vector<CurveKey> others;
    if (const Keys *keys = keys_of(address)) {
        for (const auto &[key, its_rights] : *keys) {
            (its_rights == wanted ? matching : others).push_back(key);
        }
    }
    return matching.empty() ? others : matching;
}

bool PeerKeys::has_alternative(const CurveKey &key) const {
    return std::ranges::any_of(by_place_, [&key](const auto &place) {
        const Keys &keys = place.second;
        const auto own = std::ranges::find(keys, key, &Keys::value_type::first);
        return own != keys.end() && std::ranges::count(keys, own->second, &Keys::value_type::second) > 1;
    });
}

std::optional<Rights> PeerKeys::rights(const CurveKey &key, const Address &address) const {
    std::optional<Rights> rights;
    if (const Keys *keys = keys_of(address)) {
        for (const auto &[listed, its_rights] : *keys) {
            rights = listed == key ? its_rights : rights;
        }
    }
    return rights;
}

}  // namespace motet
