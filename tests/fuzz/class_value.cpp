// The members of a class in C on separate lines, a zero byte, and a payload: the parser of declarations, and the values
// that read and change such a payload.
#include "core/base/json.h"
#include "core/classes/declarations.h"
#include "core/classes/value.h"
#include "core/features/contract/payload_check.h"
#include "core/local/message/value_check.h"
#include "tests/fuzz/fuzz.h"

namespace {

// Reads each part in each way. A record can contain itself, so the work has a limit.
void use_all_of(motet::classes::Value &value, int &budget) {
    value.integer();
    value.real();
    value.bytes();
    budget -= value.text()[0] == '\0' ? 1 : 2;
    const std::string before = value.packed();
    for (size_t index = 0; budget > 0 && index < value.count(); ++index) {
        value.find(value.at(index)->name());
        use_all_of(*value.at(index), budget);
    }
    motet::fuzz::require(value.packed() == before, "reading changes nothing");
}

void change_all_of(motet::classes::Value &value, int &budget) {
    for (size_t index = 0; --budget > 0 && index < value.count(); ++index) {
        change_all_of(*value.at(index), budget);
    }
    value.remove(value.add(std::nullopt));
    value.remove(value.add("1"));
    if (value.count() == 0) {
        budget % 2 == 0 ? value.set_integer(budget) : value.set_text("a");
    }
}

void use_payload(const motet::contract::Schema &schema, motet::Bytes payload) {
    using motet::fuzz::require;
    motet::classes::FirstError errors;
    motet::classes::Document document(schema, errors, payload);
    int budget = 200;
    use_all_of(document.root(), budget);
    require(!document.has_changed(), "reading is no change");
    require(!check_payload(schema, payload).ok() || payload.empty() || document.check().ok(),
            "a payload that fits is written as one that fits");
    change_all_of(document.root(), budget = 200);
    (void)document.check();
    require(motet::is_utf8(errors.status().message()), "the error is text");
}

}  // namespace

MOTET_FUZZER(class_value, data, size) {
    using namespace motet;
    const std::string_view text = fuzz::as_text(data, size);
    const size_t end = std::min(text.find('\0'), size);
    std::vector<std::string_view> members;
    for (std::string_view rest = text.substr(0, end); !rest.empty();) {
        members.push_back(rest.substr(0, rest.find('\n')));
        rest.remove_prefix(std::min(members.back().size() + 1, rest.size()));
    }
    const Result<classes::Declarations> declared = classes::Declarations::parse("tills", members);
    if (!declared.ok()) {
        fuzz::require(is_utf8(declared.status().message()), "the error is text");
        return;
    }
    fuzz::require(check_payload(declared.value().state, {}).ok(), "a new entity fits its class");
    const Bytes given = classes::bytes_in(text.substr(std::min(end + 1, size)));
    const Bytes payload = check_value(given).ok() ? given : Bytes();
    use_payload(declared.value().state, payload);
    for (const classes::Declarations::Method &method : declared.value().methods) {
        use_payload(method.call, payload);
    }
}
