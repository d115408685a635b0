"""The calls that a program makes."""

import inspect
import os
import re
import threading
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Literal

from ._alerts import AlertPage, AlertReader
from ._nodes import Nodes, NodeState
from ._outcomes import OutcomeRow, OutcomeSender
from ._payment import Outcome, Payment, check_request, identity_request
from ._pool import Pool
from ._race import Race
from ._report import Report, ReportStatus, report_request
from ._request import Json, Request, RisknetError, log
from ._result import Action, Mode, Result, Status, without_answer
from ._shadow import ShadowQueue
from ._tls import Tls
from ._warnings import Warnings

_DESK_SECONDS = 25


def _validate(mode: Mode, nodes: Sequence[str], desk: str | None, deadline: float, on_no_answer: str) -> None:
    if mode not in ("shadow", "enforce"):
        raise ValueError('mode: choose "shadow" or "enforce"')
    if not nodes or isinstance(nodes, str):
        raise ValueError("nodes: must be a list of your nodes' listen.http addresses")
    for name, addresses in ("nodes", nodes), ("desk", [desk] if desk else []):
        for address in addresses:
            match = re.fullmatch(r"(\[[^]]+\]|[^\s:/,]+):(\d{1,5})", address)
            if not match or int(match[2]) > 65535:
                raise ValueError(f"{name}: {address} is not host:port")
    if not 0.01 <= deadline <= 60:
        raise ValueError("deadline: must be from 0.01 to 60 seconds")
    if on_no_answer not in ("step_up", "own_system_decides"):
        raise ValueError('on_no_answer: choose "step_up" or "own_system_decides"')


def _validate_callback(on_result: object) -> None:
    if inspect.iscoroutinefunction(on_result) or inspect.iscoroutinefunction(type(on_result).__call__):
        raise ValueError(
            "on_result: an async def would never be awaited; "
            "pass a plain function, which may call asyncio.run_coroutine_threadsafe"
        )


class _Running:
    """The threads and connections of a client in one process."""

    def __init__(self, nodes: Nodes, tls: Tls, desk: Pool | None) -> None:
        self.nodes = nodes
        self.desk = desk
        self.alerts = AlertReader(nodes, tls)
        self.shadow = ShadowQueue()
        self.warnings = Warnings()
        self.futures = ThreadPoolExecutor(64, "risknet-future")

    def start(self, mode: Mode) -> None:
        try:
            self.nodes.start()
            if mode == "shadow":
                self.shadow.start()
        except RuntimeError as error:
            raise RisknetError(f"{error}; raise the process's thread limit") from error

    def close(self) -> None:
        self.shadow.close()
        self.futures.shutdown(wait=False)
        self.nodes.close()
        self.alerts.close()
        if self.desk:
            self.desk.close()


