// A Class is a table of declarations with the functions of a program in C. All its actors share it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/classes/declarations.h"
#include "core/classes/value.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::classes {

class MethodRun;

class Class {
  public:
    struct Member {
        // It sets `out`, and returns the same codes as Behavior::receive(). Empty unless it is a method, "receive", or
        // a field whose default is computed.
        std::function<Code(MethodRun &, Value &out)> body;
        std::shared_ptr<void> user_data;
    };

    // Errors: INVALID if a function is missing or has no use, and those of TypeTable::intern().
    static Result<std::shared_ptr<const Class>> make(Declarations declared, std::vector<Member> members);

    // Gives props the options of the class.
    using SetProperty = std::function<Status(const std::string &key, const std::string &value)>;
    Status describe(const SetProperty &set) const;

    struct Method {
        const Declarations::Method *declared;
        TypeId call;
        TypeId reply;
    };

    Declarations declared;
    std::vector<Member> members;
    std::vector<Method> methods;
    std::vector<TypeId> row_types;  // of declared.collections
    TypeId state_type = 0;
};

// Adds the schemas of a class to a system. A caller that lists no fields says nothing about the state.
Status declare_class(System &system, const Declarations &declared, bool is_host);

// What one actor keeps from call to call. A call that was abandoned can outlive the actor, and keeps this too.
struct ClassInstance {
    const std::shared_ptr<const Class> of;
    const std::shared_ptr<void> state;                 // of the program
    std::string fields = {};                           // if it is not durable
    std::shared_ptr<const store::State> checked = {};  // the last state that has been found to fit
};

std::unique_ptr<Behavior> make_behavior(ClassInstance instance);

// Returns the key of an entity; an empty text for another actor.
std::string key_of(const Cell &actor);

}  // namespace motet::classes
