"""Makes a plan from a seed.

Each seed uses only a random part of the features (swarm testing: Groce and others, ISSTA 2012). With all of them at
once, the next crash would clear each stall before the judge could notice it.

A plan has one to three rounds. A round begins with a short storm of faults, and then is calm for longer than any fault
can excuse. Half of the work is sent just around a fault, since that is where things go wrong.
"""

import dataclasses
import itertools
import random
from collections.abc import Iterable

from plan import (
    COMMANDS,
    FOREVER,
    FROM_A_STEP,
    FROM_SQL,
    HOST_FAULTS,
    OUTCOMES,
    STORE_FAULTS,
    Event,
    Item,
    Options,
    Plan,
)

ROUND, STORM = 90, 15

FEATURES = [
    # What the work does.
    *"posts reminders schedules tasks tells streams cancels wipes tags claims refills peeks pays inbox".split(),
    *"slow large bursts large_refills duplicates floods".split(),
    # How it goes wrong.
    *"refusals failing_calls failing_posts failing_reminders failing_tasks".split(),
    *"failing_outcomes_of_tasks hanging_methods hanging_tasks put_offs timeouts".split(),
    # Old and new hosts run side by side, and some work needs a new one.
    *"releases new_calls new_posts new_reminders new_tasks marks".split(),
    # The faults. With "lasting", that of one host can stay through the calm.
    *HOST_FAULTS,
    *STORE_FAULTS,
    "lasting",
    # The setting.
    *"operator client processes followers hooks quota small_options small_thresholds slow_commits".split(),
]

#: For each way, the word for it in the names of features. A call with an idempotency key can be stored like a post.
PLURALS = dict(
    call="calls", tell="calls", keyed="posts", outside="posts", post="posts", reminder="reminders", task="tasks"
) | dict.fromkeys(FROM_SQL, "posts")

#: The thresholds of the engine that a seed can lower, so that small plans reach the code for large loads.
THRESHOLDS = "cleared-rows backlog-read queued-keys unconfirmed-steps batch-steps page-items cached-kib".split()
THRESHOLDS += ["inbox-rows"]


def make_plan(seed: int, without: Iterable[str] = (), only: Iterable[str] = ()) -> Plan:
    """without: features that are never used. only: uses exactly these, instead of a random part."""
    chance = random.Random(seed)
    share = chance.choice([0.25, 0.5, 0.8])
    # Much else depends on these three.
    drawn = {each for each in FEATURES if chance.random() < max(share, 0.7 * (each in ("posts", "tasks", "releases")))}
    author = Author(chance, set(only) or drawn - set(without))
    return Plan(seed, author.options, author.make_events())


