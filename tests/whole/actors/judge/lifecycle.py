"""A restart ends the old instance with all that it owns, then pauses, then starts the new one.

Nothing of the old one makes the new one fail, one outage costs one restart, and no stop or close waits for a pause.
"""

import itertools
from collections import defaultdict

from plan import FOREVER

from actors.history import Instance
from actors.judge.facts import LOSSES, PATIENCE, TICK, Facts, Findings, idle_time


def all_comes_to_rest(facts: Facts) -> Findings:
    if facts.history.is_restless:
        yield "the actors never come to rest", facts.history.instances[-1]
    for probe in facts.history.probes:
        if probe.code not in ("OK", "STOPPED") and not facts.history.is_restless:
            yield "an actor neither answers nor has stopped", probe


def instances_never_overlap(facts: Facts) -> Findings:
    by_name: dict[tuple[int, str], list[Instance]] = defaultdict(list)
    for instance in facts.history.instances:
        by_name[instance.life, instance.ref.rpartition("#")[0]].append(instance)
    for instances in by_name.values():
        for old, new in itertools.pairwise(instances):
            if new.begin < facts.cleared(old):
                yield "an instance starts before the last one of its name has ended with its children", (old, new)
    for run in facts.history.runs:
        if run.begin > facts.instances[run.instance].ending:
            yield "an instance gets a message after its last hook", run


def only_the_plan_makes_actors_fail(facts: Facts) -> Findings:
    for failure in facts.history.failures:
        if failure.error and failure.at < facts.actor_of(failure.instance).life.closing:
            yield "an actor fails through no fault of its own", failure


def a_failed_instance_gets_no_message(facts: Facts) -> Findings:
    failed: dict[int, float] = {}
    for failure in reversed(facts.history.failures):
        if facts.actor_of(failure.instance).role.directive in ("restart", "stop") or failure.where == "start":
            failed[failure.instance] = FOREVER if failure.error else failure.at
    for run in facts.history.runs:
        if run.begin > failed.get(run.instance, FOREVER):
            yield "a failed instance goes on", run


def each_restart_has_its_own_failure(facts: Facts) -> Findings:
    for actor in facts.all_actors:
        blows = facts.blows[facts.fate(actor)]
        if len({each.actor for each in blows}) > 1 and any(
            each.directive == "restart" and not each.counts for each in blows
        ):
            facts.seen.add("a restart of all siblings covers a second failure")
        restarted = [each for each in actor.instances if each.hook == "pre_restart"]
        for number, instance in enumerate(restarted):
            if sum(each.counts and each.at < instance.ending for each in blows) <= number:
                if any(each.instance is instance and each.directive == "stop" for each in blows):
                    yield "an actor is restarted although its supervision stops it", instance
                else:
                    yield "an actor is restarted without a failure of its own", instance


def each_stop_has_a_cause(facts: Facts) -> Findings:
    for actor in facts.all_actors:
        last = actor.instances[-1] if actor.instances else None
        at = last.ending if last and last.hook == "post_stop" else facts.history.rest
        if facts.is_gone(actor) and not facts.may_stop(actor, at):
            yield "an actor stops without a cause", last or actor


def the_end_comes_before_the_pause(facts: Facts) -> Findings:
    for blow in itertools.chain(*facts.blows.values()):
        # A child that is stopped just then need not escalate. One that waits for a decision fails its probe.
        if blow.directive in ("restart", "stop") and not blow.is_escalated:
            if facts.is_late(blow.actor, blow.at, facts.cleared(blow.instance)):
                yield "a failed instance or its children stay", blow
    for actor in facts.all_actors:
        for old, new in itertools.pairwise(actor.instances):
            if facts.is_late(actor, old.ending, facts.cleared(old)):
                yield "a failed instance or its children stay", old
            cleared, backoffs = facts.cleared(old), facts.backoffs(actor)
            if new.begin < cleared + min(backoffs) - TICK:
                yield "the pause after the end of the old instance is too short", (old, new)
            if facts.is_late(actor, cleared + max(backoffs), new.begin):
                yield "the new instance starts late", (old, new)
            if min(backoffs) and any(each.owner is old for each in actor.children):
                facts.seen.add("a parent pauses")


def stops_take_effect(facts: Facts) -> Findings:
    history = facts.history
    for request in history.requests:
        actor = facts.actors[request.to]
        is_remote = history.lives[request.life] is not actor.life or actor.is_remote_child
        if request.kind == "adjust" or (is_remote and facts.faults(request.begin, FOREVER, *LOSSES)):
            continue
        if request.instance and facts.instances[request.instance].hook == "pre_restart":
            continue  # the timer has ended with its instance
        end = facts.last_end([actor])
        waits = () if request.kind == "stop" else ("pause", "timer")
        if not facts.is_gone(actor) and request.begin < history.rest:
            yield f"an actor runs on after a {request.kind}", request
        elif facts.is_late(actor, request.begin, end, *waits, is_remote=is_remote):
            yield f"a {request.kind} waits for nothing", request
        elif request.code == "OK" and request.end < end:
            yield "a graceful stop ends before its actor", request
        elif request.code == "OK" and facts.is_late(actor, request.begin, request.end, *waits, is_remote=is_remote):
            yield "a graceful stop ends late", request
        if request.kind == "timer":
            facts.seen.add("a timer stops its actor")


def no_close_waits_for_a_pause(facts: Facts) -> Findings:
    """A close waits for work on any node, for the asks that it has sent to others, and for the timers of routees."""
    history = facts.history
    pools = [each for each in facts.all_actors if each.is_pool and each.is_spread]
    for number, life in enumerate(history.lives):
        if life.how == "died":
            continue
        spans = facts.waits(None, "work") + [span for pool in pools for span in facts.waits(pool, "timer")]
        spans += [(each.begin, each.end) for each in history.arrivals if each.end < FOREVER]
        spans += facts.faults(life.closing, life.end, "crash", "split", "short split")
        for send in history.sends:
            if send.life == number and send.end < FOREVER and facts.actors[send.to].life is not life:
                spans.append((send.at, send.end))
        for send in facts.singletons.sends:
            if send.life == number and send.end < FOREVER:
                others = (each for each in facts.singletons.instances if each.life != number)
                spans += [(max(send.at, each.begin), send.end) for each in others if facts.end_of(each) > send.at]
        if idle_time(life.closing, life.end, spans) > PATIENCE:
            yield "a close waits for nothing", life
        for actor in facts.all_actors:
            last = actor.instances[-1] if actor.life is life and life.how == "closed" and actor.instances else None
            if last and last.hook == "pre_restart" and last.end < life.closing < last.end + actor.role.backoff:
                facts.seen.add("a node closes during a pause")


CHECKS = [
    all_comes_to_rest,
    instances_never_overlap,
    only_the_plan_makes_actors_fail,
    a_failed_instance_gets_no_message,
    each_restart_has_its_own_failure,
    each_stop_has_a_cause,
    the_end_comes_before_the_pause,
    stops_take_effect,
    no_close_waits_for_a_pause,
]
