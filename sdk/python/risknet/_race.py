"""One check at one or more nodes, as docs/integrate/libraries.md describes it."""

from queue import Empty, SimpleQueue
from time import monotonic

from ._nodes import HEDGE, Node, Nodes, NodeState
from ._pool import Call
from ._request import Json, Request, RisknetError
from ._result import Mode, Result, Status, result_of, without_answer

_DOWN_SECONDS = 0.1  # for each node while all are down, so that payments do not pile up
# The connection of a cancelled check is closed, so that a paused node does not count the check when it
# resumes. But the node first gets this time to answer, because a new connection costs more than a check.
_HANG_UP_SECONDS = 0.1


class Race:
    """Its time runs from when it is made."""

    def __init__(self, nodes: Nodes, mode: Mode, request: Request) -> None:
        self._nodes = nodes
        self._mode = mode
        self._request = request
        self._replies: SimpleQueue[tuple[Call, Json | RisknetError]] = SimpleQueue()
        self._untried: list[Node] = []
        self._asked: dict[Call, Node] = {}  # and not yet answered
        self._problems: dict[Node, str] = {}
        self._stale: Result | None = None
        allowed = nodes.deadline
        if nodes.best_state() == NodeState.DOWN:
            allowed = min(allowed, _DOWN_SECONDS * len(nodes.all))
        self._alarm = self._deadline = monotonic() + allowed

    def run(self) -> Result:
        try:
            return self._wait_for_result()
        finally:
            for call in self._asked:
                call.is_cancelled = True

    def _wait_for_result(self) -> Result:
        result = self._on_alarm()
        while result is None:
            try:
                reply = self._replies.get(timeout=max(0, min(self._alarm, self._deadline) - monotonic()))
                result = self._on_reply(*reply)
            except Empty:
                result = self._on_alarm()
        return result

    def _ask_next(self) -> None:
        node = self._untried.pop(0)
        now = monotonic()
        call = Call(self._request, self._deadline, self._replies, hang_up_at=now + _HANG_UP_SECONDS)
        self._asked[call] = node
        self._problems.setdefault(node, f"{node.pool.address}: no answer in time")
        self._alarm = now + self._nodes.slow
        if len(self._asked) == 1:  # no other node's reply can arrive meanwhile
            node.pool.send_and_wait(call, min(self._nodes.slow, self._deadline - now))
        else:
            node.pool.send(call)

    def _on_alarm(self) -> Result | None:
        if monotonic() >= self._deadline:
            for node in self._asked.values():
                node.demote(NodeState.SLOW)
            return self._give_up()
        if not self._asked:  # at first, and after all have failed
            self._untried = self._nodes.in_order()
            self._ask_next()
        elif not self._untried and (failed := self._failed_nodes()):
            self._untried = failed[:1]
            self._ask_next()
        elif self._may_hedge():
            self._ask_next()
        else:
            self._alarm = monotonic() + self._nodes.slow / 4
        return None

    def _failed_nodes(self) -> list[Node]:
        """Return the nodes that may have been only busy. An awaited node may never answer."""
        usable = [node for node in self._nodes.in_order() if node.state < NodeState.STALE]
        return [node for node in usable if node not in self._asked.values()]

    def _may_hedge(self) -> bool:
        """Leaving a node that others have found slow is a failover, and costs no budget."""
        if not self._untried or self._untried[0].state == NodeState.DOWN:
            return False
        newest = next(reversed(self._asked.values()))
        return self._untried[0].state < newest.state or self._nodes.spend_hedge()

    def _on_reply(self, call: Call, reply: Json | RisknetError) -> Result | None:
        node = self._asked[call]
        if isinstance(reply, RisknetError):
            if reply.is_refusal:
                return without_answer(self._mode, Status.REFUSED, str(reply))
            self._problems[node] = str(reply)
            return self._go_on_without(call, NodeState.SLOW)
        try:
            result = result_of(self._mode, reply)
        except Exception:
            self._problems[node] = f"{node.pool.address}: the answer has no valid advice"
            return self._go_on_without(call, NodeState.SLOW)
        if result.stale:
            self._stale = self._stale or result
            return self._go_on_without(call, NodeState.STALE)
        self._nodes.earn(1)
        for overtaken in self._asked.values():
            if overtaken is node:
                break
            if overtaken.demote(NodeState.SLOW):
                self._nodes.earn(HEDGE)  # finding a slow node is free
        return result

    def _go_on_without(self, call: Call, state: NodeState) -> Result | None:
        self._asked.pop(call).demote(state)
        if self._stale:
            self._untried = [node for node in self._untried if node.state < NodeState.STALE]
        if self._untried:
            self._ask_next()
        elif not self._asked and (self._stale or self._nodes.best_state() == NodeState.DOWN):
            return self._give_up()
        else:
            self._alarm = monotonic() + self._nodes.slow / 2
        return None

    def _give_up(self) -> Result:
        why = "; ".join(self._problems.values()) or "too many checks are waiting"
        return self._stale or without_answer(self._mode, Status.NO_ANSWER, f"no node has answered: {why}")
