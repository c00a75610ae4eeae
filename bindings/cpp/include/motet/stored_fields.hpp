// Stored fields: loads, saves and restores the fields of a motet::Entity. Internal: programs do not need this header.
#pragma once

#include <motet/binding/step.h>
#include <motet/entity.hpp>
#include <motet/exception.hpp>
#include <motet/scanner.hpp>

#include <algorithm>
#include <cstdint>
#include <new>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>

namespace motet::detail {

// Why a message or a state cannot be read as the struct that a handler takes. The message is then unhandled, and the
// actor does not fail.
struct Unreadable {
    std::string reason;
    bool is_state = false;  // the engine has then dropped the step, and decides whether the call waits
};

// Reads the entries of an encoded map, each as the bytes of its key and its value.
class MapEntries : private Scanner {
  public:
    explicit MapEntries(std::string_view map) : Scanner(as_bytes(map)) { next(); }

    using Scanner::at_end;

    std::string_view take_entry() {
        const Bytes rest = left_;
        skip();
        skip();
        return as_text(rest.first(rest.size() - left_.size()));
    }

    // Takes entries up to that of a field, by its present or a former name. Returns false if there is none.
    bool find(const Field &field) {
        while (!at_end()) {
            const Head key = next();
            const std::string_view name = key.kind == Kind::text ? characters(key.value) : (skip_rest(key), "");
            skip();
            const auto matches = [&](std::string_view other) { return same_name(name, other); };
            if (matches(field.name) || std::any_of(field.was.begin(), field.was.end(), matches)) {
                return true;
            }
        }
        return false;
    }
};

template <class Value> std::string encoding(const Value &value, const char *name) {
    return encode(value, name, [](Bytes bytes) { return std::string(as_text(bytes)); });
}

template <class Value>
inline constexpr bool has_parts =
    form_of<Value> == Form::optional || form_of<Value> == Form::variant || form_of<Value> == Form::list ||
    form_of<Value> == Form::set || form_of<Value> == Form::map || form_of<Value> == Form::tuple ||
    form_of<Value> == Form::record || form_of<Value> == Form::adapted;
template <class Value> inline constexpr bool has_parts<const Value> = false;
template <> inline constexpr bool has_parts<std::monostate> = false;

// Gives each std::shared_ptr inside a value a content of its own, as a load would. All other parts stay in their place.
// is_key: the value is in an item of a set or a key of a map. That variant only checks the types, and is never called.
template <bool is_key = false, class Value> void unshare(Value &value, motet_system_t *system, const char *name) {
    [[maybe_unused]] const auto each = [&](auto &...parts) { (detail::unshare<is_key>(parts, system, name), ...); };
    if constexpr (!has_parts<Value>) {
    } else if constexpr (form_of<Value> == Form::optional) {
        static_assert(!is_key || std::is_same_v<Value, std::optional<ContentOf<Value>>>,
                      "a pointer in a set or in the key of a map has another address after a load; store its value");
        if constexpr (requires { value.use_count(); }) {
            if (value.use_count() > 1) {
                return decode_into(value, system, as_bytes(encoding(value, name)), name);
            }
        }
        if (value) {
            each(*value);
        }
    } else if constexpr (form_of<Value> == Form::adapted) {
        if constexpr (std::is_default_constructible_v<Value>) {  // an adaptor can refuse what it has written
            Value loaded{};
            decode_into(loaded, system, as_bytes(encoding(value, name)), name);
        }
    } else if constexpr (form_of<Value> == Form::variant) {
        std::visit(each, value);
    } else if constexpr (form_of<Value> == Form::tuple) {
        std::apply(each, value);
    } else if constexpr (form_of<Value> == Form::record) {
        if constexpr (HasFields<Value>) {
            value.motet_use_fields(each);
        }
    } else if constexpr (form_of<Value> == Form::set || form_of<Value> == Form::map) {
        static_cast<void>(&detail::unshare<true, typename Value::key_type>);
        if constexpr (requires { requires has_parts<typename Value::mapped_type>; }) {
            for (auto &&entry : value) {
                each(entry.second);
            }
        }
    } else if constexpr (has_parts<typename Value::value_type>) {
        for (auto &item : value) {
            each(item);
        }
    }
}

// Returns a map with those entries of `wanted` that differ from `present`. Both encode the fields of the same class.
inline std::string differing_fields(std::string_view wanted, std::string_view present) {
    std::string entries;
    unsigned count = 0;
    for (MapEntries left(wanted), right(present); !left.at_end();) {
        if (const std::string_view entry = left.take_entry(); entry != right.take_entry()) {
            entries += entry;
            ++count;
        }
    }
    return std::string{'\xde', static_cast<char>(count >> 8), static_cast<char>(count & 0xff)} + entries;  // map 16
}

// Keeps the fields of an object equal to its last committed state.
//
// A handler runs from enter() to pause() or finish(). One that throws reaches neither, so the next enter() undoes its
// changes. Changes are found by comparing two encodings of this very object, never with the stored bytes. Those can
// differ for equal values, if another release or language wrote them, or if a container has no order.
class StoredFields {
  public:
    StoredFields(const StoredFields &) = delete;
    StoredFields &operator=(const StoredFields &) = delete;