class Client:
    """Open one for the whole program. All threads can share it, and it works after a fork.

    It starts no thread before its first call.

    The settings are in docs/integrate/libraries.md. The names of files are relative to the folder tls, and
    the deadline is in seconds. on_result gets each check that was sent; in shadow, the advice arrives there.
    In enforce, on_no_answer is the action if no node answers, and unusable PEM files raise RisknetError.
    """

    def __init__(
        self,
        *,
        mode: Mode,
        nodes: Sequence[str],
        tls: str | Path,
        deadline: float = 0.5,
        on_no_answer: Literal["step_up", "own_system_decides"] = "step_up",
        on_result: Callable[[Payment, Result], object] | None = None,
        ca: str | Path = "ca.pem",
        certificate: str | Path = "tls.pem",
        key: str | Path = "tls.key",
        institution: str | None = None,
        host: str | None = None,
        desk: str | None = None,
        desk_ca: str | Path | None = None,
    ) -> None:
        _validate(mode, nodes, desk, deadline, on_no_answer)
        _validate_callback(on_result)
        folder = Path(tls).absolute()
        for_nodes = Tls(folder / ca, folder / certificate, folder / key, institution, host)
        for_desk = Tls(
            folder / (desk_ca or ca), folder / certificate, folder / key, institution, is_for_desk=True
        )
        self._mode = mode
        self._is_guest = bool(host)
        self._on_no_answer = Action(on_no_answer)
        self._on_result = on_result
        self._open: Callable[[], _Running] = lambda: _Running(
            Nodes(nodes, for_nodes, deadline), for_nodes, Pool(desk, for_desk) if desk else None
        )
        self._by_process: dict[int, _Running] = {}
        if mode == "enforce":
            for_nodes.load()

    @property
    def _running(self) -> _Running:
        """Starts the threads at a process's first call.

        A server such as uWSGI forks after the import, and a lock that a thread holds just then is never
        released in the child. A child also must not use its parent's connections.
        """
        process = os.getpid()
        if running := self._by_process.get(process):
            return running
        opened = self._open()
        try:
            running = self._by_process.setdefault(process, opened)  # another thread may have been first
            if running is opened:
                opened.start(self._mode)
            return running
        except BaseException:
            if self._by_process.get(process) is opened:
                del self._by_process[process]  # the next call tries again
            opened.close()
            raise

    def check(self, payment: Payment) -> Result:
        """Checks a payment within the deadline, or in shadow at once. It raises nothing."""
        return self._begin(payment)()

    def check_async(self, payment: Payment) -> Future[Result]:
        """Is like check. For asyncio, pass the future to asyncio.wrap_future."""
        finish = self._begin(payment)
        future: Future[Result] = Future()
        claim = threading.Lock()  # an executor without a thread raises an error, but keeps the task

        def finish_once() -> None:
            if claim.acquire(blocking=False) and future.set_running_or_notify_cancel():
                future.set_result(finish())

        try:
            self._running.futures.submit(finish_once)
        except RuntimeError, RisknetError:  # the client is closed, or no thread can start
            finish_once()
        return future

    def _begin(self, payment: Payment) -> Callable[[], Result]:
        try:
            running = self._running
        except RisknetError as error:
            log.warning("a payment was not checked: %s", error)
            unanswered = without_answer(self._mode, Status.NO_ANSWER, str(error))
            return lambda: self._enforce(unanswered)
        try:
            request = check_request(payment, self._is_guest)
        except RisknetError as error:
            refused = without_answer(self._mode, Status.REFUSED, str(error))
            return lambda: self._tell(payment, refused)
        if self._mode == "enforce":
            race = Race(running.nodes, self._mode, request)
            return lambda: self._tell(payment, self._enforce(race.run()))
        is_queued = running.shadow.offer(payment, lambda: self._check_in_shadow(payment, request))
        return lambda: without_answer(self._mode, Status.QUEUED if is_queued else Status.DROPPED)

    def _enforce(self, result: Result) -> Result:
        if self._mode == "enforce" and result.status == Status.NO_ANSWER:
            return replace(result, action=self._on_no_answer)
        return result

    def _check_in_shadow(self, payment: Payment, request: Request) -> None:
        self._running.nodes.contacted.wait()
        self._tell(payment, Race(self._running.nodes, self._mode, request).run())

    def _tell(self, payment: Payment, result: Result) -> Result:
        if self._mode == "shadow" and result.status != Status.ANSWERED:
            self._running.shadow.count_loss(result.problem)
        self._running.warnings.log(result)
        try:
            if self._on_result:
                self._on_result(payment, result)
        except Exception as error:  # its text may have an identifier
            log.warning("on_result has raised %s", type(error).__name__)
        return result

    def record_outcome(self, payment: Payment, outcome: Outcome, time: datetime | None = None) -> None:
        """Needs only the payment's id, and its parties if ids repeat. In shadow the call is queued.

        Resend an outcome with the same time, so that it cannot apply to a later attempt. Without a time, the
        node takes that of its arrival. It does nothing for a refund, whose id may be that of its payment.
        """

        def send() -> None:
            [error] = OutcomeSender(self._running.nodes, [(payment, outcome, time)]).run()
            if error:
                raise error

        if not payment.refund:
            self._send_or_queue(payment, send)

    def record_outcomes(
        self, outcomes: Iterable[tuple[Payment, Outcome]] | Iterable[OutcomeRow]
    ) -> list[RisknetError | None]:
        """Takes rows of record_outcome's arguments, and returns the error or None for each.

        It sends few requests. It waits for the nodes in both modes, and in shadow first for the calls that
        are already queued.
        """
        sender = OutcomeSender(self._running.nodes, outcomes)
        if not self._running.shadow.await_earlier_calls():
            sender.outage = RisknetError("earlier calls are still queued; resend later")
        return sender.run()

    def record_identity_check(self, payment: Payment, asked: Result, *, passed: bool) -> None:
        """Records the identity check for which a result has asked. In shadow the call is queued."""

        def send() -> None:
            self._running.nodes.call(identity_request(payment, asked.ledger_size, passed))

        self._send_or_queue(payment, send)

    def _send_or_queue(self, payment: Payment, send: Callable[[], None]) -> None:
        if self._mode == "shadow":
            self._running.shadow.offer(payment, send)
        else:
            send()

    def alerts(self, cursor: str = "") -> AlertPage:
        """Returns the alerts after a cursor. A node that is down raises nothing; the others have them."""
        return self._running.alerts.read(cursor)

    def report(self, report: Report) -> ReportStatus:
        """Reports a fraud at the desk. After a RisknetError that is no refusal, send the report again."""
        return self._call_desk(report_request(report))

    def report_status(self, key: str) -> ReportStatus:
        return self._call_desk(Request("Desk/GetReport", {"key": key}))

    def lift(self, key: str, reason: Literal["withdrawn", "error"]) -> ReportStatus:
        return self._call_desk(Request("Desk/Lift", {"key": key, "reason": reason}))

    def _call_desk(self, request: Request) -> ReportStatus:
        desk = self._running.desk
        if desk is None:
            raise ValueError(
                "desk: required for this call; set it to the desk's address for programs (host:port)"
            )
        answer = desk.call(request, _DESK_SECONDS)
        return ReportStatus(answer["outcome"], answer.get("listing", ""), answer.get("state", ""))

    def call(self, method: str, body: Json) -> Json:
        """Sends any other method of a node's /openapi.json, such as Holds/ListHolds. It may arrive twice."""
        return self._running.nodes.call(Request(method, body, body.get("subjects", ())))

    def node_states(self) -> dict[str, NodeState]:
        """Returns the state of each node, by its address. Only a process's first call waits for the nodes."""
        return {node.pool.address: node.state for node in self._contacted_nodes().all}

    def is_healthy(self) -> bool:
        """Is true in shadow, and else while a node is fresh. Use it for alerts, not for a load balancer."""
        return self._mode == "shadow" or self._contacted_nodes().best_state() < NodeState.STALE

    def _contacted_nodes(self) -> Nodes:
        nodes = self._running.nodes
        if self._mode == "enforce" and not nodes.contacted.is_set():
            nodes.contacted.wait()
        return nodes

    def lost_in_shadow(self) -> int:
        """Returns how many calls of shadow were dropped, refused or not answered."""
        return self._running.shadow.lost

    def close(self) -> None:
        """Waits up to five seconds for the calls that are queued in shadow mode, and closes the connections.

        It logs how many calls were lost. A program that ends normally also waits for the queue, but a process
        that is killed loses it. So call close in a worker of multiprocessing.Pool, which kills its workers.
        """
        self._by_process.setdefault(os.getpid(), self._open()).close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
