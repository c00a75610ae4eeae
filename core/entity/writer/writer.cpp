#include "core/entity/writer/writer.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/entity/step/origin.h"
#include "core/entity/step/stored_message.h"
#include "core/store/keys.h"
#include "core/store/rules.h"

namespace motet::durable {

constexpr const char *kHasLeft = "its receiver has stopped or moved before it had handled the post";

// Returns the tables of the first steps that an error of the store is about. It begins with the name of the table,
// unless a deferred constraint has failed.
static std::set<const store::Table *> tables_to_blame(const std::deque<Request> &steps, size_t count,
                                                      const Status &why) {
    std::set<const store::Table *> tables;
    for (size_t at = 0; at < count; ++at) {
        tables.merge(tables_written_by(steps[at]));
    }
    const auto is_named = [&why](const store::Table *table) { return why.message().starts_with(table->name + ":"); };
    const auto named = std::ranges::find_if(tables, is_named);
    return named == tables.end() ? tables : std::set{*named};
}

Writer::Writer(System &system, WriterQueue &queue, Jobs &jobs, store::Store &store)
    : system_(system), queue_(queue), jobs_(jobs), store_(store),
      node_(system.address().text() + "#" + std::to_string(system.uid())) {
    report_.name = store.name();
    queue_.set_report(report_);
}

Nanos Writer::run() {
    now_ = system_.clock().mono();
    take_requests();
    if (now_ >= next_.tick) {
        tick();
    }
    if (queue_.residents().take_news()) {
        for (auto &[id, hosted] : hosted_) {
            hosted.passivate_surplus();
        }
    }
    if (now_ < link_.retry_at) {
        return std::min(link_.retry_at, next_.tick);
    }
    Status status(Code::NO_MEMORY);
    try {
        status = make_requests();
    } catch (const std::bad_alloc &) {  // states can be large. It may have stopped anywhere, so all begins again
        begin_anew(code_text(Code::NO_MEMORY));
    }
    note_result(status);
    next_.partitions = now_ < next_.partitions && status.ok() ? next_.partitions : partitions_due();
    const Nanos next = std::min({steps_.empty() && link_.is_open ? next_.tick : std::max(now_, awaited_.until),
                                 next_.partitions, std::max(now_, tables_.locks.next_time()),
                                 tables_.readers.has_more() ? now_ : std::max(now_, tables_.upkeep.next_time())});
    return std::max(next, std::min(link_.retry_at, next_.tick));
}

// New claims fence a request that is still on its way.
void Writer::begin_anew(const std::string &why) {
    batch_.reset();
    last_ = {};
    next_.partitions = 0;
    for (auto &entry : hosted_) {
        entry.second.lose(Code::OUTCOME_UNKNOWN, why, false);
    }
}

void Writer::finish() {
    if (link_.is_open && !batch_) {
        take_requests();
        next_.partitions = 0;
        last_.duration = awaited_.until = 0;
        if (commit().ok()) {
            paths_.withdraw(node_);
        }
    }
}

void Writer::run_jobs(bool are_routine) {
    while (!jobs_.is_empty()) {
        report_.busy_since = system_.clock().mono();
        queue_.set_report(report_);
        if (link_.is_open) {
            link_.is_open = jobs_.run_first(store_).ok();
        } else {
            jobs_.fail_first({Code::IO, "it is not open: " + report_.error});
        }
        if (!are_routine) {
            surveyor_.hasten(next_.tick);
        }
        report_.busy_since.reset();
        queue_.set_report(report_);
    }
}

void Writer::take_requests() {
    std::set<PartitionId> woken;
    if (requests_.empty()) {
        queue_.take(requests_, woken);
    }
    for (; !requests_.empty(); requests_.pop_front()) {
        take(requests_.front());
    }
    for (const PartitionId &id : woken) {
        if (const auto found = hosted_.find(id); found != hosted_.end()) {
            found->second.wake();
            next_.partitions = 0;
        }
    }
}

void Writer::take(Request &request) {
    next_.partitions = request.step || request.question ? next_.partitions : 0;
    switch (request.kind) {
    case Request::Kind::host:
        host(request.partition).parent = request.cell;
        break;
    case Request::Kind::open:
        host(DurableActor::of(request.cell.get())->partition).open(request.cell);
        break;
    case Request::Kind::step:
    case Request::Kind::uploaded:
        if (!uploads_.take(request)) {
            awaited_.steps -=
                awaited_.steps > 0 && request.step->handled && is_unstored(*request.step->handled) ? 1 : 0;
            steps_.push_back(std::move(request));
        }
        break;
    case Request::Kind::posts:
        if (!request.cell->stopped()) {  // otherwise its partition may have come back since
            host(DurableActor::of(request.cell.get())->partition).posting.push_back(request.cell);
        }
        break;
    case Request::Kind::question:
        tables_.readers.take(request, hosted_, now_);
        break;
    case Request::Kind::close:
        if (PartitionWriter *hosted = find(*request.cell)) {
            hosted->close(*request.cell);
        }
        break;
    }
}

// A partition that comes back to this node needs a new claim. All its earlier actors have ended by then.
PartitionWriter &Writer::host(const std::shared_ptr<ClaimGroup> &partition) {
    if (const auto old = hosted_.find(partition->id); old != hosted_.end() && old->second.partition != partition) {
        MOTET_ASSERT(!old->second.has_running_actor());
        old->second.fail_asks(kHasLeft);
        hosted_.erase(old);
    }
    return hosted_.try_emplace(partition->id, partition, queue_, known_ids_, tables_.readers.load).first->second;
}

PartitionWriter *Writer::find(const Cell &actor) {
    const std::shared_ptr<ClaimGroup> &partition = DurableActor::of(&actor)->partition;
    const auto found = hosted_.find(partition->id);
    return found == hosted_.end() || found->second.partition != partition ? nullptr : &found->second;
}

void Writer::tick() {
    for (auto each = hosted_.begin(); each != hosted_.end();) {
        PartitionWriter &hosted = each->second;
        if (hosted.is_over()) {
            hosted.fail_asks(kHasLeft);
            each = hosted_.erase(each);
            continue;
        }
        hosted.replies.sweep();
        tables_.readers.tick(hosted, now_);
        if (link_.failures > 0) {
            hosted.release_unloaded();
        }
        ++each;
    }
    queue_.residents().review();
    report_.tables = tables_.upkeep.problem();
    report_.locked = tables_.locks.report(now_);
    report_.lag = now_ < next_.lag_reset ? report_.lag : 0;
    next_.tick = now_ + kSecond;
    poll_.is_due = true;
}

// The read of each second finds reminders, posts whose wake-up was lost, and claims that are lost. It is left out if
// the store can tell that it would find nothing, and would have found nothing the last time.
Status Writer::poll() {
    if (!poll_.is_due) {
        return {};
    }
    Result<int64_t> revision =
        hosted_.empty() ? int64_t{0} : store_.commits().revision_if_idle(last_.commit, wall_time(system_));
    if (!revision.ok()) {
        return std::move(revision.status());
    }
    if (revision.value() == 0 || revision.value() != poll_.revision) {
        for (auto &[id, hosted] : hosted_) {
            hosted.wake();
        }
        next_.partitions = 0;
        surveyor_.wake();
    }
    poll_ = {false, revision.value()};
    return {};
}

Nanos Writer::partitions_due() const {
    Nanos next = INT64_MAX;
    for (const auto &[id, hosted] : hosted_) {
        next = std::min(next, !hosted.claim                                    ? hosted.claim_at
                              : hosted.has_changes() || hosted.has_unsettled() ? now_
                                                                               : hosted.deliveries->next_read());
        if (hosted.claim && !hosted.unloaded.empty()) {
            next = std::min(next, std::max(now_, load_limit_.next_time()));
        }
    }
    return next;
}

// No request follows a commit that is in doubt. So all others know the number of the last commit.
Status Writer::make_requests() {
    report_.busy_since = now_;
    queue_.set_report(report_);
    for (const auto request : {&Writer::open, &Writer::commit, &Writer::recall, &Writer::watch_paths, &Writer::poll,
                               &Writer::serve_partitions, &Writer::serve_tables, &Writer::survey}) {
        if (Status status = (this->*request)(); !status.ok()) {
            return status;
        }
    }
    return {};
}

// Each of these passes over all partitions, which would add much to the time of a single save.
Status Writer::serve_partitions() {
    MOTET_ASSERT(!batch_);
    if (now_ < next_.partitions) {
        return {};
    }
    for (const auto request : {&Writer::claim, &Writer::load, &Writer::read}) {
        if (Status status = (this->*request)(); !status.ok()) {
            return status;
        }
    }
    suspects_.advance(hosted_, system_, now_);
    return {};
}

Status Writer::serve_tables() {
    while (const std::shared_ptr<const Layout> layout = queue_.first_unprepared()) {
        if (Status status = tables_.upkeep.prepare_tables(store_, *layout); !status.ok()) {
            return status;
        }
        queue_.note_prepared(layout);
    }
    Round round{hosted_, store_, last_.commit, now_};
    Status status = tables_.readers.serve(round);
    if (status.ok() && round.doubted.empty() && now_ >= tables_.upkeep.next_time()) {
        next_.partitions = 0;  // for the actors that have waited for a clear
        status = tables_.upkeep.list_clears(round);
        auto batch = status.ok() ? tables_.upkeep.next_batch(round) : std::move(status);
        if (batch.ok() && batch.value()) {
            batch_ = std::move(batch.value());
            batch_->now = wall_time(system_);
            batch_->last = last_.commit;
            of_batch_ = {.is_upkeep = true, .suspects = of_batch_.suspects};
            return commit();
        }
        status = std::move(batch.status());
    }
    return status.ok() && !round.doubted.empty() ? recheck(round.doubted) : std::move(status);
}

void Writer::note_result(const Status &status) {
    const Nanos now = system_.clock().mono();
    if (status.ok() && link_.failures > 0) {
        system_.log().info("the store " + report_.name + " works again");
    }
    if (status.ok()) {
        link_.failures = 0;
        report_.error.clear();
        report_.latency.add(now - now_, now);
    } else {
        const bool is_new = std::exchange(report_.error, status.message()) != status.message();
        if (const std::optional<std::string> more = is_new ? system_.log().admit("store", now) : std::nullopt) {
            system_.log().error("durable actors wait for the store " + report_.name + ": " + report_.error + *more);
        }
        report_.failing_since = link_.failures == 0 ? now_ : report_.failing_since;
        link_.retry_at = now + (10 * kMillisecond << link_.failures);
        link_.failures = std::min(link_.failures + 1, 7);
        link_.is_open = false;
        poll_.revision = 0;  // the failed request can be the check of a claim that a read has found changed
        ++report_.errors;
    }
    report_.busy_since.reset();
    queue_.set_report(report_);
}

Status Writer::open() {
    if (link_.is_open) {
        return {};
    }
    Result<std::string> id = store_.open(system_.name());
    if (!id.ok()) {
        return std::move(id.status());
    }
    if (!report_.id.empty() && id.value() != report_.id) {
        return {Code::INCOMPATIBLE, "it has the id " + id.value() + ", but had " + report_.id +
                                        " before; bring that store back, or restart the node to use this one"};
    }
    if (report_.id.empty()) {
        system_.log().info("durable actors use the store " + report_.name);
    }
    report_.id = std::move(id.value());
    queue_.set_report(report_);  // before any actor runs
    link_.is_open = true;
    return {};
}

// It directly follows the commit, so that no batch or read comes between the choice of an unstored post and its
// delivery. Like a load, it presents the claims: an outdated copy would let a handler run for the second time.
Status Writer::recall() {
    MOTET_ASSERT(!batch_);
    Status status;
    while (now_ >= next_.partitions && status.ok()) {
        store::Recall request{.now = wall_time(system_), .last = last_.commit};
        std::vector<PartitionWriter *> waiting;
        for (auto &[id, hosted] : hosted_) {
            if (hosted.has_unsettled()) {
                hosted.add_unsettled(request);
                waiting.push_back(&hosted);
            }
        }
        if (waiting.empty()) {
            return {};
        }
        auto found = store_.queries().recall(request);
        if (!found.ok() || found.value().empty()) {
            status = found.ok() ? recheck(request.claims) : std::move(found.status());
        }
        std::span<store::Recalled> answers;
        if (status.ok()) {
            answers = found.value();
        }
        for (PartitionWriter *hosted : waiting) {
            status.ok() ? hosted->settle(answers, now_) : hosted->put_back_unstored();
        }
    }
    return status;
}

Status Writer::watch_paths() {
    report_.rival = paths_.describe_rival();
    return hosted_.empty() ? Status() : paths_.heartbeat(node_);
}

// Each attempt has a new owner, because an earlier one without an answer can still arrive.
//
// A claim makes the reminders for the start of its partition due, which takes long if there are many. So one request
// has only as many claims as the store makes in a moment, and the partitions for which an actor waits come first.
Status Writer::claim() {
    constexpr Nanos kAgain = 250 * kMillisecond;
    constexpr Nanos kMoment = 100 * kMillisecond;
    std::vector<PartitionWriter *> due;
    for (auto &[id, hosted] : hosted_) {
        if (!hosted.claim && now_ >= hosted.claim_at) {
            due.push_back(&hosted);
        }
    }
    std::stable_partition(due.begin(), due.end(),
                          [](const PartitionWriter *hosted) { return !hosted->unloaded.empty(); });
    due.resize(std::min(due.size(), link_.claims_at_once));
    std::ranges::sort(due, {}, [](const PartitionWriter *hosted) { return hosted->partition->id; });
    std::vector<store::Claim> claims;
    for (PartitionWriter *each : due) {
        PartitionWriter &hosted = *each;
        const PartitionId &id = hosted.partition->id;
        const Layout &layout = *hosted.partition->layout;
        Result<bool> may_claim = !hosted.is_over() && (layout.is_plain() || layout.may_claim(id.second));
        const int32_t cluster = layout.is_plain() ? 0 : layout.cluster();
        if (may_claim.value() && cluster != 0 && (claims.empty() || claims.back().path != id.first)) {
            may_claim = paths_.admits(id.first, cluster);
        }
        if (may_claim.ok() && may_claim.value() && (claims.empty() || claims.back().path != id.first)) {
            may_claim = tables_.upkeep.create_tables(store_, layout);
        }
        if (!may_claim.ok()) {
            return std::move(may_claim.status());
        }
        if (may_claim.value()) {
            const int64_t owner = store::make_owner(cluster, system_.secret_number());
            claims.push_back({id.first, id.second, layout.count, owner, node_});
        } else {
            hosted.claim_at = now_ + kAgain;
            hosted.release_unloaded();
        }
    }
    const Nanos begin = system_.clock().mono();
    Status claimed = claims.empty() ? Status() : send_claims(claims);
    if (system_.clock().mono() - begin > kMoment) {
        link_.claims_at_once = std::max<size_t>(claims.size() / 2, 4);
    } else if (claims.size() == link_.claims_at_once) {
        link_.claims_at_once *= 2;
    }
    for (size_t i = 0; claimed.ok() && i < claims.size(); ++i) {
        PartitionWriter &hosted = hosted_.at({claims[i].path, claims[i].partition});
        hosted.claimed(system_, std::move(claims[i]));
        tables_.upkeep.claimed(*hosted.partition->layout);
        hosted.claim_at = now_ + kAgain;
    }
    return claimed;
}

// The store forgets a writer that has had no claim and no commit for a day. A request that brings a new writer can
// still arrive after its failure, so the next one brings another.
Status Writer::send_claims(std::span<const store::Claim> claims) {
    constexpr Nanos kForgotten = 3600 * kSecond;
    if (now_ - last_.time > kForgotten &&
        std::ranges::none_of(hosted_, [](auto &each) { return each.second.claim.has_value(); })) {
        last_ = {};
    }
    const int64_t new_writer = last_.commit.writer == 0 ? static_cast<int64_t>(system_.secret_number() | 1) : 0;
    Status status = store_.commits().claim(claims, new_writer);
    if (status.ok() && new_writer != 0) {
        last_ = {{new_writer, 0}, now_};
    }
    return status;
}

// The store can return only the first states. So the partitions take turns in the request, and any can be the first.
Status Writer::load() {
    Round round{hosted_, store_, last_.commit, now_};
    if (Status listed = tables_.upkeep.list_clears(round); !listed.ok()) {
        return listed;
    }
    std::vector<PartitionWriter *> waiting;
    for (auto &[id, hosted] : hosted_) {
        if (hosted.is_over()) {  // another node may have its claim by now
            hosted.unloaded.clear();
        } else if (hosted.claim && !hosted.unloaded.empty()) {
            waiting.push_back(&hosted);
        }
    }
    if (waiting.empty() || now_ < load_limit_.next_time()) {
        return {};
    }
    const auto first = static_cast<ptrdiff_t>(system_.secret_number() % waiting.size());
    std::rotate(waiting.begin(), waiting.begin() + first, waiting.end());
    store::Load request{{}, {}, load_limit_.bytes(), last_.commit};
    std::vector<PartitionWriter *> owners;
    for (size_t turn = 0; !waiting.empty(); ++turn) {
        waiting.resize(std::min(waiting.size(), load_limit_.states() - owners.size()));
        for (PartitionWriter *hosted : waiting) {
            if (turn == 0) {
                request.claims.push_back(*hosted->claim);
            }
            request.actors.push_back(DurableActor::of(hosted->unloaded[turn].get())->id);
            owners.push_back(hosted);
        }
        std::erase_if(waiting, [&](const PartitionWriter *hosted) { return hosted->unloaded.size() == turn + 1; });
    }
    const Nanos begin = system_.clock().mono();
    auto states = store_.queries().load(request);
    if (!states.ok()) {
        const store::ActorId &actor = request.actors[0];
        const std::string which =
            load_limit_.states() > 1 ? "" : ", for the state of " + actor.path + " " + printable(actor.key);
        load_limit_.failed(begin, system_.clock().mono());
        std::deque<Ptr<Cell>> &unloaded = owners[0]->unloaded;  // a state that cannot be loaded must not block the rest
        std::rotate(unloaded.begin(), unloaded.begin() + 1, unloaded.end());
        return {states.status().code(), states.status().message() + which};
    }
    load_limit_.succeeded(begin);
    owners.resize(std::min(states.value().size(), owners.size()));
    auto counters = Readers::read_counters(round, request, owners);
    for (size_t i = 0; counters.ok() && round.doubted.empty() && i < owners.size(); ++i) {
        if (const Ptr<Cell> &cell = owners[i]->unloaded.front(); !tables_.upkeep.delays_load(cell)) {
            DurableActor::of(cell.get())->loaded(std::move(states.value()[i]), std::move(counters.value()[i]));
        }
        owners[i]->unloaded.pop_front();
    }
    return owners.empty() || !round.doubted.empty() ? recheck(request.claims) : std::move(counters.status());
}

// A load or read has found another owner for one of these claims, or another last commit. Either the claim or the
// commit is lost, or the answer came from an outdated copy of the store. A check can tell, because it locks.
Status Writer::recheck(std::span<const store::Claim> claims) {
    Result<store::Checked> found = store_.commits().check(claims, last_.commit.writer);
    if (!found.ok()) {
        return std::move(found.status());
    }
    if (found.value().number != last_.commit.number) {
        lose_all(Code::NOT_STORED);
        return {};
    }
    if (std::ranges::equal(claims, found.value().claims, {}, &store::Claim::owner, &store::Claim::owner)) {
        return {Code::IO, "a query was answered from an outdated copy; send all statements of Motet to the primary"};
    }
    return meet_owners(claims, found.value().claims);
}

Status Writer::read() {
    constexpr int64_t kMaxBytes = int64_t{4} << 20;
    std::map<std::string_view, PathLoad> loads;
    for (auto &[id, hosted] : hosted_) {
        if (hosted.deliveries && hosted.deliveries->next_read() <= now_) {
            loads.try_emplace(id.first);
        }
    }
    if (loads.empty()) {
        return {};
    }
    std::vector<std::pair<PartitionWriter *, PathLoad *>> due;
    for (auto &[id, hosted] : hosted_) {
        if (const auto load = loads.find(id.first); load != loads.end() && hosted.deliveries) {
            hosted.deliveries->add_load(load->second);
            due.emplace_back(&hosted, &load->second);
        }
    }
    std::erase_if(due, [&](const auto &each) { return !each.first->deliveries->is_due(*each.second, now_); });
    if (due.empty()) {
        return {};
    }
    // The store fills the first ones first.
    std::rotate(due.begin(), due.begin() + static_cast<ptrdiff_t>(system_.secret_number() % due.size()), due.end());
    store::Read request{{}, wall_time(system_), kMaxBytes, last_.commit};
    for (const auto &[hosted, load] : due) {
        ++load->readers;
    }
    for (const auto &[hosted, load] : due) {
        request.partitions.push_back(hosted->deliveries->begin_read(*hosted->claim, *load, now_));
    }
    Result<std::vector<store::Due>> results = store_.commits().read(request);
    std::vector<store::Claim> doubted;
    for (size_t i = 0; i < due.size(); ++i) {
        const auto &[hosted, load] = due[i];
        if (!results.ok()) {
            hosted->wake();
        } else if (store::Due &result = results.value()[i]; result.is_claimed) {
            for (const store::Message &message : result.messages) {
                note_lag(message, request.now);
            }
            hosted->deliveries->deliver(std::move(result), *load, now_);
        } else if (!hosted->is_over()) {
            doubted.push_back(*hosted->claim);
        }
    }
    return doubted.empty() ? std::move(results.status()) : recheck(doubted);
}

// The highest value stays for the interval of a scrape. A message that has failed is late on purpose.
void Writer::note_lag(const store::Message &message, store::Millis now) {
    if (message.due > store::kOverdue && message.attempts == 0 && (now - message.due) * kMillisecond > report_.lag) {
        report_.lag = (now - message.due) * kMillisecond;
        next_.lag_reset = now_ + 30 * kSecond;
    }
}

Status Writer::survey() { return surveyor_.run(store_, poll_.revision != 0, report_); }

// ---- Committing a batch, and settling one whose answer was lost

Status Writer::commit() {
    if (!batch_) {
        build_batch();
    }
    if (!batch_) {
        return {};
    }
    batch_->nonce = static_cast<int64_t>(system_.secret_number());  // an earlier request may have used the same ids
    bool has_repeats = false;
    Result<bool> stored = store_.commits().commit(*batch_, &has_repeats);
    if (const Code code = stored.status().code();
        code == Code::REFUSAL || code == Code::INVALID || (code == Code::NOT_BEGUN && !of_batch_.is_in_doubt)) {
        return reject(stored.status());
    }
    if (!stored.ok()) {
        of_batch_.is_in_doubt = true;
        for (store::Save &save : batch_->saves) {  // their uploads may be gone
            save.upload = 0;
        }
        return std::move(stored.status());
    }
    if (!stored.value()) {
        return settle();
    }
    confirm(has_repeats);
    return {};
}

// Returns the partitions that have added something. bytes: for the posts from outside.
std::set<const PartitionWriter *> Writer::add_changes(store::Batch &batch, int64_t bytes) {
    std::vector<PartitionWriter *> changed;
    for (auto each = hosted_.begin(); now_ >= next_.partitions && each != hosted_.end(); ++each) {
        if (each->second.has_changes()) {
            changed.push_back(&each->second);
        }
    }
    std::set<const PartitionWriter *> touched;
    for (PartitionWriter *hosted : changed) {
        if (hosted->add_changes(system_, batch, bytes / std::ssize(changed) + 1, stable_hash(report_.id))) {
            touched.insert(hosted);
        }
        awaited_.steps += std::exchange(hosted->started, 0);
    }
    return touched;
}

// Returns whether the next batch waits. The posts that came during the last commit have only just begun, and most
// handlers take far less time than a commit. Without a moment for them, each would wait for two commits.
bool Writer::gathers(bool has_changes) {
    if (awaited_.steps > 0 && awaited_.until == 0) {
        awaited_.until = now_ + std::min(last_.duration / 8, 2 * kMillisecond);
    }
    if (has_changes || awaited_.steps == 0 || now_ >= awaited_.until) {
        awaited_ = {};
    }
    return !has_changes && (steps_.empty() || awaited_.steps > 0);
}

// The store frees an id before it adds posts. So in one batch, a mere repetition of the failed post would run again.
static bool repeats_id(const store::Batch &batch, const store::Message &failed) {
    const std::string once = Origin::of(failed).key;
    return std::ranges::any_of(
        batch.posts, [&](const store::Post &each) { return each.once == once && each.message.actor == failed.actor; });
}

// A batch is what has gathered while the last one ran. The changes of the partitions come first, because a step that
// fails must replace what they say about its key.
void Writer::build_batch() {
    constexpr size_t kMaxSteps = 4096;
    constexpr size_t kMaxBytes = size_t{4} << 20;
    tables_.locks.advance(steps_, now_);
    std::erase_if(steps_, [](const Request &each) {
        return DurableActor::of(each.cell.get())->is_void(each.step->load) || each.cell->stopped();
    });
    tables_.locks.set_aside(steps_);
    BatchBuilder builder(wall_time(system_));
    std::set<const PartitionWriter *> touched = add_changes(builder.batch(), kMaxBytes);
    if (gathers(!touched.empty())) {
        return;
    }
    std::set<const ClaimGroup *> partitions;
    size_t bytes = 0;
    of_batch_.suspects = std::min(of_batch_.suspects, steps_.size());
    builder.batch().rows.allows_swaps = of_batch_.suspects == 1;
    const size_t most = of_batch_.suspects > 0 ? (of_batch_.suspects + 1) / 2 : std::min(steps_.size(), kMaxSteps);
    for (of_batch_.steps = 0; of_batch_.steps < most && bytes < kMaxBytes; ++of_batch_.steps) {
        const Request &next = steps_[of_batch_.steps];
        const DurableActor &actor = *DurableActor::of(next.cell.get());
        MOTET_ASSERT(!next.step->handled || next.step->handled->actor == actor.id);  // invariant 3 of DurableActor
        if (next.step->frees_id && repeats_id(builder.batch(), *next.step->handled)) {
            break;
        }
        builder.add(actor.id, actor.partition->id.second, *next.step, next.upload);
        builder.add_rows(actor.id, *actor.partition->layout, *next.step);
        if (partitions.insert(actor.partition.get()).second) {
            touched.insert(find(*next.cell));
        }
        bytes += next.step->bytes;
    }
    batch_ = std::move(builder.batch());
    batch_->last = last_.commit;
    MOTET_ASSERT(!touched.contains(nullptr));  // no step is written without a claim
    touched.erase(nullptr);
    for (const PartitionWriter *hosted : touched) {
        MOTET_ASSERT(hosted->claim);  // without one, its steps would be void
        batch_->claims.push_back(*hosted->claim);
        if (hosted->may_have_mark && !batch_->saves.empty()) {
            batch_->rows.published.push_back({hosted->claim->path, hosted->claim->partition, ""});
        }
    }
    std::ranges::sort(batch_->claims, {},
                      [](const store::Claim &claim) { return std::tie(claim.path, claim.partition); });
    of_batch_.is_in_doubt = of_batch_.is_upkeep = false;
}

// A constraint of the user has rejected the batch, and its error names no step. So the next batches have half of the
// suspects each, until one step fails alone. That keeps the order of all steps, and the first of two rivals wins.
// If a table was only locked, its steps wait instead.
Status Writer::reject(const Status &why) {
    if (of_batch_.is_in_doubt) {  // an earlier attempt could still pass
        begin_anew("the store has rejected a batch whose first attempt has had no answer");
        return {};
    }
    const bool is_alone = batch_->rows.allows_swaps && of_batch_.steps == 1;
    for (const store::Claim &claim : batch_->claims) {
        hosted_.at({claim.path, claim.partition}).undo_changes();
    }
    batch_.reset();
    next_.partitions = 0;
    const std::set<const store::Table *> tables = tables_to_blame(steps_, of_batch_.steps, why);
    if (of_batch_.is_upkeep) {
        tables_.upkeep.rejected(why, now_);
    } else if (why.code() == Code::NOT_BEGUN && !tables.empty()) {
        for (const store::Table *table : tables) {
            tables_.locks.note(*table, TableLocks::Use::write);
        }
    } else if (why.code() == Code::NOT_BEGUN || of_batch_.steps == 0 ||
               (is_alone && steps_.front().step->is_rejection)) {
        return {Code::IO, why.message()};  // no table of a user is to blame
    } else if (Request &first = steps_.front(); is_alone) {
        for (const store::Table *table : tables) {
            queue_.faults().note_rejected(*table, DurableActor::of(first.cell.get())->id.key, why, now_);
        }
        first.upload = 0;
        first.step = find(*first.cell)->reject(*first.cell, why, now_);
        of_batch_.suspects = 0;
        if (!first.step) {  // the actor has ended meanwhile
            steps_.pop_front();
        }
    } else {
        of_batch_.suspects = of_batch_.steps;
    }
    return {};
}

// The store has refused the batch. The number of the last commit shows whether an earlier attempt is stored. If none
// is, none will be, because a claim of the batch is lost.
Status Writer::settle() {
    next_.partitions = 0;
    const std::vector<store::Claim> own = batch_->claims;
    Result<store::Checked> checked = store_.commits().check(own, last_.commit.writer);
    if (!checked.ok()) {
        return std::move(checked.status());
    }
    if (of_batch_.is_in_doubt && checked.value().number == last_.commit.number + 1) {
        confirm(true);  // the answer that would have told is lost
    }
    batch_.reset();
    if (checked.value().number != last_.commit.number) {
        lose_all(of_batch_.is_in_doubt ? Code::OUTCOME_UNKNOWN : Code::NOT_STORED);
        return {};
    }
    for (const store::Claim &claim : own) {
        if (const auto hosted = hosted_.find({claim.path, claim.partition}); hosted != hosted_.end()) {
            hosted->second.undo_changes();
        }
    }
    return meet_owners(own, checked.value().claims);
}

// Resumes or loses each claim for which the store has another owner. A claim can be there more than once.
Status Writer::meet_owners(std::span<const store::Claim> own, std::span<const store::Claim> stored) {
    std::set<PartitionId> met;
    for (size_t i = 0; i < own.size(); ++i) {
        const auto hosted = hosted_.find({own[i].path, own[i].partition});
        if (stored[i].owner == own[i].owner || hosted == hosted_.end() || !met.insert(hosted->first).second) {
            continue;
        }
        const bool is_suspended =
            stored[i].owner == store::suspended(own[i].owner) && hosted->second.claim && !hosted->second.is_over();
        Result<bool> resumed = is_suspended ? resume(hosted->second) : false;
        if (!resumed.ok()) {
            return std::move(resumed.status());
        }
        if (!resumed.value()) {
            lose(own[i], &stored[i], Code::NOT_STORED);
        }
    }
    return {};
}

// An operator has edited some keys of the partition. The steps of the others stay, and form the next batch. The claim
// comes back only after the edited actors have lost their states, so an operator who sees that can rely on it.
Result<bool> Writer::resume(PartitionWriter &hosted) {
    next_.partitions = 0;
    hosted.wake();
    for (store::Resume request{*hosted.claim, 0, last_.commit};;) {
        Result<store::Resumed> answer = store_.commits().resume(request);
        if (!answer.ok() && request.known > 0) {  // it may count as a commit
            begin_anew("the store has not answered after an operator had changed it");
        }
        if (!answer.ok() || answer.value().is_lost) {
            return answer.ok() ? Result<bool>(false) : std::move(answer.status());
        }
        const std::vector<store::EditedKey> &edits = answer.value().edits;
        if (edits.empty()) {
            last_ = {{last_.commit.writer, last_.commit.number + 1}, now_, last_.duration};
            return true;
        }
        for (; request.known < std::ssize(edits); ++request.known) {
            const auto &[key, is_erased] = edits[static_cast<size_t>(request.known)];
            const store::ActorId actor{request.claim.path, key};
            hosted.edited(key, is_erased, now_);
            tables_.upkeep.edited(actor);
            system_.log().info(std::string("an operator has ") + (is_erased ? "erased " : "replaced the state of ") +
                               name_in_text(actor));
        }
    }
}

void Writer::confirm_steps(Now now) {
    of_batch_.suspects -= std::min(of_batch_.suspects, of_batch_.steps);
    for (; of_batch_.steps > 0; --of_batch_.steps, steps_.pop_front()) {
        Cell &cell = *steps_.front().cell;
        const Step &step = *steps_.front().step;
        Output &output = DurableActor::of(&cell)->output();
        MOTET_ASSERT(!DurableActor::of(&cell)->is_void(step.load));
        report_.failed_messages += step.error || step.frees_id ? 1 : 0;
        if (queue_.faults().has_rejections()) {
            for (const store::Table *table : tables_written_by(steps_.front())) {
                queue_.faults().note_written(*table);
            }
        }
        const bool clears = step.rows && step.rows->has_long_clear;
        if (PartitionWriter *hosted = clears || tables_.readers.load.feeds > 0 ? find(cell) : nullptr) {
            tables_.readers.confirmed(*hosted, DurableActor::of(&cell)->id.key, step);
            if (clears) {
                tables_.upkeep.await_clear(steps_.front().cell, *hosted);
            }
        }
        output.confirm(step);
        output.flush();
        if (PartitionWriter *hosted =
                step.handled || step.is_rejection || !step.reminders.empty() ? find(cell) : nullptr) {
            hosted->confirmed(cell, step, now);
            next_.partitions = 0;
        }
    }
}

void Writer::confirm(bool has_repeats) {
    const Now now = system_.clock().now();
    last_ = {{last_.commit.writer, last_.commit.number + 1}, now_, now.mono - now_};
    ++report_.commits;
    report_.steps += of_batch_.steps;
    report_.task_changes += batch_->tasks.size();
    report_.commit_time += now.mono - now_;
    if (std::ranges::any_of(batch_->attempts, [](auto &each) { return each.then == store::Attempt::Then::parks; })) {
        surveyor_.hasten(next_.tick);
    } else if (!batch_->tasks.empty()) {
        surveyor_.wake();
    }
    for (const store::Claim &claim : batch_->claims) {
        if (const auto found = hosted_.find({claim.path, claim.partition});
            found != hosted_.end() && found->second.claim && !of_batch_.is_upkeep) {
            found->second.may_have_mark = found->second.may_have_mark && batch_->saves.empty();
            MOTET_ASSERT(found->second.claim->owner == claim.owner);
            found->second.confirm_changes(has_repeats, now.mono);
            next_.partitions = found->second.has_unsettled() ? 0 : next_.partitions;
        }
    }
    of_batch_.is_upkeep ? tables_.upkeep.confirmed(now_, now.mono) : confirm_steps(now);
    for (const store::Receipt &receipt : batch_->receipts) {
        if (const auto found = hosted_.find({receipt.path, receipt.partition});
            found != hosted_.end() && !tables_.upkeep.delays(receipt)) {
            found->second.replies.answer(receipt);
        }
    }
    std::set<std::pair<int32_t, std::string_view>> receivers;
    for (const store::Post &post : batch_->posts) {
        const store::Message &message = post.message;
        receivers.insert({store::partition_of_key(message.actor.key, message.count), message.actor.path});
    }
    for (const auto &[number, path] : receivers) {
        PartitionId id{path, number};
        if (const auto found = hosted_.find(id); found != hosted_.end() && !found->second.is_over()) {
            found->second.wake();
            next_.partitions = 0;
        } else {
            posted_.insert(std::move(id));
        }
    }
    batch_.reset();
}

// The store has lost commits of this node, and nothing tells of which partitions.
void Writer::lose_all(Code code) {
    for (auto &[id, hosted] : hosted_) {
        if (const std::optional<store::Claim> own = hosted.claim) {
            lose(*own, nullptr, code);
        }
    }
    last_ = {};
    next_.partitions = 0;
}

// found: nullptr if the store has lost commits.
// Nothing decides between two nodes that run one plain actor, so the later one keeps it.
void Writer::lose(const store::Claim &own, const store::Claim *found, Code code) {
    const auto hosted = hosted_.find({own.path, own.partition});
    if (hosted == hosted_.end()) {
        return;
    }
    if (hosted->second.is_over()) {  // it has moved on, and its last changes came too late
        return hosted->second.lose(code, {}, false);
    }
    const bool went_back = found == nullptr;
    const bool has_rival = found && found->owner != 0 && found->node != node_;
    const bool ends = has_rival && hosted->second.partition->layout->is_plain();
    const std::string why = went_back   ? "the store has lost confirmed steps, as after a restore or a failover"
                            : ends      ? found->node + " runs it too; in a cluster, make it a singleton"
                            : has_rival ? found->node + " has claimed it in the store"
                                        : "its claim in the store was revoked";
    ++report_.lost_claims;
    report_.lost_claim = "the node has lost a claim of " + own.path + ": " + why;
    report_.lost_claim_at = now_;
    if (const std::optional<std::string> more = system_.log().admit(went_back ? "lost steps" : "lost claims", now_)) {
        system_.log().write(went_back || ends ? LogLevel::error : LogLevel::warning, [&] {
            return own.path + (own.count > 1 ? "/" + std::to_string(own.partition) : "") +
                   (ends ? " is stopped: " : " must load its states again: ") + why + *more;
        });
    }
    hosted->second.lose(code, why, ends);
    if (ends) {
        hosted->second.claim_at = INT64_MAX;
    }
}

}  // namespace motet::durable