    // handler: tells coroutines apart. Throws Unreadable if the stored state does not fit the class.
    void enter(motet_context_t *context, const void *handler) {
        if (paused_ == handler) {
            // No other handler has run since.
        } else if (is_durable_) {
            if (motet_step_must_load(motet_context_self(context), MOTET_STEP_CURRENT) != 0 || !is_loaded_) {
                reload(context);
            } else if (is_open_) {
                restore(context, kept_);
                encode(kept_);  // a container without an order can now have another one
            }
        } else if (paused_ != nullptr) {
            encode(kept_);  // handlers interleave, and a refusal of this one must not undo the work of the other
        } else if (is_open_) {
            restore(context, kept_);
        }
        is_open_ = true;
        paused_ = nullptr;
    }

    void pause(const void *handler) { paused_ = handler; }

    // In a class that is not durable, an instance takes the fields of its predecessor, and leaves them for the next
    // one.
    void before_hook(motet_context_t *context, motet_type_t hook) {
        if (is_durable_) {
            return;
        }
        if (!std::exchange(is_loaded_, true)) {
            inherit(context);
        }
        if (hook == MOTET_TYPE_PRE_RESTART || hook == MOTET_TYPE_POST_STOP) {
            paused_ = nullptr;  // that coroutine never ends, so its changes are undone
            is_stopping_ = hook == MOTET_TYPE_POST_STOP;
            save(context);
        }
    }

    void finish(motet_context_t *context, bool may_have_changed) {
        const bool was_erased = std::exchange(was_erased_, false);
        const motet_ref_t *actor = motet_context_self(context);
        if (may_have_changed) {
            unshare(motet_context_system(context));
        }
        has_replaced_ = (may_have_changed || was_erased) && encode(kept_, is_durable_ ? nullptr : &replaced_);
        const bool has_changed = has_replaced_ || must_store_default(context);
        if (is_durable_ && (has_changed || motet_step_must_save(actor, MOTET_STEP_CURRENT) != 0)) {
            is_loaded_ = false;  // the engine does not have kept_ yet
            if (motet_message_type(motet_context_message(context)) == MOTET_TYPE_PRE_RESTART) {
                return;  // that step can only read
            }
            save(context);
            is_loaded_ = true;
            lacks_default_ = false;
        } else if (has_changed && is_stopping_) {
            save(context);
        }
        is_open_ = false;
    }

    // The reply after finish() has failed, and so has the handler. In a durable class, the engine drops its step.
    void take_back() {
        if (!is_durable_ && std::exchange(has_replaced_, false)) {
            kept_.swap(replaced_);
            is_open_ = true;
        }
    }

    // Whether the next instance could begin with other values, so that those of this one must be stored.
    [[nodiscard]] bool has_computed_defaults() const { return has_computed_fields_ || has_computed_parts_; }

    // Gives the fields their initial values, and deletes the stored state.
    void erase(motet_context_t *context) {
        const motet_ref_t *actor = motet_context_self(context);
        if (is_durable_) {
            check(motet_step_delete_state(actor, MOTET_STEP_CURRENT));
        }
        restore(context, initial_);
        was_erased_ = true;
        if (is_durable_) {
            encode(kept_);  // so that finish() does not save them again
            lacks_default_ = false;
        }
    }

  protected:
    // type_of_state also declares the schema, which only a durable class needs.
    StoredFields(motet_context_t *context, motet_type_t (*type_of_state)(motet_system_t *), const char *name)
        : is_durable_(motet_step_number(motet_context_self(context)) != 0),
          type_(is_durable_ ? check_number(type_of_state(motet_context_system(context)), name) : 0) {}
    ~StoredFields() = default;

