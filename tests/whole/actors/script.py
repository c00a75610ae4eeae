"""What an actor does in its hooks and handlers, in any language: all that its role and its jobs say."""

from programs.puppet import Conversation, Words

from actors.history import DeadLetter, Failure, Instance, LostItem, Request, Run, Send, Wait, Watch
from actors.plan import Job, Role
from actors.stage import ITEMS, Refused, Script, Stage, attempt, trace_of

#: The seconds in which an actor finds that its database or the node of a child is away. They keep a loop of restarts
#: from stopping the clock.
CONNECT_TAKES = 0.5
BEAT = 3
#: After so many instances or spawns, the actors spawn no more children, so that a run with an endless loop ends.
MOST_INSTANCES = 1500
#: The keys of timers. That of a job is its id, and that of its PoisonPill comes after all ids.
READY, BEATS, QUITS = -1, -2, 1_000_000


class Scripted(Exception):
    """A failure that the plan has asked for."""


class Cast:
    """Begins the conversation for each event of a puppet."""

    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self._actors: dict[tuple[int, str], Actor | Observer] = {}  # by life and token

    def converse(self, life: int, words: Words) -> Conversation:
        token, event, *rest = words
        if event == "start":
            spawn = int(rest.pop(0))
            self._actors[life, token] = Actor(self.stage, life, spawn) if spawn else Observer(self.stage, life)
        return self.stage.conversation(self._actors[life, token].on(event, *rest), life)


class Observer:
    """Each node has one, which notes its dead letters, and answers other nodes."""

    def __init__(self, stage: Stage, life: int) -> None:
        self.stage, self.life = stage, life

    def on(self, *event: str) -> Script:
        match event:
            case "note", _:
                yield ("reply",)
            case "dead_letter", "whole.Do", trace, cause:
                self.stage.history.dead_letters.append(DeadLetter(self.job_in(trace), self.stage.now(), cause))
            case "dead_letter", "whole.Item" | "tallies.take", trace, cause:
                item = int(trace.split("-")[1], 16) - ITEMS
                if self.stage.history.tells[item - 1].code == "OK":
                    self.stage.history.lost_items.append(LostItem(item, self.life, self.stage.now(), cause))

    def job_in(self, trace: str) -> int:
        """The message of a timer has the trace of the handler that has set it."""
        job, sent = self.stage.plan.jobs[int(trace.split("-")[1], 16)], {each.job for each in self.stage.history.sends}
        while timer := next((each for each in job.then if each.way == "timer" and each.id in sent), None):
            job = timer
        return job.id


