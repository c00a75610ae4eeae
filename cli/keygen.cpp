// `motet keygen`: creates the keys of nodes, and the list of authorized keys.
#include <motet/keys.hpp>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iostream>
#include <ranges>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

#include "commands.h"

namespace motet::cli {
namespace {

// A node or client, with the addresses for its key.
struct Owner {
    std::string name;
    bool client;
    std::string addresses;  // each after a space
};

std::string read_public_key(const std::string &secret_file) {
    const std::string text = read_file(secret_file + ".pub");
    return text.substr(0, text.find('\n'));
}

// The node checks addresses exactly. This check finds only typical mistakes.
void check_address(const std::string &argument, const std::string &address) {
    const size_t colon = address.rfind(':');
    const bool has_port = colon != std::string::npos && address.find(':') == colon;
    const bool is_port = !has_port || whole_number<uint16_t>(address.substr(colon + 1)).value_or(0) > 0;
    if (address.empty() || colon == 0 || address.find_first_of("/@ \t\n#") != std::string::npos || !is_port) {
        throw UsageError("\"" + argument + "\": \"" + address + "\" is not an address; expected host:port or host");
    }
}

Owner parse_owner(const std::string &argument, bool client) {
    const size_t equals = argument.find('=');
    Owner owner{argument.substr(0, equals), client, ""};
    const std::string addresses = equals != std::string::npos ? argument.substr(equals + 1) : "";
    if (owner.name.empty() || owner.name[0] == '-' || (addresses.empty() && !(client && equals == std::string::npos))) {
        throw UsageError("\"" + argument + "\" is not a node; expected NAME=ADDRESS, such as node-1=10.0.0.1:2552");
    }
    for (const std::string &address : std::ranges::to<std::vector<std::string>>(split_at(addresses, ','))) {
        check_address(argument, address);
        owner.addresses += " " + address;
    }
    return owner;
}

std::vector<Owner> parse_owners(const KeygenOptions &options) {
    std::vector<Owner> owners;
    for (const std::string &node : options.names) {
        owners.push_back(parse_owner(node, false));
    }
    for (const std::string &client : options.clients) {
        owners.push_back(parse_owner(client, true));
    }
    if (owners.empty()) {
        throw UsageError("--authorized-keys needs at least one node or client");
    }
    return owners;
}

// Creates the key if it does not exist. Returns its line for the list.
std::string make_line(const Owner &owner) {
    const std::string file = owner.name + ".key";
    if (access((file + ".pub").c_str(), F_OK) != 0) {
        create_keys(file);
    }
    return read_public_key(file) + (owner.client ? " client" : "") + (owner.addresses.empty() ? " *" : owner.addresses);
}

// Replaces the line with the same key, or adds the line at the end.
void put_line(std::vector<std::string> &list, const std::string &line) {
    const auto same_key = [&](const std::string &old) {
        return old.substr(0, old.find(' ')) == line.substr(0, line.find(' '));
    };
    const auto found = std::find_if(list.begin(), list.end(), same_key);
    if (found != list.end()) {
        *found = line;
    } else {
        list.push_back(line);
    }
}

// Nodes that read the list meanwhile see the old one or the new one.
void replace_list(const std::string &path, const std::vector<std::string> &list) {
    const std::string next = path + ".new";
    std::ofstream out(next, std::ios::trunc);
    for (const std::string &line : list) {
        out << line << '\n';
    }
    out.close();
    if (!out || chmod(next.c_str(), 0644) != 0 || std::rename(next.c_str(), path.c_str()) != 0) {
        const std::string reason = std::strerror(errno);
        std::remove(next.c_str());
        throw std::runtime_error("cannot write \"" + path + "\": " + reason);
    }
}

void make_list(const KeygenOptions &options) {
    const std::vector<Owner> owners = parse_owners(options);
    const std::string &path = options.authorized_keys;
    std::vector<std::string> list;
    if (access(path.c_str(), F_OK) == 0) {
        list = std::ranges::to<std::vector<std::string>>(split_lines(read_file(path)));
    }
    std::string lines;
    for (const Owner &owner : owners) {
        const std::string line = make_line(owner);
        put_line(list, line);
        lines += line + '\n';
    }
    replace_list(path, list);
    std::cout << lines;
}

}  // namespace

ExitCode make_keys(const KeygenOptions &options) {
    if (!options.authorized_keys.empty()) {
        make_list(options);
    } else if (options.names.size() == 1 && options.names[0][0] != '-' &&
               options.names[0].find('=') == std::string::npos) {
        create_keys(options.names[0]);
        std::cout << read_public_key(options.names[0]) << '\n';
    } else {
        throw UsageError("expected one file for the secret key, or --authorized-keys LIST with NAME=ADDRESS");
    }
    return kDone;
}

}  // namespace motet::cli
