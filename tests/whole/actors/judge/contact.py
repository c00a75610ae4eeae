"""Terminated is a stopped actor's last message. If only contact was lost, the watchers on both sides are told first.

Quarantine ends a session, and not a healthy node: soon after an outage or a pause, the two talk again by themselves.
"""

from collections import defaultdict
from collections.abc import Iterator

from plan import FOREVER

from actors.history import Run, Send
from actors.judge.facts import LOSSES, Actor, Facts, Findings, kind_of


def arrivals(facts: Facts) -> dict[Actor, list[tuple[Send, Run]]]:
    """Returns the jobs that were sent directly to each actor, with the runs in which it first saw them."""
    found = defaultdict(list)
    for send in facts.history.sends:
        if runs := facts.runs[send.job]:
            found[facts.actors[send.to]].append((send, runs[0]))
    return found


def notices(facts: Facts) -> Iterator[tuple[Actor, Actor, Run]]:
    """Yields each watcher with its target and its notice."""
    for run in facts.runs[0]:
        if run.notice in facts.actors:
            yield facts.actor_of(run.instance), facts.actors[run.notice], run


def terminated_is_the_last_message(facts: Facts) -> Findings:
    jobs = arrivals(facts)
    for watcher, target, notice in notices(facts):
        for send, run in jobs[watcher] if not notice.is_lost and not facts.is_cut_off(target) else ():
            if send.instance and facts.actor_of(send.instance) is target and target is not watcher:
                if run.begin > notice.begin:
                    yield "a message of an actor follows its Terminated", (send, notice, run)
                elif facts.plan.jobs[send.job].bytes > 100_000 and watcher.life is not target.life:
                    facts.seen.add("Terminated follows a large message from another node")


def both_sides_are_told(facts: Facts) -> Findings:
    """If a watch from one node to another has ended with the contact, those in the other direction end too."""
    history, jobs, told = facts.history, arrivals(facts), defaultdict(list)
    for watcher, target, notice in notices(facts):
        told[watcher, target].append(notice)

    def is_sound(watcher: Actor, target: Actor, at: float) -> bool:
        """Returns whether there is a watch at this time, which has reached the other node in a calm time."""
        own = (each for each in history.watches if facts.actor_of(each.instance) is watcher and each.at < at)
        own = [each for each in own if facts.actors[each.target] is target]
        if not own or not own[-1].is_on or any(own[-1].at < each.begin < at for each in told[watcher, target]):
            return False
        is_direct = target.life is target.home and not target.is_below(facts.instances[own[-1].instance])
        arrival = facts.latest_arrival(own[-1].at + 1)
        return is_direct and arrival < at and not facts.faults(own[-1].at, arrival, *LOSSES)

    pairs = dict.fromkeys((facts.actor_of(each.instance), facts.actors[each.target]) for each in history.watches)
    for watcher, target, notice in notices(facts):
        splits = [each for each in history.faults if kind_of(each) == "split" and each.begin < notice.begin]
        if not notice.is_lost or not splits or not is_sound(watcher, target, begin := splits[-1].begin):
            continue
        if facts.faults(begin - 1, begin - 0.001, *LOSSES) or notice.begin > target.life.closing:
            continue
        for other, watched in pairs:
            if other.life is not target.life or watched.life is not watcher.life or not is_sound(other, watched, begin):
                continue
            ends = [each.begin for each in told[other, watched] if each.begin > begin]
            for each in history.watches:
                if not each.is_on and each.at > begin and facts.actor_of(each.instance) is other:
                    ends += [each.at] * (facts.actors[each.target] is watched)
            end = min(ends, default=FOREVER)
            if end == FOREVER and not facts.is_gone(other) and not history.is_restless:
                yield "only one side is told of a lost contact", f"{other} still watches {watched} after {notice}"
            for send, run in jobs[other]:
                if history.lives[send.life] is watcher.life and send.at > notice.begin and not other.is_remote_child:
                    if run.begin < end:
                        yield "a message of the next session comes before Terminated", (other, watched, run)
                    facts.seen.add(f"both sides are told, and talk again, with the cluster '{facts.plan.cluster}'")


def only_the_peer_confirms_an_actor(facts: Facts) -> Findings:
    history = facts.history
    for watcher, target, notice in notices(facts):
        own = (each for each in history.watches if facts.actor_of(each.instance).life is watcher.life)
        begin = min((each.at for each in own if facts.actors[each.target] is target), default=FOREVER)
        nodes = {watcher.life.node, target.home.node}
        for split in (each for each in history.faults if each.kind == "split" and each.node in nodes):
            if len(nodes) > 1 and split.begin + history.jitter < begin < notice.begin < split.end:
                if notice.is_confirmed:
                    yield "Terminated confirms an actor whose node has never got the watch", notice
                facts.seen.add("a watch never reaches its node")


def nodes_talk_again(facts: Facts) -> Findings:
    lives = facts.history.lives
    for contact in facts.history.contacts:
        if facts.faults(contact.at, contact.at + 5, *LOSSES, "short split"):
            continue
        if contact.code != "OK":
            yield "a node does not answer another after the recovery", (contact, lives[contact.life].node)
        elif facts.faults(max(lives[contact.life].begin, lives[contact.other].begin), contact.at, "split"):
            facts.seen.add(f"two nodes talk after a split, with the cluster '{facts.plan.cluster}'")


def healthy_nodes_go_on(facts: Facts) -> Findings:
    for life in facts.history.lives:
        if life.how == "died" and life.closing == life.end:  # no fault has made its end earlier
            yield "a healthy node has ended, or is not alive", life
        elif life.how == "died":
            facts.seen.add("a member that was removed ends")


CHECKS = [
    terminated_is_the_last_message,
    both_sides_are_told,
    only_the_peer_confirms_an_actor,
    nodes_talk_again,
    healthy_nodes_go_on,
]
