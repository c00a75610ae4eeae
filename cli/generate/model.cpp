#include "model.h"

#include <algorithm>
#include <map>

#include "text.h"

namespace motet::cli::generate {
namespace {

Texts former_names(const Json &described) { return described.value("was", Texts()); }

std::string without_codec(const std::string &message) { return message.substr(0, message.find('+')); }

// Returns the fields of a message type; nullptr if it is not a record.
const Json *fields_of(const Json &schema) {
    const Json &type = schema["type"];
    return kind_of(type) == "record" ? &schema["records"][type["record"].get<std::string>()] : nullptr;
}

// Returns the name of a class from the key of its record, which the bindings make in different ways:
// "shop.Shop$Page<shop.Item>" and "Page[main.Item]#2" both become "PageItem". Empty if the key has no name.
std::string class_name(const std::string &key) {
    std::string name;
    std::string piece;
    for (const char letter : key.substr(0, key.find('#')) + ',') {
        if (std::string_view(".$:/").find(letter) != std::string_view::npos) {
            piece.clear();
        } else if (std::string_view("<>[], ").find(letter) == std::string_view::npos) {
            piece += letter;
        } else if (!piece.empty()) {
            // A name such as HTTPRequest stays as it is. One in capitals alone could be a macro of C++.
            const std::string pascal = styled(piece, Style::pascal);
            const bool is_fine = piece[0] == pascal[0] && piece.size() == pascal.size() &&
                                 folded(piece) == folded(pascal) &&
                                 piece.find_first_of("abcdefghijklmnopqrstuvwxyz") != std::string::npos;
            name += is_fine ? piece : pascal;
            piece.clear();
        }
    }
    return name;
}

// Replaces the keys of records in a type by their positions in a list, to which it adds the new ones.
void number_records(Json &type, Texts &keys) {
    if (type.is_object() && type.contains("record") && type["record"].is_string()) {
        const auto key = type["record"].get<std::string>();
        const auto position = static_cast<size_t>(std::find(keys.begin(), keys.end(), key) - keys.begin());
        if (position == keys.size()) {
            keys.push_back(key);
        }
        type["record"] = position;
    } else if (type.is_structured()) {
        for (Json &part : type) {
            number_records(part, keys);
        }
    }
}

// Returns a text that is equal for records with the same name and content, in whichever schemas they are.
std::string signature_of(const Json &schema, const std::string &key) {
    Texts keys{key};
    Json all;
    for (size_t next = 0; next < keys.size(); ++next) {
        all.push_back(class_name(keys[next]));
        for (Json field : schema["records"][keys[next]]) {
            number_records(field["type"], keys);
            field["name"] = folded(field["name"].get<std::string>());
            field["was"] = former_names(field);
            all.push_back(std::move(field));
        }
    }
    return all.dump();
}

void collect_records(const Type &type, bool only_by_value, std::vector<size_t> &found) {
    if (type.kind == "record") {
        found.push_back(type.index);
    } else if (!only_by_value || !has_word("list set map optional", type.kind)) {
        for (const Type &part : type.parts) {
            collect_records(part, only_by_value, found);
        }
    }
}

// Returns the records in a depth-first order, each after those that it uses. In a cycle, one must come first. With
// only_needed, the uses that can precede a definition do not count.
std::vector<size_t> sorted_by_use(const Model &model, const std::vector<size_t> &starts, bool only_needed) {
    std::vector<size_t> order;
    std::set<size_t> seen;
    const auto visit = [&](const auto &again, size_t index) -> void {
        if (!seen.insert(index).second) {
            return;
        }
        const Record &record = model.records[index];
        std::vector<size_t> used;
        for (const Field &field : record.fields) {
            collect_records(field.type, only_needed && (!field.preset || field.preset->empty()), used);
        }
        for (const size_t other : used) {
            again(again, other);
        }
        order.push_back(index);
    };
    for (const size_t index : starts) {
        visit(visit, index);
    }
    return order;
}

class ModelMaker {
  public:
    explicit ModelMaker(const Language &language) : language_(language) {}

