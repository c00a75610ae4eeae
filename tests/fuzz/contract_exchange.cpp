// The messages by which a peer sends its schemas. Each is a byte for its type, two for its size, and its payload.
#include "core/features/contract/exchange.h"
#include "core/local/message/message.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(contract_exchange, data, size) {
    using namespace motet;
    using fuzz::require;
    static const contract::Schema own = contract::Schema::parse(R"({"name":"t.T","type":"text"})").value();
    const Address peer = Address::tcp("S", "host", 2);
    contract::Exchange exchange(contract::Mode::refuse, 1);
    require(exchange.declare(own).ok(), "the own type is valid");
    exchange.on_associated(peer);
    Nanos now = 0;
    for (Bytes rest(data, size); rest.size() >= 3; now += kSecond / 2) {
        const Bytes payload = rest.subspan(3, std::min<size_t>(size_t{rest[1]} << 8 | rest[2], rest.size() - 3));
        (void)exchange.on_message(peer, types::contract_summary + rest[0] % 3, payload);
        rest = rest.subspan(3 + payload.size());
        const contract::Exchange::Effects effects = exchange.advance(now);
        require(effects.sends.size() <= 3, "a message causes few others");
        for (const contract::Exchange::Send &send : effects.sends) {
            require(send.to == peer, "only the peer gets messages");
        }
    }
    exchange.on_disassociated(peer);
    require(!exchange.advance(now).waits && exchange.reports().empty(), "a peer that has left is forgotten");
    require(exchange.own().schemas().size() == 1, "no peer changes the types of this node");
}
