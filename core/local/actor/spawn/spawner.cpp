#include "core/local/actor/spawn/spawner.h"

#include "core/local/actor/cell.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/spawn/properties.h"
#include "core/local/actor/system.h"

namespace motet {

using namespace std::string_view_literals;  // their size is known, so a comparison needs no call

Status Spawner::read_deployments() {
    Result<Deployments> read = Deployments::read(system_.config());
    if (!read.ok()) {
        return std::move(read.status());
    }
    deployments_ = std::move(read.value());
    for (const Deployment &deployment : deployments_.all()) {
        Props props;
        Status known = deploy_properties(modules_, props, deployment.properties, false);
        if (known.ok()) {
            known = system_.dispatchers().check(props.dispatcher);
        }
        if (Result<MailboxSettings> mailbox = system_.mailboxes().of(props); known.ok() && !mailbox.ok()) {
            known = std::move(mailbox.status());
        }
        if (!known.ok()) {
            return {known.code(), "actor.deployment.\"" + deployment.path + "\": " + known.message()};
        }
    }
    return {};
}

Result<Ptr<const Props>> Spawner::deployed(const Cell &parent, const std::string &name, Ptr<const Props> props) const {
    std::vector<std::string> names = {name};
    const Cell *above = &parent;
    for (; above->parent() && above->parent()->parent(); above = above->parent()) {
        names.insert(names.begin(), above->name());
    }
    const Deployment *deployment = above->name() == "user" ? deployments_.find(names) : nullptr;
    if (!deployment) {
        return props;
    }
    Ptr<Props> changed = props->copy();
    const bool for_many = deployment->path.find('*') != std::string::npos;
    if (Status set = deploy_properties(modules_, *changed, deployment->properties, for_many); !set.ok()) {
        return Status(set.code(), "actor.deployment.\"" + deployment->path + "\": " + set.message());
    }
    if (parent.routing()) {  // otherwise "/router/**" would turn routees into routers, without end
        changed->strategies[SpawnStage::composition] = props->strategies[SpawnStage::composition];
    }
    return Ptr<const Props>(changed);
}

Result<Ptr<Cell>> Spawner::spawn(Cell &parent, Ptr<const Props> props, const std::string &name, bool named) {
    if (named) {
        if (Status valid = check_actor_name(name); !valid.ok()) {
            return valid;
        }
    }
    ActorName own_name = named ? ActorName::of(name) : parent.tree().family().next_name();
    props = types_.complete(std::move(props));
    if (!deployments_.empty()) {
        Result<Ptr<const Props>> changed = deployed(parent, own_name.text(), std::move(props));
        if (!changed.ok()) {
            return std::move(changed.status());
        }
        props = std::move(changed.value());
    }
    if (!props->changed.empty()) {
        Status idle = check_effects(*props);
        if (idle.ok()) {
            idle = check_actor_effects(*props);
        }
        if (!idle.ok()) {
            return Status(idle.code(), "actor \"" + own_name.text() + "\": " + idle.message());
        }
    }
    return spawn_from(kSpawnStages[0], parent, std::move(props), std::move(own_name));
}

Result<Ptr<Cell>> Spawner::spawn_from(SpawnStage first, Cell &parent, Ptr<const Props> props, ActorName name) {
    for (const SpawnStage stage : kSpawnStages) {
        if (stage >= first && props->strategies.applies(stage, system_)) [[unlikely]] {
            return props->strategies[stage]->spawn(parent, *props, std::move(name));
        }
    }
    return create(parent, std::move(props), std::move(name));
}

Result<Ptr<Cell>> Spawner::create(Cell &parent, Ptr<const Props> props, ActorName name, std::string fields) noexcept {
    if (system_.guardians().closing() && &parent != system_.guardians().system().get()) {
        return Status(Code::CLOSED, "actor \"" + name.text() + "\" was not created: the system is closing");
    }
    if (parent.tree().path_size() + 1 + name.size() > kMaxLocalPathSize) {
        return Status(Code::BAD_NAME, "actor \"" + name.text() + "\" below " + parent.public_path() +
                                          ": a path has at most " + std::to_string(kMaxLocalPathSize) +
                                          " bytes besides the address");
    }
    if (!props->make_behavior && !props->polled) {
        return Status(Code::INVALID,
                      "actor \"" + name.text() + "\": " +
                          (props->type.empty() ? "its props have no behavior"
                                               : "no actor type \"" + props->type + "\" is registered here, at " +
                                                     system_.address().text()));
    }
    if (props->made_elsewhere() && props->type.empty() && props->polled_props == 0) {
        return Status(Code::INVALID, "actor \"" + name.text() +
                                         "\": the number 0 is for actors that are made by the name of their type");
    }
    Result<MailboxSettings> mailbox = system_.mailboxes().of(*props);
    if (!mailbox.ok()) {
        return std::move(mailbox.status());
    }
    if (entities_below(parent) && props->input_gate.get() == parent.input_gate() && !props->make_gates) {
        mailbox.value().has_gate = false;  // it obeys that of its parent, and so takes no more memory than others
    }
    Dispatcher *runs = nullptr;
    std::unique_ptr<PolledActor> polled;
    if (props->run_elsewhere()) {
        polled = props->polled->make_actor(props, parent, mailbox.value());
        runs = polled.get();
    } else if (props->dispatcher == "default"sv) {
        runs = &system_.dispatchers().standard();
    } else {
        Result<Dispatcher *> found = system_.dispatchers().get(props->dispatcher);
        if (!found.ok()) {
            return std::move(found.status());
        }
        runs = found.value();
    }
    const MonitorTag tag = system_.monitor().tag_of_child(parent, name, *props);
    Ptr<Cell> cell = make_counted<Cell>(system_, &parent, std::move(name), *props, *runs, mailbox.value());
    cell->state().set_tag(tag);
    if (!fields.empty()) {
        cell->state().cold().ending.fields = std::move(fields);
    }
    (void)polled.release();
    Status joined = props->polled ? props->polled->add(*cell) : Status();
    Status added = joined.ok() ? parent.tree().family().add(*cell) : std::move(joined);
    if (!added.ok()) {
        release(*props, *runs, cell.get());
        return added;
    }
    system_.monitor().note_start(*cell);
    cell->start();
    return cell;
}

void Spawner::release(const Props &props, Dispatcher &dispatcher, const Cell *cell) {
    if (props.polled && cell) {
        props.polled->remove(*cell);
    } else if (props.dispatcher == "pinned"sv) {
        system_.dispatchers().release(dispatcher);
    }
}

}  // namespace motet
