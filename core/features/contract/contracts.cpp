#include "core/features/contract/contracts.h"

#include <algorithm>

#include "core/base/config/keys.h"
#include "core/base/text.h"
#include "core/features/contract/payload_check.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/decode.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

namespace {

contract::Mode contract_mode(const Config &config) {
    const std::string mode = config.text("messages.contracts");
    return mode == "off" ? contract::Mode::off : mode == "refuse" ? contract::Mode::refuse : contract::Mode::warn;
}

std::vector<contract::MemberTypes> member_types(const Membership &machine, Now) {
    std::vector<contract::MemberTypes> members;
    for (const MemberRef &member : machine.state().members()) {
        const auto summary = member->data.find(kTypesKey);
        if (summary != member->data.end() && member->status < MemberStatus::exiting && member->node != machine.self()) {
            members.push_back({instance_of(member->node), summary->second, machine.view().reachable(member->uid())});
        }
    }
    return members;
}

// Returns the other node of a message of the protocol, or of an event of remoting.
std::optional<Address> other_node_of(const Envelope &envelope) {
    if (is_protocol(envelope.type())) {
        return envelope.sender() ? node_in(envelope.sender()->path()) : std::nullopt;
    }
    const auto remote = decode_field<std::string_view>(envelope.payload(), "remote");
    const Result<Address> address = Address::parse(remote.value_or(""));
    return address.ok() ? std::optional(address.value()) : std::nullopt;
}

// Returns the rights of the node of an actor; nothing if they depend on a HELLO that it has not sent yet.
std::optional<Rights> rights_of(const ActorRef &actor) {
    const auto *remote = dynamic_cast<const RemoteRef *>(&actor);
    if (!remote || remote->peer().is_member) {
        return Rights::member;
    }
    if (remote->peer().is_client()) {
        return Rights::client;
    }
    const Config &config = actor.system().config();
    return uses_keys(config) || config.boolean("remote.untrusted-mode") ? std::nullopt : std::optional(Rights::member);
}

std::optional<Rights> rights_of(System &system, const Address &node) {
    const Result<Ref> there = system.resolve(node.text() + "/system/contracts");
    return there.ok() ? rights_of(*there.value()) : std::nullopt;
}

ByteVector encode_report(const contract::Report &report) {
    return contract::encode_mismatch(report.type, report.node.text(), report.verdict == contract::Verdict::incompatible,
                                     report.description);
}

// Answers the ask of contract::schemas_of(). Unlike another node, it does not know the number of schemas, so an empty
// page tells it that it has all.
Code answer_tool(Context &context, const Envelope &envelope) {
    System &system = context.self().system();
    const bool is_shared = contract_mode(system.config()) != contract::Mode::off;
    if (const std::optional<contract::Request> request = contract::decode_request(envelope.payload())) {
        const size_t size = std::min<size_t>(contract::kPageSize, system.config().size("remote.max-message-size") / 2);
        const Rights reader = rights_of(*envelope.sender()).value_or(Rights::client);
        const std::string lines =
            is_shared ? contract::lines_for(Contracts::of(system).catalog(), *request, size, reader) : "";
        (void)context.reply(types::contract_page,
                            contract::encode(contract::Page{system.uid(), request->first, lines}));
    } else {
        context.drop(Code::MALFORMED);
    }
    return Code::OK;
}

}  // namespace

class Contracts::Actor final : public Behavior {
  public:
    explicit Actor(Ptr<Contracts> contracts) : contracts_(std::move(contracts)) {}
    Code receive(Context &context, const Envelope &envelope) override { return contracts_->receive(context, envelope); }

  private:
    const Ptr<Contracts> contracts_;
};

Contracts::Contracts(System &system)
    : system_(system), mode_(contract_mode(system.config())),
      exchange_(mode_, system.uid(), system.config().size("remote.max-message-size")) {}

