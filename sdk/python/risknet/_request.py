"""One call of the JSON API, and its error."""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Sequence
from typing import Any

Json = dict[str, Any]

log = logging.getLogger("risknet")

_REFUSALS = (
    "invalid_argument",
    "permission_denied",
    "failed_precondition",
    "not_found",
    "already_exists",
    "not_recorded",
)
_SHORTEST_IDENTIFIER = 4


class RisknetError(Exception):
    """A call other than a check has failed. The text has no identifier."""

    def __init__(self, message: str, code: str = "unavailable") -> None:
        super().__init__(message)
        self.code = code

    @property
    def is_refusal(self) -> bool:
        """The request itself was refused, so sending it again does not help."""
        return self.code in _REFUSALS


class Request:
    def __init__(
        self, method: str, body: Json | None, subjects: Sequence[Json] = (), traceparent: str | None = None
    ) -> None:
        self.path = f"/risknet.v1.{method}" if method else "/readyz"
        self.body = (
            None
            if body is None
            else json.dumps(body, default=str, ensure_ascii=False).encode(errors="replace")
        )
        self.headers = {"Content-Type": "application/json"}
        if isinstance(traceparent, str) and re.fullmatch("[0-9a-f-]{55}", traceparent):
            self.headers["traceparent"] = traceparent
        self._subjects = subjects

    def without_identifiers(self, text: str) -> str:
        """Hides the identifiers in a server's text, and quoted values other than words."""
        text = re.sub(r'(^| )"(?![a-z_]*")(?:[^"\\]|\\.)*"', r"\1***", text)
        for subject in self._subjects:
            identifier = str(subject.get("value"))
            if len(identifier) >= _SHORTEST_IDENTIFIER:
                text = text.replace(identifier, "***")
        return text


PROBE = Request("", None)
