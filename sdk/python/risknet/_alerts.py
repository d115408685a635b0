"""Passes one cursor from node to node, and leaves out what another node has told already."""

import threading
from collections import OrderedDict
from dataclasses import dataclass, field
from datetime import datetime

from ._nodes import CALL_SECONDS, Nodes
from ._pool import Pool
from ._request import Json, Request, RisknetError
from ._result import Action, advice_of, time_of
from ._tls import Tls

_MAX_REMEMBERED = 50_000
_SAME_PAYMENT_MILLIS = 60_000
# These are the same in the alerts of two nodes that have answered one payment.
_KEY = ("what", "cause", "listing", "rulesChange", "adviceNow", "amount", "currency")


@dataclass(frozen=True)
class Alert:
    """An earlier payment would get another answer today; see docs/integrate/report.md."""

    what: str  # listed, risen, lifted or can_go_on
    cause: str
    transaction_id: str
    amount: int
    currency: str
    checked_at: datetime
    listing: str
    code: int
    advice_now: Action


@dataclass
class AlertPage:
    cursor: str  # save it after you have handled the alerts, and pass it to the next call
    alerts: list[Alert] = field(default_factory=list)
    has_more: bool = False  # ask again without a pause
    problems: list[str] = field(default_factory=list)  # nodes that are down, or have deleted unread alerts


@dataclass
class _Told:
    """An alert that the program has got from a node, and its cursor at each node that has it."""

    node: str
    checked_at: int
    cursors: dict[str, str]


def _alert_of(json: Json) -> Alert:
    return Alert(
        what=json["what"],
        cause=json.get("cause", ""),
        transaction_id=json.get("transactionId", ""),
        amount=int(json.get("amount", 0)),
        currency=json.get("currency", ""),
        checked_at=time_of(json["checkedAtMs"]),
        listing=json.get("listing", ""),
        code=json.get("code", 0),
        advice_now=advice_of(json.get("adviceNow")),
    )


class AlertReader:
    def __init__(self, nodes: Nodes, tls: Tls) -> None:
        self._tls = tls
        self._configured = {node.pool.address: node.pool for node in nodes.all}
        self._other_nodes: dict[str, Pool] = {}
        self._told: OrderedDict[tuple[object, ...], _Told] = OrderedDict()
        self._lock = threading.Lock()

    def read(self, cursor: str) -> AlertPage:
        page = AlertPage(cursor)
        with self._lock:
            answers = [self._read_node(pool, page) for pool in self._configured.values()]
            answered = {answer.get("node") for answer in answers}
            others = {
                node["name"]: node["http"] for answer in answers for node in answer.get("otherNodes", ())
            }
            for name, address in others.items():
                if name not in answered and address not in self._configured:
                    self._read_node(self._other_nodes.setdefault(address, Pool(address, self._tls)), page)
        return page

    def close(self) -> None:
        for pool in list(self._other_nodes.values()):
            pool.close()

    def _read_node(self, pool: Pool, page: AlertPage) -> Json:
        try:
            answer = pool.call(Request("Alerts/ListAlerts", {"cursor": page.cursor}), CALL_SECONDS)
        except RisknetError as error:
            if error.code == "invalid_argument":
                raise
            page.problems.append(str(error))
            return {}
        page.cursor = answer["cursor"]
        page.has_more |= answer.get("more", False)
        for json in answer.get("alerts", ()):
            if "lost" in json:
                page.problems.append(f"{pool.address}: alerts deleted unread: {json['lost']}")
            if not self._is_twin(answer["node"], json):
                page.alerts.append(_alert_of(json))
        return answer

    def _is_twin(self, node: str, json: Json) -> bool:
        """Gives the same verdict if the program asks again with an old cursor."""
        checked_at, cursor = int(json["checkedAtMs"]), json["cursor"]
        # Without a transaction id, only its time tells a check from others of the same amount.
        key = (*map(json.get, _KEY), json.get("transactionId", checked_at))
        first = self._told.get(key)
        if (
            first
            and abs(first.checked_at - checked_at) < _SAME_PAYMENT_MILLIS
            and first.cursors.setdefault(node, cursor) == cursor
        ):
            return first.node != node
        self._told[key] = _Told(node, checked_at, {node: cursor})
        if len(self._told) > _MAX_REMEMBERED:
            self._told.popitem(last=False)
        return False
