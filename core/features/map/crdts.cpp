#include "core/features/map/crdts.h"

#include "core/features/map/parts.h"

namespace motet {

DataValues DataValues::read(const Entries &entries, std::string_view key) {
    DataValues values;
    Entries::Selection of_counters;
    for (const auto &[name, entry] : entries.present_parts(Part::at_and_below(key))) {
        const Part part = *Part::parse(name);
        if (part.kind == Part::Kind::generation) {
            of_counters.merge(entries.parts(name));
        } else if (part.kind == Part::Kind::element) {
            values.sets[std::string(part.key)].emplace(part.element);
        } else if (part.kind == Part::Kind::flag) {
            values.flags.emplace(part.key);
        } else if (part.kind == Part::Kind::text) {
            values.registers.emplace(part.key, std::string(entry->payload.begin(), entry->payload.end()));
        }
    }
    values.counters = Counters::values(of_counters);
    return values;
}

std::string Crdts::apply(Nanos wall, const DataChange &change) {
    switch (change.kind) {
    case DataChange::Kind::add_to_counter:
        counters_.add(wall, change.key, change.amount, change.trace);
        return Part::of_counter(change.key);
    case DataChange::Kind::add_to_set:
    case DataChange::Kind::remove_from_set:
        return replace(wall, Part::of_element(change.key, change.text), change);
    case DataChange::Kind::switch_on:
    case DataChange::Kind::switch_off:
        return replace(wall, Part::of_flag(change.key), change);
    case DataChange::Kind::set_register:
        replica_.put(wall, Part::of_register(change.key),
                     Part::entry(ByteVector(change.text.begin(), change.text.end()), change.trace));
        return Part::of_register(change.key);
    case DataChange::Kind::remove:
        break;
    }
    return replace(wall, Part::at_and_below(change.key), change);
}

// Removes the parts that this copy has observed. An addition first writes a part with a new dot, which no concurrent
// removal can have observed. Shares and summaries stay until they are compacted, because their writers may change them.
std::string Crdts::replace(Nanos wall, std::string prefix, const DataChange &change) {
    std::vector<std::string> observed;
    for (const auto &[name, entry] : replica_.entries().present_parts(prefix)) {
        observed.emplace_back(name);
    }
    if (!change.removes()) {
        replica_.put(wall, Part::with_number(prefix, dots_.next()), Part::entry({}, change.trace));
    }
    for (const std::string &name : observed) {
        replica_.put(wall, name, {.type = {}, .payload = {}, .version = {}, .trace = change.trace});
    }
    return prefix;
}

}  // namespace motet