Status Contracts::open(System &system) {
    const auto contracts = make_counted<Contracts>(system);
    system.extensions().add(contracts);
    system.extensions().set_methods(&contracts->methods_);
    for (const std::string &schema : system.config().schemas()) {
        if (Status declared = contracts->declare(schema); !declared.ok()) {
            return declared;
        }
    }
    return system.config().boolean("remote.enabled") ? contracts->spawn_actor() : Status();
}

// With the mode off, the actor only takes the summaries of other nodes, which otherwise would be dead letters.
Status Contracts::spawn_actor() {
    const auto props =
        Props::internal([self = Ptr<Contracts>(this)](Context &) { return std::make_unique<Actor>(self); });
    props->mailbox_capacity = 100'000;  // whatever the program has configured for its actors
    props->supervision.directive = Directive::resume;
    Result<Ptr<Cell>> actor = system_.spawn(*system_.guardians().system(), Ptr<const Props>(props), "contracts");
    if (!actor.ok()) {
        return std::move(actor.status());
    }
    if (mode_ != contract::Mode::off) {
        system_.events().subscribe({types::associated, types::disassociated}, *actor.value());
        system_.events().set_subscribe_hook(types::contract_mismatch, [this](const Ref &subscriber, TypeRange events) {
            send_reports(subscriber, events);
        });
    }
    const std::lock_guard lock(mutex_);
    actor_ = std::move(actor.value());
    return {};
}

void Contracts::attach(Ptr<Cluster> cluster) {
    Ptr<Cell> actor;
    {
        const std::lock_guard lock(mutex_);
        cluster_ = std::move(cluster);
        actor = actor_;
    }
    if (mode_ != contract::Mode::off) {
        system_.events().subscribe({types::member_joined, types::member_reachable}, *actor);
        system_.events().subscribe({types::check, types::check}, *actor);
        publish();
    }
}

void Contracts::close(Nanos) {
    Ptr<Cell> actor;  // all are released after the lock
    Ptr<Cluster> cluster;
    std::map<UniqueAddress, std::function<void(Status)>> answers;
    const std::lock_guard lock(mutex_);
    std::swap(actor, actor_);
    std::swap(cluster, cluster_);
    answers.swap(answers_);
}

Ptr<Cluster> Contracts::cluster() const {
    const std::lock_guard lock(mutex_);
    return cluster_;
}

contract::Catalog Contracts::catalog() const {
    const std::lock_guard lock(mutex_);
    return exchange_.own();
}

Status Contracts::check(std::string_view type, Bytes payload) const {
    const std::lock_guard lock(mutex_);
    const contract::Schema *schema = type.find('+') == std::string_view::npos ? exchange_.own().find(type) : nullptr;
    return schema ? contract::check_message(*schema, payload) : Status();
}

const contract::Schema *Contracts::reader_of(std::string_view type) const {
    const std::lock_guard lock(mutex_);
    if (const contract::Schema *schema = exchange_.own().find(type)) {
        return schema;
    }
    for (const std::shared_ptr<const contract::Schema> &schema : exchange_.own().schemas()) {
        if (std::binary_search(schema->was.begin(), schema->was.end(), type) && !exchange_.own().is_replaced(*schema)) {
            return schema.get();
        }
    }
    return nullptr;
}

std::vector<std::string> Contracts::retired_in(std::string_view of_class) const {
    std::unique_lock lock(mutex_);
    const contract::Hosting *own = contract::hosting_in(exchange_.own(), of_class);
    lock.unlock();
    return own ? own->retired : releases_.listed_in(of_class, &contract::Hosting::retired);
}

bool Contracts::has_other_host(std::string_view of_class) const {
    const std::lock_guard lock(mutex_);
    return releases_.has_other_host(of_class, exchange_.own());
}

std::optional<bool> Contracts::is_opened_by_all(std::string_view name) const {
    const auto openings = openings_.read();
    const auto found = openings->find(name);
    return found == openings->end() ? std::nullopt : std::optional(found->second);
}

