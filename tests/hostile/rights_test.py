"""Rights of peers: the record kinds and engine message types that each kind of sender may use: rights_test.py BUILD

The tables list the required rights. A kind or type in the source without a row here fails the test.
"""

import pathlib
import re
import struct

import msgpack
import world
from peer import ORDINARY, REJECT, WELCOME, Peer, Refused, envelope, record, section
from samples import CLIENT, ECHO, MEMBER, NOBODY, RECORDS, SELF, SYSTEM
from world import UNTRUSTED

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "core/local/message"

TYPES = {
    CLIENT: """Identify ActorIdentity Failure StreamEnd client.Question client.Answer GetEntry GetEntries
        SubscribeEntries GetData SubscribeData GetListing GetLoads ticket.Question ticket.Answer contract.Summary
        contract.Request contract.Page Post Posted entities.Question Follow follow.Page""",
    MEMBER: """PoisonPill Kill Stopped GetRoutees Routees AddRoutee RemoveRoutee AdjustPoolSize Broadcast
        ConsistentHashableEnvelope StopAfterCalls Flush Flushed partition.Recall SetPartitionShare partition.Question
        partition.Answer handover.Question handover.Answer Entry Entries map.Exchange PutEntry AddToCounter AddToSet
        RemoveFromSet SetFlag SetRegister RemoveData DataUpdated MergedData map.Quorum cluster.Packet Subscribe
        ListKeys KeyPage
        Unsubscribe Subscribed Unsubscribed WatchListing Listing topic.Update WatchLoads SetLoad Loads load.Gossip
        FinishSpan SpanFinished PartitionShare ChildEnvelope console.Question console.Answer durable.Wake
        durable.Witness task.Progress entities.Answer entity.Fields""",
    SELF: """PreStart PostStop PreRestart PostRestart Terminated DeadLetter MailboxHighWatermark TimerTick
        ReceiveTimeout RemoteChild Writable CatchUpMark ChildrenCaughtUp Continuation Check ContractMismatch
        cluster.Tick cluster.State cluster.MemberJoined cluster.MemberWeaklyUp cluster.MemberUp cluster.MemberLeft
        cluster.MemberExited cluster.MemberDowned cluster.MemberRemoved cluster.MemberUnreachable
        cluster.MemberReachable cluster.LeaderChanged cluster.JoinRefused cluster.MemberPreparingForShutdown
        cluster.MemberReadyForShutdown cluster.RoleLeaderChanged cluster.ConvergenceBlocked cluster.MemberDataChanged
        cluster.ShuttingDown remote.Error remote.Associated remote.Disassociated remote.AssociationError
        remote.Listening remote.Quarantined remote.ThisSystemQuarantined remote.ShutDown durable.Start""",
}
NEEDED = {f"motet.{name}": rights for rights, names in TYPES.items() for name in names.split()} | {
    "hostile.Question": CLIENT
}
# In these protocols, a node may send only in its own name.
PROTOCOLS = {
    f"motet.{name}"
    for name in """partition.Recall partition.Question partition.Answer handover.Question handover.Answer \
client.Question client.Answer
    map.Exchange map.Quorum cluster.Packet topic.Update load.Gossip ticket.Question ticket.Answer
    contract.Summary contract.Request contract.Page console.Question console.Answer durable.Wake
        durable.Witness
    entities.Question entities.Answer entity.Fields""".split()
}
# The rules also apply to the message inside these. tests/unit/remote/peer/client_rules_test.cpp has that table.
WRAPPERS = {"motet.Post", "motet.Broadcast", "motet.ConsistentHashableEnvelope", "motet.ChildEnvelope"}
WRAPPED = msgpack.packb({"type": "hostile.Question", "payload": b"\xc0"})
# The engine drops these without counting them. A lost notice about a dead letter must not cause another dead letter.
UNCOUNTED = {"motet.DeadLetter", "motet.Check", "motet.durable.Start"}


def enumerators(name):
    body = re.search(rf"enum class {name} [^{{]*{{(.*?)}};", (SOURCE / "wire.h").read_text(), re.DOTALL)[1]
    return set(re.findall(r"(\w+) = \w+,", body))


