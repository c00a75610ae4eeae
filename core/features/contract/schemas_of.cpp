#include "core/features/contract/schemas_of.h"

#include <algorithm>

#include "core/features/contract/catalog.h"
#include "core/features/contract/protocol.h"
#include "core/local/actor/ask/future.h"
#include "core/local/message/address.h"
#include "core/local/message/decode.h"

namespace motet::contract {

static Status add_lines(Catalog &catalog, std::string_view lines) {
    for (size_t end = 0; (end = lines.find('\n')) != lines.npos; lines.remove_prefix(end + 1)) {
        Result<Schema> schema = Schema::parse(lines.substr(0, end));
        Result<bool> added = schema.ok() ? catalog.add(std::move(schema.value())) : std::move(schema.status());
        if (!added.ok()) {
            return std::move(added.status());
        }
    }
    return {};
}

Result<std::string> schemas_of(System &system, std::string_view address, Nanos timeout) {
    Result<Address> node = Address::parse(address);
    Result<Ref> there =
        node.ok() ? system.resolve(node.value().text() + "/system/contracts") : std::move(node.status());
    if (!there.ok()) {
        return std::move(there.status());
    }
    const Nanos begin = system.clock().mono();
    Catalog catalog;
    for (;;) {
        const Request request{catalog.schemas().size(), kMaxCatalogTypes};
        const Nanos left = std::max(timeout - (system.clock().mono() - begin), kMillisecond);
        Result<Ptr<Future>> future = Future::ask(*there.value(), types::contract_request, encode(request), left, {});
        if (Status answered = future.ok() ? future.value()->wait() : std::move(future.status()); !answered.ok()) {
            return answered;
        }
        const std::optional<Page> page = decode<Page>(future.value()->reply()->payload());
        if (page && page->lines.empty()) {
            return catalog.json();
        }
        if (Status added = page ? add_lines(catalog, page->lines) : Status(); !added.ok()) {
            return added;
        }
        if (catalog.schemas().size() == request.first) {  // otherwise the limits of the catalog end the loop
            return Status(Code::MALFORMED, std::string(address) + " has sent a page without a new schema");
        }
    }
}

}  // namespace motet::contract
