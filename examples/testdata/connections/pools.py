"""Plays the server for the library's pool, on socket pairs and a fake clock."""

import contextlib
import faulthandler
import http.client
import itertools
import linecache
import socket
import sys
import threading
import time
import unittest
from queue import SimpleQueue
from unittest import mock

from risknet import _pool
from risknet._http import Connection
from risknet._pool import Call, Pool
from risknet._request import Request, RisknetError

NEVER = 600  # seconds
SOON = 0.001


def response(number, headers=b""):
    return b'HTTP/1.1 200 OK\r\n%bContent-Length: 7\r\n\r\n{"n":%d}' % (headers, number)


def wait_until(condition):
    while not condition():
        time.sleep(SOON)


class Server:
    """The other end of one connection."""

    def __init__(self, end):
        self.write, self.shutdown, self.stream = end.sendall, end.shutdown, end.makefile("rb")

    def read(self):
        """Returns the body of the next request, or None at the end of the connection."""
        if not self.stream.readline():
            return None
        return self.stream.read(int(http.client.parse_headers(self.stream).get("Content-Length", 0)))

    def answer(self, number):
        assert self.read() == b'{"n":%d}' % number
        self.write(response(number))


class CooperativeSocket(socket.socket):
    """Like gevent's, it fails in the caller's thread."""

    def sendall(self, data):
        assert threading.current_thread() is not threading.main_thread()
        super().sendall(data)


class Pools(unittest.TestCase):
    certificate = "tls.pem"
    socket_type = socket.socket

    def setUp(self):
        self.now = 0
        _pool.monotonic = lambda: self.now
        _pool._MIN_READ_SECONDS = _pool._IDLE_SECONDS = NEVER
        self.servers = SimpleQueue()
        self.pool = Pool("node:1", self)

    def tearDown(self):
        self.pool.close()
        wait_until(lambda: not self.pool.is_busy())
        self.assertEqual((self.pool._idle, self.pool._sleepers), (0, {}))

    def connect(self, _):
        ours, theirs = socket.socketpair()
        self.servers.put(Server(theirs))
        return Connection(self.socket_type(fileno=ours.detach()), "node", 1)

    def accept(self, headers=b""):
        server = self.servers.get()
        server.read()
        server.write(response(0, headers))
        return server

    def send(self, number, seconds=0):
        call = Call(Request("A/B", {"n": number}), 0, SimpleQueue())
        self.pool.send_and_wait(call, seconds)
        return call

    def want(self, call, number):
        self.assertEqual(call.replies.get()[1], {"n": number})

    def wait_for_idle(self, count):
        def is_reached():
            with self.pool._lock:
                return len(self.pool._sleepers) == count

        wait_until(is_reached)

    def burst(self, count):
        """Returns the servers in the order in which their connections became idle."""
        servers = []
        for _ in range(count):
            self.send(0)
            servers.append(self.accept())
            servers[-1].read()
        for idle, server in enumerate(servers, 1):
            server.write(response(0))
            self.wait_for_idle(idle)
        return servers

    def test_spare_connections_end_while_calls_go_on(self):
        *spare, newest = self.burst(4)
        self.now = NEVER - 1
        for seconds in [0, NEVER] * 4:
            newest.write(response(1))
            self.want(self.send(1, seconds), 1)
            self.wait_for_idle(4)
        self.now = NEVER
        for worker in list(self.pool._sleepers):
            worker.wakeups.put(None)  # as its timeout would
        self.assertEqual([server.read() for server in spare], [None] * 3)
        self.wait_for_idle(1)

    def test_a_late_response_reaches_its_own_call_and_keeps_the_connection(self):
        (server,) = self.burst(1)
        for end in range(len(response(0))):
            number = end % 10
            server.write(response(number)[:end])
            call = self.send(number, SOON)
            self.assertEqual(server.read(), b'{"n":%d}' % number)
            server.write(response(number)[end:])
            self.want(call, number)
            self.wait_for_idle(1)

    def test_a_cancelled_check_closes_only_its_own_connection(self):
        spare, newest = self.burst(2)
        call = Call(Request("A/B", {"n": 1}), 0, SimpleQueue(), hang_up_at=1)
        self.pool.send_and_wait(call, SOON)
        call.is_cancelled, self.now = True, 1
        self.assertEqual([newest.read(), newest.read()], [b'{"n":1}', None])
        spare.write(response(2))
        self.want(self.send(2, NEVER), 2)

    def test_a_check_that_is_cancelled_early_keeps_its_connection(self):
        (server,) = self.burst(1)
        call = Call(Request("A/B", {"n": 1}), 0, SimpleQueue(), is_cancelled=True, hang_up_at=1)
        self.pool.send_and_wait(call, SOON)
        server.answer(1)
        self.wait_for_idle(1)

    def test_a_cooperative_socket_is_not_lent(self):
        self.socket_type = CooperativeSocket
        (server,) = self.burst(1)
        server.write(response(1))
        self.want(self.send(1, NEVER), 1)

    def test_no_call_waits_behind_a_late_one(self):
        (server,) = self.burst(1)
        late, other = self.send(1, SOON), self.send(2, NEVER)
        self.accept().answer(2)
        self.want(other, 2)
        server.answer(1)
        self.want(late, 1)

    def test_a_truncated_response_is_retried_once(self):
        def truncate(server):
            server.write(response(1).replace(b"7", b"8"))
            server.shutdown(socket.SHUT_WR)

        (first,) = self.burst(1)
        truncate(first)
        call = self.send(1, NEVER)
        second = self.accept()
        self.assertEqual(second.read(), b'{"n":1}')
        truncate(second)
        self.assertIsInstance(call.replies.get()[1], RisknetError)

    def test_an_interrupted_caller_leaves_its_response_to_nobody(self):
        (server,) = self.burst(1)
        with mock.patch.object(Connection, "receive", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, self.send, 1, NEVER)
        self.assertEqual([server.read(), server.read()], [b'{"n":1}', None])

    def test_closing_ends_a_lent_connection_when_it_is_back(self):
        (server,) = self.burst(1)
        worker = self.pool._borrow(Call(Request("A/B", {}), 0, SimpleQueue()))
        self.pool.close()
        self.pool._give_back(worker)
        self.assertIsNone(server.read())

    def test_a_proxy_without_keep_alive_is_usable(self):
        call = self.send(1)
        self.accept(b"Connection: close\r\n")
        self.servers.get().answer(1)
        self.want(call, 1)


