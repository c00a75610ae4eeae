// Schema: describes a message type to the engine, which compares it with those of other nodes (docs/contracts.md).
// Internal: programs do not need this header.
#pragma once

#include <motet/codec.hpp>
#include <motet/contract.h>
#include <motet/forms.hpp>
#include <motet/registered.hpp>
#include <motet/trace.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// A schema is made once, so the compiler need not spend time on making this code fast.
#define MOTET_DETAIL_RARELY [[gnu::cold, gnu::noinline]]

namespace motet::detail {

// The compiler can make a new object of such a type, so all its values are constants.
template <class Value>
concept Constant = requires { typename std::bool_constant<(static_cast<void>(Value()), true)>; };

// Which fields are in MOTET_CONSTANT_DEFAULTS.
template <class Value>
inline constexpr auto declared_constants = [] {
    std::array<bool, fields_of<Value>.size()> are_listed{};
    if constexpr (requires { Value::motet_constant_defaults; }) {
        const auto members = split_names<fields_of<Value>.size()>(Value::motet_field_names);
        for (std::size_t i = 0; i != members.size(); ++i) {
            are_listed[i] = position_in(Value::motet_constant_defaults, members[i]) >= 0;
        }
    }
    return are_listed;
}();

// Writes the JSON text of one schema.
class Schema {
  public:
    template <Sendable T> MOTET_DETAIL_RARELY static std::string of() {
        constexpr std::string_view codec = codec_of<T>();
        Schema schema(message_name<T>::value);
        schema.is_of_rows_ = requires { T::row_type; };
        schema.former_names(options_of<T>.was);
        schema.add(options_of<T>.receive_only ? R"(,"receive-only":true)" : "");
        if constexpr (requires { message_name<T>::reply; }) {
            schema.method(T::motet_class, T::motet_record, message_name<T>::reply, T::motet_is_stream);
        }
        schema.add(R"(,"type":)");
        if constexpr (codec == "msgpack" || codec == "json") {
            schema.type<T>();
        } else {
            schema.quoted(codec == "utf8" ? "text" : codec == "raw" ? "bytes" : "opaque");
        }
        return schema.finish();
    }

    // For the items of a follower, which need no name of their own.
    template <class Item> MOTET_DETAIL_RARELY static std::string of_reader() {
        Schema schema("followed");
        schema.is_of_rows_ = true;
        schema.add(R"(,"type":)").type<Item>();
        return schema.finish();
    }

    // Whether a struct inside a value has a default that may be computed.
    template <class Value> MOTET_DETAIL_RARELY static bool has_computed_parts() {
        Schema schema("");
        schema.type<Value>();
        schema.finish();
        return schema.has_computed_parts_;
    }

  private:
    using Describe = void (Schema::*)();

    struct Record {
        std::string_view full_name;
        std::string key;
        Describe fields;
    };

    MOTET_DETAIL_RARELY explicit Schema(const char *name) { add(R"({"language":"cpp","name":)").quoted(name); }

    template <class = void>
    MOTET_DETAIL_RARELY void method(std::string_view owner, std::string_view name, const char *reply, bool is_stream) {
        add(R"(,"method":)").quoted(std::string(simple_name(owner)).append(".").append(name));
        add(R"(,"reply":)").quoted(reply).add(is_stream ? R"(,"stream":true)" : "");
    }

    MOTET_DETAIL_RARELY std::string finish() {
        add(R"(,"records":{)");
        for (std::size_t i = 0; i < records_.size(); ++i) {  // the fields can add records
            item().quoted(records_[i].key).add(":[");
            (this->*records_[i].fields)();
            add("]");
        }
        return add("}}").text_;
    }

    MOTET_DETAIL_RARELY Schema &add(std::string_view json) {
        text_ += json;
        return *this;
    }

    // Begins an item of a list or object.
    Schema &item() { return add(text_.back() == '[' || text_.back() == '{' ? "" : ","); }

    MOTET_DETAIL_RARELY Schema &quoted(std::string_view text) {
        text_ += '"';
        for (const char &letter : text) {
            add(letter == '"' || letter == '\\' ? "\\" : "").add({&letter, 1});
        }
        return add("\"");
    }

    MOTET_DETAIL_RARELY void former_names(const FormerNames &names) {
        add(R"(,"was":[)");
        for (const char *name : names) {
            item().quoted(name);
        }
        add("]");
    }

