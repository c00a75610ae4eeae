// The messages of replicated maps that contain other messages. motet/signals.hpp has the others, and
// motet/replicated_map.hpp has the handle that sends them.
#pragma once

#include <motet/map.h>
#include <motet/message.hpp>
#include <motet/signals.hpp>

#include <optional>
#include <string>
#include <vector>

namespace motet {

namespace map {

// Stores a message under a key: motet::map::PutEntry("bread", Price{3}). Without a message, it removes the entry:
// motet::map::PutEntry("bread"). The reply is an Entry. It comes when all other nodes that can be reached have stored
// the value.
struct PutEntry {
    PutEntry() = default;
    explicit PutEntry(std::string of) : key(std::move(of)) {}
    template <Sendable T>
    PutEntry(std::string of, const T &value, bool goes_with_node = false)
        : key(std::move(of)), type(message_name<T>::value), ephemeral(goes_with_node) {
        detail::encode_message(value, [this](Bytes bytes) {
            payload.assign(bytes.begin(), bytes.end());
            return 0;
        });
    }

    std::string key;
    std::string type;
    std::vector<std::uint8_t> payload;
    bool ephemeral = false;  // removed when this node is no longer a member of the cluster
    MOTET_FIELDS(key, type, payload, ephemeral)
    MOTET_DEFAULTS(type, payload, ephemeral)
};

// The value of a key.
struct Entry {
    // The value; nothing if there is none. Throws Code::type_mismatch if it is of another type, or does not fit. The
    // entry keeps its type and payload, and other entries are not affected.
    template <Sendable T> [[nodiscard]] std::optional<T> value() const {
        if (type.empty()) {
            return std::nullopt;
        }
        if (!detail::has_name<T>(type)) {
            throw Error(Code::type_mismatch,
                        "the value of \"" + key + "\" is a " + type + ", not a " + message_name<T>::value);
        }
        return detail::decode_message<T>(system, payload);
    }

    template <class Received> static Entry from(const Received &message) {
        Entry entry = message.template payload<Entry>();
        entry.system = message.system();
        return entry;
    }

    std::string key;
    std::string type;  // the type of the value; empty: there is no value
    std::vector<std::uint8_t> payload;
    motet_system_t *system = nullptr;
    MOTET_FIELDS(key, type, payload)
    MOTET_NOT_SENT(system)
    MOTET_DEFAULTS(type, payload)
};

// Several entries, in the order of their keys.
struct Entries {
    template <class Received> static Entries from(const Received &message) {
        Entries all = message.template payload<Entries>();
        for (Entry &entry : all.entries) {
            entry.system = message.system();
        }
        return all;
    }

    std::vector<Entry> entries;
    MOTET_FIELDS(entries)
};

}  // namespace map

}  // namespace motet

MOTET_DETAIL_MESSAGE(motet::map::PutEntry, "motet.PutEntry", MOTET_TYPE_PUT_ENTRY);
MOTET_DETAIL_MESSAGE(motet::map::Entry, "motet.Entry", MOTET_TYPE_ENTRY);
MOTET_DETAIL_MESSAGE(motet::map::Entries, "motet.Entries", MOTET_TYPE_ENTRIES);
