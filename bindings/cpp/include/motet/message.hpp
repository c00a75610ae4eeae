// Message: gives structs a name, so that they can be sent as messages.
//
//     struct Job {
//         int id = 0;
//         std::string text;
//         MOTET_FIELDS(id, text)
//     };
//     MOTET_MESSAGE(Job, "demo.Job");
//
// docs/values.md lists the types that a field can have.
#pragma once

#include <motet/codec.h>
#include <motet/codec.hpp>
#include <motet/message.h>
#include <motet/schema.hpp>
#include <motet/system.h>
#include <motet/trace.hpp>
#include <motet/types.h>

#include <algorithm>
#include <concepts>
#include <exception>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace motet {

// Encodes and decodes T with a codec of the program. The name of such a type ends with the codec: "demo.Job+mine".
// Specialize it with two functions, which throw an exception for invalid values:
//
//     static std::string encode(const T &value);
//     static T decode(Bytes payload);
template <class T> struct payload_codec;

// Gives a struct its name as a message. Use it at namespace scope: MOTET_MESSAGE(Job, "demo.Job"). The part after a '+'
// is the codec: json, utf8, raw, or a codec of the program. With utf8 and raw, the struct has one field, and its value
// is the payload. Without a codec in the name, the payload is MessagePack.
//
// Options can follow the name, in this order:
//
//     .was = {"demo.Task"}  up to 8 former names with the same codec. They are read, but never sent
//     .receive_only = true  this program never sends the type, so other nodes are compared only as its senders
//
// Each motet::Config declares all message types of the program, so that nodes compare them before they join.
#define MOTET_MESSAGE(Type, ...)                                                                                       \
    template <> struct motet::message_name<Type> {                                                                     \
        static constexpr motet::detail::MessageOptions options{.name = __VA_ARGS__};                                   \
        static constexpr const char *value = options.name;                                                             \
        static_assert(motet::detail::has_one_codec(options), "a former name has another codec; give it a struct");     \
        static inline const motet::detail::Declaration declaration{&motet::detail::schema_of<Type>};                   \
    }

// Gives a message type of the engine its name and its fixed number. It has no schema.
#define MOTET_DETAIL_MESSAGE(Type, Name, Number)                                                                       \
    template <> struct motet::message_name<Type> {                                                                     \
        static constexpr const char *value = Name;                                                                     \
    };                                                                                                                 \
    template <> struct motet::message_type<Type> {                                                                     \
        static constexpr motet_type_t value = Number;                                                                  \
    }

