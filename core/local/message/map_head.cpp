#include "core/local/message/map_head.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/scanner.h"

namespace motet {

static const uint8_t *position_of(const Scanner &scanner) {
    return reinterpret_cast<const uint8_t *>(scanner.position());
}

bool is_map(Bytes payload) { return Scanner(payload).next().is(Field::Kind::map); }

std::optional<Bytes> head_of_map(Bytes map, std::string_view name) {
    Scanner scanner(map);
    if (const Field head = scanner.next();
        !head.is(Field::Kind::map) || head.count == 0 || scanner.next().bytes != name) {
        return std::nullopt;
    }
    const uint8_t *const start = position_of(scanner);
    for (uint64_t values = 1; values > 0 && !scanner.failed();) {
        values += scanner.next().inner() - 1;
    }
    return scanner.failed() ? std::nullopt : std::optional(Bytes(start, position_of(scanner)));
}

ByteVector with_head(Bytes map, std::string_view name, Bytes value) {
    Scanner scanner(map);
    ByteSink sink;
    BodyPacker(sink).pack_map(scanner.next().count + 1).pack(name);
    sink.bytes.insert(sink.bytes.end(), value.begin(), value.end());
    sink.bytes.insert(sink.bytes.end(), position_of(scanner), map.data() + map.size());
    return std::move(sink.bytes);
}

ByteVector without_head(Bytes map, Bytes value) {
    ByteSink sink;
    BodyPacker(sink).pack_map(Scanner(map).next().count - 1);
    sink.bytes.insert(sink.bytes.end(), value.data() + value.size(), map.data() + map.size());
    return std::move(sink.bytes);
}

}  // namespace motet