    Model make(const std::vector<Json> &schemas) {
        std::map<std::string, const Json *> by_name;
        std::set<std::string> of_classes;  // the calls, replies and states
        for (const Json &schema : schemas) {
            const std::string name = schema["name"];
            by_name[name] = &schema;
            if (schema.contains("method")) {
                of_classes.insert({name, schema.value("reply", ""), before_last_dot(name)});
            }
        }
        std::vector<const Json *> rows;
        for (const Json &schema : schemas) {  // first, so that a message inside another one finds its class
            if (of_classes.contains(class_with_rows(schema))) {
                rows.push_back(&schema);
            } else if (!of_classes.contains(schema["name"])) {
                add_message(schema);
            }
        }
        std::vector<size_t> all;
        add_fields_of_new_records(all);
        for (const Json &schema : schemas) {
            if (schema.contains("method")) {
                add_method(schema, by_name[schema.value("reply", "")]);
                add_fields_of_new_records(all);
            }
        }
        for (const Json *schema : rows) {
            add_value_of_rows(*schema);
            add_fields_of_new_records(all);
        }
        choose_names();
        model_.order = sorted_by_use(model_, sorted_by_use(model_, all, false), true);
        return std::move(model_);
    }

  private:
    struct Source {
        const Json *schema;
        std::string key;
    };

    // The record or method to which a type belongs.
    struct Owner {
        const Json *schema;
        std::optional<size_t> record;
        std::string name;  // if it is not a record, whose name is chosen later
    };

    // A name that a class would like to have, and the one that it takes if that is ambiguous.
    struct Wish {
        std::string *name;
        std::string longer;
    };

    void add_message(const Json &schema) {
        const std::string name = schema["name"];
        const std::string codec = name.substr(without_codec(name).size());
        const std::string kind = kind_of(schema["type"]);
        const bool is_plain = (codec == "+utf8" && kind == "text") || (codec == "+raw" && kind == "bytes");
        if (is_plain) {
            sources_.push_back({&schema, ""});
            model_.records.emplace_back().fields.push_back({kind == "text" ? "text" : "data", {}, {kind}, {}});
        } else if (kind == "record" && (codec.empty() || codec == "+json" || codec == "+msgpack")) {
            add_record(schema, schema["type"]["record"]);
        } else {
            model_.left_out.push_back(name + " has no class, because its schema has no fields.");
            return;
        }
        Record &record = model_.records.back();
        record.name = record.name.empty() ? class_name(without_codec(name)) : record.name;
        record.message = name;
        record.was = former_names(schema);
        record.is_plain = is_plain;
    }

    static bool is_outcome(const Json &parameter) { return folded(parameter["name"].get<std::string>()) == "outcome"; }

    void add_method(const Json &call, const Json *reply) {
        const std::string type = call["name"], hosted_as = before_last_dot(type), spelled = call["method"];
        const std::string name =
            folded(after_last_dot(spelled)) == after_last_dot(type) ? after_last_dot(spelled) : after_last_dot(type);
        if (const Json *parameters = fields_of(call); parameters && std::ranges::any_of(*parameters, is_outcome)) {
            return;  // only the engine calls it
        }
        if (const char *obstacle = obstacle_to_method(call, reply, name)) {
            return model_.left_out.push_back(type + " has no method, because " + obstacle + '.');
        }
        std::vector<Class> &classes = model_.classes;
        auto of = std::find_if(classes.begin(), classes.end(),
                               [&](const Class &each) { return each.hosted_as == hosted_as; });
        if (of == classes.end()) {
            of = classes.insert(
                of,
                {class_name(spelled.find('.') == spelled.npos ? hosted_as : before_last_dot(spelled)), hosted_as, {}});
        }
        Method method{name, {}, {}, call.value("stream", false)};
        method.parameters.name = of->name + styled(name, Style::pascal);
        const Owner owner{&call, {}, method.parameters.name};
        for (const Json &described : *fields_of(call)) {
            add_field(method.parameters, described, owner);
        }
        for (const Json &value : *fields_of(*reply)) {
            method.result = resolve(nearest_with_note(value["type"], "the result", method.parameters.notes),
                                    {reply, {}, of->name}, name + "_result");
        }
        of->methods.push_back(std::move(method));
    }