class Author:
    def __init__(self, chance: random.Random, features: set[str]):
        self.chance, self.features, self.ids = chance, features, itertools.count(1)
        self.options = self.make_options()

    def has(self, feature: str, share: float = 1.0) -> bool:
        """Returns whether the plan uses this feature, and chooses it in this share of the cases."""
        return feature in self.features and self.chance.random() < share

    def one_of(self, *choices):
        return self.chance.choice(choices)

    def any_release(self) -> str:
        return self.one_of("old", "new") if self.has("releases") else "new"

    def make_options(self) -> Options:
        one_of, has = self.one_of, self.has
        keys_per_class = one_of(1, 2, 4)
        options = Options(
            hosts=[self.any_release() for _ in range(one_of(1, 2, 3, 3))],
            keys=[f"{name}/{number}" for name in ("left", "right") for number in range(keys_per_class)],
            # A client may not send large messages, and a follower of a deleted state gets an error.
            caller="client" if has("client", 0.5) and not has("large") else one_of("member", "member", "host"),
            follows=has("followers") and not has("wipes"),
            has_second_caller=has("processes"),
            partitions=one_of(1, 2, 8),
            attempts=one_of(2, 5, 11),
            publish_state=one_of(False, True),
            open_to_sql="step" if has("inbox") else "",
            limit=one_of(1, 2, 8),
        )
        if has("hooks"):
            options.has_hooks, options.start_takes, options.stop_takes = True, one_of(0, 0.2), one_of(0.01, 1.2, 3)
        if has("quota"):
            options.rate, options.cluster_limit = one_of((1, 0), (0, 2), (5, 3), (0, 0))
            options.group_limit = one_of(0, 1, 2)
        if has("small_options", 0.7):
            options.passivate_after = one_of(0.05, 1, 5)
        if has("small_options", 0.3):
            options.max_backlog = 8192
        if has("small_options", 0.3):
            options.settings["store.cache-size"] = "8KiB"
        options.thresholds = {name: one_of(1, 2, 3, 8) for name in THRESHOLDS if has("small_thresholds", 0.6)}
        if has("slow_commits"):
            options.commit_takes = one_of(0.002, 0.02)
        return options

    def make_events(self) -> list[Event]:
        events = []
        for begin in range(0, self.one_of(1, 2, 2, 3) * ROUND, ROUND):
            moments = [begin + self.chance.random() * STORM for _ in range(self.one_of(1, 2, 4))]
            faults = [fault for at in moments if (fault := self.make_fault(at))]
            moments += [fault.at + fault.lasts for fault in faults]
            events += faults
            for fault in faults:
                if fault.kind == "restore" and self.has("posts") and self.has("slow", 0.7):
                    events.append(self.make_post_across(fault))
            for _ in range(self.one_of(4, 12, 20)):
                near = self.one_of(*moments) + self.one_of(-1, -0.03, -0.005, 0.3, 4) * self.chance.random()
                events += self.make_requests(self.one_of(max(0, near), begin + self.chance.random() * ROUND))
        for event in events:
            event.at = round(event.at, 3)
        return sorted(events, key=lambda event: event.at)

    def make_fault(self, at: float) -> Event | None:
        if not (kinds := [each for each in HOST_FAULTS + STORE_FAULTS if each in self.features]):
            return None
        fault = Event(at, self.one_of(*kinds), host=self.chance.randrange(len(self.options.hosts)))
        fault.lasts = self.one_of(0, 0.3, 2, 6, 15)
        # A fault that always heals would hide whatever waits for it to heal.
        if fault.kind in ("crash", "split", "link", "unlisted") and len(self.options.hosts) == 3:
            fault.lasts = ROUND - STORM - 5 if self.has("lasting", 0.4) else fault.lasts
        if fault.kind in ("restart", "crash"):
            fault.release = self.any_release()  # which makes updates, canaries and rollbacks
        return fault

    def make_post_across(self, restore: Event) -> Event:
        """Returns a call that the store takes back while its post runs. Chance alone seldom hits that moment."""
        post = Item(next(self.ids), "post", self.one_of(*self.options.keys), takes=3)
        call = Item(next(self.ids), "keyed", self.one_of(*self.options.keys), then=[post])
        return Event(restore.at + max(0, restore.lasts - 0.25), "send", call)

    def make_requests(self, at: float) -> list[Event]:
        """Returns a few requests in quick succession, and perhaps a command that meets their work."""
        events = []
        if self.has("operator", 0.25):
            command = self.one_of(*COMMANDS)
            lasts = self.one_of(1, 25, 80) if command == "pause" else 0
            events.append(Event(at + self.one_of(0.004, 0.1, 1), command, lasts=lasts))
        ways = ["read", "call", "keyed", "keyed", "outside"] + ["tell"] * self.has("tells")
        ways += ["inbox", "inbox", "background"] * self.has("inbox")
        if self.has("floods", 0.1):
            events += self.make_flood(at)
        for _ in range(self.one_of(1, 1, 3, 8)):
            at, key, way = at + self.one_of(0, 0, 0.001, 0.02), self.one_of(*self.options.keys), self.one_of(*ways)
            if way == "read":
                events.append(Event(at, "read", key=key, lasts=self.one_of(0.5, 3) if self.has("streams", 0.3) else 0))
            else:
                events.append(Event(at, "send", self.make_item(way, key, at)))
        return events

    def make_flood(self, at: float) -> list[Event]:
        """Returns seconds of posts from outside for one key, and calls that must wait for those of their process."""
        key = self.one_of(*self.options.keys)
        posts = [Item(next(self.ids), "outside", key, process=self.any_process(), takes=0.3) for _ in range(20)]
        calls = [Item(next(self.ids), "call", key, process=self.any_process()) for _ in range(2)]
        return [Event(at + 0.5 * (each in calls), "send", each) for each in posts + calls]

    def any_process(self) -> int:
        return int(self.has("processes", 0.5))

    def make_item(self, way: str, key: str, at: float, depth: int = 0, cause: Item | None = None) -> Item:
        """at: roughly when it will run. cause: the item that issues it, or whose outcome it is."""
        item = Item(next(self.ids), way, key)
        item.is_new = self.draws_new_method(way, cause)
        item.marks = item.is_new and way != "task" and self.has("marks", 0.5)
        item.process = self.any_process() if way in ("call", "keyed", "outside") else 0
        if way not in OUTCOMES and self.has("large", 0.03):
            item.bytes = 20_000 if way in FROM_SQL else self.one_of(20_000, 300_000, 1_500_000)
        if way == "reminder" and self.has("schedules", 0.1):
            return dataclasses.replace(item, marks=False, name="schedule", every=self.one_of(7, 30))
        # Only work that can be repeated pays, in one direction. A wipe would delete the payments.
        may_pay = way not in ("call", "tell") and (way == "task" or key.startswith("left")) and not self.has("wipes")
        item.pays = may_pay and self.has("pays", 0.3)
        if way in OUTCOMES:  # that of a post travels as a post
            self.add_trouble(item, "posts" if cause.way == "post" else "outcomes_of_tasks", at)
        else:
            self.add_trouble(item, PLURALS[way], at)
        if way == "task":
            self.add_task_options(item)
            return item
        if way == "reminder":  # names that repeat replace each other
            item.name, item.delay = self.one_of(str(item.id), "a", "b"), self.one_of(0, 0.01, 1, 5, 40)
        self.add_changes(item)
        self.add_children(item, at, depth)
        return item

    def draws_new_method(self, way: str, cause: Item | None) -> bool:
        may_be_old = cause and not cause.is_new  # an old host may run that
        if way in OUTCOMES + FROM_SQL or not self.has("releases") or may_be_old:
            return False
        return self.has(f"new_{PLURALS[way]}", 0.5 if cause else 0.25)

    def add_trouble(self, item: Item, plural: str, at: float):
        is_task, at = item.way == "task", round(at, 3)
        if self.has("refusals", 0.1):
            item.refuses = True
        elif self.has(f"failing_{plural}", 0.2 if is_task else 0.06):
            item.broken_until = self.one_of(at + 1, at + 10, at + 60, FOREVER)
        elif is_task and self.has("put_offs", 0.2):
            item.put_off_until = at + self.one_of(5, 40, 100)
        elif self.has("hanging_tasks", 0.05) if is_task else self.has("hanging_methods", 0.005):
            item.hangs_until = at + 10

    def add_task_options(self, task: Item):
        one_of = self.one_of
        task.name, task.group = one_of(*[str(task.id)] * 3, "a", "b"), one_of("", "g", "h")
        task.takes = one_of(20, 45) if self.has("slow", 0.1) else one_of(0.01, 0.01, 0.3, 2)
        task.pays = task.pays and task.takes < 45  # or a slow till would use up the time of its attempt
        task.attempts, task.delay = one_of(1, 3, 11), one_of(0, 0, 0, 5)
        if self.has("timeouts", 0.3):
            task.timeout = one_of(1, 10, 60)

    def add_changes(self, item: Item):
        one_of, has = self.one_of, self.has
        if has("slow", 0.1):
            item.takes = one_of(0.05, 0.5, 3)
        if has("cancels", 0.1):
            item.cancels_reminder = one_of("a", "b", "schedule")
        if has("cancels", 0.1):
            item.cancels_task = one_of("a", "b")
        if has("tags", 0.4):
            item.clears_tags = self.chance.random() < 0.15
            item.tags = {one_of(*"abc"): one_of(str(item.id), str(item.id), "") for _ in range(one_of(1, 2, 3))}
        item.looks = has("tags", 0.2)
        item.peeks = item.key.startswith("left") and has("peeks", 0.1)  # in one direction, since a cycle would be a bug
        if has("wipes", 0.02) and not has("duplicates"):  # the judge takes a seat for taken for good
            item.wipes = True
        elif has("claims", 0.1):
            item.claims = one_of(*"abcdef") if has("duplicates") else str(item.id)
        elif has("refills", 0.03):
            most = self.options.thresholds.get("cleared-rows", 2000)  # that one step deletes at once
            item.refills = most + 100 if has("large_refills", 0.5) else min(most, one_of(3, 30))

    def add_children(self, item: Item, at: float, depth: int):
        if depth == 0 and self.has("posts") and self.has("bursts", 0.015):  # a backlog for one key
            key, takes = self.one_of(*self.options.keys), self.one_of(0, 0.03, 0.2)
            item.then += [Item(next(self.ids), "post", key, takes=takes) for _ in range(self.one_of(40, 300))]
        if depth == 0:
            count = 30 if self.has("bursts", 0.015) else self.one_of(0, 1, 1, 2)
        else:
            count = self.one_of(0, 0, 0, 1) if depth < 4 else 0
        ways = [way for way in FROM_A_STEP if self.has(way + "s")]
        for way in self.chance.choices(ways, k=count) if ways else ():
            key = self.one_of(*self.options.keys) if way == "post" else item.key
            item.then.append(child := self.make_item(way, key, at, depth + 1, item))
            for outcome in OUTCOMES if way != "reminder" else ():
                if self.chance.random() < 0.7:
                    setattr(child, outcome, self.make_item(outcome, item.key, at, depth + 2, child))
