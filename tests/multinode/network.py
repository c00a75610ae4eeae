"""Network namespaces that are connected to a switch, and faults of their connections.

Requires root, ip and nft. Network.missing() returns what is missing.
"""

import itertools
import os
import pathlib
import shutil
import subprocess


def run(*command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(command)}: {done.stderr}"
    return done.stdout


class Network:
    """This many hosts. Host n has the address hosts[n] on a private network."""

    made = itertools.count()  # several threads may use this

    @staticmethod
    def missing():
        if os.geteuid() == 0 and shutil.which("ip") and shutil.which("nft"):
            return None
        return "needs root, ip (iproute2) and nft (nftables)"

    def __init__(self, count):
        prefix = f"motet-{os.getpid()}-{next(Network.made)}"
        self.switch = f"{prefix}-switch"
        self.names = [f"{prefix}-{number}" for number in range(count)]
        self.name_server = None
        self.hosts = [f"10.213.{77 + number // 250}.{number % 250 + 1}" for number in range(count)]

    def __enter__(self):
        run("ip", "netns", "add", self.switch)
        # The bridge forwards at once: it has no spanning tree and no forward delay.
        run("ip", "-n", self.switch, "link", "add", "switch", "type", "bridge", "stp_state", "0", "forward_delay", "0")
        run("ip", "-n", self.switch, "link", "set", "switch", "up")
        for number, (name, host) in enumerate(zip(self.names, self.hosts, strict=True)):
            run("ip", "netns", "add", name)
            run(
                "ip",
                "-n",
                self.switch,
                "link",
                "add",
                f"port{number}",
                "type",
                "veth",
                "peer",
                "name",
                "motet0",
                "netns",
                name,
            )
            run("ip", "-n", self.switch, "link", "set", f"port{number}", "master", "switch", "up")
            run("ip", "-n", name, "link", "set", "lo", "up")
            run("ip", "-n", name, "address", "add", host + "/16", "dev", "motet0")
            run("ip", "-n", name, "link", "set", "motet0", "address", self.link_address(number), "up")
        # The addresses are configured statically. The kernel caches only about a thousand ARP entries for all
        # namespaces together.
        known = "".join(
            f"neighbor add {host} lladdr {self.link_address(number)} dev motet0 nud permanent\n"
            for number, host in enumerate(self.hosts)
        )
        for name in self.names:
            run("ip", "-n", name, "-batch", "-", text=known)
        return self

    @staticmethod
    def link_address(number):
        return f"02:00:00:00:{number // 256:02x}:{number % 256:02x}"

    def __exit__(self, *_):
        if self.name_server:
            self.name_server.kill()
            self.name_server.wait()
        for name in (*self.names, self.switch):
            subprocess.run(["ip", "netns", "del", name], capture_output=True)
            shutil.rmtree(f"/etc/netns/{name}", ignore_errors=True)

    def within(self, number, *command):
        """Returns the command that runs a command on this host."""
        return ["ip", "netns", "exec", self.names[number], *command]

    def drop(self, share, *numbers, sent_by=None):
        """Drops this share (in percent) of the packets that arrive at these hosts. sent_by: only packets from these
        hosts."""
        of = "" if sent_by is None else "ip saddr { " + ", ".join(self.hosts[number] for number in sent_by) + " } "
        which = f"numgen random mod 100 < {share} " if share < 100 else ""
        for number in numbers:
            run(
                *self.within(number, "nft", "-f", "-"),
                text=f"""
table inet motet {{
    chain arriving {{
        type filter hook input priority 0
        iifname "motet0" {of}{which}drop
    }}
}}""",
            )

    def split(self, here, there):
        """Drops all packets between the two sides."""
        self.drop(100, *here, sent_by=there)
        self.drop(100, *there, sent_by=here)

    def reset(self, number):
        """Ends the current connections of this host, like a gateway that has forgotten them."""
        lines = run(
            *self.within(number, "ss", "--no-header", "--tcp", "--numeric", "state", "established")
        ).splitlines()
        pairs = [[end.rsplit(":", 1)[1] for end in line.split()[2:4]] for line in lines]
        rules = "\n".join(f"tcp dport {here} tcp sport {there} reject with tcp reset" for here, there in pairs)
        run(
            *self.within(number, "nft", "-f", "-"),
            text=f"""
table inet motet {{
    chain arriving {{
        type filter hook input priority 0
        {rules}
    }}
}}""",
        )

    def heal(self):
        for number in range(len(self.names)):
            run(*self.within(number, "nft", "flush", "ruleset"))

    def serve_names(self, number, *options, hosts):
        """Makes one host answer the DNS requests of the others. hosts: names by address. options: for dnsmasq. This
        applies to programs that start later."""
        for name in self.names:  # `ip netns exec` mounts the files of this folder in /etc
            folder = pathlib.Path("/etc/netns", name)
            folder.mkdir(parents=True)
            (folder / "resolv.conf").write_text(f"nameserver {self.hosts[number]}\n")
        lines = "".join(f"{host} {names}\n" for host, names in hosts.items())
        pathlib.Path("/etc/netns", self.names[number], "hosts").write_text(lines)
        self.name_server = subprocess.Popen(
            self.within(
                number,
                "dnsmasq",
                "--keep-in-foreground",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--pid-file",
                "--user=root",
                *options,
            )
        )

    def bytes(self, number):
        """Returns all bytes on the connection of a host so far, in both directions, including headers."""
        counters = run(*self.within(number, "cat", "/proc/net/dev")).split("motet0:")[1].split()
        return int(counters[0]) + int(counters[8])
