#include "core/classes/declarations.h"

#include <algorithm>
#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "core/base/config/value.h"
#include "core/base/json.h"
#include "core/base/text.h"
#include "core/classes/value.h"
#include "core/features/contract/payload_check.h"
#include "core/local/message/codec.h"
#include "core/local/message/type_table.h"

namespace motet::classes {

namespace {

using contract::Schema;
using Json = nlohmann::json;

struct BadDeclaration {
    std::string why;
};

bool is_capital(char letter) { return letter >= 'A' && letter <= 'Z'; }

std::vector<std::string> single_types() {
    std::vector<std::string> words;
    for (uint8_t kind = 0; kind <= static_cast<uint8_t>(contract::Kind::any); ++kind) {
        words.emplace_back(word_of(contract::Kind{kind}));
    }
    return words;
}

// Reads one member, and returns its parts in the JSON of schemas.
class MemberReader {
  public:
    explicit MemberReader(std::string_view text) : rest_(text) {}

    bool at_end() const { return trim(rest_).empty(); }
    bool at_name() const { return !next_word().empty(); }

    bool take(std::string_view sign) {
        rest_ = trim(rest_);
        const bool is_there = rest_.starts_with(sign);
        rest_.remove_prefix(is_there ? sign.size() : 0);
        return is_there;
    }
    bool take_word(std::string_view word) { return next_word() == word && take(word); }

    void expect(bool is_there, const std::string &what) const {
        if (!is_there) {
            throw BadDeclaration{what + " is expected " + (at_end() ? "at its end" : "at " + excerpt(trim(rest_)))};
        }
    }

    std::string name() {
        const std::string word(next_word());
        expect(!folded(word).empty(), "a name");
        take(word);
        return word;
    }
    // Reads a name that can have dots, up to a space or parenthesis.
    std::string type_name() {
        rest_ = trim(rest_);
        const std::string word(rest_.substr(0, rest_.find_first_of("( \t\n")));
        expect(!word.empty(), "the name of a message type");
        take(word);
        return word;
    }
    std::string_view rest() { return trim(std::exchange(rest_, {})); }

    // Reads what follows an opening parenthesis.
    Json fields() {
        Json all = Json::array();
        while (!take(")")) {
            expect(all.empty() || take(","), "a comma or )");
            Json field = names(name());
            all.push_back(with_type(std::move(field)));
        }
        return all;
    }

    // Reads the former names of a field, and the colon.
    Json names(const std::string &first) {
        Json field{{"name", first}};
        while (take_word("was")) {
            field["was"].push_back(name());
        }
        expect(take(":"), "a colon with the type of " + first);
        return field;
    }

    Json with_type(Json field) {
        field["type"] = type();
        if (take("=")) {
            field["default"] = literal();
        }
        return field;
    }

    Json type_after(std::string_view word, size_t depth = 1) {
        expect(take_word(word), "the word \"" + std::string(word) + '"');
        return type(depth);
    }

    Json type(size_t depth = 1) {
        expect(depth <= contract::kMaxTypeDepth, "a type with fewer levels");
        for (const char *collection : {"list", "set"}) {
            if (take_word(collection)) {
                return {{collection, type_after("of", depth + 1)}};
            }
        }
        if (take_word("map")) {
            Json key = type_after("of", depth + 1);
            return {{"map", Json::array({std::move(key), type_after("to", depth + 1)})}};
        }
        if (take_word("optional")) {
            return {{"optional", type(depth + 1)}};
        }
        if (take_word("enum")) {
            return enumeration();
        }
        if (take_word("failure")) {
            return {{"record", kFailure}};
        }
        if (at_name() && is_capital(next_word()[0])) {
            return {{"record", name()}};
        }
        const std::vector<std::string> singles = single_types();
        expect(std::ranges::find(singles, next_word()) != singles.end(),
               "a type (" + joined(singles) +
                   ", failure, list of T, set of T, map of K to V, optional T, enum(a, b), or a Record)");
        return name();
    }

    static constexpr const char *kFailure = "motet.Failure";