    template <class Value> MOTET_DETAIL_RARELY void type() {
        constexpr Form form = form_of<Value>;
        if constexpr (requires { Value::motet_record; }) {
            record(full_name<Value>(), Value::motet_record, &Schema::fields<Value>);
        } else if constexpr (form == Form::record) {
            record(full_name<Value>(), full_name<Value>(), &Schema::fields<Value>);
        } else if constexpr (form == Form::boolean || form == Form::integer || form == Form::real) {
            quoted(name_of(dtype_of<NumberOf<Value>>()));
        } else if constexpr (form == Form::enumeration) {
            enumeration<Value>();
        } else if constexpr (form == Form::optional) {
            wrap("optional", &Schema::type<ContentOf<Value>>);
        } else if constexpr (form == Form::list || form == Form::set) {
            wrap(form == Form::list ? "list" : "set", &Schema::type<typename Value::value_type>);
        } else if constexpr (form == Form::map) {
            wrap("map", &Schema::types<typename Value::key_type, typename Value::mapped_type>);
        } else if constexpr (form == Form::tuple) {
            tuple<Value>(std::make_index_sequence<std::tuple_size_v<Value>>());
        } else if constexpr (form == Form::variant) {
            variant(static_cast<const Value *>(nullptr));
        } else if constexpr (std::is_same_v<Value, AnyArray>) {
            add(R"({"array":"any"})");
        } else if constexpr (form == Form::array) {
            add(R"({"array":)").quoted(name_of(Value::element_type));
            add(Value::required_rank == any_rank ? "" : R"(,"rank":)" + std::to_string(Value::required_rank)).add("}");
        } else {
            quoted(word_of(form));
        }
    }

    static constexpr std::string_view word_of(Form form) {
        switch (form) {
        case Form::text:
            return "text";
        case Form::bytes:
            return "bytes";
        case Form::time:
            return "time";
        case Form::duration:
            return "duration";
        case Form::ref:
            return "ref";
        default:
            return "any";
        }
    }

    MOTET_DETAIL_RARELY void wrap(std::string_view word, Describe content) {
        add("{").quoted(word).add(":");
        (this->*content)();
        add("}");
    }

    template <class... Value> void types() {
        add("[");
        (item().template type<Value>(), ...);
        add("]");
    }

    template <class Value, std::size_t... at> void tuple(std::index_sequence<at...>) {
        wrap("tuple", &Schema::types<std::tuple_element_t<at, Value>...>);
    }

    template <class Value> void enumeration() {
        const auto member = [this](Value value) {
            if constexpr (NamedEnum<Value>) {
                quoted(enum_names<Value>[position_of(value)]);
            } else {
                add(std::to_string(static_cast<NumberOf<Value>>(value)));
            }
        };
        add(R"({"enum":[)");
        for (const Value value : enum_values<Value>) {
            item();
            member(value);
        }
        add("]");
        if constexpr (EnumWithFallback<Value>) {
            add(R"(,"fallback":)");
            member(motet_enum_fallback(Value{}));
        }
        add("}");
    }

    template <class Value> static constexpr Describe describe_member() {
        if constexpr (std::is_same_v<Value, std::monostate>) {
            return nullptr;
        } else {
            return &Schema::type<Value>;
        }
    }

    template <class... Member> void variant(const std::variant<Member...> *) {
        static constexpr Describe members[] = {describe_member<Member>()...};
        variant(members, Union<Member...>::tags, Union<Member...>::fallback);
    }

    // The members with tags form one union, which is one alternative among the others.
    template <class = void>
    MOTET_DETAIL_RARELY void variant(std::span<const Describe> members, std::span<const std::string_view> tags,
                                     std::size_t fallback) {
        const bool optional = std::find(members.begin(), members.end(), nullptr) != members.end();
        const auto untagged = static_cast<std::size_t>(std::count(tags.begin(), tags.end(), ""));
        const bool has_union = untagged < tags.size();
        const bool either = untagged - (optional ? 1 : 0) + (has_union ? 1 : 0) != 1;
        add(optional ? R"({"optional":)" : "").add(either ? R"({"either":[)" : "");
        if (has_union) {
            add(R"({"union":{)");
            for (std::size_t i = 0; i < members.size(); ++i) {
                if (!tags[i].empty()) {
                    (item().quoted(tags[i]).add(":").*members[i])();
                }
            }
            add("}");
            if (fallback < tags.size()) {
                add(R"(,"fallback":)").quoted(tags[fallback]);
            }
            add("}");
        }
        for (std::size_t i = 0; i < members.size(); ++i) {
            if (tags[i].empty() && members[i] != nullptr) {
                ((either ? item() : *this).*members[i])();
            }
        }
        add(either ? "]}" : "").add(optional ? "}" : "");
    }

