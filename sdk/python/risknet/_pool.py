"""The connections to one server.

Each has a thread that takes calls from one queue. So no call waits for a handshake while another connection
is free, and no caller blocks on a socket.
"""

from __future__ import annotations

import atexit
import json
import os
import ssl
import threading
from collections import deque
from contextlib import ExitStack, closing
from dataclasses import dataclass
from http.client import BadStatusLine, HTTPException, HTTPSConnection
from queue import Empty, SimpleQueue
from time import monotonic, sleep
from weakref import WeakSet

from ._request import PROBE, Json, Request, RisknetError
from ._tls import Tls

_MAX_CONNECTIONS = 64  # a node allows 512 for each certificate
_MAX_HANDSHAKES = 8
_IDLE_SECONDS = 30
_MIN_READ_SECONDS = 2  # a late answer is still read, because a new connection would cost more
_MAX_ANSWER_BYTES = 16 << 20
_EXIT_SECONDS = 1  # a thread that is busy for longer is blocked on a socket, which is harmless


@dataclass(eq=False)
class Call:
    request: Request
    deadline: float
    replies: SimpleQueue[tuple[Call, Json | RisknetError]]
    is_cancelled: bool = False
    is_repeated: bool = False

    def end(self, reply: Json | RisknetError) -> None:
        self.replies.put((self, reply))


class Pool:
    def __init__(self, address: str, tls: Tls) -> None:
        self.address = address
        self._tls = tls
        self._lock = threading.Condition()
        self._waiting: deque[Call] = deque()
        self._threads = self._connecting = self._idle = 0
        self._generation = 0  # a broken connection ends it, because the others are probably broken too
        self._is_closed = False
        self._process = os.getpid()
        _pools.add(self)

    def send(self, call: Call) -> None:
        """The caller keeps its own time, and cancels the call when it gives up."""
        with self._lock:
            if self._is_closed:
                call.end(RisknetError(f"{self.address}: the client is closed"))
                return
            self._waiting.append(call)
            self._lock.notify()
            self._grow()

    def call(self, request: Request, seconds: float) -> Json:
        call = Call(request, monotonic() + seconds, SimpleQueue())
        self.send(call)
        try:
            _, reply = call.replies.get(timeout=seconds)
        except Empty:
            reply = RisknetError(f"{self.address}: no answer in time")
        finally:
            call.is_cancelled = True
        if isinstance(reply, RisknetError):
            raise reply
        return reply

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            self._lock.notify_all()

    def is_busy(self) -> bool:
        """Reports whether a thread is working or about to end. A child has none of its parent's threads."""
        return self._process == os.getpid() and self._threads > (0 if self._is_closed else self._idle)

    def _count_waiting(self) -> int:
        while self._waiting and self._waiting[0].is_cancelled:
            self._waiting.popleft()
        return len(self._waiting)

    def _grow(self) -> None:
        has_room = self._threads < _MAX_CONNECTIONS and self._connecting < _MAX_HANDSHAKES
        if self._count_waiting() <= self._idle + self._connecting or not has_room:
            return
        try:
            threading.Thread(target=self._run, name=f"risknet-{self.address}", daemon=True).start()
        except RuntimeError as error:  # the process is at its limit of threads
            while self._waiting and not self._threads:
                self._waiting.popleft().end(self._explain(error))
            return
        self._threads += 1
        self._connecting += 1

    def _run(self) -> None:
        with ExitStack() as cleanup:
            try:
                connection = cleanup.enter_context(closing(self._tls.connect(self.address)))
                # In TLS 1.3, only the first answer shows whether the server accepts the certificate.
                self._exchange(connection, PROBE, _MIN_READ_SECONDS)
            except Exception as error:
                self._fail_to_open(error)
                return
            with self._lock:
                self._connecting -= 1
                born = self._generation
            self._serve(connection, born)
        with self._lock:
            self._threads -= 1
            self._grow()

    def _fail_to_open(self, error: Exception) -> None:
        with self._lock:
            self._threads -= 1
            self._connecting -= 1
            while self._waiting and self._threads == self._connecting:  # no connection will take them
                self._waiting.popleft().end(self._explain(error))

    def _serve(self, connection: HTTPSConnection, born: int) -> None:
        while connection.sock and (call := self._take(born)):
            try:
                call.end(
                    self._exchange(
                        connection, call.request, max(call.deadline - monotonic(), _MIN_READ_SECONDS)
                    )
                )
            except (OSError, ValueError, HTTPException) as error:
                self._repeat_after_break(call, born, error)
                return

    def _take(self, born: int) -> Call | None:
        """Returns None if the connection should end."""
        with self._lock:
            self._idle += 1
            self._lock.wait_for(
                lambda: self._count_waiting() or self._is_closed or born != self._generation, _IDLE_SECONDS
            )
            self._idle -= 1
            if born != self._generation or not self._waiting:
                return None
            call = self._waiting.popleft()
            self._grow()
            return call

    def _repeat_after_break(self, call: Call, born: int, error: Exception) -> None:
        """A call gets one more try, because a server that restarts closes idle connections."""
        with self._lock:
            self._generation = max(self._generation, born + 1)
            self._lock.notify_all()
            if call.is_repeated:
                call.end(self._explain(error))
            else:
                call.is_repeated = True
                self._waiting.appendleft(call)

    def _exchange(self, connection: HTTPSConnection, request: Request, seconds: float) -> Json | RisknetError:
        """Follows no redirect. It raises an error only if the connection is broken."""
        connection.sock.settimeout(seconds)
        connection.request(
            "GET" if request.body is None else "POST", request.path, request.body, request.headers
        )
        response = connection.getresponse()
        body = response.read(_MAX_ANSWER_BYTES)
        if request is PROBE:
            return {"ready": response.status == 200}
        try:
            answer = json.loads(body)
        except ValueError:
            answer = None
        if not isinstance(answer, dict):
            return RisknetError(f"{self.address}: HTTP {response.status} without JSON")
        if response.status != 200:
            message = request.without_identifiers(str(answer.get("message")))
            return RisknetError(f"{self.address}: {message}", str(answer.get("code")))
        return answer

    def _explain(self, error: Exception) -> RisknetError:
        text = str(error)
        if isinstance(error, BadStatusLine):
            text = "no HTTP answer; check that this is a running node's listen.http, not listen.api"
        elif isinstance(error, (ssl.SSLError, BrokenPipeError, ConnectionResetError)):
            # A server that refuses the certificate may hang up before its TLS alert is read.
            text += f"; check the CA, the address, and that {self._tls.certificate} is still valid"
        return RisknetError(f"{self.address}: {text}")


_pools: WeakSet[Pool] = WeakSet()


@atexit.register
def _wait_for_busy_threads() -> None:
    """OpenSSL frees its locks at exit, so a thread that uses it or ends just then crashes the process."""
    pools, deadline = list(_pools), monotonic() + _EXIT_SECONDS
    while any(pool.is_busy() for pool in pools) and monotonic() < deadline:
        sleep(0.005)