  private:
    std::string_view next_word() const {
        const std::string_view text = trim(rest_);
        const auto end = std::ranges::find_if_not(text, [](char next) {
            return is_capital(next) || (next >= 'a' && next <= 'z') || (next >= '0' && next <= '9') || next == '_';
        });
        return {text.begin(), end};
    }

    Json enumeration() {
        Json members = Json::array();
        expect(take("("), "a list of names in parentheses");
        do {
            members.push_back(name());
        } while (take(","));
        expect(take(")"), "a comma or )");
        return {{"enum", std::move(members)}};
    }

    // It ends at the first comma or parenthesis that is not inside it.
    Json literal() {
        size_t end = 0, depth = 0;
        for (bool in_text = false; end < rest_.size(); ++end) {
            const char next = rest_[end];
            if (in_text || next == '"') {
                in_text = in_text != (next == '"');
                end += next == '\\' ? 1 : 0;
            } else if (next == '[' || next == '{') {
                expect(++depth <= contract::kMaxTypeDepth, "a default with fewer levels");
            } else if (depth > 0) {
                depth -= next == ']' || next == '}' ? 1 : 0;
            } else if (next == ',' || next == ')') {
                break;
            }
        }
        const std::string_view text = rest_.substr(0, end);
        Json value = Json::parse(text, nullptr, false);
        expect(!value.is_discarded(), "a default in JSON, such as 0, true, \"new\" or [],");
        rest_.remove_prefix(text.size());
        return value;
    }

    std::string_view rest_;
};

// An entity starts without a stored state, so each of its fields needs a default.
void give_default(Json &field) {
    const Json &type = field["type"];
    const std::string word = type.is_string() ? type.get<std::string>() : type.begin().key();
    static const std::set<std::string_view> numbers = {"i8",  "i16", "i32", "i64", "u8",  "u16",
                                                       "u32", "u64", "int", "f32", "f64", "duration"};
    if (field.contains("default") || word == "optional") {
        return;
    }
    if (!numbers.contains(word) && word != "bool" && word != "text" && word != "list" && word != "set" &&
        word != "map" && word != "record") {
        throw BadDeclaration{"a new entity would have no value for this field; make it optional, or give it a default "
                             "or a function that computes one. A time, bytes and a ref have no default in JSON"};
    }
    field["default"] = numbers.contains(word)            ? Json(0)
                       : word == "bool"                  ? Json(false)
                       : word == "text"                  ? Json("")
                       : word == "list" || word == "set" ? Json::array()
                                                         : Json::object();
}

template <typename T> T value_or_throw(Result<T> result) {
    if (!result.ok()) {
        throw BadDeclaration{result.status().message()};
    }
    return std::move(result.value());
}

void check_defaults(const Schema &schema) {
    Schema of_field = schema;
    for (const contract::Record &record : schema.records) {
        for (const contract::Field &field : record.fields) {
            if (!field.preset.empty()) {
                of_field.name = "the default of " + field.name;
                of_field.type = field.type;
                const Status fits = check_payload(of_field, bytes_in(value_or_throw(json_to_msgpack(field.preset))));
                if (!fits.ok()) {
                    throw BadDeclaration{fits.message()};
                }
            }
        }
    }
}

// The options of a class have the names of these properties without their prefixes, as in the other languages.
constexpr std::string_view kOptions[] = {"durable",
                                         "durable.version",
                                         "durable.retired",
                                         "durable.attempts",
                                         "durable.remember-ids",
                                         "durable.max-backlog",
                                         "durable.publish-state",
                                         "durable.followed",
                                         "durable.open-to-sql",
                                         "entities.open-to-clients",
                                         "entities.partitions",
                                         "entities.role",
                                         "entities.strategy",
                                         "entities.family"};

std::string option_of(std::string_view property) {
    std::string name(property.substr(property.find('.') + 1));
    std::ranges::replace(name, '-', '_');
    return name;
}

class ClassReader {
  public:
    ClassReader(std::string_view name, std::vector<bool> has_function) : has_function_(std::move(has_function)) {
        made_.name = name;
    }

