#include "core/classes/class.h"

#include "core/base/text.h"
#include "core/classes/method_run.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/payload_check.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/path.h"
#include "core/sharding/instance/kept_fields.h"

namespace motet::classes {

namespace {

class ClassBehavior final : public Behavior {
  public:
    explicit ClassBehavior(ClassInstance instance) : instance_(std::make_shared<ClassInstance>(std::move(instance))) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (!is_lifecycle_signal(envelope.type()) || !keeps_fields(&context.self())) [[likely]] {
            return MethodRun::receive(instance_, context, envelope);
        }
        if (!std::exchange(has_taken_fields_, true)) {
            take_fields(context.self());
        }
        const Code code = MethodRun::receive(instance_, context, envelope);
        if (is_last_hook(envelope.type())) {
            leave_fields(context.self(), instance_->fields);
        }
        return code;
    }

  private:
    void take_fields(Cell &actor) {
        std::string fields = take_left_fields(actor);
        const Status fits = fields.empty() ? Status() : check_payload(instance_->of->declared.state, bytes_in(fields));
        fits.ok() ? void(instance_->fields = std::move(fields)) : warn_of_unreadable_fields(actor, fits.message());
    }

    const std::shared_ptr<ClassInstance> instance_;
    bool has_taken_fields_ = false;
};

}  // namespace

std::unique_ptr<Behavior> make_behavior(ClassInstance instance) {
    return std::make_unique<ClassBehavior>(std::move(instance));
}

std::string key_of(const Cell &actor) {
    const std::string path = actor.lasting_path();
    return path.empty() ? "" : unescape_name(std::string_view(path).substr(path.rfind('/') + 1));
}

Status declare_class(System &system, const Declarations &declared, bool is_host) {
    std::vector<const contract::Schema *> schemas;
    if (declared.has_fields() || (is_host && declared.is_durable())) {
        schemas.push_back(&declared.state);
    }
    for (const Declarations::Method &method : declared.methods) {
        schemas.insert(schemas.end(), {&method.reply, &method.call});
    }
    for (const Declarations::Collection &collection : declared.collections) {
        schemas.push_back(&collection.row);
    }
    for (const contract::Schema *schema : schemas) {
        if (Status added = Contracts::of(system).declare(schema->json); !added.ok()) {
            return added;
        }
    }
    if (declared.is_of_tasks) {
        Contracts::of(system).set_tasks(declared.name, true);
    }
    return {};
}

Result<std::shared_ptr<const Class>> Class::make(Declarations declared, std::vector<Member> members) {
    const auto made = std::make_shared<Class>(Class{std::move(declared), std::move(members), {}, {}});
    const std::string place = "the class " + excerpt(made->declared.name);
    FirstError errors;
    const auto type_of = [&](const contract::Schema &schema) {
        Result<TypeId> type = TypeTable::of_process().intern(schema.name);
        errors.note(std::move(type.status()));
        return type.ok() ? type.value() : 0;
    };
    std::vector<std::string> names(made->members.size());  // of the members that need a function
    if (made->declared.receive) {
        names[*made->declared.receive] = "receive";
    }
    for (const auto &[field, member] : made->declared.computed) {
        names[member] = field;
    }
    for (const Declarations::Method &method : made->declared.methods) {
        names[method.member] = method.name;
        made->methods.push_back({&method, type_of(method.call), type_of(method.reply)});
    }
    for (size_t member = 0; member < names.size(); ++member) {
        if (names[member].empty() != !made->members[member].body) {
            errors.note(
                {Code::INVALID,
                 names[member].empty()
                     ? place + " has a function for its member " + std::to_string(member + 1) +
                           ", which is neither a method nor a field; write a method with (), also without parameters"
                     : place + " has no function for " + names[member] +
                           "; only a program that makes no props can leave that out"});
        }
    }
    for (const Declarations::Collection &collection : made->declared.collections) {
        made->row_types.push_back(type_of(collection.row));
    }
    made->state_type = type_of(made->declared.state);
    return errors.ok() ? Result<std::shared_ptr<const Class>>(made) : errors.status();
}

Status Class::describe(const SetProperty &set) const {
    std::vector<std::string> lists, maps;
    for (const Declarations::Collection &collection : declared.collections) {
        (collection.is_list ? lists : maps).push_back(collection.name);
    }
    FirstError errors;
    errors.note(set("class", declared.name));
    errors.note(set("durable", declared.is_durable() ? "on" : "off"));
    errors.note(set("durable.row-lists", joined(lists)));
    errors.note(set("durable.row-maps", joined(maps)));
    errors.note(set("durable.indexes", joined(declared.indexes, ";")));
    for (const auto &[key, value] : declared.properties) {
        errors.note(set(key, value));
    }
    return errors.ok() ? Status()
                       : Status(errors.status().code(),
                                "the class " + excerpt(declared.name) + ": " + errors.status().message());
}

}  // namespace motet::classes