    void keep_initial_values(motet_context_t *context, bool has_computed_fields, bool (*has_computed_parts)()) {
        has_computed_fields_ = is_durable_ && has_computed_fields;
        has_computed_parts_ = is_durable_ && has_computed_parts();
        unshare(motet_context_system(context));
        encode(initial_);
        kept_ = initial_;
    }

  private:
    // Replaces the bytes with the encoded fields, and returns whether they have changed. If so, `earlier` gets the
    // previous bytes, unless it is nullptr.
    virtual bool encode(std::string &bytes, std::string *earlier = nullptr) const = 0;
    virtual void decode(motet_system_t *system, Bytes bytes) = 0;
    virtual void unshare(motet_system_t *system) = 0;
    // stored: a state that load() has accepted, or nothing.
    virtual bool lacks_computed(std::string_view stored) const = 0;
    // Decodes the state that the engine has, if there is one. copy: gets its bytes, unless it is nullptr.
    virtual void load(motet_context_t *context, std::string *copy) = 0;

    void save(motet_context_t *context) const {
        const Bytes bytes = as_bytes(kept_);
        check(motet_step_save(motet_context_self(context), MOTET_STEP_CURRENT, type_, bytes.data(), bytes.size()));
    }

    void inherit(motet_context_t *context) {
        const motet_ref_t *actor = motet_context_self(context);
        if (motet_step_state_type(actor, MOTET_STEP_CURRENT) <= 0) {
            return;
        }
        motet_bytes_t *out = nullptr;
        check(motet_step_state(actor, MOTET_STEP_CURRENT, &out));
        const OwnedBytes owner(out);
        try {
            decode(motet_context_system(context), Bytes(motet_bytes_data(out), motet_bytes_size(out)));
            encode(kept_);
        } catch (...) {
            check(motet_step_reject_state(actor, MOTET_STEP_CURRENT, std::string(current_exception_text()).c_str()));
            restore(context, initial_);
        }
    }

    // A stream cannot save, and a stop must not bring a deleted state back.
    bool must_store_default(motet_context_t *context) const {
        if (!lacks_default_) {
            return false;
        }
        const motet_message_t *message = motet_context_message(context);
        return motet_message_type(message) != MOTET_TYPE_POST_STOP &&
               motet_call_is_stream(motet_message_sender(message)) != 1;
    }

    void reload(motet_context_t *context) {
        is_loaded_ = false;
        std::string stored;
        try {
            restore(context, initial_);
            load(context, has_computed_defaults() ? &stored : nullptr);
        } catch (const Error &error) {
            if (error.code() == Code::type_mismatch) {
                throw Unreadable{error.what(), true};
            }
            throw;
        }
        encode(kept_);
        lacks_default_ = (has_computed_fields_ && lacks_computed(stored)) ||
                         (has_computed_parts_ && !stored.empty() && stored != kept_);
        is_loaded_ = true;
    }

    // Leaves equal fields in their place, because a paused stream may point into one of them.
    void restore(motet_context_t *context, const std::string &bytes) {
        std::string changes = bytes;
        try {
            std::string now = bytes;
            unshare(motet_context_system(context));
            if (!encode(now)) {
                return;
            }
            changes = differing_fields(bytes, now);
        } catch (const Error &) {  // a field has a value that cannot be encoded, so there is nothing to compare
        }
        decode(motet_context_system(context), as_bytes(changes));
    }

