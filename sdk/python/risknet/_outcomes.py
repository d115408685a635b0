"""Sends a list of outcomes in few requests, and gives each outcome its own error."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from itertools import batched

from ._nodes import Nodes
from ._payment import Outcome, Payment, millis_of, outcome_fields
from ._request import Request, RisknetError

_MAX_AUTHORIZATIONS = 1000  # a node's limit for one request
_MAX_FINDINGS = 16  # a node searches all its files for each, so more could time out

OutcomeRow = tuple[Payment, Outcome] | tuple[Payment, Outcome, datetime | None]


class _Item:
    def __init__(self, payment: Payment, outcome: Outcome, time: datetime | None = None) -> None:
        self.payment = payment
        self.id = str(payment.transaction_id)
        self.limit = _MAX_AUTHORIZATIONS if outcome in ("approved", "declined", "reversed") else _MAX_FINDINGS
        self.fields = outcome_fields(payment, outcome, "payee", "payer")
        self.error: RisknetError | None = None
        try:
            if time is not None:
                self.fields["atMs"] = millis_of(time)
        except AttributeError, ValueError, OverflowError, OSError:
            self.error = RisknetError("time: must be a valid datetime, or None", "invalid_argument")

    def name_only(self, role: str) -> bool:
        """Reports whether to try again, because the other party may be unreadable."""
        if not self.error or self.error.code != "invalid_argument":
            return False
        fields = self.fields | outcome_fields(self.payment, self.fields["result"], role)
        if fields == self.fields or (role == "payer" and not fields["subjects"]):
            return False  # the id alone may be another payee's
        self.fields = fields
        return True


def _request(batch: Sequence[_Item]) -> Request:
    outcomes = [item.fields for item in batch]
    parties = [subject for fields in outcomes for subject in fields["subjects"]]
    traceparent = batch[0].payment.traceparent if len(batch) == 1 else None
    return Request("Decisions/ReportOutcomes", {"outcomes": outcomes}, parties, traceparent)


class OutcomeSender:
    def __init__(self, nodes: Nodes, outcomes: Iterable[OutcomeRow]) -> None:
        self._nodes = nodes
        self._items = [_Item(*row) for row in outcomes]
        self.outage: RisknetError | None = None  # why nothing more is sent, such as that no node has answered

    def run(self) -> list[RisknetError | None]:
        for batch in self._batches():
            self._send(batch)
            for role in ("payee", "payer"):
                self._send([item for item in batch if item.name_only(role)])
        return [item.error for item in self._items]

    def _batches(self) -> Iterator[Sequence[_Item]]:
        """Round n has the nth outcome of each id, so that no second try or failover changes their order."""
        seen: Counter[str] = Counter()
        rounds = defaultdict(list)
        for item in self._items:
            if not item.payment.refund and not item.error:
                seen[item.id] += 1
                rounds[seen[item.id], item.limit].append(item)
        for (_, limit), items in sorted(rounds.items()):
            yield from batched(items, limit, strict=False)

    def _send(self, batch: Sequence[_Item]) -> None:
        for item in batch:
            item.error = self.outage
        if batch := [item for item in batch if not item.error]:
            try:
                self._call(batch)
            except RisknetError as error:
                self._fail_or_split(batch, error)

    def _call(self, batch: Sequence[_Item]) -> None:
        # Until a decline is recorded, its amount counts against the payer's limits.
        is_urgent = batch[0].limit == _MAX_AUTHORIZATIONS
        results = self._nodes.call(_request(batch), is_urgent=is_urgent).get("results", ())
        if len(results) != len(batch):
            raise RisknetError(f"the node returned {len(results)} results for {len(batch)} outcomes")
        crowded = []  # their ids match more decisions than one request may read
        for item, result in zip(batch, results, strict=True):
            if len(batch) > 1 and "report fewer outcomes" in result.get("error", ""):
                crowded.append(item)
            elif result.get("error") or not result.get("decisions"):
                why = _request([item]).without_identifiers(result.get("error", ""))
                item.error = RisknetError(why, "not_recorded")
        self._send_halves(crowded)

    def _send_halves(self, batch: Sequence[_Item]) -> None:
        self._send(batch[: len(batch) // 2])
        self._send(batch[len(batch) // 2 :])

    def _fail_or_split(self, batch: Sequence[_Item], error: RisknetError) -> None:
        """A node refuses a whole request for one unreadable identifier, and does not say which."""
        if error.code == "invalid_argument" and len(batch) > 1:
            self._send_halves(batch)
            return
        for item in batch:
            item.error = error
        if not error.is_refusal:
            self.outage = error