    // Records come first, so that a member can use one that is declared after it.
    Declarations read(std::span<const std::string_view> members) {
        for (const bool wants_records : {true, false}) {
            for (size_t index = 0; index < members.size(); ++index) {
                member_ = members[index];
                MemberReader reader(members[index]);
                const std::string first = reader.name();
                if ((first == "record" && reader.at_name()) == wants_records) {
                    wants_records ? read_record(reader) : read_member(reader, first, index);
                    reader.expect(reader.at_end(), "nothing more");
                }
            }
        }
        member_.reset();
        if (made_.is_of_tasks) {
            adapt_to_tasks();
        }
        made_.state = schema_with({{"name", made_.name}}, fields_);
        return std::move(made_);
    }

    // A plain message has its records behind it.
    Schema read_message(std::string_view declaration) {
        MemberReader reader(declaration);
        Json schema{{"name", reader.type_name()}};
        reader.expect(reader.take("("), "a list of fields in parentheses");
        const Json fields = reader.fields();
        if (reader.take("->")) {
            schema["reply"] = reader.type_name();
        }
        while (!reader.at_end()) {
            reader.expect(reader.take_word("record"), "a record or nothing more");
            read_record(reader);
        }
        return schema_with(std::move(schema), fields);
    }

    std::string place() const {
        return "the class " + excerpt(made_.name) + (member_ ? ", in \"" + printable(*member_) + '"' : "");
    }

  private:
    void read_record(MemberReader &reader) {
        const std::string name = reader.name();
        reader.expect(reader.take("("), "a list of fields in parentheses");
        if (!is_capital(name[0]) || !records_.emplace(name, reader.fields()).second) {
            throw BadDeclaration{"each record needs a name of its own, which begins with a capital letter"};
        }
    }

    void read_member(MemberReader &reader, const std::string &name, size_t index) {
        if (name == "index" && reader.at_name() && !MemberReader(reader).take_word("was")) {
            made_.indexes.emplace_back(reader.rest());
        } else if (name == "option" && reader.at_name() && !MemberReader(reader).take_word("was")) {
            read_option(reader);
        } else if (name == "tasks" && reader.at_end()) {
            made_.is_of_tasks = true;
        } else if (name == "receive" && reader.at_end()) {
            claim("receive", "");
            made_.receive = index;
        } else if (reader.take("(")) {
            read_method(reader, name, index);
        } else {
            Json field = reader.names(name);
            claim("field or collection", name);
            if (const bool is_list = reader.take("row-list"); is_list || reader.take("row-map")) {
                if (field.contains("was")) {
                    throw BadDeclaration{"a collection of rows cannot have a former name, because it is a table"};
                }
                const Json row{{"name", made_.name + '.' + folded(name) + ".row"}};
                made_.collections.push_back({name, is_list, schema_with(row, only_value(reader.type_after("of")))});
            } else {
                fields_.push_back(reader.with_type(std::move(field)));
                has_function_[index] ? note_computed(name, index) : give_default(fields_.back());
            }
        }
    }

    void note_computed(const std::string &name, size_t index) {
        if (fields_.back().contains("default")) {
            throw BadDeclaration{"a field has either a default or a function that computes it"};
        }
        fields_.back()["computed-default"] = true;
        made_.computed.emplace_back(name, index);
    }

    void read_option(MemberReader &reader) {
        const std::string name = reader.name();
        const auto found = std::ranges::find(kOptions, folded(name), [](auto each) { return folded(option_of(each)); });
        if (found == std::end(kOptions)) {
            throw BadDeclaration{"a class has no option " + name + ", only " + joined(kOptions, ", ", option_of)};
        }
        claim("option", name);
        reader.expect(reader.take("="), "= with a value");
        made_.properties.emplace(*found, reader.rest());
    }

    void adapt_to_tasks() {
        auto retired = made_.properties.extract("durable.retired");
        if (!made_.properties.empty() || !fields_.empty() || !made_.collections.empty() || !made_.indexes.empty()) {
            throw BadDeclaration{"a class of tasks has no fields, rows or indexes, and only the option retired"};
        }
        if (retired) {
            made_.properties.emplace("tasks.retired", retired.mapped());
        }
    }

