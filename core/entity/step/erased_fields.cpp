#include "core/entity/step/erased_fields.h"

#include "core/base/text.h"
#include "core/entity/step/stored_message.h"
#include "core/features/contract/payload_check.h"
#include "core/local/message/codec.h"

namespace motet::durable {

// The engine cannot look into the payloads of a program's own codec.
static contract::SkippedFields skipped_in_state(const contract::Schema *reader, const store::State &state,
                                                bool with_nil) {
    const std::string_view codec = codec_of(state.type);
    if (codec == "json") {
        const Result<std::string> packed = json_to_msgpack(state.data);
        return contract::skipped_fields(reader, packed.ok() ? view_of(packed.value()) : Bytes(), with_nil);
    }
    return contract::skipped_fields(reader, codec == "msgpack" ? view_of(state.data) : Bytes(), with_nil);
}

// The stored state is compared with the schema, and not with the next state. So the keys of a map can vanish, and a
// writer can leave out a field that is empty. The next state matters only if it has fields that the schema lacks: the
// program then passes unknown fields through, or has no schema.
std::string describe_erased_fields(const contract::Schema *reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired) {
    const bool is_same_type = next.type == (reader ? reader->name : stored.type);
    if (!reader && !is_same_type) {
        return {};
    }
    contract::SkippedFields erased = skipped_in_state(reader, stored, false);
    for (const std::string &name : retired) {
        erased.erase(folded(name));
    }
    if (!erased.empty() && is_same_type) {
        for (const auto &[key, name] : skipped_in_state(reader, next, true)) {
            erased.erase(key);
        }
    }
    if (erased.empty()) {
        return {};
    }
    std::vector<std::string> names;
    for (const auto &[key, name] : erased) {
        names.push_back(excerpt(name));
    }
    return "this save would erase " + contract::listed(names) +
           (reader ? ", which this program does not know. Keep the field, or give a renamed one its former name"
                   : ". Write the field, if only as nil, or declare a schema for this type") +
           "; if its values are no longer needed, list it in durable.retired-fields";
}

}  // namespace motet::durable
