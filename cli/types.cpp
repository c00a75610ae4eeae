// The commands that compare the message types of releases, and write classes for them.
#include <motet/contract.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <set>

#include "cli/generate/text.h"
#include "commands.h"
#include "generate/model.h"

namespace motet::cli {
namespace {

// Returns the schemas of several files, sorted by name. A configuration of the engine checks each of them, and rejects
// two different ones with the same name.
std::vector<generate::Json> merged_schemas(const std::map<std::string, std::string> &files) {
    const std::unique_ptr<motet_config_t, void (*)(motet_config_t *)> config(motet_config_new(), motet_config_free);
    std::map<std::string, generate::Json> by_name;
    for (const auto &[name, text] : files) {
        const generate::Json file = generate::Json::parse(text, nullptr, false);
        if (!file.contains("types") || !file["types"].is_array()) {
            throw std::runtime_error(name + ": the JSON of `motet types --json` is expected, with the list \"types\"");
        }
        for (const generate::Json &schema : file["types"]) {
            if (schema.contains("host")) {  // the options of a host, which differ between programs and need no class
                continue;
            }
            throw_if(motet_config_declare(config.get(), schema.dump().c_str()), name + ": ");
            by_name.emplace(schema["name"].get<std::string>(), schema);
        }
    }
    std::vector<generate::Json> schemas;
    for (auto &[name, schema] : by_name) {
        schemas.push_back(std::move(schema));
    }
    return schemas;
}

void mark_tasks(generate::Model &model, const std::string &name) {
    const auto found = std::ranges::find(model.classes, name, &generate::Class::hosted_as);
    if (found == model.classes.end()) {
        const std::string names = joined(model.classes, ", ", std::mem_fn(&generate::Class::hosted_as));
        throw UsageError("--tasks: no class has the name " + quote_argument(name) + "; the types have " +
                         (names.empty() ? "none" : names));
    }
    found->serves_tasks = true;
}

// A misspelled or outdated name must not pass, because it would hide a later loss of that class.
void check_removed(const std::vector<std::string> &removed, const std::set<std::string> &vanished) {
    for (const std::string &name : removed) {
        if (!vanished.contains(name)) {
            throw UsageError(
                "--removed: expected a class that an older release stores and the new one does not, and not " +
                quote_argument(name) + "; the files have " + (vanished.empty() ? "none" : joined(vanished)));
        }
    }
}

}  // namespace

ExitCode generate_types(const GenerateOptions &options, const ControlOptions &control) {
    const std::map<std::string, const generate::Language *> languages = {{"c", &generate::kC},
                                                                         {"cpp", &generate::kCpp},
                                                                         {"go", &generate::kGo},
                                                                         {"java", &generate::kJava},
                                                                         {"python", &generate::kPython}};
    if (!languages.contains(options.language)) {
        throw UsageError("--generate: expected c, cpp, go, java or python, and not " +
                         quote_argument(options.language));
    }
    std::map<std::string, std::string> files;
    for (const std::string &file : options.files) {
        files[file] = read_schemas(file);
    }
    if (files.empty()) {
        files["the node"] = call_for_json("types", control);
    }
    const generate::Language &language = *languages.at(options.language);
    generate::Model model = generate::make_model(merged_schemas(files), language);
    for (const std::string &name : options.tasks) {
        mark_tasks(model, name);
    }
    std::cout << language.write(model, options.name);
    for (const std::string &sentence : model.left_out) {
        std::cerr << "motet: " << sentence << '\n';
    }
    return kDone;
}

ExitCode check_types(const CheckOptions &options, bool json) {
    const std::string newer = read_schemas(options.files.back());
    std::string table;
    auto differences = nlohmann::ordered_json::array();
    std::set<std::string> vanished;
    bool failed = false;
    for (size_t index = 0; index + 1 < options.files.size(); ++index) {
        const std::string &file = options.files[index];
        motet_bytes_t *found = nullptr;
        if (motet_error_t *error = motet_schemas_compare_json(read_schemas(file).c_str(), newer.c_str(), &found)) {
            if (!json) {
                std::cerr << "motet: cannot compare " << file << " with " << options.files.back() << '\n';
            }
            throw_if(error);
        }
        for (const nlohmann::json &each : nlohmann::json::parse(take_bytes(found))) {
            const std::string name = each.at("type"), text = each.at("description");
            std::string verdict = each.at("verdict");
            if (verdict == "vanished") {
                vanished.insert(name);
                if (std::ranges::count(options.removed, name) > 0) {
                    continue;
                }
                verdict = "incompatible";
            }
            failed = failed || verdict == "incompatible" || (options.strict && verdict == "suspect");
            table += file + '\t' + verdict + '\t' + text + '\n';
            differences.push_back({{"old", file}, {"verdict", verdict}, {"description", text}});
        }
    }
    check_removed(options.removed, vanished);
    std::cout << (json ? json_text(differences) + '\n' : table);
    return failed ? kRefused : kDone;
}

}  // namespace motet::cli