class Actor:
    """One instance."""

    def __init__(self, stage: Stage, life: int, spawn: int) -> None:
        self.stage, self.history, self.life, self.spawn = stage, stage.history, life, stage.spawns[spawn]
        self.role, self.id = stage.plan.roles[self.spawn.role], next(stage.ids)
        self.children: dict[str, str] = {}  # the paths, by role
        self.is_stashing = False

    def on(self, *event: str) -> Script:
        match event:
            case "start", path:
                self.path = path
                self.record = Instance(self.id, self.spawn.id, self.stage.name(path), self.life, self.stage.now())
                self.history.instances.append(self.record)
                yield from self.failing("start", self.start())
            case "pre_restart" | "post_stop" as hook, blamed:
                yield from self.end(hook, blamed)
            case "note", "ping":  # also while it stashes
                yield ("reply",)
            case "note", "ready":
                self.is_stashing = False
                yield ("unstash",)
            case "note", beat if beat not in (f"beat {self.id}", "done"):
                self.history.runs.append(Run(self.id, self.stage.now()))
            case "terminated", path, *flags:
                run = Run(self.id, self.stage.now(), notice=self.stage.name(path))
                run.is_confirmed, run.is_lost = (each.lower() == "true" for each in flags)
                yield from self.take(run, "notice", self.react(run))
            case "do", job, sender:
                run = Run(self.id, self.stage.now(), int(job), sender=self.stage.name(sender))
                yield from self.take(run, "job", self.do(self.stage.plan.jobs[run.job]))

    def failing(self, where: str, script: Script) -> Script:
        try:
            yield from script
        except (Scripted, Refused) as error:
            self.history.failures.append(Failure(self.id, self.stage.now(), where, str(error)))
            yield ("fail" if isinstance(error, Scripted) else "raise",)

    def start(self) -> Script:
        role = self.role
        for child in role.children:
            yield from self.spawn_child(child)
        if role.beats:
            yield "periodic_timer", BEATS, "note", f"beat {self.id}", BEAT
        yield from self.work(role.start_takes)
        now = self.stage.now()
        if role.needs_database and any(each.kind == "outage" and now < each.end for each in self.history.faults):
            yield from self.work(CONNECT_TAKES)
            raise Scripted
        if role.ready_after:
            yield from self.stash_for(role.ready_after)

    def end(self, hook: str, blamed: str) -> Script:
        self.record.hook, self.record.blamed, self.record.ending = hook, blamed, self.stage.now()
        if self.role.says_goodbye:
            yield from self.ask_parent()
        yield from self.work(self.role.stop_takes)
        self.record.end = self.stage.now()
        if self.role.stop_fails:
            yield ("fail",)

    def take(self, run: Run, where: str, script: Script) -> Script:
        """Handles a message or stashes it. It passes each error of the stash on."""
        self.history.runs.append(run)
        if not self.is_stashing:
            yield from self.failing(where, script)
            return
        run.how = "stashed"
        if (code := (yield from attempt("stash"))) != "OK":
            run.how = "overflowed"
            if code != "MAILBOX_FULL":
                self.history.failures.append(Failure(self.id, self.stage.now(), "stash", code))
            yield ("raise",)

    def react(self, run: Run) -> Script:
        """Like most programs, it knows a child by its name."""
        name = run.notice.rpartition("#")[0].rpartition("/")[2]
        if not (child := next((each for each in self.role.children if each.name == name), None)):
            return
        if child.node >= 0 and self.role.on_terminated:
            if all(self.stage.spawns[each.spawn].ref != run.notice for each in self.history.instances):
                yield from self.work(4 * CONNECT_TAKES)
        match self.role.on_terminated:
            case "respawn" if not (yield "child", name) and self.history.lives[self.life].how == "":
                yield from self.spawn_child(child)
            case "fail":
                raise Scripted
            case "stop":
                yield from self.stop(self.path)

    def do(self, job: Job) -> Script:
        yield from self.work(job.takes)
        if job.asks_parent:
            yield from self.ask_parent()
        if target := self.find(job.watches):
            yield from self.watch(target)
        if target := self.find(job.unwatches):
            yield from self.watch(target, is_on=False)
        if job.stashes_for:
            yield from self.stash_for(job.stashes_for)
        if job.quits_after:
            due = self.note_wait("timer", job.quits_after)
            self.history.requests.append(Request("timer", self.record.ref, self.life, due, self.id))
            yield "timer", QUITS + job.id, "pill", "", job.quits_after
        for each in job.then:
            yield from self.send(each)
        if target := self.path if job.stops == self.role.name else self.children.get(job.stops):
            yield from self.stop(target)
        if job.fails:
            raise Scripted
        if job.way == "ask":
            yield ("reply",)

    def send(self, job: Job) -> Script:
        if job.way == "timer":
            self.history.sends.append(Send(job.id, self.record.ref, self.life, self.id, self.stage.now()))
            self.note_wait("timer", job.delay)
            yield "timer", job.id, "do", f"{job.id} 0", job.delay
        elif job.to == self.role.name[:-1] and not self.role.pool:
            parent = next(each for each in self.history.instances if each.id == self.spawn.owner)
            yield from self.stage.send(job, parent.ref, self.life, self.id, path="..")
        elif target := self.find(job.to):
            yield from self.stage.send(job, self.stage.name(target), self.life, self.id)

    def find(self, role: str) -> str | None:
        if role in self.children:  # each routee has its own
            return self.children[role]
        return self.stage.paths[self.stage.latest[role].ref] if role in self.stage.latest else None

    def spawn_child(self, role: Role) -> Script:
        if max(len(self.history.instances), len(self.history.spawns)) <= MOST_INSTANCES:
            child = self.children[role.name] = yield from self.stage.spawn(role, self.life, self.id)
            if self.role.watches_children:
                yield from self.watch(child)

    def watch(self, path: str, is_on: bool = True) -> Script:
        self.history.watches.append(Watch(self.id, self.stage.name(path), self.stage.now(), is_on))
        yield "watch" if is_on else "unwatch", path

    def stop(self, path: str) -> Script:
        self.history.requests.append(Request("stop", self.stage.name(path), self.life, self.stage.now()))
        yield "stop", path

    def stash_for(self, seconds: float) -> Script:
        self.is_stashing = True
        self.note_wait("timer", seconds)
        yield "timer", READY, "note", "ready", seconds

    def ask_parent(self) -> Script:
        """This wait is not noted, since a parent replies at once unless it has work of its own."""
        yield from attempt("ask", "..", "note", "ping", trace_of(), 30)

    def work(self, seconds: float) -> Script:
        if seconds:
            self.note_wait("work", seconds)
            yield "sleep", seconds

    def note_wait(self, kind: str, seconds: float) -> float:
        now = self.stage.now()
        self.history.waits.append(Wait(self.role.name, kind, now, now + seconds))
        return now + seconds