void Contracts::update_openings(bool lacks_catalogs) {
    std::set<const contract::Catalog *> catalogs = exchange_.catalogs_of_members();
    catalogs.insert(&exchange_.own());
    openings_.change([&](contract::Openings &known) {
        known = lacks_catalogs ? contract::openings_in(catalogs, known) : contract::openings_in(catalogs);
    });
}

bool Contracts::is_allowed_elsewhere(std::string_view of_class, std::vector<std::string> contract::Hosting::*option,
                                     std::string_view name) const {
    const std::string whole = std::string(of_class) + '.' + folded(name);
    return contract::has_name(releases_.listed_in(of_class, option), name) ||
           (reader_of(std::string(of_class).append(contract::Hosting::kSuffix)) && !reader_of(whole) &&
            !reader_of(whole + ".row") && releases_.may_yet_learn(whole, system_.clock().mono()));
}

void Contracts::set_tasks(const std::string &of_class, bool is_of_tasks) {
    const std::lock_guard lock(mutex_);
    if (is_of_tasks) {
        task_classes_.insert(of_class);
    } else {
        task_classes_.erase(of_class);
    }
}

Status Contracts::check_not_tasks(const std::string &of_class) const {
    const std::lock_guard lock(mutex_);
    return task_classes_.contains(of_class)
               ? Status(Code::UNTRUSTED, of_class + " is a class of tasks, which takes no calls or posts; start its "
                                                    "method with start_task in a method of an entity")
               : Status();
}

// Only a member counts as a host, so that no client can make work wait.
void Contracts::learn(const contract::Catalog &other, bool is_of_member) {
    const contract::Catalog own = catalog();
    std::set<std::string_view> classes;
    for (const std::shared_ptr<const contract::Schema> &schema : own.schemas()) {
        classes.insert(schema->class_name());
    }
    for (const auto &[schema, is_hosted] : contract::class_schemas_of(other)) {
        if (classes.contains(schema->class_name())) {
            releases_.add({schema, is_hosted && is_of_member});
        }
    }
}

Status Contracts::declare(std::string_view schema) {
    Result<contract::Schema> parsed = contract::Schema::parse(schema);
    if (!parsed.ok()) {
        return std::move(parsed.status());
    }
    {
        const std::lock_guard lock(mutex_);
        if (Result<bool> added = exchange_.declare(std::move(parsed.value())); !added.ok() || !added.value()) {
            return std::move(added.status());
        }
        update_openings(true);  // members that had the same catalog now have one that must be fetched
    }
    methods_.forget();
    ++revision_;
    publish();
    wake();
    return {};
}

// This happens at once, so that a request to join has all types that were declared before. Threads can overtake each
// other here.
void Contracts::publish() {
    const Ptr<Cluster> membership = cluster();
    std::optional<contract::Summary> summary;
    if (membership) {
        const std::lock_guard lock(mutex_);
        summary = exchange_.summary();
    }
    if (summary) {
        (void)membership->update_reserved_data(kTypesKey, [&](std::string &value) {  // fails only after the close
            const std::optional<contract::Summary> present = contract::Summary::parse(value);
            value = present && present->count > summary->count ? value : summary->bytes();
            return Status();
        });
    }
}

void Contracts::wake() {
    Ptr<Cell> actor;
    {
        const std::lock_guard lock(mutex_);
        actor = actor_ && !std::exchange(is_woken_, true) ? actor_ : nullptr;
    }
    if (actor) {
        actor->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
    }
}

void Contracts::vet(const Member &joiner, std::function<void(Status)> answer) {
    {
        const std::lock_guard lock(mutex_);
        if (!actor_) {
            return;
        }
        exchange_.vet(system_.clock().mono(), joiner.node, joiner.data.at(kTypesKey));
        std::swap(answers_[joiner.node], answer);
    }
    wake();
}

