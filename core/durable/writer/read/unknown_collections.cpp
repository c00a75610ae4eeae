#include "core/durable/writer/read/unknown_collections.h"

#include "core/base/text.h"
#include "core/durable/step/row_reader.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/message/fields.h"
#include "core/store/row_rules.h"

namespace motet::durable {

std::vector<store::TableRef> unknown_tables_of(DurableActor &actor) {
    using contract::Hosting;
    using Kind = store::Table::Kind;
    const OpenStep &open = actor.open_step();
    const Layout &layout = *actor.partition->layout;
    const char *of_class = open.of_class != 0 ? open.cell.system().types().name(open.of_class) : nullptr;
    std::vector<std::string> known = open.queue.dispensable(layout);
    for (const store::TableRef &table : layout.tables) {
        known.push_back(table->collection);
    }
    std::vector<store::TableRef> tables;
    for (const auto &[option, kind] : {std::pair(&Hosting::lists, Kind::list), {&Hosting::maps, Kind::map}}) {
        for (const std::string &name :
             Contracts::of(open.cell.system()).releases().listed_in(of_class ? of_class : "", option)) {
            if (!contract::has_name(known, name)) {
                known.push_back(name);
                tables.push_back(std::make_shared<const store::Table>(
                    store::Table{layout.path, folded(name), store::table_name(layout.path, name), kind}));
            }
        }
    }
    return tables;
}

// A read fails with FAILED if its table is gone, and then there is nothing to protect.
void find_unknown_rows(DurableActor &actor, std::vector<store::TableRef> tables,
                       const std::function<void(std::string)> &then) {
    if (tables.empty()) {
        return then({});
    }
    OpenStep &open = actor.open_step();
    System &system = open.cell.system();
    const store::TableRef table = tables.back();
    tables.pop_back();
    const uint32_t load = open.load();
    const auto done = [&actor, cell = Ptr<Cell>(&open.cell), load, table, tables, then](const Status &status,
                                                                                        Envelope *page) {
        const OwnedEnvelope own(page);
        if (actor.is_void(load) || cell->stopped() || !(status.ok() || status.code() == Code::FAILED)) {
            return;
        }
        const bool has_row = status.ok() && find_folded_field(page->payload(), "value").count > 0;
        has_row ? then(table->collection) : find_unknown_rows(actor, tables, then);
    };
    const store::RowRange range{.table = table, .key = actor.id.key, .most = 1, .most_bytes = INT64_MAX};
    const Ref reader = Ref::adopt(new RowReader(
        open, {.range = range, .limit = 1, .load = load, .layout = actor.partition->layout, .queue = &open.queue}));
    const TypeId type = learn_type(system.types().name(open.of_class) + ('.' + table->collection) + ".page");
    (void)Ask::send(system, *reader, type, {}, AskOptions(kMaxDelay).without_caller(), {}, done);
}

}  // namespace motet::durable