namespace detail {

// Returns whether T is a message, so that the caller can leave out code that would cause further errors.
template <class T> constexpr bool check_message() {
    static_assert(Sendable<T>, "this type is not a message; give it a name with MOTET_MESSAGE(Type, \"app.Type\"), "
                               "outside of namespaces and before its first use");
    return Sendable<T>;
}

template <class T> std::string schema_of() { return Schema::of<T>(); }

constexpr bool has_one_codec(const MessageOptions &options) {
    return std::all_of(options.was.begin(), options.was.end(),
                       [&](const char *former) { return codec_in(former) == codec_in(options.name); });
}

// Whether this is the name of T, or a former one.
template <Sendable T> bool has_name(std::string_view name) {
    const FormerNames &was = options_of<T>.was;
    return name == message_name<T>::value || std::find(was.begin(), was.end(), name) != was.end();
}

// Whether the payload is the value of the only field.
template <Sendable T> constexpr bool is_one_field() { return codec_of<T>() == "utf8" || codec_of<T>() == "raw"; }

// Calls a function of the C interface that reports about a system in MessagePack, and decodes the result.
template <class Value, class Make> Value read_report(motet_system_t *system, Make *make) {
    motet_bytes_t *out = nullptr;
    check(make(system, &out));
    const OwnedBytes made(out);
    return decode<Value>(system, Bytes(motet_bytes_data(out), motet_bytes_size(out)), "a report of the engine");
}

// Converts bytes with a function of the C interface. Passes the result to use(), and returns what that returns.
template <class Convert, class Use> auto converted(Convert *convert, Bytes bytes, Use &&use) {
    motet_bytes_t *out = nullptr;
    check(convert(bytes.data(), bytes.size(), &out));
    const OwnedBytes made(out);
    return use(Bytes(motet_bytes_data(out), motet_bytes_size(out)));
}

// Encodes a message with the codec of its type. Passes the bytes to use(), which must not keep them.
template <Sendable T, class Use> auto encode_message(const T &message, Use &&use) {
    if constexpr (codec_of<T>() == "msgpack") {
        return encode(message, message_name<T>::value, std::forward<Use>(use));
    } else if constexpr (codec_of<T>() == "json") {
        return encode(
            message, message_name<T>::value,
            [&](Bytes value) { return converted(motet_json_from_msgpack, value, use); }, true);
    } else if constexpr (is_one_field<T>()) {
        Bytes bytes;
        message.motet_use_fields([&](const auto &only) {
            bytes = Bytes(reinterpret_cast<const std::uint8_t *>(std::data(only)), std::size(only));
        });
        if (codec_of<T>() == "utf8" && motet_utf8_valid(bytes.data(), bytes.size()) == 0) {
            throw Error(Code::invalid, "a message cannot be sent: its text is not UTF-8");
        }
        return use(bytes);
    } else {
        const std::string bytes = payload_codec<T>::encode(message);
        return use(as_bytes(bytes));
    }
}

// Throws the type mismatch that the engine finds in a payload, if any. Its text is the same in every language.
inline void explain_mismatch(MakeSchema schema, Bytes payload) {
    motet_error_t *error = motet_schema_check(schema().c_str(), payload.data(), payload.size());
    if (motet_error_code(error) == MOTET_E_TYPE_MISMATCH) {
        check(error);
    }
    motet_error_free(error);
}

template <Sendable T> T decode_msgpack(motet_system_t *system, Bytes payload) {
    if constexpr (EngineMessage<T> && std::is_empty_v<T>) {
        return {};  // the payload of an Identify is any value
    } else if constexpr (EngineMessage<T>) {
        return decode<T>(system, payload, message_name<T>::value);
    } else {
        T message{};
        bool has_doubt = false;
        try {
            decode_into(message, system, payload, message_name<T>::value, &has_doubt);
        } catch (const Error &error) {
            if (error.code() == Code::type_mismatch) {
                explain_mismatch(&schema_of<T>, payload);
            }
            throw;
        }
        if (has_doubt) [[unlikely]] {
            explain_mismatch(&schema_of<T>, payload);
        }
        return message;
    }
}

// Calls the decoder of another codec. Its failures are mismatches.
template <class Decode> auto decode_with(const char *name, Decode &&decode_payload) {
    try {
        return decode_payload();
    } catch (const std::bad_alloc &) {
        throw;
    } catch (const std::exception &error) {
        refuse_payload(name, error.what());
    }
}

// Decodes the payload of a message with the codec of its type. Throws Code::type_mismatch if it does not fit the type.
template <Sendable T> T decode_message(motet_system_t *system, Bytes payload) {
    [[maybe_unused]] const char *name = message_name<T>::value;
    if constexpr (codec_of<T>() == "msgpack") {
        return decode_msgpack<T>(system, payload);
    } else if constexpr (codec_of<T>() == "json") {
        OwnedBytes value;
        if (!payload.empty()) {
            motet_bytes_t *out = nullptr;
            decode_with(name, [&] { check(motet_json_to_msgpack(payload.data(), payload.size(), &out)); });
            value.reset(out);
            payload = Bytes(motet_bytes_data(out), motet_bytes_size(out));
        }
        return decode_msgpack<T>(system, payload);
    } else if constexpr (is_one_field<T>()) {
        if (codec_of<T>() == "utf8" && motet_utf8_valid(payload.data(), payload.size()) == 0) {
            refuse_payload(name, "the payload is not UTF-8");
        }
        T value{};
        value.motet_use_fields([&](auto &only) { only.assign(payload.begin(), payload.end()); });
        return value;
    } else {
        return decode_with(name, [&] { return payload_codec<T>::decode(payload); });
    }
}

// The number of a message type in a system, or a negative code. The first use declares the type, which the
// configuration of the system may lack. Each thread remembers the last system. This is safe because handles of systems
// are never reused.
template <Sendable T> motet_type_t type_of(motet_system_t *system) {
    if constexpr (EngineMessage<T>) {
        return message_type<T>::value;
    } else {
        thread_local motet_system_t *known_system = nullptr;
        thread_local motet_type_t known_type = 0;
        if (known_system != system) {
            static constinit DeclaredSystems declared;
            const motet_type_t type = motet_system_type(system, message_name<T>::value);
            if (type <= 0) {
                return type;
            }
            if (const std::int32_t code = declared.declare(system, &schema_of<T>); code != MOTET_OK) {
                return code;
            }
            known_system = system;
            known_type = type;
        }
        return known_type;
    }
}

// Whether this is the number of a former name of T. A name has one number in the whole process.
template <Sendable T> bool is_former_type([[maybe_unused]] motet_system_t *system, [[maybe_unused]] motet_type_t type) {
    constexpr std::size_t count = options_of<T>.was.size();
    if constexpr (count > 0) {
        thread_local motet_type_t known[count] = {};
        for (std::size_t i = 0; i < count; ++i) {
            known[i] = known[i] > 0 ? known[i] : motet_system_type(system, options_of<T>.was.names[i]);
            if (known[i] == type) {
                return true;
            }
        }
    }
    return false;
}

}  // namespace detail

// A received message that is not decoded yet. Valid only inside the handler that received it.
class Message {
  public:
    Message(motet_system_t *system, const motet_message_t *message) : system_(system), message_(message) {}

    [[nodiscard]] motet_type_t type() const { return motet_message_type(message_); }

    // The name of its type, such as "demo.Job". Valid until the next call on the same thread.
    [[nodiscard]] std::string_view type_name() const {
        const char *name = motet_system_type_name(system_, type());
        return name != nullptr ? name : "";
    }

    [[nodiscard]] Bytes data() const { return {motet_message_data(message_), motet_message_size(message_)}; }

    [[nodiscard]] motet_system_t *system() const { return system_; }

    // The sender; an empty Ref if there is none.
    [[nodiscard]] Ref sender() const { return Ref::retain(motet_message_sender(message_)); }

    [[nodiscard]] Trace trace() const { return Trace(motet_message_trace(message_)); }

    // Whether the message has the name of T, or a former one.
    template <Sendable T> [[nodiscard]] bool is() const {
        return type() == detail::type_of<T>(system_) || detail::is_former_type<T>(system_, type());
    }

    // Decodes the message as a T. Throws Code::type_mismatch if it is of another type, or if its payload does not fit.
    template <Sendable T> [[nodiscard]] T as() const {
        if (!is<T>()) {
            throw Error(Code::type_mismatch, std::string("a message of type ") + std::string(type_name()) +
                                                 " is not a " + message_name<T>::value);
        }
        if constexpr (requires { T::from(*this); }) {
            return T::from(*this);
        } else {
            return payload<T>();
        }
    }

    // Decodes the payload as a T, whatever the type of the message is.
    template <Sendable T> [[nodiscard]] T payload() const { return detail::decode_message<T>(system_, data()); }

  private:
    motet_system_t *system_;
    const motet_message_t *message_;
};

}  // namespace motet
