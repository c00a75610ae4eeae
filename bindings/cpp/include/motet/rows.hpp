// Rows: the collections of a durable entity, which are stored one by one and are not loaded with its state.
//
//     struct Chat : motet::Entity {
//         motet::RowList<Line> lines;
//         motet::RowMap<Member> members;
//         MOTET_ROWS(lines, members)
//
//         std::int64_t say(const Line &line) { return lines.append(line); }
//         motet::Coroutine<std::vector<motet::Row<Line>>> recent() const { co_return co_await lines.last(20); }
//
//         MOTET_METHODS(Chat, "chats", (say, line), (recent))
//     };
//
// A change is a part of the step of its method, and does not wait. It encodes the value at once. If it throws, the step
// is dropped, even if the method catches the error.
//
// A read returns a Future for co_await, so no thread waits for the store. It sees the earlier changes of its own step.
// Its rows are in the order of their ids. It fails with Code::too_large if they have more than 16 MiB, and with
// Code::type_mismatch if one does not fit its type. docs/rows.md describes the tables.
//
// Threads: use rows only in a method or hook of their entity. Anywhere else, they throw Code::invalid_state.
#pragma once

#include <motet/binding/step.h>
#include <motet/entity_context.hpp>
#include <motet/props.hpp>
#include <motet/row.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

// Lists the members of a motet::Entity that are a RowList or a RowMap. Use it in the public part of the class. Such a
// class must be durable.
#define MOTET_ROWS(...)                                                                                                \
    [[maybe_unused]] static constexpr std::string_view motet_row_names = #__VA_ARGS__;                                 \
    template <class MotetSelf>                                                                                         \
    using MotetRows = ::motet::detail::Collections<MotetSelf MOTET_DETAIL_EACH(MOTET_DETAIL_POINTER, __VA_ARGS__)>;