    void read_method(MemberReader &reader, const std::string &name, size_t index) {
        claim("method", name);
        const std::string method = made_.name + '.' + name;
        const std::string type = call_type_of(method);
        Json call{{"name", type}, {"reply", type + ".reply"}, {"method", method}};
        const Json parameters = reader.fields();
        Json result = Json::array();
        if (reader.take("->")) {
            const bool is_stream = reader.take_word("stream");
            result = only_value(is_stream ? reader.type_after("of") : reader.type());
            if (is_stream) {
                call["stream"] = true;
            }
        }
        made_.methods.push_back(
            {name, index, schema_with(call, parameters), schema_with({{"name", type + ".reply"}}, result)});
    }

    void claim(const std::string &what, const std::string &name) {
        if (!names_.insert(what + ' ' + folded(name)).second) {
            throw BadDeclaration{"the class already has this " + what + "; names are compared without case and _"};
        }
    }

    static Json only_value(Json type) { return Json::array({{{"name", "value"}, {"type", std::move(type)}}}); }

    // The dot keeps the name of the outermost record apart from those of the program.
    Schema schema_with(Json schema, const Json &fields) const {
        constexpr const char *kRoot = "motet.Fields";
        schema["language"] = "c";
        schema["type"] = {{"record", kRoot}};
        Json &used = schema["records"] = {{kRoot, fields}};
        for (std::vector<const Json *> waiting{&fields}; !waiting.empty();) {
            const Json &next = *waiting.back();
            waiting.pop_back();
            if (next.contains("name")) {  // a field, whose default could look like a type
                waiting.push_back(&next["type"]);
            } else if (next.contains("record")) {
                const auto found = records_.find(next["record"]);
                if (found == records_.end()) {
                    throw BadDeclaration{"no member declares the record " + next["record"].get<std::string>()};
                }
                if (used.emplace(found->first, found->second).second) {
                    waiting.push_back(&found->second);
                }
            } else if (next.is_structured()) {
                for (const Json &part : next) {
                    waiting.push_back(&part);
                }
            }
        }
        Schema parsed = value_or_throw(Schema::parse(schema.dump()));
        check_defaults(parsed);
        return parsed;
    }

    const std::vector<bool> has_function_;
    Declarations made_;
    std::optional<std::string_view> member_;  // that is being read
    std::map<std::string, Json> records_{{MemberReader::kFailure, MemberReader("code: i32, error: text)").fields()}};
    Json fields_ = Json::array();
    std::set<std::string> names_;
};

}  // namespace

std::string_view class_of(std::string_view member) {
    const size_t dot = member.rfind('.');
    return member.substr(0, dot == member.npos ? 0 : dot);
}

std::string call_type_of(std::string_view method) {
    const std::string_view owner = class_of(method);
    return std::string(owner) + folded(method.substr(owner.size()));
}

Result<std::string> schema_of_message(std::string_view declaration) {
    try {
        if (!is_utf8(declaration)) {
            throw BadDeclaration{"it is not UTF-8"};
        }
        return ClassReader("", {}).read_message(declaration).json;
    } catch (const BadDeclaration &bad) {
        return Status(Code::INVALID, "the message " + excerpt(declaration) + ": " + bad.why);
    }
}

bool Declarations::is_durable() const {
    const auto found = properties.find("durable");
    return !is_of_tasks && (found == properties.end() || parse_boolean(found->second).value_or(true));
}

Result<Declarations> Declarations::parse(std::string_view name, std::span<const std::string_view> members,
                                         std::vector<bool> has_function) {
    has_function.resize(members.size());
    ClassReader reader(name, std::move(has_function));
    try {
        if (const Status valid = TypeTable::check(name); !valid.ok() || printable(name) != name) {
            throw BadDeclaration{valid.ok() ? "its name is not printable text" : printable(valid.message())};
        }
        return reader.read(members);
    } catch (const BadDeclaration &bad) {
        return Status(Code::INVALID, reader.place() + ": " + bad.why);
    }
}

}  // namespace motet::classes