Code Contracts::receive(Context &context, const Envelope &envelope) {
    constexpr int64_t kRetryTimer = 1;
    const TypeId type = envelope.type();
    if (group_of(type) == TypeGroup::hook) {
        return Code::OK;
    }
    if (type == types::check) {  // before anything that can fail, or wake() would never send another one
        const std::lock_guard lock(mutex_);
        is_woken_ = false;
    }
    const bool of_node = is_protocol(type) || type == types::associated || type == types::disassociated;
    const std::optional<Address> node = of_node ? other_node_of(envelope) : std::nullopt;
    if (of_node ? !node : type != types::check && !is_event(type)) {
        return Code::UNHANDLED;
    }
    if (type == types::contract_request && !envelope.sender()->path().starts_with(node->text() + "/system/contracts")) {
        return answer_tool(context, envelope);
    }
    const Ptr<Cluster> membership = cluster();
    const auto members = membership ? membership->inspect(member_types) : std::vector<contract::MemberTypes>();
    const std::optional<Rights> rights =
        node && type != types::disassociated ? rights_of(system_, *node) : std::nullopt;
    contract::Exchange::Effects effects;
    std::vector<std::pair<std::function<void(Status)>, std::optional<Status>>> ended;  // answers, and their decisions
    Code code = Code::OK;
    {
        const std::lock_guard lock(mutex_);
        exchange_.set_members(members);
        if (type == types::associated) {
            exchange_.on_associated(*node, rights);
        } else if (type == types::disassociated) {
            exchange_.on_disassociated(*node);
        } else if (node) {
            code = exchange_.on_message(*node, type, envelope.payload(), rights.value_or(Rights::client));
        }
        effects = exchange_.advance(system_.clock().mono());
        update_openings(effects.waits_for_member);
        for (auto &[joiner, decision] : effects.decisions) {
            if (auto answer = answers_.extract(joiner)) {
                ended.emplace_back(std::move(answer.mapped()), std::move(decision));
            }
        }
    }
    is_ready_.store(mode_ != contract::Mode::refuse || !effects.waits_for_member, std::memory_order_relaxed);
    carry_out(context, effects);
    for (auto &[answer, decision] : ended) {
        if (decision) {
            answer(std::move(*decision));
        }
    }
    if (code != Code::OK) {
        context.drop(code);
    }
    ActorTimers &timers = context.self().timers();
    return effects.waits && !timers.active(kRetryTimer)
               ? timers.start(kRetryTimer, {kSecond}, types::check, {}, {}).code()
               : Code::OK;
}

void Contracts::carry_out(Context &context, const contract::Exchange::Effects &effects) {
    for (const contract::Exchange::Send &send : effects.sends) {
        if (const Result<Ref> there = system_.resolve(send.to.text() + "/system/contracts"); there.ok()) {
            (void)there.value()->tell(send.type, send.payload, &context.self(), {});
        }
    }
    for (const auto &[other, is_of_member] : effects.catalogs) {
        learn(other, is_of_member);
    }
    const auto log = [&](LogLevel level, const std::string &text) {
        constexpr int64_t kLogged = 50;  // lines, before there is a pause
        if (const std::optional<std::string> more = system_.log().admit("contracts", system_.clock().mono(), kLogged)) {
            system_.log().log(level, text + *more);
        }
    };
    for (const std::string &warning : effects.warnings) {
        log(LogLevel::warning, warning);
    }
    for (const contract::Report &report : effects.reports) {
        const bool is_error = mode_ == contract::Mode::refuse && report.verdict == contract::Verdict::incompatible;
        log(is_error ? LogLevel::error : LogLevel::warning,
            "a message type is " + std::string(contract::name_of(report.verdict)) + ": " + report.description);
        system_.events().publish(types::contract_mismatch, encode_report(report));
    }
}

std::vector<contract::Report> Contracts::reports() const {
    const std::lock_guard lock(mutex_);
    return exchange_.reports();
}

// A report that is new at this moment can arrive twice, but none is lost.
void Contracts::send_reports(const Ref &subscriber, TypeRange events) {
    system_.events().admit(events, *subscriber);
    for (const contract::Report &report : reports()) {
        (void)subscriber->tell(types::contract_mismatch, encode_report(report), nullptr, {});
    }
}

}  // namespace motet