    MOTET_DETAIL_RARELY void record(std::string_view name, std::string_view shown, Describe describe_fields) {
        std::string key(simple_name(shown));
        bool is_taken = false;
        std::size_t at = 0;
        for (; at < records_.size() && records_[at].full_name != name; ++at) {
            is_taken = is_taken || records_[at].key == key;
        }
        if (at == records_.size()) {
            records_.push_back({name, is_taken ? key + "#" + std::to_string(at) : key, describe_fields});
        }
        add(R"({"record":)").quoted(records_[at].key).add("}");
    }

    template <class Value> MOTET_DETAIL_RARELY void fields() { fields_with<Value>(FieldTypes<Value>{}); }

    template <class Value, class... Type> void fields_with(Types<Type...>) {
        const std::array<Describe, sizeof...(Type)> describe_types{&Schema::type<Type>...};
        for (std::size_t i = 0; i != describe_types.size(); ++i) {
            field(fields_of<Value>[i], describe_types[i]);
            if constexpr (count_defaults<Value>() > 0) {
                if constexpr (requires { Value::motet_computes_defaults; }) {
                    add(R"(,"computed-default":true)");
                } else if (fields_of<Value>[i].has_default) {
                    default_value(&write_default<Value>, i, Constant<Value> || declared_constants<Value>[i]);
                }
            }
            add("}");
        }
    }

    MOTET_DETAIL_RARELY void field(const Field &described, Describe describe_type) {
        item().add(R"({"name":)").quoted(described.name).former_names(described.was);
        (add(R"(,"type":)").*describe_type)();
    }

    template <class Value> MOTET_DETAIL_RARELY static void write_default(Buffer &buffer, std::size_t position) {
        const Value value{};
        with_field(value, position, [&](const auto &member) { Writer(buffer).write(member); });
    }

    // A default that differs between two new structs is computed, and so is one that JSON cannot show.
    template <class = void>
    MOTET_DETAIL_RARELY void default_value(void (*write)(Buffer &, std::size_t), std::size_t position,
                                           bool is_constant) {
        const auto json = [&]() -> std::string {
            try {
                Buffer buffer;
                write(buffer, position);
                if (buffer.size() == 2 && buffer.bytes()[0] == 0xc4) {
                    return R"("")";  // JSON has no bytes, so this stands for empty ones
                }
                return made_text([&](motet_bytes_t **out) {
                    return motet_json_from_msgpack(buffer.bytes().data(), buffer.size(), out);
                });
            } catch (const TypeMismatch &) {
                return {};
            } catch (const Error &) {
                return {};
            }
        };
        const std::string value = json();
        const bool varies = value != json();
        add(value.empty() || varies ? R"(,"computed-default":true)" : R"(,"default":)" + value);
        add(varies || (is_of_rows_ && !is_constant) ? R"(,"varies":true)" : "");
        has_computed_parts_ = has_computed_parts_ || varies || !is_constant;
    }

    std::string text_;
    std::vector<Record> records_;
    bool has_computed_parts_ = false;
    bool is_of_rows_ = false;  // a read cannot store their defaults
};

using MakeSchema = std::string (*)();

// A message type of this program. MOTET_MESSAGE creates them before main() begins.
using Declaration = Registered<MakeSchema>;

// The same for MOTET_METHODS.
struct ClassSchemas {
    std::string_view name;
    const MakeSchema *schemas;  // of its calls and replies, up to a nullptr
};
using ClassDeclaration = Registered<ClassSchemas>;

inline bool has_namesake(const ClassDeclaration &one) {
    const ClassDeclaration *other = nullptr;
    while ((other = ClassDeclaration::after(other)) != nullptr &&
           (other == &one || other->value.name != one.value.name)) {
    }
    return other != nullptr;
}

// The last systems to which one type was declared. Handles of systems are never reused.
class DeclaredSystems {
  public:
    // Declares the type to a system that may lack it. Returns the code of a failure.
    MOTET_DETAIL_RARELY std::int32_t declare(motet_system_t *system, MakeSchema schema) {
        for (const auto &known : systems_) {
            if (known == system) {
                return MOTET_OK;
            }
        }
        motet_error_t *error = motet_system_declare(system, schema().c_str());
        const std::int32_t code = motet_error_code(error);
        motet_error_free(error);
        if (code == MOTET_OK) {
            systems_[count_++ % systems_.size()] = system;
        }
        return code;
    }

  private:
    std::array<std::atomic<motet_system_t *>, 64> systems_{};
    std::atomic<std::size_t> count_{0};
};

}  // namespace motet::detail

#undef MOTET_DETAIL_RARELY
