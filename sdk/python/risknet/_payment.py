"""A payment, and the requests about it."""

import re
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from ._facts import encode_fact
from ._request import Json, Request, RisknetError

Outcome = Literal[
    "approved", "declined", "reversed", "charged_back", "confirmed_fraud", "confirmed_good", "dispute_won"
]

# As at the node, 50.00 is refused: it probably means 50 yuan.
_WHOLE_NUMBER = re.compile(r"-?\d+([eE]\+?\d+)?")
# What programs send if they have no transaction id.
_MISSING_ID = re.compile(r"\s*(0*|-1|null|nil|none|undefined|unknown|n/a)\s*", re.IGNORECASE)


@dataclass(frozen=True, repr=False)
class Subject:
    """An identifier of a kind, such as the merchant 0102/4711."""

    kind: str
    value: str
    role: Literal["payer", "payee", "other"] = "other"

    def __repr__(self) -> str:
        return f"Subject({self.role})"


def payer(kind: str, value: str) -> Subject:
    return Subject(kind, value, "payer")


def payee(kind: str, value: str) -> Subject:
    return Subject(kind, value, "payee")


@dataclass(frozen=True, repr=False)
class Payment:
    """A payment to check. The node judges the values; see docs/integrate/check.md."""

    transaction_id: str
    amount: int | None = None  # in minor units: 1 yuan is 100
    currency: str | None = None
    subjects: Sequence[Subject] = ()
    no_subjects: bool = False  # confirms that the payment has no identifiers
    mcc: str | None = None
    channel: str | None = None
    scene: str | None = None
    country: str | None = None
    payer_country: str | None = None
    phase: Literal["pre", "in", "post"] | None = None
    purpose: str | None = None
    time: datetime | None = None  # leave it out during the authorization
    # For your own rules; see docs/integrate/facts.md. A value may also be a float, a Decimal, bytes or a
    # scalar of NumPy. An Enum sends its value.
    facts: Mapping[str, int | str | bool | None] | Mapping[str, object] = field(default_factory=dict)
    traceparent: str | None = None  # the node stores its trace id
    refund: bool = False  # the merchant pays the amount back; the phase is then post

    def __repr__(self) -> str:
        return f"Payment({len(self.subjects)} subjects)"


def millis_of(time: datetime) -> int:
    return round(time.timestamp() * 1000)


def _subjects(payment: Payment) -> list[Json]:
    return [{"kind": s.kind, "value": s.value, "role": s.role} for s in payment.subjects]


def _essentials(payment: Payment) -> Json:
    return {"transactionId": payment.transaction_id, "amount": payment.amount, "currency": payment.currency}


def check_request(payment: Payment, is_guest: bool) -> Request:
    """Raises only a RisknetError."""
    try:
        if payment.amount is None or _WHOLE_NUMBER.fullmatch(str(payment.amount)):
            return _encode_check(payment, is_guest)
        problem = "amount: must be an int in minor units, such as 4995 for 49.95 yuan"
    except Exception as error:  # its text may have an identifier
        problem = f"payment: a field has the wrong type ({type(error).__name__}); see the Payment class"
    raise RisknetError(problem, "invalid_argument")


def _encode_check(payment: Payment, is_guest: bool) -> Request:
    fields = _essentials(payment)
    is_payment = payment.amount or payment.phase == "in"
    if is_payment and _MISSING_ID.fullmatch(str(payment.transaction_id)):
        fields["transactionId"] = f"auto-{uuid.uuid4()}"  # so it counts once, even if it reaches two nodes
    for name in ("mcc", "channel", "scene", "country", "payer_country", "phase", "purpose"):
        if (value := getattr(payment, name)) is not None:
            fields[name] = value
    if payment.refund:
        fields["refund"] = payment.refund
    if payment.time is not None:
        fields["timeMs"] = millis_of(payment.time)
    body: Json = {"payment": fields, "subjects": _subjects(payment), "noSubjects": payment.no_subjects}
    if payment.facts and not is_guest:  # a guest's facts must not reach its host
        body["facts"] = {name: encode_fact(value) for name, value in payment.facts.items()}
    return Request("Checks/Check", body, body["subjects"], payment.traceparent)


def outcome_fields(payment: Payment, outcome: Outcome, *roles: str) -> Json:
    """An id is unique only for one payee, and several payers can try one order."""
    parties = [s for s in _subjects(payment) if s["role"] in roles and s["value"]]
    return {"transactionId": payment.transaction_id, "result": outcome, "subjects": parties}


def identity_request(payment: Payment, ledger_size: int, passed: bool) -> Request:
    body = _essentials(payment)
    body.update(result="passed" if passed else "failed", size=ledger_size, subjects=_subjects(payment))
    return Request("Attestations/AddIdentityCheck", body, body["subjects"], payment.traceparent)