class Rights(world.World):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.wrong = []

    def test_every_kind_has_a_row(self):
        engine = set(re.findall(r'"(motet\.[\w.]+)"', (SOURCE.parents[1] / "base/message_types.h").read_text()))
        self.assertEqual(engine, NEEDED.keys() - {"hostile.Question"})
        self.assertEqual(enumerators("RecordKind"), RECORDS.keys() | {"system"})
        self.assertEqual(enumerators("SystemKind"), SYSTEM.keys())

    def test_every_wrapper_has_a_row(self):
        tables = "".join(table.read_text() for table in SOURCE.parents[1].rglob("*.def"))
        rows = re.findall(
            r'^MOTET_[A-Z]+\(\d+, \w+, "([\w.]+)".*\n((?:MOTET_(?:FIELD|WRAPPER).*\n)*)', tables, re.MULTILINE
        )
        wrappers = {name for name, fields in rows if re.search(r"\(\w+, message,", fields)}
        self.assertEqual({name for name in wrappers if NEEDED[name] != SELF}, WRAPPERS)  # no peer can send the others

    def start_world(self, first, second):
        self.node, self.other = self.start_cluster(first, second)

    def check(self, row, allowed, peer, records, lane=ORDINARY):
        """Sends records. Checks whether they are refused as UNTRUSTED or MALFORMED, and that the cluster still
        works."""
        before = self.refusals()
        peer.send(records, lane)
        self.assertEqual(peer.hello(lane), WELCOME, row)  # then it has read all earlier frames
        if (self.refusals() == before) != allowed and row.split()[0] not in UNCOUNTED:
            self.wrong.append(f"{row}: {'refused' if allowed else 'taken'}")
        self.assertEqual(self.other.ask(self.node.address + ECHO), "answered", row)
        self.assertEqual([node.members() for node in (self.node, self.other)], [["up"] * 2] * 2, row)

    def refusals(self):
        counters = {
            name: value
            for name, value in self.node.counters().items()
            if re.search(r"dead_letters.*(UNTRUSTED|MALFORMED)|refused.*(malformed|untrusted)", name)
        }
        return {**counters, "creations": self.node.log().count("refused to create")}

    def check_all(self, rights, new_peer):
        """Checks each row from a peer with these rights."""
        for name, (needed, lane, records) in {**RECORDS, **SYSTEM}.items():
            with new_peer() as peer:
                self.assertEqual(peer.hello(lane), WELCOME)
                self.check(name, rights >= needed, peer, records, lane)
        with new_peer() as peer:
            self.assertEqual(peer.hello(), WELCOME)
            for name, needed in NEEDED.items():
                # A client can follow only what a host has opened to it, which tests/sim/rows_test.cpp covers.
                allowed = rights >= needed and (rights, name) != (CLIENT, "motet.Follow")
                payload = WRAPPED if name in WRAPPERS else b"\xc0"
                self.check(name, allowed, peer, envelope(NOBODY, name, payload, sender="/user/a"))
                if not allowed:
                    for path in (
                        "/",
                        "/user",
                        "/system",
                        "/system/cluster",
                        "/system/handover",
                        "/system/receptionist",
                        ECHO,
                    ):
                        self.check(f"{name} to {path}", False, peer, envelope(path, name, payload, sender="/user/a"))
                # With another member as the sender.
                allowed = allowed and rights == MEMBER and name not in PROTOCOLS
                self.check(
                    f"{name} for another",
                    allowed,
                    peer,
                    envelope(NOBODY, name, payload, sender=self.other.address + "/system/cluster"),
                )
        self.assertEqual(self.wrong, [], f"by a peer with the rights of a {'member' if rights == MEMBER else 'client'}")

    def check_hello_of_another(self, new_peer, answers):
        """A peer claims to be the other node. That must not affect the real one."""
        for _ in range(10):
            with new_peer(own=self.other.address) as peer:
                try:
                    self.assertIn(peer.hello(), answers)
                except Refused:  # there was no answer
                    self.assertIn(None, answers)
                self.assertEqual(self.other.ask(self.node.address + ECHO), "answered")
        self.assertEqual(self.node.members(), ["up"] * 2)

    def test_open_nodes_take_a_stranger_for_a_member(self):
        self.start_world({}, {})
        self.check_all(MEMBER, lambda **options: Peer(self.node.address, **options))
        self.check_hello_of_another(lambda **options: Peer(self.node.address, patience=0.1, **options), (None, REJECT))

    def test_nodes_in_untrusted_mode_take_a_stranger_for_a_client(self):
        self.node = self.start("node", **UNTRUSTED)
        self.other = self.start("other", **UNTRUSTED)
        self.node.members = self.other.members = lambda: ["up"] * 2  # they do not form a cluster
        self.check_all(CLIENT, lambda **options: Peer(self.node.address, **options))
        self.check_hello_of_another(lambda **options: Peer(self.node.address, patience=0.1, **options), (None, REJECT))

    def test_keys_tell_members_from_clients_and_strangers(self):
        owners = ["node-0=127.0.0.1", "node-1=127.0.0.2", "member=127.0.0.3", "--client", "client=127.0.0.4"]
        settings = self.make_keys(*owners)
        trusted = {"remote.trusted-selection-paths": f"{ECHO},{NOBODY}"}
        self.start_world(
            {**settings["node-0"], **trusted}, {**settings["node-1"], **trusted, "remote.host": "127.0.0.2"}
        )

        def peer_of(name, host):
            def new_peer(own=f"motet.tcp://motet@{host}:9"):
                return Peer(self.node.address, own, self.read_keys(name, "node-0"))

            return new_peer

        self.check_all(MEMBER, peer_of("member", "127.0.0.3"))
        self.check_all(CLIENT, peer_of("client", "127.0.0.4"))
        self.check_hello_of_another(peer_of("member", "127.0.0.3"), (REJECT,))
        self.check_hello_of_another(peer_of("client", "127.0.0.4"), (REJECT,))
        self.make_keys("stranger=127.0.0.3", peers="others")
        for new_peer in (peer_of("stranger", "127.0.0.3"), lambda: Peer(self.node.address)):
            with self.assertRaises(Refused):
                new_peer().hello()

    def test_a_peer_cancels_only_its_own_asks(self):
        node = self.start("node", **UNTRUSTED)
        with Peer(node.address) as caller, Peer(node.address, "motet.tcp://motet@127.0.0.1:10") as other:
            for canceler, canceled in ((other, 0), (caller, 1)):
                number = 77 + canceled  # the node can still hold the first ask
                cancel = record(0x07, struct.pack("<BQQQ", 1, number, 0, 0))
                ask = envelope(
                    ECHO,
                    "hostile.Question",
                    sender=number,
                    sections=section(0x05, struct.pack("<Q", 10**12)),
                )
                for peer, records in ((canceler, cancel), (caller, ask)):
                    self.assertEqual(peer.hello(), WELCOME)
                    peer.send(records)
                    self.assertEqual(peer.hello(), WELCOME)
                self.assertEqual(node.ask(node.address + ECHO), "answered")  # after the ask of the peer
                self.assertEqual(node.counters().get('motet_dead_letters_total{cause="CANCELED"}', 0), canceled)

    def test_a_client_that_joins_is_told_the_cause_and_the_cure(self):
        settings = self.make_keys("node=127.0.0.1", "--client", "client=127.0.0.2")
        untrusting = {"remote.untrusted-mode": "on"}
        for name, own, others, cure in (
            ("with-keys", settings["client"], settings["node"], 'remove the word "client" from its line'),
            ("without-keys", {}, untrusting, "give all nodes keys"),
        ):
            node = self.start(f"{name}-node", **others)
            client = self.start(f"{name}-client", **{**own, "remote.host": "127.0.0.2"})
            client.control(f"join {node.address}")
            self.wait_for(lambda client=client: "refused this node" in client.log(), client.log)
            self.assertIn(cure, client.log())


if __name__ == "__main__":
    world.main()