    // A caller never sends a row, but it needs the types in its value to follow the collection.
    void add_value_of_rows(const Json &schema) {
        const std::string collection = after_last_dot(before_last_dot(schema["name"]));
        Type value = resolve(nearest((*fields_of(schema))[0]["type"]),
                             {&schema, {}, class_name(class_with_rows(schema))}, collection + "_row");
        const auto of = std::ranges::find(model_.classes, class_with_rows(schema), &Class::hosted_as);
        if (of != model_.classes.end()) {
            of->collections.push_back({collection, {}, std::move(value), {}});
        }
    }

    // A program can write its schemas by hand, and some languages allow any letter in the name of a method.
    static const char *obstacle_to_method(const Json &call, const Json *reply, const std::string &name) {
        const std::string type = call["name"], identifier = styled(name, Style::pascal);
        if (type.find('.') == type.npos || folded(identifier) != after_last_dot(type)) {
            return "its name is not an identifier in all languages";
        }
        if (has_word("prestart poststop prerestart postrestart", after_last_dot(type))) {
            return "its name is that of a hook";
        }
        if (reply == nullptr || (*reply)["name"] != type + ".reply") {
            return "the schema of its reply is missing";
        }
        const Json *values = fields_of(*reply);
        const bool has_value =
            values && values->size() == 1 && folded((*values)[0]["name"].get<std::string>()) == "value";
        const bool has_none = values && values->empty() && !call.value("stream", false);
        return fields_of(call) && (has_value || has_none) ? nullptr : "its call or reply has another form";
    }

    size_t add_record(const Json &schema, const std::string &key) {
        by_signature_[signature_of(schema, key)].push_back(model_.records.size());
        sources_.push_back({&schema, key});
        model_.records.emplace_back().name = class_name(key);
        return model_.records.size() - 1;
    }

    // In C++ and Java, the tag and the role of the fallback belong to the class. So a record that unions use in
    // different ways needs a class for each.
    size_t find_record(const Json &schema, const std::string &key, const std::string &tag = "",
                       bool is_fallback = false) {
        const std::vector<size_t> &equal = by_signature_[signature_of(schema, key)];
        const auto found = std::find_if(equal.begin(), equal.end(), [&](size_t index) {
            const Record &known = model_.records[index];
            return tag.empty() || known.tag.empty() || (known.tag == tag && known.is_fallback == is_fallback);
        });
        const size_t index = found != equal.end() ? *found : add_record(schema, key);
        if (!tag.empty()) {
            model_.records[index].tag = tag;
            model_.records[index].is_fallback = is_fallback;
        }
        return index;
    }

    // done: the records that have their fields already. These can add further records.
    void add_fields_of_new_records(std::vector<size_t> &done) {
        for (size_t index = done.size(); index < model_.records.size(); ++index) {
            done.push_back(index);
            const Source source = sources_[index];
            if (!model_.records[index].is_plain) {
                for (const Json &described : (*source.schema)["records"][source.key]) {
                    add_field(model_.records[index], described, {source.schema, index, ""});
                }
            }
        }
    }

    void add_field(Record &record, const Json &described, const Owner &owner) {
        const std::string name = described["name"];
        const Json near = nearest_with_note(described["type"], name, record.notes);
        Field field{name, former_names(described), resolve(near, owner, name), {}};
        if (described.contains("default") && !(field.type.kind == "optional" && described["default"].is_null())) {
            field.preset = described["default"];
        } else if (described.value("computed-default", false)) {
            record.notes.push_back(note_on_default(name));
            if (record.is_fallback && field.type.kind != "optional") {
                return;  // a fallback cannot require a field
            }
        }
        record.fields.push_back(std::move(field));
    }

