#include "core/durable/writer/upkeep/schema_records.h"

#include <algorithm>
#include <tuple>

namespace motet::durable {

void SchemaRecords::exchange(Jobs &jobs, const StoreReport &report, Nanos now) {
    if (const uint64_t troubles = report.errors + report.lost_claims; std::exchange(troubles_, troubles) != troubles) {
        revision_ = 0;
        stored_.clear();
    }
    const bool is_wished = now >= not_before_ && contracts_.releases().take_wish();
    const uint64_t revision = contracts_.revision();
    if (revision == revision_ && !is_wished) {
        return;
    }
    not_before_ = is_wished ? now + kSecond / 2 : not_before_;
    store::SchemaExchange request;
    for (const auto &[schema, is_hosted] : contract::class_schemas_of(contracts_.catalog())) {
        const std::string of_class(schema->class_name());
        if (!stored_.contains({schema->fingerprint(), is_hosted})) {
            request.added.push_back({of_class, schema->fingerprint(), is_hosted, schema->json});
        }
        if (schema->hosting) {
            request.classes.push_back(of_class);
        }
    }
    if (request.added.empty() && (!is_wished || request.classes.empty())) {
        revision_ = revision;
        return;
    }
    std::ranges::sort(request.added, {},
                      [](const auto &each) { return std::tie(each.of_class, each.fingerprint, each.is_hosted); });
    jobs.add(Lane::in_turn, std::move(request), &store::StoreQueries::exchange_schemas,
             [this, revision](const store::SchemaExchange &asked, Result<std::vector<store::RecordedSchema>> found) {
                 if (found.ok()) {
                     revision_ = revision;
                     std::ranges::for_each(asked.added, [this](const auto &each) { take(each); });
                     std::ranges::for_each(found.value(), [this](const auto &each) { take(each); });
                 }
                 return std::move(found.status());
             });
}

// A later release of Motet may write a schema that this one cannot read.
void SchemaRecords::take(const store::RecordedSchema &recorded) {
    if (!stored_.emplace(recorded.fingerprint, recorded.is_hosted).second) {
        return;
    }
    if (Result<contract::Schema> parsed = contract::Schema::parse(recorded.json); parsed.ok()) {
        contracts_.releases().add(
            {std::make_shared<const contract::Schema>(std::move(parsed.value())), recorded.is_hosted});
    }
}

}  // namespace motet::durable