    std::string initial_;           // the fields as the constructor has left them
    std::string kept_;              // the fields as the last finished handler has left them
    std::string replaced_;          // kept_ before its last change, if the class is not durable
    const void *paused_ = nullptr;  // the coroutine that has run last, if it waits
    bool is_durable_;
    motet_type_t type_;
    bool is_open_ = false;              // the fields may differ from kept_
    bool has_replaced_ = false;         // the last finish() has changed kept_
    bool was_erased_ = false;           // even a const method can do that
    bool is_loaded_ = false;            // kept_ has what the engine has
    bool is_stopping_ = false;          // it is not durable, and PostStop has begun
    bool lacks_default_ = false;        // the state lacks a computed one
    bool has_computed_fields_ = false;  // the class has one
    bool has_computed_parts_ = false;   // a struct inside the state has one
};

template <class Class> class StoredFieldsOf final : public StoredFields {
  public:
    StoredFieldsOf(Class &object, motet_context_t *context, bool has_constant_defaults)
        : StoredFields(context, &type_of<State<Class>>, name) {
        state_.object = &object;
        keep_initial_values(context, !has_constant_defaults && lacks_computed({}), [] {
            static const bool has_any = Schema::has_computed_parts<State<Class>>();
            return has_any;
        });
        if constexpr (has_rows<Class>) {
            RowsOf<Class>::bind(object, motet_context_system(context));
        }
    }

  private:
    static constexpr const char *name = message_name<State<Class>>::value;

    bool encode(std::string &bytes, std::string *earlier) const override {
        return detail::encode(state_, name, [&](Bytes now) {
            const bool has_changed = bytes != as_text(now);
            if (has_changed) {
                if (earlier != nullptr) {
                    earlier->swap(bytes);
                }
                bytes = as_text(now);
            }
            return has_changed;
        });
    }

    void decode(motet_system_t *system, Bytes bytes) override { decode_into(state_, system, bytes, name); }

    void unshare(motet_system_t *system) override {
        if constexpr (HasFields<Class>) {
            state_.motet_use_fields([&](auto &...fields) { (detail::unshare(fields, system, name), ...); });
        }
    }

    bool lacks_computed(std::string_view stored) const override {
        for (std::size_t i = 0; i != fields_of<Class>.size(); ++i) {
            if (!declared_constants<Class>[i] && (stored.empty() || !MapEntries(stored).find(fields_of<Class>[i]))) {
                return true;
            }
        }
        return false;
    }

    // Rejects a state of another class, or one that does not fit, so that no method can overwrite it.
    void load(motet_context_t *context, std::string *copy) override {
        motet_system_t *system = motet_context_system(context);
        const motet_ref_t *actor = motet_context_self(context);
        const motet_type_t type = motet_step_state_type(actor, MOTET_STEP_CURRENT);
        if (type == 0) {
            return;
        }
        motet_bytes_t *out = nullptr;
        check(motet_step_state(actor, MOTET_STEP_CURRENT, &out));
        const OwnedBytes owner(out);
        const Bytes bytes(motet_bytes_data(out), motet_bytes_size(out));
        std::string reason;
        try {
            if (type == type_of<State<Class>>(system)) {
                decode(system, bytes);
                if (copy != nullptr) {
                    *copy = as_text(bytes);
                }
                return;
            }
            reason = std::string("it is not a state of ") + name + "; a class must keep its stored name";
        } catch (const std::bad_alloc &) {
            throw;
        } catch (const Error &error) {
            reason = error.what();
        } catch (...) {
            reason = current_exception_text();
        }
        check(motet_step_reject_state(actor, MOTET_STEP_CURRENT, reason.c_str()));
        throw Error(Code::type_mismatch, reason);  // not reached: the rejection always throws
    }

    State<Class> state_;
};

// Stands in for StoredFields in an actor that is not an Entity.
struct NoFields {
    NoFields(const auto &, motet_context_t *, bool) {}
};

template <class Class> using FieldsFor = std::conditional_t<is_entity<Class>, StoredFieldsOf<Class>, NoFields>;

template <class Class, class... Other> auto with_row_types(Types<Other...> others) {
    if constexpr (has_rows<Class>) {
        return typename RowsOf<Class>::template TypesAnd<Other...>();
    } else {
        return others;
    }
}

// Returns whether the fields are valid, so that the caller can leave out code that would cause further errors.
template <class Class> constexpr bool check_fields() {
    constexpr bool loses_member =
        has_further_members<Class>(FieldTypes<Class>{}, decltype(with_row_types<Class>(list_other_types<Class>())){});
    static_assert(!loses_member,
                  "a member of this class would be lost; add it to MOTET_FIELDS or MOTET_ROWS, or to MOTET_NOT_SENT "
                  "if it is not a part of the state");
    static_assert(names_differ(fields_of<Class>),
                  "two names of fields differ only in case, _ or -; give one another name with MOTET_NAMES");
    []<class... Type>(Types<Type...>) {  // so that an error of theirs names the line that hosts the class
        (static_cast<void>(&detail::unshare<false, Type>), ...);
    }(FieldTypes<Class>{});
    return !loses_member;
}

}  // namespace motet::detail