    Json nearest_with_note(const Json &type, const std::string &subject, Texts &notes) const {
        const Json near = nearest(type);
        if (near != type) {
            notes.push_back("In the schema, " + subject + " has the type " + type.dump() + '.');
        }
        return near;
    }

    Json nearest(Json type) const {
        const std::string kind = kind_of(type);
        if (has_word("list set optional", kind)) {
            type[kind] = nearest(type[kind]);
        } else if (has_word("tuple map either", kind)) {
            for (Json &part : type[kind]) {
                part = nearest(part);
            }
        }
        if (kind == "opaque" || (kind == "either" && std::count(type[kind].begin(), type[kind].end(), "any") > 0)) {
            return "any";
        }
        if (kind == "either" && type[kind].size() == 1) {
            return type[kind][0];
        }
        return kind == "optional" && kind_of(type[kind]) == kind ? type[kind] : language_.nearest(type);
    }

    Type resolve(const Json &described, const Owner &owner, const std::string &field) {
        const Json &schema = *owner.schema;
        Type type{kind_of(described)};
        if (type.kind == "record") {
            type.index = find_record(schema, described["record"]);
        } else if (type.kind == "array") {
            type.dtype = described["array"] == "any" ? "" : described["array"].get<std::string>();
            type.rank = described.value("rank", -1);
        } else if (has_word("list set optional", type.kind)) {
            type.parts.push_back(resolve(described[type.kind], owner, field));
        } else if (has_word("tuple map either", type.kind)) {
            for (const Json &part : described[type.kind]) {
                type.parts.push_back(resolve(part, owner, field));
            }
        } else if (type.kind == "enum" || type.kind == "union") {
            Choice choice{styled(field, Style::pascal), described.value("enum", Json::array()), {}, {}};
            const Json members = described.value("union", Json::object());
            for (const auto &[tag, member] : members.items()) {
                choice.members.push_back(tag);
                choice.records.push_back(
                    find_record(schema, member["record"], tag, described.value("fallback", "") == tag));
                type.parts.push_back({"record", {}, choice.records.back()});
            }
            if (described.contains("fallback")) {
                choice.fallback = member_for(choice, described["fallback"]);
            }
            type.index = find_choice(std::move(choice), owner);
        }
        return type;
    }

    // A schema has no names for enums and unions. Equal ones are one type, which is named after its first field.
    size_t find_choice(Choice choice, const Owner &owner) {
        const auto found = std::find_if(model_.choices.begin(), model_.choices.end(), [&](const Choice &known) {
            return known.members == choice.members && known.records == choice.records &&
                   known.fallback == choice.fallback;
        });
        const auto index = static_cast<size_t>(found - model_.choices.begin());
        if (index == model_.choices.size()) {
            model_.choices.push_back(std::move(choice));
            owners_.push_back(owner);
        }
        return index;
    }

    // The names that the program has chosen come before those that are invented here.
    void choose_names() {
        std::vector<Wish> classes, messages, parts, choices;
        for (size_t index = 0; index < model_.records.size(); ++index) {
            Record &record = model_.records[index];
            const std::string outer = without_codec((*sources_[index].schema)["name"]);
            if (record.message.empty()) {
                parts.push_back({&record.name, class_name(outer) + (record.name.empty() ? "Part" : record.name)});
            } else {
                messages.push_back({&record.name, styled(outer, Style::pascal)});
            }
        }
        for (Class &each : model_.classes) {
            classes.push_back({&each.name, styled(each.hosted_as, Style::pascal)});
        }
        for (const std::vector<Wish> *wishes : {&classes, &messages, &parts}) {
            grant(*wishes);
        }
        for (size_t index = 0; index < model_.choices.size(); ++index) {
            std::string &name = model_.choices[index].name;
            const Owner &owner = owners_[index];
            choices.push_back({&name, (owner.record ? model_.records[*owner.record].name : owner.name) + name});
        }
        grant(choices);
    }