class Signals(unittest.TestCase):
    """Interrupts a caller at each line of the pool in turn, as the exception of a signal handler can."""

    certificate = "tls.pem"

    def connect(self, _):
        ours, theirs = socket.socketpair()

        def echo(server):
            with contextlib.suppress(OSError):
                while (body := server.read()) is not None:
                    server.write(response(body[5] - ord("0") if body else 0))

        threading.Thread(target=echo, args=[Server(theirs)], daemon=True).start()
        return Connection(ours, "node", 1)

    def call(self, pool, number, seconds):
        call = Call(Request("A/B", {"n": number}), 0, SimpleQueue())
        pool.send_and_wait(call, seconds)
        self.assertEqual(call.replies.get(timeout=30)[1], {"n": number})

    def is_interrupted(self, step, function):
        steps = itertools.count()

        def trace(frame, event, _):
            if frame.f_code.co_filename != _pool.__file__:
                return None
            # Python runs no signal handler between the end of a with block and the release of its lock.
            is_with = linecache.getline(_pool.__file__, frame.f_lineno).strip().startswith("with ")
            if event == "line" and not is_with and next(steps) == step:
                raise KeyboardInterrupt
            return trace

        sys.settrace(trace)
        try:
            function()
        except KeyboardInterrupt:
            return True
        finally:
            sys.settrace(None)
        return False

    def run_case(self, is_warm, seconds, step):
        """Returns False if the call has fewer steps."""
        pool = Pool("node:1", self)
        if is_warm:
            self.call(pool, 0, 0)
            wait_until(lambda: pool._sleepers)
        was_interrupted = self.is_interrupted(step, lambda: self.call(pool, 1, seconds))
        self.call(pool, 2, 0)
        self.call(pool, 3, NEVER)
        pool.close()
        wait_until(lambda: not pool.is_busy())
        return was_interrupted

    def test_the_pool_goes_on_and_ends_cleanly(self):
        _pool._MIN_READ_SECONDS = _pool._IDLE_SECONDS = NEVER
        for is_warm, seconds in itertools.product([False, True], [0, NEVER]):
            step = 0
            while self.run_case(is_warm, seconds, step):
                step += 1


faulthandler.dump_traceback_later(120, exit=True)
unittest.main(warnings="ignore")