namespace motet {

// The rows that range() reads: those between two ids, which are not included.
template <class Id> struct RowRange {
    std::optional<Id> after = {};
    std::optional<Id> before = {};
    int limit = MOTET_ROWS_ALL;  // or 1 to MOTET_ROWS_MAX_READ, for only the first ones
};

namespace detail {

template <class Class, auto... member> struct Collections;

// The names of one collection. All three have a static lifetime.
struct CollectionNames {
    const char *member;
    const char *row;   // the message type of a stored row
    const char *page;  // that of a read
};

// The functions that RowList and RowMap share.
template <class Value, class Id> class Collection {
    using GivenId = std::conditional_t<std::is_same_v<Id, std::string>, std::string_view, Id>;

  public:
    using value_type = Value;

    // Adds or replaces a row. The id of a map has 1 to 512 bytes of UTF-8 without NUL. In a list, the number must have
    // been appended, and not been trimmed. Throws Code::invalid otherwise.
    void put(GivenId id, Value value) {
        add(std::move(value), [&](const motet_ref_t *actor, Bytes bytes) {
            return motet_step_put_row(actor, MOTET_STEP_CURRENT, name(), text_of(id).c_str(), type_, bytes.data(),
                                      bytes.size());
        });
    }

    // Deletes a row, if there is one.
    void erase(GivenId id) {
        or_drop_step(self(),
                     [&] { check(motet_step_delete_row(self(), MOTET_STEP_CURRENT, name(), text_of(id).c_str())); });
    }

    // Deletes all rows. A list does not use their numbers again.
    void clear() { check(motet_step_clear_rows(self(), MOTET_STEP_CURRENT, name(), INT64_MAX)); }

    // Reads the value with an id; empty if there is none.
    [[nodiscard]] Future<std::optional<Value>> get(GivenId id) const {
        motet_ref_t *reader = nullptr;
        check(motet_step_get_row(self(), MOTET_STEP_CURRENT, name(), text_of(id).c_str(), &reader));
        return ask_reader(Ref(reader), names_->page, &only_value);
    }

    // Reads the rows of a range: lines.range({.after = 10, .limit = 50}). Without a limit, it returns all of them, or
    // fails with Code::too_large if they are more than 10,000.
    [[nodiscard]] Future<std::vector<Row<Value, Id>>> range(const RowRange<GivenId> &wanted = {}) const {
        return read(wanted, 1);
    }

    // Reads the last rows, or the last ones before an id.
    [[nodiscard]] Future<std::vector<Row<Value, Id>>> last(int count, std::optional<GivenId> before = {}) const {
        return read({.before = before, .limit = count}, -1);
    }

  protected:
    [[nodiscard]] const motet_ref_t *self() const { return running_method(name()); }

    [[nodiscard]] const char *name() const {
        if (names_ == nullptr) {
            throw Error(Code::invalid_state,
                        "rows work only in the methods of an entity that lists them in MOTET_ROWS");
        }
        return names_->member;
    }

    template <class Store> void add(Value value, Store store) {
        or_drop_step(self(), [&] {
            Returned<Value> row{std::move(value)};
            check(encode(row, name(), [&](Bytes bytes) {
                decode_into(row, motet_context_system(current_context), bytes, name());  // a read must not fail
                return store(self(), bytes);
            }));
        });
    }

    motet_type_t type_ = 0;

  private:
    template <class Class, auto... member> friend struct Collections;

    [[nodiscard]] std::string text_of(GivenId id) const {
        if constexpr (std::is_same_v<Id, std::string>) {
            if (id.empty()) {
                throw Error(Code::invalid, name() + std::string(": the id of a row is empty; it has 1 to 512 bytes"));
            }
            return to_text(std::string(id));
        } else {
            return std::to_string(id);
        }
    }

    [[nodiscard]] Future<std::vector<Row<Value, Id>>> read(const RowRange<GivenId> &wanted, int direction) const {
        if (wanted.limit < 0) {
            throw Error(Code::invalid, name() + (": a read of " + std::to_string(wanted.limit)) +
                                           " rows; it has from 1 to " + std::to_string(MOTET_ROWS_MAX_READ));
        }
        const std::string after = wanted.after ? text_of(*wanted.after) : "";
        const std::string before = wanted.before ? text_of(*wanted.before) : "";
        motet_ref_t *reader = nullptr;
        check(motet_step_read_rows(self(), MOTET_STEP_CURRENT, name(), after.c_str(), before.c_str(),
                                   direction * wanted.limit, &reader));
        return ask_reader(Ref(reader), names_->page, &rows_in<Value, Id>);
    }

    static std::optional<Value> only_value(const Message &page) {
        auto rows = rows_in<Value, Id>(page);
        return rows.empty() ? std::nullopt : std::optional<Value>(std::move(rows[0].value));
    }

    const CollectionNames *names_ = nullptr;
};

}  // namespace detail

// Rows that are appended. They get the numbers 1, 2, 3 and so on, and no number is used twice.
template <class Value> class RowList : public detail::Collection<Value, std::int64_t> {
  public:
    // Adds a row at the end, and returns its number.
    std::int64_t append(Value value) {
        this->add(std::move(value), [&](const motet_ref_t *actor, Bytes bytes) {
            return motet_step_append_row(actor, MOTET_STEP_CURRENT, this->name(), this->type_, bytes.data(),
                                         bytes.size());
        });
        return last_number();
    }

    // The number of the row that was appended last, even if that was deleted; 0 if there was none.
    [[nodiscard]] std::int64_t last_number() const {
        return detail::check_number(motet_step_last_row(this->self(), MOTET_STEP_CURRENT, this->name()), this->name());
    }

    // Deletes the rows up to a number, which is included.
    void trim(std::int64_t through) {
        detail::check(motet_step_clear_rows(this->self(), MOTET_STEP_CURRENT, this->name(), through));
    }

    static constexpr std::string_view motet_property = "durable.row-lists";
};

// Rows with ids of text, which are ordered by their bytes.
template <class Value> class RowMap : public detail::Collection<Value, std::string> {
  public:
    static constexpr std::string_view motet_property = "durable.row-maps";
};

namespace detail {

template <class Member, class Class> Member member_of(Member Class::*);
template <auto member> using MemberAt = decltype(detail::member_of(member));

template <auto member> struct Pointer {};

// The message type of the rows of one collection. Only its name and its schema are used.
template <class Class, auto member> struct StoredRow : Returned<typename MemberAt<member>::value_type> {
    static constexpr std::string_view motet_record = RowsOf<Class>::template name_of<member>();

    static constexpr std::size_t size = Class::motet_name.size() + motet_record.size() + sizeof "..page";
    static constexpr auto row_type = type_name<size>(Class::motet_name, motet_record, ".row");
    static constexpr auto page_type = type_name<size>(Class::motet_name, motet_record, ".page");
    static constexpr auto member_name = type_name<size>(motet_record, "", "");
    static constexpr CollectionNames names{member_name.data(), row_type.data(), page_type.data()};
};

// The members in MOTET_ROWS.
template <class Class, auto... member> struct Collections {
    static_assert((requires { MemberAt<member>::motet_property; } && ...),
                  "each name in MOTET_ROWS must be a motet::RowList or a motet::RowMap");

    template <class... Other> using TypesAnd = Types<MemberAt<member>..., Other...>;

    // Empty if it is not in the list.
    template <auto wanted> static constexpr std::string_view name_of() {
        std::string_view list = Class::motet_row_names, name;
        return ((name = take_name(list), std::is_same_v<Pointer<member>, Pointer<wanted>>) || ...) ? name : "";
    }

    static void describe(Props &props) {
        for (const std::string property : {"durable.row-lists", "durable.row-maps"}) {
            std::vector<std::string> names;
            ((MemberAt<member>::motet_property == property ? void(names.emplace_back(name_of<member>())) : void()),
             ...);
            set_if_given(props, property.c_str(), names);
        }
    }

    static void declare(motet_system_t *system) {
        (check(motet_system_declare(system, schema_of<StoredRow<Class, member>>().c_str())), ...);
    }

    static void bind(Class &object, motet_system_t *system) {
        (bind<StoredRow<Class, member>>(object.*member, system), ...);
    }

    template <class Stored> static void bind(auto &collection, motet_system_t *system) {
        collection.type_ = check_number(type_of<Stored>(system), Stored::names.row);
        collection.names_ = &Stored::names;
    }
};

}  // namespace detail

template <class Class, auto member> struct message_name<detail::StoredRow<Class, member>> {
    static constexpr const char *value = detail::StoredRow<Class, member>::names.row;
};

}  // namespace motet