    // If two want the same name, neither gets it. Otherwise a new type could take over the name of another one.
    void grant(const std::vector<Wish> &wishes) {
        std::map<std::string, int> counts;
        for (const Wish &wish : wishes) {
            ++counts[*wish.name];
        }
        const auto is_free = [&](const std::string &name) {
            return !name.empty() && !has_word(language_.reserved, name) && model_.used.insert(name).second;
        };
        std::vector<const Wish *> denied;
        for (const Wish &wish : wishes) {
            if (counts[*wish.name] > 1 || !is_free(*wish.name)) {
                denied.push_back(&wish);
            }
        }
        for (const Wish *wish : denied) {
            *wish->name = wish->longer;
            for (int number = 2; !is_free(*wish->name); ++number) {
                *wish->name = wish->longer + std::to_string(number);
            }
        }
    }

    const Language &language_;
    Model model_;
    std::vector<Source> sources_;  // of the records
    std::vector<Owner> owners_;    // of the choices: the first one that uses each
    std::map<std::string, std::vector<size_t>> by_signature_;
};

}  // namespace

Model make_model(const std::vector<Json> &schemas, const Language &language) {
    return ModelMaker(language).make(schemas);
}

std::string class_with_rows(const Json &schema) {
    const std::string name = schema["name"];
    const Json *fields = fields_of(schema);
    const bool is_row = name.ends_with(".row") && std::count(name.begin(), name.end(), '.') >= 2 &&
                        !schema.contains("method") && fields && fields->size() == 1 &&
                        folded((*fields)[0]["name"].get<std::string>()) == "value";
    return is_row ? before_last_dot(before_last_dot(name)) : "";
}

std::string kind_of(const Json &type) {
    if (type.is_string()) {
        return type;
    }
    for (const auto &entry : type.items()) {
        if (entry.key() != "fallback" && entry.key() != "rank") {
            return entry.key();
        }
    }
    return "";
}

bool is_scalar(const Json &type) {
    return type.is_string() ? !has_word("any bytes ref", kind_of(type)) : kind_of(type) == "enum";
}

const Type &innermost(const Type &type) { return type.parts.empty() ? type : innermost(type.parts.back()); }

std::string note_on_default(const std::string &field) {
    return "The default of " + field + " is missing here, because the schema has no constant for it in this language.";
}

size_t member_for(const Choice &choice, const Json &value) {
    const Json wanted = value.is_object() ? value.value("$type", Json()) : value;
    for (size_t index = 0; index < choice.members.size(); ++index) {
        const Json &member = choice.members[index];
        if (choice.records.empty() && member.is_string() && wanted.is_string()
                ? folded(member.get<std::string>()) == folded(wanted.get<std::string>())
                : member == wanted) {
            return index;
        }
    }
    throw NoLiteral();
}

const Type &alternative_for(const Type &either, const Json &value) {
    const char *kinds = value.is_boolean()          ? "bool"
                        : value.is_number_integer() ? "int i8 i16 i32 i64 u8 u16 u32 u64"
                        : value.is_number()         ? "f32 f64"
                        : value.is_string()         ? "text"
                        : value.is_array()          ? "list set tuple"
                                                    : "map record union";
    for (const Type &part : either.parts) {
        if (has_word(kinds, part.kind)) {
            return part;
        }
    }
    throw NoLiteral();
}

std::vector<Json> values_for(const Record &record, const Json &value) {
    std::map<std::string, Json> given;
    for (const auto &[name, item] : value.items()) {
        given[folded(name)] = item;
    }
    std::vector<Json> values;
    for (const Field &field : record.fields) {
        if (!given.contains(folded(field.name))) {
            throw NoLiteral();  // the class would have a default with all fields, which nodes report as another one
        }
        values.push_back(given[folded(field.name)]);
    }
    return values;
}

}  // namespace motet::cli::generate
